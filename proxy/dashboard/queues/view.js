// The Queues view. It lists the lists and streams of all databases, with the problematic ones first, and the
// blocked clients.

import {readOwners, shardOf} from '../cluster/slots.js';
import {isDown, page} from '../cluster/state.js';
import {KEY_TYPES, keyLink, nameNode, readFactsAndLength, typeBadge} from '../keys/facts.js';
import {Listing} from '../keys/listing.js';
import {$, el, emptyState, levelMark, notice, quiet, setText, update} from '../lib/dom.js';
import {NONE, count, names, percent, rate, span} from '../lib/format.js';
import {Poller} from '../lib/poller.js';
import {fillTable} from '../lib/table.js';
import {call, oneRedisNotice, reach, readReach} from '../net/databases.js';
import {clientText, placeOfWait, readBlocked} from './blocked.js';
import {bySeverity, watchOf} from './watch.js';

const QUEUES_MS = 2000, SEARCH_MS = 30000;
const QUEUE_TYPES = ['stream', 'list'];
const CANDIDATES_MAX = 2000;  // The limit applies to each type in each database.
const QUEUES_WATCHED = 50, WAITS_SHOWN = 50;
const sought = {queues: [], total: 0, isComplete: true, errors: [], listings: [], dueAt: 0, isRunning: false, round: 0};

// Scans for keys of one type. After each step, it passes the queues found and their lengths to `onFound`.
async function searchType(db, type, onFound) {
  const listing = new Listing({db, type}), steps = [];
  const measure = key => call(db, KEY_TYPES[type].length, key).then(length => [{db, key, type, length}], () => []);
  let seen = 0;
  sought.listings.push(listing);
  await listing.run(CANDIDATES_MAX, () => {
    const keys = [...listing.keys].slice(seen, CANDIDATES_MAX);
    seen += keys.length;
    if (keys.length) steps.push(Promise.all(keys.map(measure)).then(queues => onFound(queues.flat())));
    showSearch(percent(listing.part, 0) + ' of database ' + db);
  });
  await Promise.all(steps);
  return listing;
}

// Selects the longest queues of each type. Streams have their own quota, because there are few of them and
// they can be stuck at any length. A later entry for a key replaces an earlier entry.
function watchLongest(queues) {
  const distinct = [...new Map(queues.map(one => [one.db + ' ' + one.key, one])).values()];
  sought.queues = QUEUE_TYPES.flatMap(type => distinct.filter(one => one.type === type).sort((a, b) => b.length - a.length).slice(0, QUEUES_WATCHED));
  return distinct.length;
}

// Returns the databases with keys, smallest first. Database 0 is always included while a shard is down,
// because that shard's keys are not counted.
function databasesToSearch() {
  const isCounted = !page.cluster?.shards.some(isDown);
  return reach.databases.filter(one => one.keys !== 0 || !isCounted && one.db === 0).sort((a, b) => a.keys - b.keys);
}

// A slow search is repeated only when the user asks for it. The results of the previous search stay visible
// until the new search ends.
async function searchQueues() {
  const round = ++sought.round, isCurrent = () => round === sought.round, begin = Date.now(), found = [], errors = [];
  const onFound = queues => {
    if (!isCurrent()) return;
    const areFirst = !sought.queues.length;
    found.push(...queues);
    watchLongest([...sought.queues, ...queues]);
    sought.total = found.length;
    if (areFirst) queuePoller.start();
  };
  Object.assign(sought, {isRunning: true, dueAt: Infinity, listings: []});
  showSearch('');
  await Promise.allSettled([readReach(), readOwners()]);
  for (const {db} of databasesToSearch()) {
    if (!isCurrent()) return;
    const listings = await Promise.all(QUEUE_TYPES.map(type => searchType(db, type, onFound))), error = listings.find(one => one.error)?.error;
    if (error && (!error.isRefusal || db === 0)) errors.push('Database ' + db + ' cannot be searched: ' + error.message);
    if (error && !error.isRefusal) found.push(...sought.queues.filter(queue => queue.db === db));
  }
  if (!isCurrent()) return;
  Object.assign(sought, {total: watchLongest(found), isComplete: sought.listings.every(one => one.isDone || one.error), errors,
    isRunning: false, dueAt: Date.now() - begin < 1000 || errors.length ? Date.now() + SEARCH_MS : Infinity});
  showSearch('');
  queuePoller.start();
}
function stopSearch() {
  ++sought.round;
  for (const listing of sought.listings) listing.stop();
  Object.assign(sought, {isRunning: false, isComplete: sought.isComplete && !sought.isRunning});
  showSearch('');
}
function showSearch(progress) {
  const {queues, total, isRunning, isComplete} = sought;
  setText($('queue-search'), isRunning ? 'Stop' : 'Search again');
  setText($('queue-count'), isRunning ? 'Searching ' + (progress || '…')
    : total > queues.length ? 'the ' + count(queues.length) + ' longest of ' + count(total) + (isComplete ? '' : ' that were searched')
    : isComplete ? '' : 'not all keys were searched');
}

