// What the searches of all databases share: which databases to search, and how to name those that could not be
// searched.

import {isDown, page} from '../cluster/state.js';
import {databasesText} from '../lib/format.js';
import {DATABASES, reach, readReach} from '../net/databases.js';

// Resolves to {databases, failures}. The databases are {db, keys}, with the smallest first, and `keys` is null
// if it is not known. A failure is {db, error}. INFO does not count the keys of a shard that is down, so a
// database of such a shard is never taken for empty.
export async function planSurvey() {
  const all = await readReach().then(() => reach.databases, () => Array.from({length: DATABASES}, (_, db) => ({db, keys: null})));
  const down = page.cluster?.shards.filter(isDown) ?? [];
  const failures = down.flatMap(shard => all.filter(({db}) => shard.placed?.includes(String(db)))
    .map(({db}) => ({db, error: new Error('Shard ' + shard.name + ' is down.')})));
  const databases = all.filter(({db, keys}) => (keys !== 0 || db === 0 && down.length) && !failures.some(one => one.db === db));
  return {databases: databases.sort((a, b) => a.keys - b.keys), failures};
}

// Returns one sentence for each reason. Messages that differ only in a number have the same reason.
export function failureTexts(failures) {
  const reasonOf = ({error}) => error.message.replace(/\d+/g, ''), sorted = [...failures].sort((a, b) => a.db - b.db);
  return [...new Set(sorted.map(reasonOf))].map(reason => sorted.filter(one => reasonOf(one) === reason))
    .map(same => 'Could not search ' + databasesText(same.map(one => one.db)) + ': ' + same[0].error.message);
}
