// The console's input line: history, completion, and help on what is being typed.

import {$, action, el, levelMark, put, quiet, setAttr, update} from '../lib/dom.js';
import {clamp} from '../lib/format.js';
import {commandOf, commandTable, completions, warningOf} from './commands.js';

const LINES_KEPT = 200, COMPLETIONS_SHOWN = 100;
const typedLines = [];
const typing = {back: 0, draft: '', choices: [], chosen: -1};

export function rememberLine(line) {
  if (typedLines.at(-1) !== line) typedLines.push(line);
  if (typedLines.length > LINES_KEPT) typedLines.shift();
}
export function setLine(text, completes = false) {
  $('command').value = text;
  showTyping(completes);
}

function showHelp() {
  const command = commandOf($('command').value.trim().split(/\s+/));
  setAttr($('command-index'), 'hidden', Boolean(command));
  update($('command-help'), ...(!command ? [] : [
    el('p', {class: 'mono syntax'}, el('b', {}, command.name), ' ' + (command.syntax || (command.tokens.length ? '<' + command.tokens.join(' | ') + '>' : ''))),
    el('p', {}, command.summary), el('p', {class: 'quiet'}, command.complexity),
    warningOf(command.name.split(' ')) ? el('p', {}, levelMark('warn', 'Asks before it is sent')) : null]));
}
export function showCommandIndex() {
  const groups = new Map();
  for (const {name, group} of commandTable.values()) if (!name.includes(' ')) groups.set(group, [...groups.get(group) ?? [], name]);
  put($('command-index'), ...[...groups].sort().map(([group, list]) => el('details', {}, el('summary', {}, group, quiet(' ' + list.length)),
    ...list.sort().map(name => action(name, () => { setLine(name + ' ', true); $('command').focus(); }, {class: 'plain mono'})))),
  groups.size ? null : el('p', {class: 'quiet'}, 'There is no help or completion: the command table cannot be read.'));
}

function showChoices() {
  const {choices, chosen} = typing, before = $('command').value.trimStart().split(/\s+/).slice(0, -1);
  const summaryOf = word => commandTable.get([...before, word].join(' ').toLowerCase())?.summary ?? '';
  put($('completions'), ...choices.map((word, i) => el('li', {role: 'option', id: 'choice-' + i, 'aria-selected': String(i === chosen), 'data-word': word},
    el('b', {class: 'mono'}, word), quiet(summaryOf(word)))));
  setAttr($('completions'), 'hidden', !choices.length);
  setAttr($('command'), 'aria-activedescendant', chosen < 0 ? null : 'choice-' + chosen);
  $('choice-' + chosen)?.scrollIntoView({block: 'nearest'});
}
export function showTyping(completes) {
  const {value, selectionEnd} = $('command');
  Object.assign(typing, {choices: completes && selectionEnd === value.length ? completions(value).slice(0, COMPLETIONS_SHOWN) : [], chosen: -1});
  $('command').rows = Math.min(8, value.split('\n').length);
  showChoices();
  showHelp();
}
const complete = word => setLine($('command').value.replace(/\S*$/, word + ' '), true);

function moveInHistory(step) {
  if (typing.back === 0) typing.draft = $('command').value;
  typing.back = clamp(typing.back - step, 0, typedLines.length);
  setLine(typing.back ? typedLines.at(-typing.back) : typing.draft);
}

// Handles a key press, and returns false if the key keeps its default action. Tab leaves the field when there
// is nothing to complete.
function takeKey({key, shiftKey, isComposing}) {
  const {choices, chosen} = typing, step = {ArrowDown: 1, ArrowUp: -1}[key];
  if (isComposing || shiftKey) return false;
  if (choices.length && (key === 'Tab' || key === 'Enter' && chosen >= 0)) complete(choices[Math.max(0, chosen)]);
  else if (key === 'Enter') $('command').form.requestSubmit();
  else if (key === 'Escape' && choices.length) showTyping(false);
  else if (step && choices.length) {
    typing.chosen = (Math.max(chosen, step < 0 ? 0 : -1) + step + choices.length) % choices.length;
    showChoices();
  } else if (step && !$('command').value.includes('\n')) moveInHistory(step);
  else return false;
  return true;
}

$('command').addEventListener('keydown', event => { if (takeKey(event)) event.preventDefault(); });
$('command').addEventListener('input', () => { typing.back = 0; showTyping(true); });
$('command').addEventListener('blur', () => showTyping(false));
$('command').form.addEventListener('submit', () => { typing.back = 0; });
$('completions').addEventListener('mousedown', event => {
  event.preventDefault();
  const word = event.target.closest('li')?.dataset.word;
  if (word) complete(word);
});
