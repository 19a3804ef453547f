// The Console view: sends the typed commands, and prints the replies.

import {nameText, toText} from '../lib/bytes.js';
import {openDialog} from '../lib/dialog.js';
import {$, el, put, quiet, setAttr, setText} from '../lib/dom.js';
import {count, plural, shorten} from '../lib/format.js';
import {call} from '../net/databases.js';
import {commandOf, readCommandTable, warningOf} from './commands.js';
import {rememberLine, setLine, showCommandIndex, showTyping} from './prompt.js';
import {ConsoleSession} from './session.js';
import {splitCommands} from './words.js';

const BLOCKS_KEPT = 500, TEXT_KEPT = 2 << 20, PRINT_MS = 50, FAILURES_SHOWN = 10;
const HAS_PASSWORD = /^(auth|hello .* auth|acl setuser|config set .*(pass|auth)\S*) /i;
const output = {unprinted: [], skipped: 0, timer: 0};
let isSending = false;

// Output is buffered, because MONITOR may deliver lines faster than the page can draw them.
function printBlock(kind, text) {
  if (output.unprinted.push({kind, text}) > 2 * BLOCKS_KEPT) output.skipped += output.unprinted.splice(0, BLOCKS_KEPT).length;
  output.timer ||= setTimeout(flushOutput, session.state === 'listening' ? 4 * PRINT_MS : 0);
}
function flushOutput() {
  const log = $('output'), follows = log.scrollHeight - log.scrollTop - log.clientHeight < 40 || output.unprinted.some(one => one.kind === 'sent');
  const blocks = output.unprinted.splice(0), skipped = output.skipped + blocks.splice(0, Math.max(0, blocks.length - BLOCKS_KEPT + 1)).length;
  if (skipped) blocks.unshift({kind: 'note', text: plural(skipped, 'message') + ' came too fast to be shown.'});
  log.append(...blocks.map(({kind, text}) => el('pre', {class: kind}, text)));
  let size = log.textContent.length;
  while (log.children.length > 1 && (log.children.length > BLOCKS_KEPT || size > TEXT_KEPT)) size -= log.removeChild(log.firstElementChild).textContent.length;
  if (follows) log.scrollTop = log.scrollHeight;
  output.skipped = output.timer = 0;
}

const promptText = () => (session.login === 'lost' ? '(logged out)' : session.user) + '[' + session.db + ']' + (session.transaction ? '(TX)' : '') + '>';
function showSession() {
  setText($('prompt'), promptText());
  setAttr($('console-busy'), 'hidden', session.state === 'idle');
  setText($('console-state'), session.state === 'listening' ? 'Listening' : 'Waiting for the reply');
}
const session = new ConsoleSession(printBlock, showSession);

const isSecret = words => HAS_PASSWORD.test(words.join(' '));
const nameOf = words => commandOf(words)?.name ?? toText(words[0]).toUpperCase();
const shownText = ({line, words}, most) => isSecret(words) ? nameOf(words) + ' (hidden)' : shorten(line, most);

async function runCommand(command) {
  const {line, words} = command, warning = warningOf(words), name = nameOf(words), shown = shownText(command, 2000);
  if (!isSecret(words)) rememberLine(line);
  if (words.length === 1 && words[0].toLowerCase() === 'clear') {
    put($('output'));
    return true;
  }
  printBlock('sent', promptText() + ' ' + shown);
  const body = [el('p', {}, el('code', {}, shown), quiet(' in database ' + (session.transaction ?? session).db + ' at ' + location.host)),
    el('p', {}, warning)];
  if (!warning || await openDialog({title: 'Run ' + name + '?', body, confirm: 'Run ' + name, isDangerous: true})) return session.run(words);
  printBlock('note', 'Nothing was sent.');
  await session.skip(words[0].toLowerCase());
  return false;
}

// The errors are repeated at the end, because those of a long paste have left the output by then.
async function runCommands(commands) {
  const failures = [];
  for (const [i, command] of commands.entries()) {
    session.failure = null;
    const goesOn = await runCommand(command);
    if (session.failure) failures.push('command ' + (i + 1) + ', ' + shownText(command, 80) + ': ' + session.failure.message);
    if (goesOn) continue;
    if (i + 1 < commands.length) printBlock('note', 'The commands after it were not sent.');
    for (const {words} of commands.slice(i + 1)) await session.skip(words[0].toLowerCase());
    break;
  }
  if (commands.length === 1 || !failures.length) return;
  printBlock('error', [count(failures.length) + ' of ' + plural(commands.length, 'command') + ' failed:', ...failures.slice(0, FAILURES_SHOWN),
    ...failures.length > FAILURES_SHOWN ? ['…'] : []].join('\n'));
}

async function submitLine() {
  if (isSending || session.state !== 'idle') return;
  isSending = true;
  try {
    const commands = splitCommands($('command').value);
    setLine('');
    await readCommandTable().catch(() => {});
    await runCommands(commands);
  } catch (error) {
    printBlock('error', error.message);
    await session.skip('');
  }
  isSending = false;
}

export const consoleView = {
  async enter() {
    showSession();
    $('command').focus();
    await readCommandTable().catch(() => {});
    showCommandIndex();
    showTyping(false);
    if (!isSending) session.user ||= nameText(await call(0, 'ACL', 'WHOAMI').catch(() => ''), 40);
    showSession();
  },
  // Stop a running command, because a blocking command would pop an item that nobody sees.
  leave() { if (session.state !== 'idle') session.stop(); },
};

$('command').form.addEventListener('submit', event => { event.preventDefault(); submitLine(); });
$('console-stop').addEventListener('click', () => { session.stop(); $('command').focus(); });
$('console-clear').addEventListener('click', () => { put($('output')); $('command').focus(); });
$('console').addEventListener('keydown', event => { if (event.key === 'Escape' && !event.defaultPrevented && session.state !== 'idle') session.stop(); });
