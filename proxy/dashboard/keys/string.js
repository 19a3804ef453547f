// Shows a string value, one part at a time.

import {percentEncoded} from '../lib/bytes.js';
import {action, el} from '../lib/dom.js';
import {call} from '../net/databases.js';
import {askForString} from './forms.js';
import {EDITED_BYTES_MAX, pagedValue} from './value.js';

// `opened` is an OpenKey. Returns {node, load}.
export function stringView(opened) {
  const {db, key} = opened;
  const {formats, content, pager, show} = pagedValue((from, size) => call(db, 'GETRANGE', key, from, from + size - 1), task => opened.attempt(task));
  const load = () => show(opened.facts.length ?? 0);
  const edit = async () => {
    const data = await call(db, 'GETRANGE', key, 0, EDITED_BYTES_MAX);
    return askForString(db, key, data.length > EDITED_BYTES_MAX ? null : data);
  };
  // Some keys have no URL. Browsers treat "." and ".." as directories, and the size of a request's header is
  // limited.
  const download = key === '.' || key === '..' || key.length > 8192 ? null
    : el('a', {href: 'key/' + percentEncoded(key) + '?db=' + db, download: key.replace(/[^\w.-]/g, '_').slice(0, 100) || 'value', class: 'small'}, 'Download');
  const tools = el('div', {class: 'row spread tools'}, formats, el('span', {class: 'row'}, download,
    opened.rights.mayEdit ? action('Edit', () => opened.change(edit)) : null));
  return {load, node: el('div', {}, tools, content, pager)};
}
