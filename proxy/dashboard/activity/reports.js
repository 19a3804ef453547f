// The reports on slow commands, busy keys, large keys and clients. Each report returns {heads, lines, note}.

import {keyLink, nameNode} from '../keys/facts.js';
import {fromJson, nameText, percentEncoded} from '../lib/bytes.js';
import {el} from '../lib/dom.js';
import {bytes, count, dateAndTime, names, percent, plural, seconds, shorten, span, sum} from '../lib/format.js';
import {ask} from '../net/http.js';
import {clientText, keysWaitedFor, readClients} from '../queues/blocked.js';

export const KEYS_DRAWN = 300, LINES_SHOWN = 100;
const ONE_REDIS = 16;

const readable = value => nameText(fromJson(value));
// A key is shown as a link only if this address can reach its database under the same number.
const sampledKey = (key, db) => db > 0 && db < ONE_REDIS ? keyLink(db, key) : nameNode(key);
// Groups the entries by command and by the prefix of the first argument. Returns [{name, entries}], sorted by
// total time, longest first.
function slowGroups(log) {
  const groups = new Map();
  for (const [, at, took, raw, client, clientName] of log) {
    const words = raw.map(readable), prefix = /^[^:]{1,60}:/.exec(words[1] ?? '')?.[0];
    const name = (words[0] ?? '').toUpperCase() + (prefix ? ' ' + prefix + '*' : '');
    if (!groups.has(name)) groups.set(name, []);
    groups.get(name).push({at, took, words, client: readable(client) + (clientName ? ' ' + readable(clientName) : '')});
  }
  const timeOf = ({entries}) => sum(entries.map(entry => entry.took));
  return [...groups].map(([name, entries]) => ({name, entries})).sort((a, b) => timeOf(b) - timeOf(a));
}
function slowRow({name, entries}) {
  const slowest = entries.reduce((a, b) => b.took > a.took ? b : a);
  return [el('span', {class: 'mono'}, name, el('small', {class: 'quiet'}, shorten(slowest.words.join(' '), 300))), count(entries.length),
          seconds(slowest.took / 1e6), dateAndTime(1000 * Math.max(...entries.map(entry => entry.at))), slowest.client];
}
export async function slowCommands() {
  const groups = slowGroups(JSON.parse(await ask('/slowlog')));
  return {heads: ['Command', 'Times', 'Slowest', 'Latest', '<Client of the slowest'], lines: groups.slice(0, LINES_SHOWN).map(slowRow),
          note: groups.length ? 'The latest slow commands through this proxy, grouped by command and key prefix. Each group shows its slowest call. ' +
                                'The duration includes the time at the shard.'
            : 'No command was slow. CONFIG SET slowlog-log-slower-than sets the threshold.'};
}
export async function busyKeys() {
  const [uses, age, keys] = JSON.parse(await ask('/busykeys'));
  // A lower count could be chance.
  const busy = keys.filter(([, , times]) => times >= Math.max(3, uses / 200));
  const sample = 'a sample of ' + plural(uses, 'command') + ' through this proxy within the last ' + span(age * 1000) + '.';
  return {heads: ['Key', 'Database', 'Share'], note: !uses ? 'No command on keys has been sampled yet; one of 64 is.' : busy.length ? 'Of ' + sample
            : 'No key stands out in ' + sample,
          lines: busy.map(([name, database, times]) => [sampledKey(fromJson(name), database), database === ONE_REDIS ? 'one-redis' : String(database),
            percent(times / uses)])};
}
const doing = client => el('span', {}, client.cmd?.replace('|', ' '),
  client.flags.includes('b') ? el('small', {}, ['blocked', names(keysWaitedFor(client).map(key => nameText(key, 60)))].filter(Boolean).join(' on ')) : null);
export async function clientsNow() {
  const clients = await readClients();
  clients.sort((a, b) => b['tot-mem'] - a['tot-mem'] || a.id - b.id);
  return {heads: ['Client', '<User', '<Last command', 'Idle', 'Connected', 'Memory'],
          note: plural(clients.length, 'client') + ' of this proxy' +
            (clients.length > LINES_SHOWN ? '; the ' + LINES_SHOWN + ' with the most memory are shown.' : '.'),
          lines: clients.slice(0, LINES_SHOWN).map(client => [el('span', {class: 'mono'}, clientText(client)), client.user, doing(client),
                                                              span(client.idle * 1000), span(client.age * 1000), bytes(Number(client['tot-mem']))])};
}
// No server keeps a list of its largest keys, so the page samples random keys when the user asks for it.
export const drawn = {sizes: new Map(), tries: 0, busy: false, error: ''};
async function drawKey() {
  const key = fromJson(JSON.parse(await ask('/randomkey')));
  // Browsers treat these names as directories in a URL.
  if (drawn.sizes.has(key) || key === '.' || key === '..') return;
  try {
    drawn.sizes.set(key, JSON.parse(await ask('/memory/' + percentEncoded(key))));
  } catch (error) {
    if (error.status !== 404) throw error;  // A 404 means that the key has just expired.
  }
}
export async function drawKeys() {
  if (drawn.busy) return;
  Object.assign(drawn, {sizes: new Map(), tries: 0, busy: true, error: ''});
  const some = async () => { while (!drawn.error && drawn.tries < KEYS_DRAWN && !document.hidden) { ++drawn.tries; await drawKey(); } };
  const stop = error => { drawn.error = error.status === 404 ? 'Database 0 has no keys.' : error.message; };
  await Promise.all([some(), some(), some(), some()].map(part => part.catch(stop)));
  drawn.busy = false;
}
export async function largeKeys() {
  const found = [...drawn.sizes].sort((a, b) => b[1] - a[1]).slice(0, 20);
  const hint = 'ringhold --bigkeys looks at every key.';
  return {heads: ['Key', 'Memory'], lines: found.map(([key, size]) => [keyLink(0, key), bytes(size)]),
          note: drawn.error || (drawn.busy ? 'Drawing: ' + drawn.tries + ' of ' + KEYS_DRAWN
            : drawn.tries ? 'The largest of ' + plural(drawn.sizes.size, 'key') + ' of database 0, drawn at random. ' + hint
            : 'Draws ' + KEYS_DRAWN + ' keys of database 0 at random, and shows the largest. ' + hint)};
}
