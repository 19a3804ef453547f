// A RESP connection to the proxy over a WebSocket. The proxy treats it like any other client of the same
// user.

import {toArray} from '../lib/bytes.js';
import {urlOf} from '../lib/root.js';
import {ask} from './http.js';
import {ReplyError, ReplyReader, encodeCommand} from './resp.js';

const CONNECT_MS = 10000;
const CONNECT_TRIES = 5;  // A load balancer may choose a proxy that does not know the ticket.
const DATA_LIMITS = {stringBytes: 4 << 20, replyBytes: 32 << 20, elements: 500000};

// Resolves to null on failure. Browsers do not report the reason.
function trySocket(url, timeoutMs) {
  const socket = new WebSocket(url), timer = setTimeout(() => socket.close(), timeoutMs);
  return new Promise(resolve => {
    socket.onopen = () => resolve(socket);
    socket.onclose = () => resolve(null);
  }).finally(() => clearTimeout(timer));
}

// The ticket carries the page's login. During an upgrade, a proxy may not issue tickets yet.
async function openSocket() {
  const ticket = await ask('/ticket', CONNECT_MS).catch(error => { if (error.status === 404) return ''; throw error; });
  const url = urlOf('/resp?ticket=' + encodeURIComponent(ticket)).replace('http', 'ws'), deadline = performance.now() + CONNECT_MS;
  for (let tries = 0; tries < CONNECT_TRIES && performance.now() < deadline; ++tries) {
    const socket = await trySocket(url, deadline - performance.now());
    if (socket) return socket;
  }
  throw new Error('The proxy answers, but its WebSocket does not open. A gateway must forward the Upgrade header, and keep a browser at one proxy.');
}

export class Connection {
  // `onPush` receives push messages, and replies that no command is waiting for.
  static async open({limits = DATA_LIMITS, onPush = _ => {}, onClose = () => {}} = {}) {
    return new Connection(await openSocket(), limits, onPush, onClose);
  }

  constructor(socket, limits, onPush, onClose) {
    this.socket = socket;
    this.waiting = [];
    this.unsent = '';
    this.isOpen = true;
    this.onClose = onClose;
    const reader = new ReplyReader(limits, reply => {
      if (reply?.type === '>' && Array.isArray(reply) || !this.waiting.length) onPush(reply);
      else this.waiting.shift().resolve(reply);
    });
    socket.binaryType = 'arraybuffer';
    socket.onmessage = event => reader.feed(new Uint8Array(event.data));
    socket.onclose = () => this.close();
  }

  // Sends a command without waiting for a reply, so its replies go to `onPush`. Commands that are posted
  // together are sent in one message.
  post(words) {
    const command = encodeCommand(words);
    if (!this.unsent) queueMicrotask(() => { if (this.isOpen) this.socket.send(toArray(this.unsent)); this.unsent = ''; });
    this.unsent += command;
  }

  // Resolves to the reply, which may be a ReplyError. A command is never sent twice.
  send(words) {
    return new Promise((resolve, reject) => {
      if (!this.isOpen) throw new Error('The connection has ended. The command was not sent.');
      this.post(words);
      this.waiting.push({resolve, reject});
    });
  }

  // Like send(), but throws if the reply is a ReplyError.
  async call(...words) {
    const reply = await this.send(words);
    if (reply instanceof ReplyError) throw reply;
    return reply;
  }

  close() {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.socket.close();
    for (const {reject} of this.waiting.splice(0)) reject(new Error('The connection ended before the reply came. The command may have been executed.'));
    this.onClose();
  }
}
