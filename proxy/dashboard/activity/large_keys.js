// Finds the largest keys. No server keeps a list of them, so the page scans every database when the user asks
// for it.

import {keyLink} from '../keys/facts.js';
import {failureTexts, planSurvey} from '../keys/survey.js';
import {bytes, count, dateAndTime, plural, sum} from '../lib/format.js';
import {call, ifAllowed, oneRedisNotice} from '../net/databases.js';
import {Cut} from '../net/resp.js';

const KEYS_SHOWN = 12, KEYS_AT_ONCE = 1000;
// `state` is 'new', 'running', 'stopped' or 'done'. `total` is 0 if it is not known.
const newScan = state => ({state, largest: [], failures: [], measured: 0, unmeasured: 0, total: 0, db: null, endedAt: 0});
let scan = newScan('new');

async function measureKeys(own, db, keys) {
  const sizeOf = key => key instanceof Cut ? null : ifAllowed(call(db, 'MEMORY', 'USAGE', key).then(size => size ?? 0));
  const found = await Promise.all(keys.map(async key => ({db, key, size: await sizeOf(key)})));
  const isNew = one => !own.largest.some(other => other.db === db && other.key === one.key);
  own.measured += found.filter(one => one.size > 0).length;
  own.unmeasured += found.filter(one => one.size === null).length;
  own.largest = [...own.largest, ...found.filter(one => one.size > 0 && isNew(one))].sort((a, b) => b.size - a.size).slice(0, KEYS_SHOWN);
}
async function scanDatabase(own, db) {
  own.db = db;
  for (let cursor = null, keys; cursor !== '0' && own.state === 'running';) {
    [cursor, keys] = await call(db, 'SCAN', cursor ?? '0', 'COUNT', KEYS_AT_ONCE);
    await measureKeys(own, db, keys);
  }
}
export async function scanKeys() {
  const own = scan = newScan('running'), {databases, failures} = await planSurvey();
  Object.assign(own, {failures, total: sum(databases.map(one => one.keys))});
  for (const {db} of databases) await scanDatabase(own, db).catch(error => failures.push({db, error}));
  if (own.state === 'running') Object.assign(own, {state: 'done', endedAt: Date.now()});
}
export function stopScan() { if (isScanning()) scan.state = 'stopped'; }
export const isScanning = () => scan.state === 'running';
export const scanLabel = () => isScanning() ? 'Stop' : scan.state === 'new' ? 'Scan all keys' : 'Scan again';

export async function largeKeys() {
  const {state, largest, failures, measured, unmeasured, total, db, endedAt} = scan;
  const progress = total > measured ? count(measured) + ' of about ' + plural(total, 'key') : plural(measured, 'key');
  const summary = {
    new: 'Scans every database, and shows the keys that use the most memory.',
    running: db === null ? 'Scanning …' : 'Scanning database ' + db + ': ' + progress + ' so far.',
    stopped: 'Stopped after ' + progress + '. The others may be larger.',
    done: 'The largest of ' + plural(measured, 'key') + ', at ' + dateAndTime(endedAt) + '.'}[state];
  const gaps = unmeasured ? [plural(unmeasured, 'key') + ' could not be measured, for lack of the right or because of a very long name.'] : [];
  const elsewhere = oneRedisNotice('activity') ? ['The database of --one-redis is scanned only at that address.'] : [];
  return {heads: ['Key', 'Database', 'Memory'], lines: largest.map(one => [keyLink(one.db, one.key), String(one.db), bytes(one.size)]),
          note: [summary, ...gaps, ...elsewhere, ...failureTexts(failures)].join(' ')};
}
