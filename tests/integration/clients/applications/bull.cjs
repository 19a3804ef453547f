// Bull: jobs are added by some and done by the workers of two queues, which wait for them; some are for later, and some fail and are
// tried again.
'use strict';
const Queue = require('bull');
const { connection, main, sideBySide } = require('./common.cjs');

main(async () => {
  const queues = [new Queue('mails', { redis: connection }), new Queue('mails', { redis: connection })];
  const sent = [];
  const send = async (job) => {
    await job.progress(50);
    if (job.data.to.endsWith('9') && !job.attemptsMade) throw new Error('no such address');
    sent.push(job.data.to);
    return `sent to ${job.data.to}`;
  };
  for (const queue of queues) queue.process(2, send);
  await Promise.all(queues.map((queue) => queue.isReady()));

  const add = async (worker, round) => {
    const to = `${worker}:${round}`;
    const job = await queues[0].add({ to }, { delay: round % 4 ? 0 : 200, attempts: 2, priority: round % 3 });
    return (await job.finished()) === `sent to ${to}`;
  };
  const finished = await sideBySide(add, 4, 20);
  return {
    finished: finished.filter(Boolean).length,
    sent: sent.length,
    each: new Set(sent).size,
    now: await queues[1].getJobCounts(),
  };
});
