// Shows a value as text, JSON or hex, and edits a value without altering the bytes that the user has not
// changed.

import {escapeBytes, fromHex, fromText, isText, toHex, toText, unescapeBytes} from '../lib/bytes.js';
import {selectOf} from '../lib/dialog.js';
import {action, el, put, quiet, setAttr, setText} from '../lib/dom.js';
import {bytes} from '../lib/format.js';
import {Cut} from '../net/resp.js';

export const SHOWN_BYTES = 65536, EDITED_BYTES_MAX = 1 << 20;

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

// Returns {formats, text}. If `data` is part of a longer value, `part` is {offset, format}, and stores the
// format that the user chooses.
export function valueViewer(data, part = null) {
  // A part may begin and end within a character.
  const isReadable = isText(part ? data.replace(/^[\x80-\xbf]{1,3}|[\xc2-\xf4][\x80-\xbf]{0,3}$/g, '') : data);
  const json = isReadable && !part?.isPartial ? indentedJson(toText(data)) : null, text = el('pre', {class: 'value', tabindex: '0'});
  const formats = {...(json && {JSON: () => json}), Text: () => isReadable ? toText(data) : escapeBytes(data), Hex: () => hexDump(data, part?.offset ?? 0)};
  const show = name => {
    text.dataset.format = name;
    put(text, data === '' ? el('em', {class: 'quiet'}, '(empty)') : formats[name]());
  };
  const first = formats[part?.format] ? part.format : json ? 'JSON' : isReadable ? 'Text' : 'Hex';
  show(first);
  return {text, formats: choiceButtons('Format', Object.keys(formats), first, name => { show(name); if (part) part.format = name; })};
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

// Returns elements that show the beginning of a value in a dialog.
export function valuePreview(value) {
  const data = (value instanceof Cut ? value.start : value).slice(0, SHOWN_BYTES), isPartial = data.length < value.length;
  const {formats, text} = valueViewer(data, isPartial ? {offset: 0, isPartial} : null);
  return [el('div', {class: 'row spread'}, quiet((isPartial ? 'The first ' + bytes(data.length) + ' of ' : '') + bytes(value.length)), formats), text];
}
