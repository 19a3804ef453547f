// The commands with which the dashboard changes keys. A change of a value preserves the expiry time, and
// never overwrites a key of another type.

import {call, connectTo} from '../net/databases.js';
import {Cut, ReplyError} from '../net/resp.js';
import {EDITED_BYTES_MAX, scoreText} from './value.js';

const GONE = 'It is no longer there. Nothing was changed.';
const expect = (isSo, otherwise) => { if (!isSo) throw new Error(otherwise); };

// Conditions for SET. They require that the string still has the value that the user has seen, or that the
// key is any string.
export const hasValue = old => ['IFEQ', old];
export const hasPresentDigest = async (db, key) => ['IFDEQ', await call(db, 'DIGEST', key) ?? '0'.repeat(16)];
// With GET, SET rejects keys of other types. But GET returns the old value, so a long value is compared by
// its digest instead.
export const isAnyString = async (db, key) => await call(db, 'STRLEN', key) <= EDITED_BYTES_MAX ? ['XX', 'GET'] : hasPresentDigest(db, key);
export const replaceString = async (db, key, value, condition) => await call(db, 'SET', key, value, ...condition, 'KEEPTTL') !== null;

// Runs `commands` in a transaction, unless `check` throws. It retries if the key changes after the check.
// Resolves to the commands' replies.
async function changeChecked(db, key, check, commands, tries = 10) {
  const connection = await connectTo(db);
  try {
    for (; tries > 0; --tries) {
      await connection.call('WATCH', key);
      await check(connection);
      await connection.call('MULTI');
      const replies = (await Promise.all([...commands, ['EXEC']].map(words => connection.call(...words)))).pop();
      const failure = replies?.find(reply => reply instanceof ReplyError);
      if (failure) throw failure;
      if (replies) return replies;
    }
    throw Object.assign(new Error('The key changes too fast. Nothing was changed.'), {isBusy: true});
  } finally {
    connection.close();
  }
}

// Changes one field or member, and resolves to the reply. WATCH covers the whole key, so it fails while other
// items change, and the user may not have the right to it. The check is then made just before the command, and
// once more together with it, so that a change in between is at least reported.
async function changeItem(db, key, check, command) {
  try {
    return (await changeChecked(db, key, check, [command], 2))[0];
  } catch (error) {
    if (!error.isBusy && !error.isRefusal) throw error;
  }
  const shared = {call: (...words) => call(db, ...words)};
  await check(shared);
  const [isUnchanged, reply] = await Promise.all([check(shared).then(() => true, () => false), call(db, ...command)]);
  expect(isUnchanged, 'Another client changed it at the same moment, and your change may have replaced that one.');
  return reply;
}

// Checks that the item is still at its index, because the indexes in a queue shift constantly.
function changeListItem(db, key, {index, value: old}, commands) {
  const check = async connection =>
    expect(await connection.call('LINDEX', key, index) === old, 'The list has changed, and another item is at this index. Nothing was changed.');
  return changeChecked(db, key, check, commands);
}
export const setListItem = (db, key, item, value) => changeListItem(db, key, item, [['LSET', key, item.index, value]]);
// No command removes an item by index, so the item is first replaced with a unique value.
export function removeListItem(db, key, item) {
  // crypto.randomUUID would need HTTPS.
  const mark = 'ringhold-deleted-' + crypto.getRandomValues(new Uint32Array(4)).join('-');
  return changeListItem(db, key, item, [['LSET', key, item.index, mark], ['LREM', key, 1, mark]]);
}

function expectUnchanged(present, seen) {
  expect(present !== null, GONE);
  expect(present === seen, 'It has changed since you opened the key. Nothing was changed; cancel to see it as it is now.');
}
// A value that is too long to be read whole cannot be compared.
const fieldCheck = (key, {name, value}) => async connection => value instanceof Cut || expectUnchanged(await connection.call('HGET', key, name), value);
// HSET would remove the field's expiry time, so it is only for a user who may not run HSETEX.
export async function setHashField(db, key, item, value) {
  const change = (...words) => changeItem(db, key, fieldCheck(key, item), [...words, item.name, value]);
  try {
    expect(await change('HSETEX', key, 'FXX', 'KEEPTTL', 'FIELDS', 1), GONE);
  } catch (error) {
    if (!error.isRefusal || item.ttl > 0) throw error;
    await change('HSET', key);
  }
}
export const removeHashField = async (db, key, item) => expect(await changeItem(db, key, fieldCheck(key, item), ['HDEL', key, item.name]), GONE);
export function setScore(db, key, {name, score: old}, score) {
  const check = async connection => expectUnchanged(await connection.call('ZSCORE', key, name).then(text => text && scoreText(text)), old);
  return changeItem(db, key, check, ['ZADD', key, 'XX', score, name]);
}
export function setDocument(db, key, old, text) {
  const check = async connection => expectUnchanged(await connection.call('JSON.GET', key), old);
  return changeChecked(db, key, check, [['JSON.SET', key, '$', text, 'XX']]);
}
export const removalBy = command => async (db, key, {name}) => expect(await call(db, command, key, name), GONE);

// For each type: the fields of a new item, the command that adds the item or creates the key, and the message
// if the command adds nothing. `toExisting` is a variant that never creates the key. It needs no WATCH.
export const ADDITIONS = {
  string: {fields: ['Value'], command: (key, value) => ['SET', key, value, 'NX'], refusal: 'This key exists already.'},
  list: {fields: ['Item'], command: (key, item) => ['RPUSH', key, item], toExisting: (key, item) => ['RPUSHX', key, item]},
  hash: {fields: ['Field', 'Value'], command: (key, name, value) => ['HSETNX', key, name, value], refusal: 'This field exists already.'},
  set: {fields: ['Member'], command: (key, name) => ['SADD', key, name], refusal: 'This member exists already.'},
  zset: {fields: ['Score', 'Member'], command: (key, score, name) => ['ZADD', key, 'NX', score, name], refusal: 'This member exists already.'},
  stream: {fields: ['Field', 'Value'], command: (key, name, value) => ['XADD', key, '*', name, value],
    toExisting: (key, name, value) => ['XADD', key, 'NOMKSTREAM', '*', name, value]},
  'ReJSON-RL': {fields: ['JSON'], command: (key, text) => ['JSON.SET', key, '$', text, 'NX'], refusal: 'This key exists already.'},
};

export async function createKey(db, key, type, values) {
  expect(await call(db, ...ADDITIONS[type].command(key, ...values)), ADDITIONS[type].refusal);
}

// Adds an item only if the key still exists. Otherwise a key that has just expired would come back without
// its expiry time.
export async function addItem(db, key, type, values) {
  const {command, toExisting, refusal} = ADDITIONS[type], check = async connection => expect(await connection.call('EXISTS', key), GONE);
  if (toExisting) expect(await call(db, ...toExisting(key, ...values)), GONE);
  else expect(await changeItem(db, key, check, command(key, ...values)), refusal);
}

// If `ms` is null, the expiry time is removed.
export async function setDeadline(db, key, ms) {
  if (ms !== null) expect(await call(db, 'PEXPIRE', key, ms), GONE);
  else if (!await call(db, 'PERSIST', key)) expect(String(await call(db, 'TYPE', key)) !== 'none', GONE);
}
