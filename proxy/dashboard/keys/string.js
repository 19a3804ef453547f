// Shows a string value, one part at a time.

import {percentEncoded} from '../lib/bytes.js';
import {action, el, put} from '../lib/dom.js';
import {whole} from '../lib/format.js';
import {call} from '../net/databases.js';
import {askForString} from './forms.js';
import {EDITED_BYTES_MAX, valueViewer} from './value.js';

const PART_BYTES = 32768;

// Shows the paging buttons. Each of `steps` is [label, handler], with a falsy handler for a disabled button.
// The button that had the focus keeps it.
export function showPager(node, text, steps) {
  const focused = node.contains(document.activeElement) ? document.activeElement.textContent : null;
  const buttons = steps.some(([, go]) => go) ? steps.map(([label, go]) => action(label, go || null, {disabled: !go})) : [];
  put(node, el('span', {class: 'quiet small'}, text), el('span', {class: 'row'}, ...buttons));
  const usable = buttons.filter(button => !button.disabled);
  if (focused) (usable.find(button => button.textContent === focused) ?? usable[0])?.focus({preventScroll: true});
}
export const indexSteps = (at, size, length, go) => [
  ['First', at > 0 && (() => go(0))], ['Previous', at > 0 && (() => go(Math.max(0, at - size)))],
  ['Next', at + size < length && (() => go(at + size))], ['Last', at + size < length && (() => go(Math.floor((length - 1) / size) * size))]];

// `opened` is an OpenKey. Returns {node, load}.
export function stringView(opened) {
  const {db, key} = opened, formats = el('span'), content = el('div'), pager = el('div', {class: 'row spread pager'}), part = {offset: 0, isPartial: false};
  const load = async (offset = part.offset) => {
    const length = opened.facts.length ?? 0, size = length <= 4 * PART_BYTES ? 4 * PART_BYTES : PART_BYTES;
    const from = offset < length && size < length ? offset : 0, data = await call(db, 'GETRANGE', key, from, from + size - 1);
    const viewer = valueViewer(data, Object.assign(part, {offset: from, isPartial: size < length}));
    put(formats, viewer.formats);
    put(content, viewer.text);
    showPager(pager, part.isPartial ? 'Bytes ' + whole.format(from) + ' to ' + whole.format(from + data.length - 1) + ' of ' + whole.format(length) : '',
      indexSteps(from, size, length, at => opened.attempt(() => load(at))));
  };
  const edit = async () => {
    const data = await call(db, 'GETRANGE', key, 0, EDITED_BYTES_MAX);
    return askForString(db, key, data.length > EDITED_BYTES_MAX ? null : data);
  };
  // Some keys have no URL. Browsers treat "." and ".." as directories, and the size of a request's header is
  // limited.
  const download = key === '.' || key === '..' || key.length > 8192 ? null
    : el('a', {href: 'key/' + percentEncoded(key) + '?db=' + db, download: key.replace(/[^\w.-]/g, '_').slice(0, 100) || 'value', class: 'small'}, 'Download');
  const tools = el('div', {class: 'row spread tools'}, formats, el('span', {class: 'row'}, download, action('Edit', () => opened.change(edit))));
  return {load, node: el('div', {}, tools, content, pager)};
}
