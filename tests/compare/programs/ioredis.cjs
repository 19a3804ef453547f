// ioredis with automatic pipelining: all requests share one connection. Each passes a rate limit, which is a script, reads its
// user's profile, writes that if it is missing, and counts itself.
'use strict';
const Redis = require('ioredis');
const { connection, done, failed, serve } = require('./serving.cjs');

const USERS = 1000;
const redis = new Redis({ ...connection, enableAutoPipelining: true }).on('error', (error) => failed('-', error));
redis.defineCommand('countCall', {
  numberOfKeys: 1,
  lua: "local calls = redis.call('INCR', KEYS[1]) if calls == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return calls",
});

serve(async (number, payload) => {
  const user = Math.floor(USERS * Math.random() ** 3);
  if (!((await redis.countCall(`calls:${user}`, 1000)) >= 1)) throw new Error('the call was not counted');
  const profile = await redis.get(`profile:${user}`);
  if (profile === null) await redis.set(`profile:${user}`, `${user}:${payload}`, 'EX', 60);
  else if (!profile.startsWith(`${user}:`)) throw new Error("another user's profile");
  await redis.incr(`done:ioredis:${number}`);
  done(number);
});
