// Watches lists and streams, and judges whether they are being consumed. A verdict is {level, title, lines}.

import {itemsAtOnce, lengthText, numberOrNull} from '../keys/facts.js';
import {timeOfEntry} from '../keys/items.js';
import {nameText} from '../lib/bytes.js';
import {LEVEL_SHAPES, el, shape} from '../lib/dom.js';
import {count, names, plural, rate, span, sum} from '../lib/format.js';
import {call, ifAllowed} from '../net/databases.js';
import {objectOf} from '../net/resp.js';
import {isWaitFor, misplacedConsumers} from './blocked.js';

const WATCHED_MS = 60000;  // How far back a verdict looks.
const RECENT_MS = 6000;  // How far back a rate looks.
const JUDGED_AFTER_MS = 3500;
const HELD_LONG_MS = 10000, HELD_TOO_LONG_MS = 60000, MANY_DELIVERIES = 5;
const GROUPS_JUDGED = 10, GROUPS_SHOWN = 100, FINDINGS_SHOWN = 5, CONSUMERS_NAMED = 100, WATCHES_KEPT = 300;
const ENDS_IN_A_MEGABYTE_MIN = 8;  // Larger items are not read.
const SEVERITIES = ['badly', 'warn', 'info', 'good'];

// The measurements of the last minute.
class Series {
  constructor() { this.samples = []; }

  add(sample) {
    const t = Date.now();
    this.samples = [...this.samples.filter(one => t - one.t <= WATCHED_MS), {t, ...sample}];
  }

  get last() { return this.samples.at(-1); }
  get ms() { return this.samples.length ? this.last.t - this.samples[0].t : 0; }
  // The samples of the last seconds. There are at least two, if the series has two.
  get recent() { return this.since((before, after) => after !== this.last && this.last.t - before.t > RECENT_MS); }
  growth(name) { return this.last[name] - this.samples[0][name]; }
  perSecond(name) { return this.ms ? this.growth(name) * 1000 / this.ms : null; }

  // Returns the samples since `isBreak(before, after)` was last true.
  since(isBreak) {
    let from = this.samples.length - 1;
    while (from > 0 && !isBreak(this.samples[from - 1], this.samples[from])) --from;
    return Object.assign(new Series(), {samples: this.samples.slice(Math.max(0, from))});
  }
}

// The FNV-1a hash of the bytes.
function fingerprintOf(data) {
  let hash = 0x811c9dc5;
  for (let at = 0; at < data.length; ++at) hash = Math.imul(hash ^ data.charCodeAt(at), 0x1000193);
  return hash;
}

class ListWatch {
  constructor(db, key) {
    this.db = db;
    this.key = key;
    this.series = new Series();
  }

  // Records the items at both ends, because an unchanged end shows that nothing is being popped there. They
  // are null if they are too large to be read, or if the user may not read them.
  async measure(facts) {
    const readsEnds = itemsAtOnce(facts, ENDS_IN_A_MEGABYTE_MIN) === ENDS_IN_A_MEGABYTE_MIN;
    const ends = await Promise.all([0, -1].map(at => readsEnds ? ifAllowed(call(this.db, 'LINDEX', this.key, at)) : null));
    const [head, tail] = ends.map(item => item === null ? null : fingerprintOf(item.start ?? item));
    this.series.add({length: facts.length ?? 0, head, tail});
  }

  verdict(blocked) {
    const {series} = this, {length, head, tail} = series.last, endsChanged = (a, b) => Number(a.head !== b.head) + Number(a.tail !== b.tail);
    const untaken = series.since((a, b) => b.length < a.length || endsChanged(a, b) > (b.length > a.length ? 1 : 0));
    const still = series.since((a, b) => a.length !== b.length || endsChanged(a, b) > 0);
    const misplaced = misplacedConsumers(blocked, this.db, this.key), isRecent = part => part.ms >= Math.min(series.ms, HELD_LONG_MS);
    const isWaitedFor = blocked?.some(wait => isWaitFor(wait, this.db, this.key));
    const nobody = [...(blocked && !isWaitedFor ? ['No client of this proxy is blocked on it.'] : []), ...misplaced];
    const blindness = head === null ? 'its items were not read' : head === tail && length > 1 ? 'its items look alike' : '';
    const unknown = 'Whether items are taken is not known, because ' + blindness + '.';
    if (series.ms < JUDGED_AFTER_MS) return {level: 'info', title: 'Watching …', lines: nobody};
    if (isRecent(untaken) && untaken.growth('length') > 0) {
      const more = plural(untaken.growth('length'), 'item') + ' more in ' + span(untaken.ms);
      return blindness ? {level: 'warn', title: 'Grows', lines: [more + '.', unknown, ...nobody]}
        : {level: 'badly', title: 'Grows, and nobody takes from it', lines: [more + ', and none was seen to leave.', ...nobody]};
    }
    if (!isRecent(still)) return this.trend();
    return {level: misplaced.length ? 'warn' : 'info', title: blindness ? 'Keeps its length' : 'Not moving',
      lines: [blindness ? unknown : 'Its length and the items at both ends have been the same for ' + span(still.ms) + '.', ...nobody]};
  }

