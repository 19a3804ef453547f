// Shows a value as text, JSON or hex, and edits a value without altering the bytes that the user has not
// changed.

import {escapeBytes, fromHex, fromText, isText, toHex, toText, unescapeBytes} from '../lib/bytes.js';
import {selectOf} from '../lib/dialog.js';
import {action, el, put, quiet, setAttr, setText} from '../lib/dom.js';
import {bytes, whole} from '../lib/format.js';
import {indexSteps, showPager} from '../lib/pager.js';
import {Cut} from '../net/resp.js';

export const EDITED_BYTES_MAX = 1 << 20;
const PART_BYTES = 32768, CHARACTER_BYTES_MAX = 4;

// Shortens a score, which the server prints with 17 digits.
export const scoreText = score => Number.isFinite(Number(score)) ? String(Number(score)) : score;

function hexDump(data, offset) {
  const lines = [];
  for (let at = 0; at < data.length; at += 16) {
    const row = data.slice(at, at + 16);
    lines.push((offset + at).toString(16).padStart(8, '0') + '  ' + toHex(row).padEnd(47) + '  ' + row.replace(/[^ -~]/g, '.'));
  }
  return lines.join('\n');
}

// Returns the indented text, or null if `text` is not a JSON object or array. The tokens are kept unchanged,
// because JSON.stringify would round 64-bit integers.
export function indentedJson(text) {
  try {
    if (!/^\s*[[{]/.test(text) || !JSON.parse(text)) return null;
  } catch {
    return null;
  }
  let depth = 0;
  const line = () => '\n' + '  '.repeat(Math.min(depth, 40));
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') { ++depth; return token + line(); }
    if (token === '}' || token === ']') { --depth; return line() + token; }
    return token === ',' ? token + line() : token === ':' ? ': ' : token.trim();
  });
}

// Returns a group of buttons of which exactly one is pressed. `choose` may throw to reject a choice.
export function choiceButtons(label, choices, chosen, choose) {
  const group = el('span', {class: 'choice', role: 'group', 'aria-label': label}, ...choices.map(name => action(name, () => {
    choose(name);
    for (const one of group.children) setAttr(one, 'aria-pressed', String(one.textContent === name));
  }, {'aria-pressed': String(name === chosen)})));
  return group;
}

// Returns {formats, text}. `part` is {offset, isPartial, format}, and stores the format that the user chooses.
// `following` is the bytes after `data`. A character that lies across two parts belongs to the first one.
function valueViewer(data, part, following) {
  const rest = /^[\x80-\xbf]{0,3}/, characters = (part.offset ? data.replace(rest, '') : data) + rest.exec(following)[0], isReadable = isText(characters);
  const json = isReadable && !part.isPartial ? indentedJson(toText(data)) : null, text = el('pre', {class: 'value', tabindex: '0'});
  const formats = {...(json && {JSON: () => json}), Text: () => isReadable ? toText(characters) : escapeBytes(characters),
    Hex: () => hexDump(data, part.offset)};
  const show = name => {
    text.dataset.format = name;
    put(text, data === '' ? el('em', {class: 'quiet'}, '(empty)') : formats[name]());
  };
  const first = formats[part.format] ? part.format : json ? 'JSON' : isReadable ? 'Text' : 'Hex';
  show(first);
  return {text, formats: choiceButtons('Format', Object.keys(formats), first, name => { show(name); part.format = name; })};
}

// Shows a value one part at a time. `read(from, size)` resolves to bytes of the value, and `attempt(task)` runs
// the turning of a page. Returns three elements, and `show(length)`, which reads the present part again.
export function pagedValue(read, attempt) {
  const formats = el('span'), content = el('div'), pager = el('div', {class: 'row spread pager'}), part = {offset: 0, isPartial: false};
  const show = async (length, offset = part.offset) => {
    const size = length <= 4 * PART_BYTES ? 4 * PART_BYTES : PART_BYTES, from = offset < length && size < length ? offset : 0;
    const all = await read(from, size + CHARACTER_BYTES_MAX - 1), data = all.slice(0, size);
    const viewer = valueViewer(data, Object.assign(part, {offset: from, isPartial: size < length}), all.slice(size));
    put(formats, viewer.formats);
    put(content, viewer.text);
    showPager(pager, part.isPartial ? 'Bytes ' + whole.format(from) + ' to ' + whole.format(from + data.length - 1) + ' of ' + whole.format(length) : '',
      indexSteps(from, size, length, at => attempt(() => show(length, at))));
  };
  return {formats, content, pager, show};
}

// A text area turns CR LF into LF, so only text without CR can be edited unescaped.
const isEditableText = data => isText(data) && !data.includes('\r');
const NOTATIONS = {
  'Text': {write: toText, read: fromText},
  'Text with \\xNN': {write: escapeBytes, read: unescapeBytes},
  'Hex': {write: toHex, read: fromHex},
};

// Returns {node, read}. read() returns the edited bytes, or throws if the input is invalid.
export function valueEditor(label, data = '', rows = 8) {
  let notation = isEditableText(data) ? 'Text' : isText(data) ? 'Text with \\xNN' : 'Hex';
  const area = el('textarea', {class: 'mono', rows, spellcheck: 'false', autocapitalize: 'off', 'aria-label': label}),
    why = el('span', {class: 'badly', role: 'alert'});
  const read = () => NOTATIONS[notation].read(area.value);
  area.value = NOTATIONS[notation].write(data);
  const choice = selectOf(Object.keys(NOTATIONS).map(name => [name, name]), {'aria-label': 'Notation of ' + label});
  choice.value = notation;
  choice.addEventListener('change', () => {
    try {
      const present = read();
      if (choice.value === 'Text' && !isEditableText(present)) throw new Error('Plain text would lose some of these bytes.');
      notation = choice.value;
      area.value = NOTATIONS[notation].write(present);
      setText(why, '');
    } catch (error) {
      choice.value = notation;
      setText(why, error.message);
    }
  });
  return {read, node: el('div', {class: 'editor'}, el('div', {class: 'row spread'}, label, why, choice), area)};
}

// Returns elements that show a value in a dialog.
export function valuePreview(value) {
  const data = value instanceof Cut ? value.start : value;
  const {formats, content, pager, show} = pagedValue((from, size) => data.slice(from, from + size), task => task());
  const size = bytes(value.length) + (value instanceof Cut ? '. This page shows the first ' + bytes(data.length) + ', and the client ringhold shows all.' : '');
  show(data.length);
  return [el('div', {class: 'row spread'}, quiet(size), formats), content, pager];
}
