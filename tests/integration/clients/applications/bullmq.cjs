// BullMQ: jobs are added by some and done by two workers; who waits for a result hears of it by the queue's events, which are a stream.
// Some jobs are for later, some fail and are tried again, some come again and again, and some have to wait for others.
'use strict';
const { setTimeout: sleep } = require('node:timers/promises');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const { connection, main, sideBySide } = require('./common.cjs');

main(async () => {
  const sent = [];
  const send = async (job) => {
    if (job.name === 'report') return Object.values(await job.getChildrenValues()).sort().join(', ');
    if (job.data.to.endsWith('9') && !job.attemptsMade) throw new Error('no such address');
    sent.push(job.data.to);
    return `sent to ${job.data.to}`;
  };
  const mails = new Queue('mails', { connection });
  const events = new QueueEvents('mails', { connection, lastEventId: '0' });
  const flows = new FlowProducer({ connection });
  const workers = [1, 2].map(() => new Worker('mails', send, { connection, concurrency: 2 }));
  const completed = [];
  events.on('completed', ({ jobId }) => completed.push(jobId));
  await Promise.all([mails, events, ...workers].map((user) => user.waitUntilReady()));

  const ticks = [];
  const clock = new Queue('clock', { connection });
  const ticking = new Promise((resolve) => {
    const tick = async (job) => ticks.push(job.id) === 20 && resolve();
    new Worker('clock', tick, { connection });
  });
  await clock.upsertJobScheduler('tick', { every: 100 });

  const add = async (worker, round) => {
    const to = `${worker}:${round}`;
    const mail = { name: 'mail', queueName: 'mails', data: { to }, opts: { attempts: 2 } };
    if (round % 5 === 4) {
      const children = [mail, { ...mail, data: { to: `boss of ${to}` } }];
      const { job } = await flows.add({ name: 'report', queueName: 'mails', children });
      return (await job.waitUntilFinished(events)) === `sent to ${to}, sent to boss of ${to}`;
    }
    const job = await mails.add('mail', { to }, { delay: round % 4 ? 0 : 200, attempts: 2, priority: round % 3 });
    return (await job.waitUntilFinished(events)) === `sent to ${to}`;
  };
  const finished = await sideBySide(add, 4, 20);
  await ticking;
  const now = await mails.getJobCounts('completed', 'failed', 'active', 'wait', 'prioritized', 'delayed', 'waiting-children');
  while (new Set(completed).size < now.completed) await sleep(20);
  return {
    finished: finished.filter(Boolean).length,
    sent: sent.length,
    each: new Set(sent).size,
    completed: completed.length,
    now,
    each_tick_once: new Set(ticks).size === ticks.length,
    stopped: await clock.removeJobScheduler('tick'),
  };
});
