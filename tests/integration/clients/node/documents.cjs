// The JSON API of node-redis. For each line of input it edits the document of that name, and prints how often it has done so.
const assert = require('node:assert');
const fs = require('node:fs');
const readline = require('node:readline');
const {createClient} = require('redis');

async function edit(client, key) {
  await client.json.set(key, '$', {count: 0, seen: [], user: {name: 'é'}}, {NX: true});
  const [count] = await client.json.numIncrBy(key, '$.count', 1);
  assert.deepStrictEqual(await client.json.arrAppend(key, '$.seen', {count}), [count]);
  await client.json.merge(key, '$.user', {last: count, gone: null});
  assert.deepStrictEqual(await client.json.get(key, {path: '.user'}), {name: 'é', last: count});
  assert.deepStrictEqual(await client.json.mGet([key, 'absent'], '$.seen[-1].count'), [[count], null]);
  assert.deepStrictEqual(await client.json.objKeys(key, {path: '$'}), [['count', 'seen', 'user']]);
  return count;
}

async function main() {
  const file = name => fs.readFileSync(process.env['RINGHOLD_' + name]);
  const client = createClient({socket: {host: '127.0.0.1', port: Number(process.env.RINGHOLD_PORT), tls: true, ca: file('CA'), cert: file('CERT'), key: file('KEY')}});
  await client.connect();
  for await (const key of readline.createInterface({input: process.stdin})) console.log(await edit(client, key));
  await client.quit();
}

main().catch(error => {
  console.log(error.message.replaceAll('\n', ' '));
  process.exit(1);
});
