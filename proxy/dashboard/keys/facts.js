// Reads and formats a key's metadata, without reading its value.

import {nameText} from '../lib/bytes.js';
import {el, quiet} from '../lib/dom.js';
import {NONE, bytes, clamp, count, span} from '../lib/format.js';
import {addressOf} from '../lib/router.js';
import {call, ifAllowed} from '../net/databases.js';
import {Cut, ReplyError} from '../net/resp.js';

export const KEY_TYPES = {
  string: {label: 'String', length: 'STRLEN', units: ['byte', 'bytes']},
  list: {label: 'List', length: 'LLEN', units: ['item', 'items']},
  hash: {label: 'Hash', length: 'HLEN', units: ['field', 'fields']},
  set: {label: 'Set', length: 'SCARD', units: ['member', 'members']},
  zset: {label: 'Sorted set', length: 'ZCARD', units: ['member', 'members']},
  stream: {label: 'Stream', length: 'XLEN', units: ['entry', 'entries']},
  'ReJSON-RL': {label: 'JSON', length: 'JSON.DEBUG MEMORY', units: ['byte', 'bytes']},
};

export const numberOrNull = reply => reply === null ? null : Number(reply);
// Resolves to {type, ttl, bytes}. The type is 'none' if the key does not exist. A field is null if the user
// may not read it.
export async function readFacts(db, key) {
  const [type, ttl, size] = await Promise.all([call(db, 'TYPE', key), ifAllowed(call(db, 'PTTL', key)), ifAllowed(call(db, 'MEMORY', 'USAGE', key))]);
  return {type: String(type), ttl: numberOrNull(ttl), bytes: numberOrNull(size)};
}
// Like readFacts(), with the additional field `length`. It is null if the key has just changed its type.
export async function readFactsAndLength(db, key) {
  const facts = await readFacts(db, key), command = KEY_TYPES[facts.type]?.length;
  const length = command ? await call(db, ...command.split(' '), key).catch(error => { if (error instanceof ReplyError) return null; throw error; }) : null;
  return {...facts, length};
}
// Returns how many items of a key to read at a time, so that a reply has about a megabyte.
export const itemsAtOnce = ({bytes: size, length}, most) => size && length ? clamp(Math.floor(2 ** 20 * length / size), 1, most) : most;

export const typeBadge = type => el('span', {class: 'badge type', 'data-type': type}, KEY_TYPES[type]?.label ?? type);
export const lengthText = (type, length) => count(length) + ' ' + KEY_TYPES[type].units[length === 1 ? 0 : 1];
export const ttlText = ttl => ttl === null ? NONE : ttl < 0 ? 'none' : span(ttl);
const keyAddress = (db, key) => addressOf('keys', {db, key});
// Returns an element that shows a name or a value inline.
export function nameNode(data, most = 300) {
  if (data instanceof Cut) return el('span', {class: 'mono'}, nameText(data.start, most), quiet(' (' + bytes(data.length) + ')'));
  return data === '' ? el('em', {class: 'quiet'}, '(empty)') : el('span', {class: 'mono'}, nameText(data, most));
}
export const keyLink = (db, key) => el('a', {href: keyAddress(db, key)}, nameNode(key, 120));
