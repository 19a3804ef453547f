// What the Node programs here share: their arguments, and the protocol of ../program_driver.py.
'use strict';
const fs = require('node:fs');
const readline = require('node:readline');

const [address, database, ca, cert, key] = process.argv.slice(-5);
const [host, port] = address.split(':');
const tls = { ca: fs.readFileSync(ca), cert: fs.readFileSync(cert), key: fs.readFileSync(key) };

exports.connection = { host, port: Number(port), db: Number(database), tls };
exports.done = (number) => console.log(`${number} ok`);
exports.failed = (number, error) => console.log(`${number} error ${String(error).split('\n')[0].slice(0, 300)}`);

// Calls handle(number, payload) for each request. It has to say itself that the request is done.
exports.serve = (handle) =>
  readline
    .createInterface({ input: process.stdin })
    .on('line', (line) => {
      const [number, size] = line.split(' ').map(Number);
      handle(number, 'x'.repeat(size)).catch((error) => exports.failed(number, error));
    })
    .on('close', () => process.exit(0));
