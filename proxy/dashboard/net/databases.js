// The connections that the views share. Each database has its own connection, so that no command can run in
// the wrong database.

import {page} from '../cluster/state.js';
import {toText} from '../lib/bytes.js';
import {el, notice} from '../lib/dom.js';
import {sum} from '../lib/format.js';
import {PREFIX} from '../lib/root.js';
import {addressOf} from '../lib/router.js';
import {Connection} from './connection.js';
import {ReplyError} from './resp.js';

export const DATABASES = 16, IDLE_MS = 10000, INFO_MS = 10000;
const shared = new Map();  // Maps a database to {opening, calls, timer}.

export async function connectTo(db, onClose = () => {}) {
  const connection = await Connection.open({onClose});
  try {
    if (db !== 0) await connection.call('SELECT', db);
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}

// Runs a command in database `db`. Throws a ReplyError, or an Error if the connection fails.
export async function call(db, ...words) {
  const forget = () => { if (shared.get(db) === entry) shared.delete(db); };
  const entry = shared.get(db) ?? {opening: connectTo(db, forget), calls: 0, timer: 0};
  const end = () => { forget(); entry.opening.then(connection => connection.close(), () => {}); };
  shared.set(db, entry);
  clearTimeout(entry.timer);
  ++entry.calls;
  try {
    return await (await entry.opening).call(...words);
  } catch (error) {
    if (!(error instanceof ReplyError) || error.message.startsWith('NOAUTH')) end();
    throw error;
  } finally {
    if (--entry.calls === 0) entry.timer = setTimeout(end, IDLE_MS);
  }
}

// Resolves to null instead of throwing if the user lacks the permission for the command.
export const ifAllowed = reply => reply.catch(error => { if (error.isRefusal) return null; throw error; });

// Resolves to a map of the fields in these sections of INFO.
export async function readInfo(...sections) {
  const text = await new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('No answer within ' + INFO_MS / 1000 + ' s.')), INFO_MS);
    call(0, 'INFO', ...sections).then(resolve, reject).finally(() => clearTimeout(timer));
  });
  return new Map([...toText(text).matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name, value]));
}
// Parses lines such as "db3:keys=12,bytes=4096" into {db, keys, bytes}.
/** @returns {any[]} */
export const databasesIn = (info, prefix) => Array.from({length: DATABASES}, (_, db) => db).filter(db => info.has(prefix + db)).map(db => (
  {db, ...Object.fromEntries(info.get(prefix + db).split(',').map(pair => pair.split('=')).map(([name, value]) => [name, Number(value)]))}));

// Describes the databases that the user can reach at this address. If the user may not run INFO, `isKnown` is
// false and the key counts are null.
export const reach = {isKnown: false, isStandalone: false, port: 0, oneRedisPort: 0, databases: []};
export async function readReach() {
  const info = await ifAllowed(readInfo('keyspace', 'cluster', 'ringhold')), filled = info ? databasesIn(info, 'db') : [];
  const numbers = page.tenant?.databases.map(one => one.db) ?? Array.from({length: DATABASES}, (_, db) => db);
  Object.assign(reach, {
    isKnown: info !== null, isStandalone: info?.get('cluster_enabled') === '0', port: Number(info?.get('ringhold_addr')?.split(':').pop()),
    oneRedisPort: Number(info?.get('one_redis_port') ?? 0),
    databases: numbers.map(db => ({db, keys: info ? filled.find(one => one.db === db)?.keys ?? 0 : null}))});
}

// The database of the --one-redis address cannot be selected at the proxy's own address.
export function oneRedisNotice(view) {
  const keys = sum((page.cluster?.shards ?? []).flatMap(shard => shard.databases ?? []).filter(one => one.database === 'one-redis').map(one => one.keys));
  if (!keys || reach.isStandalone) return null;
  const isDirect = location.protocol === 'https:' && !PREFIX;
  const href = 'https://' + location.hostname + ':' + reach.oneRedisPort + '/' + addressOf(view);
  return notice('info', 'Applications at the ', el('code', {}, '--one-redis'), ' address have a database of their own, which is not shown here. ',
    isDirect && reach.oneRedisPort ? el('a', {href}, 'Open it on port ' + reach.oneRedisPort) : 'Open this page at that address.');
}
