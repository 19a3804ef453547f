// Finds out which changes of a key the user may save, so that no other ones are offered.
//
// Only an administrator may ask for a user's rules. So the page sends each command with arguments that are
// always invalid: the server checks the rights first, and then rejects the command without a change.

import {call} from '../net/databases.js';

const mayRun = (db, ...words) => call(db, ...words).then(() => true, error => !error.isRefusal);
const mayWatch = async (db, key) => (await Promise.all([mayRun(db, 'WATCH', key), mayRun(db, 'UNWATCH')]))[0];

const EDIT_TRIALS = {
  string: (db, key) => mayRun(db, 'SET', key, '', 'NX', 'XX'),
  list: async (db, key) => await mayRun(db, 'LSET', key, 'no-index', '') && mayWatch(db, key),
  hash: async (db, key) => await mayRun(db, 'HSET', key, 'no', 'value', 'follows') || mayRun(db, 'HSETEX', key, 'FIELDS', 'no-number', '', ''),
  zset: (db, key) => mayRun(db, 'ZADD', key, 'no-score', ''),
  stream: (db, key) => mayRun(db, 'XADD', key, 'NOMKSTREAM', 'no-id', '', ''),
  'ReJSON-RL': async (db, key) => await mayRun(db, 'JSON.SET', key, '$', 'no-json') && mayWatch(db, key),
};

// Resolves to {mayEdit, mayExpire, mayWrite}. Additions and deletions have no invalid form, so they are offered
// if the user may change the key in one of the other two ways.
export async function readRights(db, key, type) {
  const [mayEdit, mayExpire] = await Promise.all([EDIT_TRIALS[type]?.(db, key) ?? false, mayRun(db, 'PEXPIRE', key, 'no-time')]);
  return {mayEdit, mayExpire, mayWrite: mayEdit || mayExpire};
}
