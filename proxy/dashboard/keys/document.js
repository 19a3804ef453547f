// Shows a JSON document as a tree. A branch is rendered when it is opened, and a long branch is rendered one
// page at a time.

import {fromText, percentEncoded, toText} from '../lib/bytes.js';
import {action, el, notice, put, quiet} from '../lib/dom.js';
import {bytes, whole} from '../lib/format.js';
import {urlOf} from '../lib/root.js';
import {call} from '../net/databases.js';
import {askForDocument} from './forms.js';
import {EDITED_BYTES_MAX, choiceButtons, indentedJson} from './value.js';

const PAGE = 200, SHOWN_CHARACTERS = 2000, OPEN_AT_FIRST = 100;

// Returns the [name, text] of each child of a compact JSON object or array. The name of an array element is
// null. JSON.parse is not used, because it would round 64-bit integers.
export function childrenOf(text) {
  const children = [];
  let depth = 0, start = 1, name = null;
  for (let at = 1; at < text.length; ++at) {
    const letter = text[at];
    if (letter === '"') for (++at; at < text.length && text[at] !== '"';) at += text[at] === '\\' ? 2 : 1;
    else if (letter === '{' || letter === '[') ++depth;
    else if (depth > 0) depth -= letter === '}' || letter === ']' ? 1 : 0;
    else if (letter === ':') [name, start] = [text.slice(start, at), at + 1];
    else if (',]}'.includes(letter) && at > start) { children.push([name, text.slice(start, at)]); start = at + 1; }
  }
  return children;
}

const kindOf = text => ({'{': 'object', '[': 'array', '"': 'string', t: 'word', f: 'word', n: 'word'})[text[0]] ?? 'number';
const shortened = text => text.length > SHOWN_CHARACTERS ? text.slice(0, SHOWN_CHARACTERS) + ' …' : text;

// `room.lines` is the number of lines that may still be expanded automatically.
function nodeOf(label, text, room) {
  const kind = kindOf(text), name = label === null ? null : el('span', {class: 'name'}, shortened(label) + ': ');
  if ((kind !== 'object' && kind !== 'array') || text.length === 2) return el('div', {class: 'leaf'}, name, el('span', {'data-kind': kind}, shortened(text)));
  const children = childrenOf(text), list = el('div', {class: 'branch'}), unit = kind === 'array' ? 'element' : 'field';
  const size = whole.format(children.length) + ' ' + unit + (children.length === 1 ? '' : 's');
  const details = el('details', {}, el('summary', {}, name, kind === 'array' ? '[…] ' : '{…} ', quiet(size)), list);
  const showFrom = (first, budget) => {
    list.append(...children.slice(first, first + PAGE).map(([member, value], i) => nodeOf(member ?? String(first + i), value, budget)));
    if (first + PAGE >= children.length) return;
    const more = action('Show ' + Math.min(PAGE, children.length - first - PAGE) + ' more', () => { more.remove(); showFrom(first + PAGE, {lines: 0}); });
    list.append(more);
  };
  details.addEventListener('toggle', () => { if (!list.firstChild) showFrom(0, {lines: 0}); });
  if (label === null || children.length <= room.lines) {
    room.lines -= children.length;
    showFrom(0, room);
    details.setAttribute('open', '');
  }
  return details;
}

// `opened` is an OpenKey. Returns {node, load}.
export function documentView(opened) {
  const {db, key} = opened, formats = el('span'), content = el('div'), address = urlOf('/key/' + percentEncoded(key) + '?db=' + db);
  // Some keys have no URL. Browsers treat "." and ".." as directories, and the size of a request's header is
  // limited.
  const hasAddress = key !== '.' && key !== '..' && key.length <= 8192;
  let format = 'Tree';
  // A command's reply is truncated if it is very large, so such a document is fetched by HTTP instead.
  const read = async () => {
    const reply = await call(db, 'JSON.GET', key);
    if (typeof reply === 'string') return toText(reply);
    const response = reply !== null && hasAddress ? await fetch(address, {cache: 'no-store'}) : null;
    return response?.ok ? response.text() : null;
  };
  const load = async () => {
    const text = await read();
    if (text === null) return put(content, notice('info', 'This document cannot be shown here. The console can read its parts.'));
    const views = {
      Tree: () => el('div', {class: 'tree', tabindex: '0'}, nodeOf(null, text, {lines: OPEN_AT_FIRST})),
      Text: () => text.length > EDITED_BYTES_MAX ? notice('info', 'Only documents of up to ' + bytes(EDITED_BYTES_MAX) + ' are shown as text.')
        : el('pre', {class: 'value', tabindex: '0'}, indentedJson(text) ?? text),
    };
    const show = name => put(content, views[format = name]());
    put(formats, choiceButtons('Format', Object.keys(views), format, show));
    show(format);
  };
  const edit = async () => {
    const old = await call(db, 'JSON.GET', key);
    if (typeof old !== 'string') throw new Error(old === null ? 'The key is no longer there.' : 'This document is too large to be edited here.');
    return askForDocument(db, key, old, fromText(indentedJson(toText(old)) ?? toText(old)));
  };
  const download = hasAddress ? el('a', {href: address, download: (key.replace(/[^\w.-]/g, '_').slice(0, 100) || 'value') + '.json', class: 'small'}, 'Download') : null;
  const tools = el('div', {class: 'row spread tools'}, formats, el('span', {class: 'row'}, download,
    opened.rights.mayEdit ? action('Edit', () => opened.change(edit)) : null));
  return {load, node: el('div', {}, tools, content)};
}
