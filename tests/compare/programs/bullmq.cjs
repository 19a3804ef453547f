// BullMQ: a request adds a job, and is done when a worker has completed it.
'use strict';
const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');
const { connection, done, failed, serve } = require('./serving.cjs');

const redis = new Redis(connection);
const queue = new Queue('jobs', { connection, defaultJobOptions: { removeOnComplete: 100 } });
const work = async ({ data }) => {
  if (data.payload.length !== data.size) throw new Error('the payload has changed');
  await redis.incr(`done:bullmq:${data.number}`);
};
const workers = [1, 2].map(() =>
  new Worker('jobs', work, { connection, concurrency: 10 })
    .on('completed', (job) => done(job.data.number))
    .on('failed', (job, error) => failed(job?.data.number ?? '-', error)),
);
for (const user of [redis, queue, ...workers]) user.on('error', (error) => failed('-', error));

serve((number, payload) => queue.add('job', { number, payload, size: payload.length }));
