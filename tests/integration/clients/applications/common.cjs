// What the Node programs here share: where Redis is, and workers of which one waits in the middle.
// usage: node PROGRAM HOST:PORT CA CERT KEY
'use strict';
const fs = require('node:fs');

const [address, ca, cert, key] = process.argv.slice(2);
const [host, port] = address.split(':');
const tls = { ca: fs.readFileSync(ca), cert: fs.readFileSync(cert), key: fs.readFileSync(key) };

exports.connection = { host, port: Number(port), db: Number(process.env.REDIS_DB ?? 0), tls };

exports.ioredis = () => new (require('ioredis'))(exports.connection);

exports.nodeRedis = async () => {
  const client = require('redis').createClient({ socket: { host, port: Number(port), tls: true, ...tls } });
  client.on('error', (error) => console.error(String(error)));
  return client.connect();
};

// Says that half is done, and goes on after a line on the standard input.
async function middle() {
  console.log('middle');
  await new Promise((resolve) => process.stdin.once('data', resolve).once('end', resolve));
  process.stdin.pause();
}

// work(worker, round), all workers at the same time; the results of all.
exports.sideBySide = async (work, workers = 4, rounds = 40) => {
  const run = async (worker) => {
    const results = [];
    for (let round = 0; round < rounds; round++) {
      if (worker === 0 && round === rounds / 2) await middle();
      results.push(await work(worker, round));
    }
    return results;
  };
  return (await Promise.all([...Array(workers).keys()].map(run))).flat();
};

// The program's result is its last line; the connections need not be closed for it to end.
exports.main = (program) =>
  program().then(
    (result) => process.stdout.write(JSON.stringify(result) + '\n', () => process.exit(0)),
    (error) => {
      console.error(error);
      process.exit(1);
    },
  );
