// How the items of lists, hashes, sets, sorted sets and streams are read, shown and changed.
//
// read({db, key, size, pattern, isReversed}, position) resolves to {items, next}. If the type has
// `hasIndexes`, a position is an index. Otherwise the first position is null, and `next` is null at the end.

import {el, quiet} from '../lib/dom.js';
import {collator, count, dateAndTime, span, whole} from '../lib/format.js';
import {call, ifAllowed} from '../net/databases.js';
import {Cut, pairsOf} from '../net/resp.js';
import {nameNode} from './facts.js';
import {scoreText} from './value.js';
import {removalBy, removeHashField, removeListItem, setHashField, setListItem, setScore} from './writes.js';

const SCAN_CALLS_MAX = 200, FIELDS_IN_A_LINE = 8;

// If few items match the pattern, a page may be empty although the scan is not finished.
async function scanItems(command, {db, key, size, pattern}, position) {
  const found = [];
  let cursor = position ?? '0';
  for (let calls = 0; calls < SCAN_CALLS_MAX && !found.length && (calls === 0 || cursor !== '0'); ++calls) {
    const [next, elements] = await call(db, command, key, cursor, 'COUNT', Math.min(size * 2 ** calls, size * 100), ...(pattern ? ['MATCH', pattern] : []));
    cursor = next;
    for (const element of elements) found.push(element);
  }
  return {found, next: cursor === '0' ? null : cursor};
}
const byName = (a, b) => collator.compare(a.name.start ?? a.name, b.name.start ?? b.name);

async function readHash(query, position) {
  const {found, next} = await scanItems('HSCAN', query, position);
  const items = pairsOf(found).map(([name, value]) => ({name, value, ttl: null})).sort(byName), named = items.filter(item => !(item.name instanceof Cut));
  const ttls = named.length ? await ifAllowed(call(query.db, 'HPTTL', query.key, 'FIELDS', named.length, ...named.map(item => item.name))) : null;
  ttls?.forEach((ttl, i) => { named[i].ttl = Number(ttl); });
  return {items, next};
}

// Returns the timestamp in a stream entry's ID, or null if the ID does not look like a time.
export function timeOfEntry(id) {
  const ms = Number(id.split('-')[0]);
  return ms > 1e12 && ms < Date.now() + 86400000 ? ms : null;
}
async function readEntries({db, key, size, isReversed}, position) {
  const from = position ?? (isReversed ? '-' : '+'),
    entries = await call(db, isReversed ? 'XRANGE' : 'XREVRANGE', key, from, isReversed ? '+' : '-', 'COUNT', size + 1);
  return {items: entries.slice(0, size).map(([name, fields]) => ({name, fields: pairsOf(fields)})), next: entries[size]?.[0] ?? null};
}
const fieldsNode = fields => el('span', {class: 'fields'},
  ...fields.slice(0, FIELDS_IN_A_LINE).map(([name, value]) => el('span', {}, quiet(nameNode(name, 40)), ' ', nameNode(value, 80))),
  fields.length > FIELDS_IN_A_LINE ? quiet('and ' + count(fields.length - FIELDS_IN_A_LINE) + ' more') : null);
const entryId = id => el('span', {}, el('span', {class: 'mono id'}, id), timeOfEntry(id) ? el('small', {class: 'quiet'}, dateAndTime(timeOfEntry(id))) : null);

// `parts` returns the [label, bytes] of each part of an item. `edited` is the label of the part that `set`
// changes.
export const ITEM_TYPES = {
  list: {
    heads: ['Index', '<<Item'], hasIndexes: true, edited: 'Item', set: setListItem, remove: removeListItem,
    cells: item => [quiet(whole.format(item.index)), nameNode(item.value, 200)], parts: item => [['Item', item.value]],
    read: async ({db, key, size}, at) => ({items: (await call(db, 'LRANGE', key, at, at + size - 1)).map((value, i) => ({index: at + i, value}))}),
  },
  hash: {
    heads: ['Field', '<<Value'], hasFilter: true, edited: 'Value', set: setHashField, remove: removeHashField, read: readHash,
    cells: item => [nameNode(item.name, 80), el('span', {}, nameNode(item.value, 200),
      item.ttl > 0 ? el('small', {class: 'quiet'}, 'expires in ' + span(item.ttl)) : null)],
    parts: item => [['Field', item.name], ['Value', item.value]],
  },
  set: {
    heads: ['Member'], hasFilter: true, remove: removalBy('SREM'), cells: item => [nameNode(item.name, 200)], parts: item => [['Member', item.name]],
    read: (query, position) => scanItems('SSCAN', query, position).then(({found, next}) => ({items: found.map(name => ({name})).sort(byName), next})),
  },
  zset: {
    heads: ['Rank', '<<Member', 'Score'], hasIndexes: true, orders: ['Lowest first', 'Highest first'], edited: 'Score', set: setScore,
      remove: removalBy('ZREM'),
    cells: item => [quiet(whole.format(item.index)), nameNode(item.name, 200), item.score], parts: item => [['Member', item.name], ['Score', item.score]],
    read: async ({db, key, size, isReversed}, at) =>
      ({items: pairsOf(await call(db, 'ZRANGE', key, at, at + size - 1, ...(isReversed ? ['REV'] : []), 'WITHSCORES'))
      .map(([name, score], i) => ({index: at + i, name, score: scoreText(score)}))}),
  },
  stream: {
    heads: ['ID', '<<Fields'], orders: ['Newest first', 'Oldest first'], remove: removalBy('XDEL'), read: readEntries,
    cells: item => [entryId(item.name), fieldsNode(item.fields)], parts: item => item.fields.map(([name, value]) => [nameNode(name, 80), value]),
  },
};
