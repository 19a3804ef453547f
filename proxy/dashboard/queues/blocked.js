// Finds the blocked clients of this proxy, and the keys that they wait for.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {page} from '../cluster/state.js';
import {nameText, percentDecoded} from '../lib/bytes.js';
import {collator, plural} from '../lib/format.js';
import {reach} from '../net/databases.js';
import {ask} from '../net/http.js';

// Resolves to the lines of CLIENT LIST as objects.
/** @returns {Promise<any[]>} */
export const readClients = async () => (await ask('/clients')).split('\n').filter(Boolean).map(line =>
  Object.fromEntries(line.split(' ').map(field => [field.slice(0, field.indexOf('=')), field.slice(field.indexOf('=') + 1)])));
export const clientText = client => [client.addr, client.name, client['lib-name']].filter(Boolean).join(' ');
// A name that ends in "+" is truncated, and is skipped.
export const keysWaitedFor = client => client['blocked-on']?.split(',').filter(name => !name.endsWith('+')).map(percentDecoded) ?? [];
// The proxy's main address and its --one-redis address each have their own database 0.
const isAtOtherAddress = client => client.db === '0' && reach.isKnown && !page.tenant && Number(client.laddr.split(':').pop()) !== reach.port;

let refusedAt = -Infinity;

// Resolves to [{db, key, isElsewhere, clients}], where `key` is null for clients that do not wait for a key.
// Resolves to null if the clients cannot be listed.
export async function readBlocked() {
  if (Date.now() - refusedAt < REFUSED_POLL_MS) return null;
  const waits = new Map(), clients = await readClients().catch(error => { if (error.status === 403) refusedAt = Date.now(); return null; });
  for (const client of clients?.filter(one => one.flags.includes('b')) ?? []) {
    const keys = keysWaitedFor(client), db = Number(client.db), isElsewhere = isAtOtherAddress(client);
    for (const key of keys.length ? new Set(keys) : [null]) {
      const id = JSON.stringify([db, isElsewhere, key]);
      if (!waits.has(id)) waits.set(id, {db, key, isElsewhere, clients: []});
      waits.get(id).clients.push(client);
    }
  }
  return clients && [...waits.values()].sort((a, b) => b.clients.length - a.clients.length || collator.compare(a.key, b.key));
}

export const isWaitFor = (wait, db, key) => wait.db === db && wait.key === key && !wait.isElsewhere;
export const placeOfWait = wait => !wait.isElsewhere ? 'database ' + wait.db
  : reach.isStandalone ? "database 0 of the proxy's own address" : 'the database of --one-redis';

// True if one name may be a typo of the other: they differ in at most two bytes, or one has an additional
// prefix.
function isSimilar(a, b) {
  const [shorter, longer] = [a.toLowerCase(), b.toLowerCase()].sort((x, y) => x.length - y.length);
  if (shorter.length >= 4 && longer.endsWith(shorter)) return true;
  if (longer.length > 200 || longer.length - shorter.length > 2) return false;
  let row = Array.from({length: shorter.length + 1}, (_, i) => i);
  for (const letter of longer) {
    const above = row;
    row = [above[0] + 1];
    for (let i = 1; i <= shorter.length; ++i) row[i] = Math.min(above[i] + 1, row[i - 1] + 1, above[i - 1] + (shorter[i - 1] === letter ? 0 : 1));
  }
  return row.at(-1) <= Math.min(2, Math.floor(shorter.length / 3));
}

// Returns sentences about consumers that seem to wait on the wrong key or in the wrong database.
export function misplacedConsumers(blocked, db, key) {
  return (blocked ?? []).slice(0, 200).filter(wait => wait.key !== null && !isWaitFor(wait, db, key) && isSimilar(wait.key, key)).slice(0, 3).map(wait =>
    plural(wait.clients.length, 'client') + (wait.clients.length === 1 ? ' waits' : ' wait') +
      (wait.key === key ? ' for this name, but in ' + placeOfWait(wait) + '.'
      : ' for a similar name: ' + nameText(wait.key, 80) + ' in ' + placeOfWait(wait) + '.'));
}