  // A queue counts as growing only if it has grown over the whole minute too, because a healthy queue also has
  // short bursts.
  trend() {
    const {series} = this, growth = series.recent.perSecond('length');
    if (growth > 0 && series.growth('length') > 10) return {level: 'warn', title: 'Grows faster than it is consumed',
      lines: ['Items are taken, but ' + rate(growth) + ' more arrive each second.']};
    if (growth < 0) return {level: 'good', title: 'Draining', lines: ['At this rate it is empty in ' + span(1000 * series.last.length / -growth) + '.']};
    return {level: 'good', title: 'Moving', lines: ['It has changed within the last ' + span(Math.min(series.ms, HELD_LONG_MS)) + '.']};
  }
}

// Converts the reply to XINFO CONSUMERS, and sorts the consumers by their pending entries, most first.
export const pairsToConsumers = reply => reply.map(objectOf).map(({name, pending, idle}) => ({name, pending, idle: Number(idle)})).sort((a,
  b) => b.pending - a.pending);

export class StreamWatch {
  constructor(db, key) {
    this.db = db;
    this.key = key;
    this.series = new Series();
    this.groups = [];  // Sorted so that the groups with the most work come first.
    this.unjudged = 0;  // The number of groups that have work, but were not examined.
    this.groupSeries = new Map();
  }

  async measure(facts) {
    const groups = (await call(this.db, 'XINFO', 'GROUPS', this.key)).map(objectOf).map(one => (
      {name: one.name, lag: numberOrNull(one.lag), pending: one.pending, consumerCount: one.consumers, lastId: one['last-delivered-id']}));
    const hasWork = group => Number(group.lag !== 0 || group.pending > 0);
    groups.sort((a, b) => hasWork(b) - hasWork(a));
    const judged = groups.slice(0, GROUPS_JUDGED).filter(hasWork);
    await Promise.all(judged.map(group => this.measureGroup(group, itemsAtOnce(facts, 64) === 64)));
    this.series.add({length: facts.length ?? 0});
    this.groups = groups.slice(0, GROUPS_SHOWN);
    this.unjudged = groups.filter(hasWork).length - judged.length;
    this.groupSeries = new Map(judged.map(({name}) => [name, this.groupSeries.get(name) ?? new Series()]));
    for (const {name, lag, lastId} of judged) this.groupSeries.get(name).add({lag, lastId});
  }

  // After XDEL the lag is unknown, so the next entry is read to find out whether any entry is undelivered. If the
  // entries are too large for that, `hasUnread` is null.
  async measureGroup(group, areEntriesSmall) {
    const {db, key} = this, [consumers, pending, unread] = await Promise.all([
      call(db, 'XINFO', 'CONSUMERS', key, group.name), group.pending ? call(db, 'XPENDING', key, group.name, '-', '+', 20) : [],
      group.lag !== 0 && areEntriesSmall ? call(db, 'XRANGE', key, '(' + group.lastId, '+', 'COUNT', 1) : null]);
    const held = pending.map(([id, consumer, idle, deliveries]) => ({id, consumer, idle: Number(idle), deliveries: Number(deliveries)}));
    Object.assign(group, {consumers: pairsToConsumers(consumers), held, hasUnread: unread ? unread.length > 0 : group.lag === null ? null : group.lag > 0,
      unreadSince: unread?.length ? timeOfEntry(unread[0][0]) : null});
  }

  lagFinding(group, name) {
    const series = this.groupSeries.get(group.name), waiting = group.lag === null ? 'Entries' : lengthText('stream', group.lag);
    const lag = waiting + ' not yet delivered to group ' + name +
      (group.unreadSince ? ', the oldest from ' + span(Date.now() - group.unreadSince) + ' ago. ' : '. ');
    const still = series.since((a, b) => a.lastId !== b.lastId), lastRead = group.consumers.reduce((least, one) => Math.min(least, one.idle), Infinity);
    const hasWaited = still.ms >= JUDGED_AFTER_MS || group.unreadSince !== null && Date.now() - group.unreadSince >= HELD_LONG_MS;
    const growth = series.recent.perSecond('lag');
    if (!group.consumers.length) return {level: hasWaited ? 'badly' : 'warn', title: 'Group ' + name + ' has no consumer',
      line: lag + 'No consumer has read from it, or all were deleted.'};
    if (hasWaited && lastRead >= HELD_LONG_MS) return {level: 'badly', title: 'Group ' + name + ' is not being read',
      line: lag + 'Its consumers last read ' + span(lastRead) + ' ago.'};
    if (series.ms >= JUDGED_AFTER_MS && series.growth('lag') > 10 && growth > 0) return {level: 'warn', title: 'Group ' + name + ' falls behind',
      line: lag + 'The lag grows by ' + rate(growth) + ' each second.'};
    return {level: 'info', title: 'Group ' + name + ' has a backlog', line: lag + (growth < 0 ? 'The lag shrinks by ' + rate(-growth) + ' each second.' : '')};
  }

