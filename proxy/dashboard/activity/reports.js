// The reports on slow commands, busy keys and clients. Each report returns {heads, lines, note}.

import {commandOf, readCommandTable} from '../console/commands.js';
import {keyLink, nameNode} from '../keys/facts.js';
import {fromJson, nameText} from '../lib/bytes.js';
import {el} from '../lib/dom.js';
import {bytes, count, dateAndTime, names, percent, plural, seconds, shorten, span, sum} from '../lib/format.js';
import {ask} from '../net/http.js';
import {clientText, keysWaitedFor, readClients} from '../queues/blocked.js';

const LINES_SHOWN = 100;
const SLOWLOG_READ = 100;  // The number of entries at /slowlog.
const ONE_REDIS = 16;

const readable = value => nameText(fromJson(value));
// A key is shown as a link only if this address can reach its database under the same number.
const sampledKey = (key, db) => db > 0 && db < ONE_REDIS ? keyLink(db, key) : nameNode(key);
function slowEntry([, at, took, raw, client, clientName]) {
  const words = raw.map(readable), prefix = /^[^:]{1,60}:/.exec(words[1] ?? '')?.[0];
  return {at, took, words, name: (words[0] ?? '').toUpperCase() + (prefix ? ' ' + prefix + '*' : ''),
          client: readable(client) + (clientName ? ' ' + readable(clientName) : '')};
}
// A proxy's slow log includes the time that a command has waited. Such a command ends together with the one
// that it has waited for, which took clearly longer, or is the only one that can be slow by itself. Returns the
// entry that `entry` may have waited for, or null.
function blockerOf(entry, entries) {
  const isQuick = ({words}) => /^O\(1\)( amortised)?\.$/.test(commandOf(words)?.complexity ?? ''), least = entry.took * (isQuick(entry) ? .5 : 1.1);
  return entries.filter(other => endsWith(entry, other) && !isQuick(other) && other.took > least).sort((a, b) => b.took - a.took)[0] ?? null;
}
// The times of the entries are whole seconds.
const endsWith = (entry, other) => other.name !== entry.name && Math.abs(other.at - entry.at) <= 1;
// Groups the entries by command and by the prefix of the first argument. Resolves to [{name, entries}], sorted
// by their slowest call that has not waited, and then by their total time.
async function slowGroups(log) {
  const all = log.map(slowEntry), groups = new Map();
  if (all.some(entry => all.some(other => endsWith(entry, other)))) await readCommandTable().catch(() => {});
  for (const entry of all) groups.set(entry.name, [...groups.get(entry.name) ?? [], {...entry, blocker: blockerOf(entry, all)}]);
  const timeOf = entries => sum(entries.map(entry => entry.took)), ownTimeOf = entries => Math.max(...entries.map(entry => entry.blocker ? 0 : entry.took));
  return [...groups].sort(([, a], [, b]) => ownTimeOf(b) - ownTimeOf(a) || timeOf(b) - timeOf(a)).map(([name, entries]) => ({name, entries}));
}
function slowRow({name, entries}) {
  const slowest = entries.reduce((a, b) => b.took > a.took ? b : a);
  return [el('span', {class: 'mono'}, name, el('small', {class: 'quiet'}, shorten(slowest.words.join(' '), 300))), count(entries.length),
          el('span', {}, seconds(slowest.took / 1e6), slowest.blocker && el('small', {class: 'quiet'}, 'may have waited for ' + slowest.blocker.name)),
          dateAndTime(1000 * Math.max(...entries.map(entry => entry.at))), slowest.client];
}
export async function slowCommands() {
  const log = JSON.parse(await ask('/slowlog')), groups = await slowGroups(log);
  const cut = log.length < SLOWLOG_READ ? '' : ' Only the latest ' + SLOWLOG_READ + ' are known, so the cause may be missing. ' +
    'SLOWLOG GET at a data server counts no waiting.';
  return {heads: ['Command', 'Times', 'Slowest', 'Latest', '<Client of the slowest'], lines: groups.map(slowRow),
          note: groups.length ? 'The latest slow commands through this proxy, grouped by command and key prefix. Each group shows its slowest call. ' +
                                'The duration includes the time that it has waited for its shard.' + cut
            : "This proxy's slow log is empty. CONFIG SET slowlog-log-slower-than sets the threshold."};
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
