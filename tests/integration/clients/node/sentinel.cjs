// ioredis, configured with Sentinel. It increments the key that each line of input names, and prints the result.
const fs = require('node:fs');
const readline = require('node:readline');
const Redis = require('ioredis');

async function main() {
  const file = name => fs.readFileSync(process.env['RINGHOLD_' + name]);
  const tls = {ca: file('CA'), cert: file('CERT'), key: file('KEY')};
  const sentinels = [{host: '127.0.0.1', port: Number(process.env.RINGHOLD_PORT)}];
  const client = new Redis({sentinels, name: 'shop', sentinelTLS: tls, enableTLSForSentinelMode: true, tls, failoverDetector: true});
  client.on('error', error => {
    console.log(error.message);
    process.exit(1);
  });
  for await (const key of readline.createInterface({input: process.stdin})) console.log(await client.incr(key));
  client.disconnect();
}

main();
