// node-redis with its client-side cache. For each line of input it reads 200 keys, and prints the distinct values and
// how many reads the cache has answered.
const fs = require('node:fs');
const readline = require('node:readline');
const {createClient, BasicClientSideCache} = require('redis');

async function main() {
  const file = name => fs.readFileSync(process.env['RINGHOLD_' + name]);
  const socket = {host: '127.0.0.1', port: Number(process.env.RINGHOLD_PORT), tls: true, ca: file('CA'), cert: file('CERT'), key: file('KEY')};
  const cache = new BasicClientSideCache();
  const client = await createClient({RESP: 3, socket, clientSideCache: cache}).connect();
  for await (const prefix of readline.createInterface({input: process.stdin})) {
    const before = cache.stats().hitCount;
    const values = await Promise.all(Array.from({length: 200}, (_, i) => client.get(prefix + i)));
    console.log([...new Set(values)].join(), cache.stats().hitCount - before);
  }
  client.destroy();
}

main();
