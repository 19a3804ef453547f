// rate-limiter-flexible, with either client: an API lets a customer make so many calls, and blocks who guesses passwords.
// usage: node rate_limits.cjs HOST:PORT CA CERT KEY ioredis|node-redis
'use strict';
const { RateLimiterRedis, RateLimiterRes } = require('rate-limiter-flexible');
const { ioredis, main, nodeRedis, sideBySide } = require('./common.cjs');

const allowed = (limiter, who, points) =>
  limiter.consume(who, points).then(
    () => true,
    (refusal) => {
      if (refusal instanceof RateLimiterRes) return false;
      throw refusal; // not a limit, but an error
    },
  );

main(async () => {
  const useRedisPackage = process.argv[6] === 'node-redis';
  const storeClient = useRedisPackage ? await nodeRedis() : ioredis();
  const limiter = (options) => new RateLimiterRedis({ storeClient, useRedisPackage, duration: 3600, ...options });
  const calls = limiter({ keyPrefix: 'calls', points: 300 });
  const logins = limiter({ keyPrefix: 'logins', points: 5, blockDuration: 7200 });

  const answers = await sideBySide(
    async (worker) => [await allowed(calls, 'customer', 2), await allowed(calls, `customer ${worker}`, 1), await allowed(logins, 'guesser', 1)],
    4,
    50,
  );
  const count = (column) => answers.filter((row) => row[column]).length;
  const spent = await calls.get('customer');
  const blocked = await logins.get('guesser');
  await calls.reward('customer 1', 10);
  await calls.penalty('customer 2', 10);
  const points = await Promise.all([0, 1, 2, 3].map(async (worker) => (await calls.get(`customer ${worker}`)).consumedPoints));
  return {
    calls: count(0),
    each: count(1),
    logins: count(2),
    spent: spent.consumedPoints,
    points,
    blocked_for_two_hours: blocked.msBeforeNext > 3_600_000,
    forgiven: (await logins.delete('guesser')) && (await allowed(logins, 'guesser', 1)),
  };
});
