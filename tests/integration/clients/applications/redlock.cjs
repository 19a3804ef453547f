// redlock with ioredis: several workers change the same balance, each under the lock of the account.
'use strict';
const Redlock = require('redlock');
const { ioredis, main, sideBySide } = require('./common.cjs');

main(async () => {
  const client = ioredis();
  const redlock = new Redlock([client], { retryDelay: 5, retryJitter: 5, retryCount: 10_000 });
  const impatient = new Redlock([client], { retryCount: 0 });
  const failed = new Promise((_, reject) => redlock.on('clientError', reject)); // it would try again
  let holders = 0;
  const work = async () => {
    const lock = await redlock.lock(['locks:account', 'locks:ledger'], 30_000);
    const alone = ++holders === 1;
    const balance = Number(await client.get('balance'));
    const refusal = await impatient.lock('locks:account', 1000).then(
      () => 'nobody',
      (error) => error.name,
    );
    await lock.extend(30_000);
    await client.set('balance', balance + 5); // lost updates, if two are here
    holders--;
    await lock.unlock();
    return alone && refusal === 'LockError';
  };
  const nightWatch = await redlock.lock('locks:night watch', 600_000);
  const alone = await Promise.race([sideBySide(work, 4, 20), failed]);
  await nightWatch.unlock(); // an error, if it was lost on the way
  return {
    alone: alone.filter(Boolean).length,
    balance: Number(await client.get('balance')),
    locked: (await client.keys('locks:*')).length,
  };
});