  // A consumer has held its entries at least since it last read. Only the oldest pending entries are known
  // one by one.
  holderFinding(group, name) {
    const heldMs = one => Math.max(one.idle, ...group.held.filter(entry => entry.consumer === one.name).map(entry => entry.idle));
    const holders = group.consumers.filter(one => one.pending > 0).map(one => ({...one, who: nameText(one.name, 60), ms: heldMs(one)}))
      .filter(one => one.ms >= HELD_LONG_MS).sort((a, b) => b.idle - a.idle);
    if (!holders.length) return [];
    const textOf = one => 'Consumer ' + one.who + ' of group ' + name + ' holds ' + lengthText('stream', one.pending) + ' without XACK, one of them for ' + span(one.ms) +
      ', and last read ' + span(one.idle) + ' ago. ';
    return [{level: holders.some(one => one.ms >= HELD_TOO_LONG_MS) ? 'badly' : 'warn',
      title: holders.length > 1 ? 'Consumers ' + names(holders.map(one => one.who)) + ' do not acknowledge'
        : 'Consumer ' + holders[0].who + ' does not acknowledge',
      line: holders.slice(0, CONSUMERS_NAMED).map(textOf).join('') +
        (holders.length > CONSUMERS_NAMED ? 'XINFO CONSUMERS lists the rest. ' : '') + 'XAUTOCLAIM gives the entries of a dead consumer to another.'}];
  }

  findings(group) {
    const name = nameText(group.name, 60), found = this.holderFinding(group, name);
    const repeated = group.held.reduce((a, b) => b.deliveries > a.deliveries ? b : a, group.held[0]);
    if (group.hasUnread === null) {
      found.push({level: 'info', title: 'The lag of group ' + name + ' is not known', line: 'Entries were deleted ahead of group ' + name + '.'});
    }
    if (repeated?.deliveries >= MANY_DELIVERIES) {
      found.push({level: 'warn', title: 'An entry fails again and again',
        line: 'Entry ' + repeated.id + ' was delivered ' + count(repeated.deliveries) + ' times in group ' + name + ', and never acknowledged.'});
    }
    return group.hasUnread ? [...found, this.lagFinding(group, name)] : found;
  }

  verdict(blocked) {
    const readers = sum((blocked ?? []).filter(wait => isWaitFor(wait, this.db, this.key)).map(wait => wait.clients.length));
    const lines = readers ? [plural(readers, 'client') + ' blocked on it, waiting for new entries.'] : [];
    const found = this.groups.filter(group => group.held).flatMap(group => this.findings(group)).sort(bySeverity);
    const pending = sum(this.groups.map(group => group.pending));
    if (found.length > FINDINGS_SHOWN) lines.unshift('Also: ' + found.slice(FINDINGS_SHOWN).map(one => one.title).join('; ') + '.');
    if (this.unjudged) lines.push('Not examined: ' + plural(this.unjudged, 'more group') + ' with undelivered or pending entries.');
    if (found.length) {
      const misplaced = readers || found[0].level === 'info' ? [] : misplacedConsumers(blocked, this.db, this.key);
      return {level: found[0].level, title: found[0].title, lines: [...found.slice(0, FINDINGS_SHOWN).map(one => one.line), ...lines, ...misplaced]};
    }
    if (this.unjudged) return {level: 'info', title: 'Too many groups to judge', lines};
    if (pending) lines.unshift(lengthText('stream', pending) + ' not yet acknowledged.');
    if (this.groups.length) return {level: 'good', title: 'Up to date', lines: ['Every entry has been delivered.', ...lines]};
    return {level: readers ? 'good' : 'info', title: 'No consumer group', lines: ['Readers with XREAD keep their own position.', ...lines]};
  }
}

export const bySeverity = (a, b) => SEVERITIES.indexOf(a.level) - SEVERITIES.indexOf(b.level);
export const verdictNotice = ({level, title, lines}) => el('div', {class: 'notice ' + level}, shape(LEVEL_SHAPES[level]),
  el('div', {}, el('b', {}, title), ...lines.map(line => el('p', {}, line))));

// The Queues and Keys views share these watches. watchOf() returns null for a type that is not a queue.
const watches = new Map();
export function watchOf(db, key, type) {
  const Watch = {list: ListWatch, stream: StreamWatch}[type], id = db + ' ' + type + ' ' + key;
  if (!Watch) return null;
  const watch = watches.get(id) ?? new Watch(db, key);
  watches.delete(id);
  watches.set(id, watch);
  if (watches.size > WATCHES_KEPT) watches.delete(watches.keys().next().value);
  return watch;
}
