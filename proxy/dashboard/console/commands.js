// The server's command table, which provides help and completion, and decides which commands need
// confirmation.

import {toText} from '../lib/bytes.js';
import {call, ifAllowed} from '../net/databases.js';
import {objectOf, pairsOf} from '../net/resp.js';

// Maps a name such as "client list" to {name, summary, syntax, group, complexity, tokens, isDangerous}.
export const commandTable = new Map();
let isTableRead = false;

function syntaxOf(pairs) {
  const {name, type, token, flags = [], arguments: parts} = objectOf(pairs), has = flag => flags.some(one => String(one) === flag);
  const core = type === 'oneof' ? parts.map(syntaxOf).join(' | ') : type === 'block' ? parts.map(syntaxOf).join(' ') : type === 'pure-token' ? '' : name;
  const isBare = has('optional') && !token && !has('multiple'), one = type === 'oneof' && !isBare ? '<' + core + '>' : core;
  const text = [token, one, has('multiple') && '[' + (one || token) + ' ...]'].filter(Boolean).join(' ');
  return has('optional') ? '[' + text + ']' : text;
}
const tokensOf = list => list.map(objectOf).flatMap(one => [...(one.token ? [one.token] : []), ...tokensOf(one.arguments ?? [])]);

function addDocs(reply) {
  for (const [id, pairs] of pairsOf(reply)) {
    const {summary = '', group = '', complexity = '', arguments: parts = [], subcommands = []} = objectOf(pairs), name = id.replace('|', ' ');
    commandTable.set(name, {name: name.toUpperCase(), summary: toText(summary), group, complexity: toText(complexity), syntax: parts.map(syntaxOf).join(' '),
      tokens: [...tokensOf(parts), ...pairsOf(subcommands).map(([sub]) => sub.split('|')[1].toUpperCase())], isDangerous: false});
    addDocs(subcommands);
  }
}
function addCategories(reply) {
  for (const [id, , , , , , categories, , , subcommands] of reply) {
    const command = commandTable.get(id.replace('|', ' '));
    if (command) command.isDangerous = !subcommands.length && categories.some(one => String(one) === '@dangerous');
    addCategories(subcommands);
  }
}
// The table stays empty for a user who may not read it.
export async function readCommandTable() {
  if (isTableRead) return;
  const [docs, rows] = await Promise.all([ifAllowed(call(0, 'COMMAND', 'DOCS')), ifAllowed(call(0, 'COMMAND'))]);
  addDocs(docs ?? []);
  addCategories(rows ?? []);
  isTableRead = true;
}

const lookUp = (table, words) => table.get(words.slice(0, 2).join(' ').toLowerCase()) ?? table.get(words[0]?.toLowerCase());
export const commandOf = words => lookUp(commandTable, words);

// Returns the possible completions of the last word of `text`.
export function completions(text) {
  const words = text.trimStart().split(/\s+/), begun = words.pop().toUpperCase(), command = commandOf(words);
  const isSubcommand = words.length === 1 && command?.syntax === '';
  if (!begun && !isSubcommand || /["'\n]/.test(text)) return [];
  const all = words.length ? command?.tokens ?? [] : [...commandTable.values()].map(one => one.name).filter(name => !name.includes(' '));
  return [...new Set(all)].filter(word => word.startsWith(begun)).sort();
}

// These commands need confirmation even if the table cannot be read, and have a more specific warning.
const CONSEQUENCES = new Map(Object.entries({
  'flushall': 'It deletes all keys of all databases.',
  'flushdb': 'It deletes all keys of the selected database.',
  'shutdown': 'It stops this proxy, and this page with it.',
  'keys': 'It goes through all keys at once, and other clients wait meanwhile. The Keys view searches without that.',
  'script flush': 'It removes all scripts, so that EVALSHA fails until they are loaded again.',
  'function flush': 'It deletes all libraries of functions.',
  'function delete': 'It deletes a library of functions.',
  'function restore': 'It may replace libraries of functions.',
}));
// Commands in @dangerous that change nothing, or only the key that they name.
const HARMLESS = /^(INFO|ROLE|SORT|SORT_RO|RESTORE|LASTSAVE|EVENTS|METRICS|BUSYKEYS|MONITOR|LATENCY (?!RESET).*|\S+ (GET|GETUSER|LIST|LEN|LOG|USERS|TENANTS|REVOKED|DRYRUN|SHOW|PLAN|STATUS|INFO|HELP))$/;
// If the table cannot be read, these commands need confirmation unless they match HARMLESS.
const ADMINISTRATION = /^(ACL(?! WHOAMI)|CLIENT (KILL|PAUSE)|CLUSTER|CONFIG|DEBUG|MEMBER|LOAD)\b/;

// Returns the warning to show before the command is sent, or null if it needs no confirmation.
export function warningOf(words) {
  const command = commandOf(words), name = command?.name ?? words.slice(0, 2).join(' ').toUpperCase();
  const isDangerous = (command ? command.isDangerous : !commandTable.size && ADMINISTRATION.test(name)) && !HARMLESS.test(name);
  return lookUp(CONSEQUENCES, words) ?? (isDangerous ? (command?.summary ?? '') + ' This may affect other clients.' : null);
}
