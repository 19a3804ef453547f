// socket.io with its Redis adapter: a chat of people at two servers, who hear each other by Redis's messages.
'use strict';
const http = require('node:http');
const { createAdapter } = require('@socket.io/redis-adapter');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');
const { ioredis, main, sideBySide } = require('./common.cjs');

async function startServer() {
  const web = http.createServer();
  const [speaking, listening] = [ioredis(), ioredis()];
  const chat = new Server(web, { adapter: createAdapter(speaking, listening) });
  chat.on('connection', (person) => {
    person.on('enter', async (room, entered) => entered(await person.join(room)));
    person.on('say', (room, text, said) => said(chat.to(room).emit('said', text)));
  });
  await new Promise((resolve) => web.listen(0, '127.0.0.1', resolve));
  return { chat, url: `http://127.0.0.1:${web.address().port}` };
}

async function enter(url, room) {
  const socket = io(url, { transports: ['websocket'] });
  const person = { socket, room, heard: [], waiting: new Map() };
  socket.on('said', (text) => {
    person.heard.push(text);
    person.waiting.get(text)?.();
  });
  await socket.emitWithAck('enter', room);
  return person;
}

main(async () => {
  const servers = [await startServer(), await startServer()];
  const people = await Promise.all([0, 1, 2, 3].map((n) => enter(servers[n % 2].url, n < 2 ? 'kitchen' : 'garden')));
  // Until the other one in the room has heard it: what was said in a failover may be lost, and is said again.
  const say = async (worker, round) => {
    const other = people[worker ^ 1];
    const text = `${worker}:${round}`;
    const heard = new Promise((resolve) => other.waiting.set(text, resolve));
    const speak = () => people[worker].socket.emit('say', people[worker].room, text, () => {});
    speak();
    const again = setInterval(speak, 1000);
    await heard;
    clearInterval(again);
  };
  await sideBySide(say, 4, 40);
  const sockets = await servers[0].chat.fetchSockets();
  return {
    heard: people.map((person) => new Set(person.heard).size),
    rooms: people.map((person, n) => person.heard.every((text) => Number(text[0]) >> 1 === n >> 1)),
    people: sockets.length,
  };
});
