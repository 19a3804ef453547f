// The Queues view. It lists the lists and streams of all databases, with the problematic ones first, and the
// blocked clients.

import {shardOf} from '../cluster/slots.js';
import {keyLink, nameNode, readFactsAndLength, typeBadge} from '../keys/facts.js';
import {failureTexts} from '../keys/survey.js';
import {$, el, emptyState, levelMark, notice, quiet, setText, update} from '../lib/dom.js';
import {NONE, clock, count, names, rate, span} from '../lib/format.js';
import {Poller} from '../lib/poller.js';
import {fillTable} from '../lib/table.js';
import {oneRedisNotice} from '../net/databases.js';
import {clientText, placeOfWait, readBlocked} from './blocked.js';
import {QueueSearch, pauseForTenant} from './search.js';
import {bySeverity, watchOf} from './watch.js';

const QUEUES_MS = 2000, WAITS_SHOWN = 50, COMMANDS_PER_QUEUE = 6;
const search = new QueueSearch(showSearch, () => queuePoller.start());

function showSearch() {
  const {queues, known, isBusy, isStopped, isComplete, endedAt, progress} = search;
  const part = known.size > queues.length ? count(queues.length) + ' of ' + count(known.size) + ': those that change, and the longest. ' : '';
  setText($('queue-search'), isBusy ? 'Stop' : 'Search again');
  setText($('queue-count'), part + (isBusy ? 'Searching ' + (progress || '…')
    : (isComplete ? '' : 'Not all keys were searched. ') + (isStopped ? 'The search is stopped.' : 'Searched at ' + clock(endedAt))));
}
function nothingToShow() {
  if (!search.endedAt && search.isRunning) return emptyState('Searching …');
  return emptyState('No lists or streams' + (search.isComplete && !search.failures.length ? '' : ' among the keys that were searched'),
    'A list that is empty does not exist: its consumers appear below while they wait.');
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
  const growth = watch.series.recent.perSecond('length'), shard = shardOf(db, key);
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
  if (Date.now() >= search.dueAt) search.run(true);
  const [blocked, ...measured] = await Promise.all([readBlocked(), ...search.queues.map(measureQueue)]);
  if (!isCurrent()) return;
  const queues = measured.map(queue => ({...queue, verdict: verdictOf(queue, blocked)})).sort((a, b) => bySeverity(a.verdict, b.verdict));
  fillTable($('queue-list'), ['Queue', '<Type', 'Length', 'Change', '<<State'], queues.map(queueRow));
  update($('queue-elsewhere'), oneRedisNotice('queues'));
  update($('queue-note'), ...failureTexts(search.failures).map(text => notice('warn', text)), queues.length ? null : nothingToShow());
  fillTable($('blocked'), ['Waits for', '<Command', 'Clients', 'Longest wait', '<<Who'], (blocked ?? []).slice(0, WAITS_SHOWN).map(waitRow));
  setText($('blocked-note'), !blocked ? 'The clients are not shown: this user may not list them, or the proxy does not answer.'
    : (blocked.length ? '' : 'No client is blocked. ') + 'Consumers that poll, or that use another proxy or a data server, do not appear here.');
  return pauseForTenant(COMMANDS_PER_QUEUE * queues.length);
}
const queuePoller = new Poller(watchQueues, QUEUES_MS);

export const queuesView = {
  isDetailed: true,
  enter() { search.dueAt = 0; queuePoller.start(); },
  leave() { queuePoller.stop(); search.stop(); },
};
$('queue-search').addEventListener('click', () => search.isBusy ? search.stop() : search.run(false));