async function measureQueue(queue) {
  const {db, key, type} = queue, watch = watchOf(db, key, type);
  try {
    const facts = await readFactsAndLength(db, key), isThere = facts.type === type;
    if (isThere) await watch.measure(facts);
    else watch.series.add({length: 0});
    return {...queue, watch, isThere};
  } catch (error) {
    return {...queue, watch, error};
  }
}
function verdictOf({watch, isThere, error}, blocked) {
  if (error) return {level: 'badly', title: 'Cannot be read', lines: [error.message]};
  return isThere ? watch.verdict(blocked) : {level: 'good', title: 'Empty', lines: []};
}
function queueRow({db, key, type, watch, verdict}) {
  const growth = watch.series.perSecond('length'), shard = shardOf(db, key);
  return [el('span', {}, keyLink(db, key), el('small', {class: 'quiet'}, 'database ' + db + (shard ? ', shard ' + shard : ''))), typeBadge(type),
    count(watch.series.last?.length), growth ? (growth > 0 ? '+' : '−') + rate(Math.abs(growth)) + ' /s' : NONE,
    el('span', {}, levelMark(verdict.level, verdict.title), ...verdict.lines.map(line => el('small', {}, line)))];
}
function waitRow(wait) {
  const {db, key, isElsewhere, clients} = wait, distinct = read => names([...new Set(clients.map(read))]);
  const name = key === null ? quiet('no key: a pause, or replicas') : isElsewhere ? nameNode(key, 120) : keyLink(db, key);
  return [el('span', {}, name, el('small', {class: 'quiet'}, placeOfWait(wait))), distinct(client => client.cmd.toUpperCase()), count(clients.length),
    span(1000 * clients.reduce((most, client) => Math.max(most, Number(client.idle)), 0)), distinct(client => clientText(client) + ' (' + client.user + ')')];
}

async function watchQueues(isCurrent) {
  if (Date.now() >= sought.dueAt) searchQueues();
  const [blocked, ...measured] = await Promise.all([readBlocked(), ...sought.queues.map(measureQueue)]);
  if (!isCurrent()) return;
  const queues = measured.map(queue => ({...queue, verdict: verdictOf(queue, blocked)})).sort((a, b) => bySeverity(a.verdict, b.verdict));
  fillTable($('queue-list'), ['Queue', '<Type', 'Length', 'Change', '<<State'], queues.map(queueRow));
  update($('queue-elsewhere'), oneRedisNotice('queues'));
  update($('queue-note'), ...sought.errors.map(text => notice('warn', text)), queues.length || sought.errors.length ? null
    : sought.isRunning ? emptyState('Searching …') : emptyState('No lists or streams',
      'A list that is empty does not exist: its consumers appear below while they wait.'));
  fillTable($('blocked'), ['Waits for', '<Command', 'Clients', 'Longest wait', '<<Who'], (blocked ?? []).slice(0, WAITS_SHOWN).map(waitRow));
  setText($('blocked-note'), !blocked ? 'The clients are not shown: this user may not list them, or the proxy does not answer.'
    : (blocked.length ? '' : 'No client is blocked. ') + 'Consumers that poll, or that use another proxy or a data server, do not appear here.');
  // Each queue needs about six commands. Slow down, so that they take at most a tenth of a tenant's rate
  // limit.
  return page.tenant?.maxOps ? 1000 * 6 * queues.length / (page.tenant.maxOps / 10) : 0;
}
const queuePoller = new Poller(watchQueues, QUEUES_MS);

export const queuesView = {
  isDetailed: true,
  enter() { sought.dueAt = 0; queuePoller.start(); },
  leave() { queuePoller.stop(); stopSearch(); },
};
$('queue-search').addEventListener('click', () => sought.isRunning ? stopSearch() : searchQueues());
