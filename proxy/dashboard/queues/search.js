// Searches all databases for lists and streams, again and again, and chooses those that the view watches.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {readOwners} from '../cluster/slots.js';
import {page} from '../cluster/state.js';
import {KEY_TYPES} from '../keys/facts.js';
import {Listing} from '../keys/listing.js';
import {planSurvey} from '../keys/survey.js';
import {percent} from '../lib/format.js';
import {call} from '../net/databases.js';

const QUEUE_TYPES = ['stream', 'list'];
// Both limits apply to each type, and the first one also to each database.
const CANDIDATES_MAX = 2000, QUEUES_WATCHED = 50;
// A search takes at most a sixth of the time.
const PAUSE_MS_MIN = 3000, PAUSES_PER_SEARCH = 5;
const QUICK_MS = 1000;
const ACTIVE_MS = 60000;  // How long a queue counts as growing or changing.

const idOf = ({db, key}) => db + ' ' + key;

// Returns the time in which `commands` take a tenth of a tenant's rate limit, or 0 if there is no limit.
export const pauseForTenant = commands => page.tenant?.maxOps ? 1000 * commands / (page.tenant.maxOps / 10) : 0;

export class QueueSearch {
  // `onProgress()` is called after each step, and `onQueues()` when there are other queues to show.
  constructor(onProgress, onQueues) {
    this.onProgress = onProgress;
    this.onQueues = onQueues;
    this.known = new Map();  // Maps an id to {db, key, type, length, grewAt, changedAt}.
    this.queues = [];  // Those that are watched.
    this.failures = [];
    this.listings = [];
    this.progress = '';
    this.isRunning = this.isQuiet = this.isStopped = this.isComplete = false;
    this.round = this.dueAt = this.endedAt = 0;
  }

  // A routine search that follows a quick one shows no progress, which would only flicker.
  get isBusy() { return this.isRunning && !this.isQuiet; }

  // The results of the previous search stay until this one ends.
  async run(isRoutine) {
    const round = ++this.round, begin = Date.now(), seen = new Set();
    const take = queues => {
      if (round !== this.round) return;
      const areFirst = !this.queues.length;
      for (const queue of queues) seen.add(this.remember(queue));
      this.choose();
      if (areFirst) this.onQueues();
    };
    Object.assign(this, {isRunning: true, isQuiet: isRoutine && this.isQuiet, isStopped: false, dueAt: Infinity, listings: [], progress: ''});
    this.onProgress();
    const [{databases, failures}] = await Promise.all([planSurvey(), readOwners().catch(() => {})]);
    for (const {db} of databases) {
      if (round !== this.round) return;
      const error = (await Promise.all(QUEUE_TYPES.map(type => this.searchType(db, type, take)))).find(Boolean);
      if (error) failures.push({db, error});
    }
    if (round === this.round) this.end(seen, failures, Date.now() - begin);
  }

  end(seen, failures, tookMs) {
    const now = Date.now(), mayExist = ({db}) => failures.some(one => one.db === db && !one.error.isRefusal);
    for (const [id, queue] of this.known) if (!seen.has(id) && !mayExist(queue)) this.known.delete(id);
    // The proxy logs each refusal, so a search that met one is repeated less often.
    const pause = Math.max(failures.some(one => one.error.isRefusal) ? REFUSED_POLL_MS : PAUSE_MS_MIN, PAUSES_PER_SEARCH * tookMs, pauseForTenant(seen.size));
    Object.assign(this, {failures, isComplete: this.listings.every(one => one.isDone || one.error), isRunning: false, isQuiet: tookMs < QUICK_MS,
      endedAt: now, dueAt: now + pause});
    this.choose();
    this.onProgress();
    this.onQueues();
  }

  stop() {
    ++this.round;
    for (const listing of this.listings) listing.stop();
    Object.assign(this, {isRunning: false, isStopped: true, isComplete: this.isComplete && !this.isRunning, dueAt: Infinity});
    this.onProgress();
  }

  // Passes the queues of each step to `take`. Resolves to the error that has ended the scan, or null.
  async searchType(db, type, take) {
    const listing = new Listing({db, type}), steps = [];
    const measure = key => call(db, KEY_TYPES[type].length, key).then(length => [{db, key, type, length}], () => []);
    let measured = 0;
    this.listings.push(listing);
    await listing.run(CANDIDATES_MAX, () => {
      const keys = [...listing.keys].slice(measured);
      measured += keys.length;
      if (keys.length) steps.push(Promise.all(keys.map(measure)).then(queues => take(queues.flat())));
      this.progress = percent(listing.part, 0) + ' of database ' + db;
      this.onProgress();
    });
    await Promise.all(steps);
    return listing.error;
  }

  // A queue that the previous search has not found was empty then. Returns the queue's id.
  remember(queue) {
    const id = idOf(queue), now = Date.now(), before = this.known.get(id) ?? {length: this.endedAt ? 0 : queue.length, grewAt: 0, changedAt: 0};
    this.known.set(id, {...queue, grewAt: queue.length > before.length ? now : before.grewAt,
      changedAt: queue.length !== before.length ? now : before.changedAt});
    return id;
  }

  // Prefers queues that grow, then those that change, and then the longest. Streams have their own quota,
  // because there are few of them and they can be stuck at any length.
  choose() {
    const since = Date.now() - ACTIVE_MS, activityOf = ({grewAt, changedAt}) => Number(grewAt > since) + Number(changedAt > since);
    const sorted = [...this.known.values()].sort((a, b) => activityOf(b) - activityOf(a) || b.length - a.length);
    this.queues = QUEUE_TYPES.flatMap(type => sorted.filter(one => one.type === type).slice(0, QUEUES_WATCHED));
  }
}
