// Shows a list, hash, set, sorted set or stream, one page at a time.

import {patternOf} from '../lib/bytes.js';
import {openDialog, textInput} from '../lib/dialog.js';
import {action, el, emptyState, put, quiet} from '../lib/dom.js';
import {count} from '../lib/format.js';
import {indexSteps, showPager} from '../lib/pager.js';
import {newTable} from '../lib/table.js';
import {KEY_TYPES, itemsAtOnce, lengthText, nameNode} from './facts.js';
import {askForNewItem, fieldEditor, keyLine} from './forms.js';
import {ITEM_TYPES} from './items.js';
import {EDITED_BYTES_MAX, choiceButtons, valuePreview} from './value.js';

const PAGE_ITEMS = 50, PARTS_SHOWN = 50;

// Returns elements that show the parts of an item, which are many if it is a stream's entry.
function pagedParts(parts) {
  const list = el('div', {class: 'parts'}), pager = el('div', {class: 'row spread pager'});
  const show = at => {
    const some = parts.slice(at, at + PARTS_SHOWN);
    put(list, ...some.flatMap(([label, value]) => [el('h3', {}, label), ...valuePreview(value)]));
    showPager(pager, parts.length > PARTS_SHOWN ? 'Fields ' + count(at + 1) + ' to ' + count(at + some.length) + ' of ' + count(parts.length) : '',
      indexSteps(at, PARTS_SHOWN, parts.length, show));
  };
  show(0);
  return [pager, list];
}

function askAboutItem({db, key, facts}, kind, item) {
  const unit = KEY_TYPES[facts.type].units[0], parts = kind.parts(item), edited = parts.find(([label]) => label === kind.edited)?.[1];
  const isEditable = typeof edited === 'string' && edited.length <= EDITED_BYTES_MAX;
  const others = parts.filter(([label]) => label !== kind.edited).map(([label, value]) => el('p', {}, quiet(label, ' '), nameNode(value)));
  const cells = kind.cells(item).map(cell => el('span', {}, cell));
  return {
    isEditable,
    view: () => openDialog({title: 'The ' + unit, isBroad: true, body: pagedParts(parts)}),
    edit: () => {
      const editor = fieldEditor(kind.edited, edited);
      return openDialog({title: 'Edit the ' + unit, isBroad: kind.edited !== 'Score', confirm: 'Save', body: [keyLine(db, key), ...others, editor.node],
        submit: () => kind.set(db, key, item, editor.read())});
    },
    remove: () => openDialog({title: 'Delete this ' + unit + '?', confirm: 'Delete', isDangerous: true, submit: () => kind.remove(db, key, item),
      body: [keyLine(db, key), el('p', {class: 'fields'}, ...cells),
        facts.type !== 'stream' ? el('p', {}, 'If it is the last one, the key goes with it.') : null]}),
  };
}

function itemButtons(opened, kind, item) {
  const dialogs = () => askAboutItem(opened, kind, item);
  const edit = () => { const one = dialogs(); return one.isEditable ? one.edit() : Promise.reject(new Error('This is too long to be edited here.')); };
  return el('span', {class: 'item-actions'}, action('View', () => dialogs().view(), {class: 'plain'}),
    kind.edited && opened.rights.mayEdit ? action('Edit', () => opened.change(edit), {class: 'plain'}) : null,
    opened.rights.mayWrite ? action('Delete', () => opened.change(() => dialogs().remove()), {class: 'plain danger'}) : null);
}

// Returns a form with one field, which is submitted with Enter.
function quickForm(attributes, send) {
  const input = textInput({'aria-label': attributes.placeholder, ...attributes}), form = el('form', {}, input);
  form.addEventListener('submit', event => { event.preventDefault(); send(input.value); });
  return form;
}

// `opened` is an OpenKey. Returns {node, load}.
export function collectionView(opened) {
  const {db, key, facts: {type}} = opened, kind = ITEM_TYPES[type], units = KEY_TYPES[type].units;
  const query = {db, key, size: PAGE_ITEMS, pattern: '', isReversed: false}, content = el('div', {class: 'items', 'data-type': type}),
    pager = el('div', {class: 'row spread pager'});
  const first = kind.hasIndexes ? 0 : null;
  // `trail` has the positions of all pages up to the current page. If positions are indexes, it has only the
  // current position.
  let trail = [first], round = 0;
  const go = positions => opened.attempt(() => load(positions));
  const load = async (positions = trail) => {
    const length = opened.facts.length ?? Infinity, mine = ++round;
    query.size = itemsAtOnce(opened.facts, PAGE_ITEMS);
    const at = kind.hasIndexes && positions[0] >= length ? Math.max(0, length - query.size) : positions.at(-1), {items, next} = await kind.read(query, at);
    if (mine !== round) return;
    trail = kind.hasIndexes ? [at] : positions;
    put(content, items.length ? newTable(units[1], [...kind.heads, ''], items.map(item => [...kind.cells(item), itemButtons(opened, kind, item)]))
      : emptyState(query.pattern ? 'Nothing matches' + (next ? ' so far' : '') : 'No ' + units[1], next ? 'Next searches further.' : ''));
    if (kind.hasIndexes) showPager(pager, count(at) + ' to ' + count(at + items.length - 1) + ' of ' + lengthText(type, length),
      indexSteps(at, query.size, length, to => go([to])));
    else showPager(pager, trail.length === 1 && next === null ? '' : 'Page ' + trail.length + ': ' + count(items.length) + ' of ' + lengthText(type, length), [
      ['First', trail.length > 1 && (() => go([first]))], ['Previous', trail.length > 1 && (() => go(trail.slice(0, -1)))],
        ['Next', next !== null && (() => go([...trail, next]))]]);
  };
  const restart = change => { Object.assign(query, change); go([first]); };
  const jump = text => { if (/^-?[\d,]+$/.test(text.trim())) { const at = Number(text.replaceAll(',', '')); go([Math.max(0,
    at < 0 ? opened.facts.length + at : at)]); } };
  const tools = el('div', {class: 'row spread tools'}, el('span', {class: 'row'},
    kind.orders ? choiceButtons('Order', kind.orders, kind.orders[0], name => restart({isReversed: name === kind.orders[1]})) : null,
    kind.hasFilter ? quickForm({type: 'search', placeholder: 'Filter ' + units[1]}, text => restart({pattern: text && patternOf(text)})) : null,
    kind.hasIndexes ? quickForm({placeholder: 'Go to ' + kind.heads[0].toLowerCase(), size: 11}, jump) : null),
  opened.rights.mayWrite ? action('Add ' + units[0], () => opened.change(() => askForNewItem(db, key, type))) : null);
  return {load, node: el('div', {}, tools, content, pager)};
}
