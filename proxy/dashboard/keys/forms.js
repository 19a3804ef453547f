// The dialogs that create, change and delete keys. Unless noted otherwise, a dialog resolves to true if it
// has changed something.

import {fromText, nameText, unescapeBytes} from '../lib/bytes.js';
import {openDialog, selectOf, textInput, withLabel} from '../lib/dialog.js';
import {el, notice, put, quiet, setText} from '../lib/dom.js';
import {call, ifAllowed} from '../net/databases.js';
import {KEY_TYPES, lengthText, nameNode, readFactsAndLength} from './facts.js';
import {valueEditor} from './value.js';
import {ADDITIONS, addItem, createKey, hasPresentDigest, hasValue, isAnyString, replaceString, setDeadline, setDocument} from './writes.js';

// In a name, Enter moves on as it does in a form, and a pasted line break makes the field taller.
function nameEditor(label, data) {
  const editor = valueEditor(label, data, 1), area = editor.node.querySelector('textarea');
  area.addEventListener('input', () => { area.rows = Math.min(8, area.value.split('\n').length); });
  area.addEventListener('keydown', event => {
    if (event.key !== 'Enter' || event.isComposing) return;
    const areas = [...area.form.querySelectorAll('textarea')], next = areas[areas.indexOf(area) + 1];
    event.preventDefault();
    if (next) next.focus();
    else area.form.requestSubmit();
  });
  return editor;
}

// Returns {node, read}.
export function fieldEditor(label, data = '') {
  if (label === 'Field' || label === 'Member') return nameEditor(label, data);
  if (label !== 'Score') return valueEditor(label, data);
  const input = textInput({value: data, required: true, inputmode: 'decimal'});
  return {node: withLabel(label, input), read: () => fromText(input.value.trim())};
}
export const keyLine = (db, key) => el('p', {}, nameNode(key), quiet(' in database ' + db));

// Resolves to the new key's name, or null.
export async function askForNewKey(db, prefix) {
  const name = textInput({class: 'mono', value: nameText(prefix, Infinity), required: true}), slot = el('div', {class: 'editor'});
  const type = selectOf(Object.entries(KEY_TYPES).map(([id, {label}]) => [id, label]));
  let editors = [];
  const showEditors = () => {
    editors = ADDITIONS[type.value].fields.map(label => fieldEditor(label));
    put(slot, ...editors.map(editor => editor.node));
  };
  type.addEventListener('change', showEditors);
  showEditors();
  const submit = async () => {
    const key = unescapeBytes(name.value), values = editors.map(editor => editor.read());
    if (await ifAllowed(call(db, 'EXISTS', key))) throw new Error('This key exists already.');
    await createKey(db, key, type.value, values);
  };
  const body = [withLabel('Name (\\xNN stands for a byte)', name), withLabel('Type', type), slot];
  return await openDialog({title: 'New key in database ' + db, body, confirm: 'Create', submit}) ? unescapeBytes(name.value) : null;
}

export function askForNewItem(db, key, type) {
  const editors = ADDITIONS[type].fields.map(label => fieldEditor(label));
  return openDialog({title: 'New ' + KEY_TYPES[type].units[0] + (type === 'list' ? ' at the tail' : ''), confirm: 'Add',
    body: [keyLine(db, key), ...editors.map(editor => editor.node)], submit: () => addItem(db, key, type, editors.map(editor => editor.read()))});
}

// `old` is null if the value is too long to be edited, in which case the dialog replaces it.
export async function askForString(db, key, old) {
  const editor = valueEditor('Value', old ?? '', 14);
  let unchanged = old === null ? await hasPresentDigest(db, key) : hasValue(old);
  const submit = async () => {
    if (old === null && editor.read() === '') throw new Error('Enter the new value. Nothing was saved.');
    if (await replaceString(db, key, editor.read(), unchanged ?? await isAnyString(db, key))) return;
    if (!unchanged) throw new Error('The key is no longer there. Nothing was saved.');
    unchanged = null;
    throw new Error('The value has changed or gone since you opened it. Nothing was saved; save again to overwrite it.');
  };
  const warning = old === null ? notice('warn', 'This value is too long to be edited here. What you save replaces all of it.') : null;
  return openDialog({title: old === null ? 'Replace the value' : 'Edit the value', confirm: old === null ? 'Replace' : 'Save', isBroad: true, submit,
    body: [keyLine(db, key), warning, editor.node, el('p', {class: 'quiet'}, 'The key keeps its time to live.')]});
}

// `old` is the document as the server has sent it, and `shown` is the indented text to edit.
export function askForDocument(db, key, old, shown) {
  const editor = valueEditor('JSON', shown, 18);
  return openDialog({title: 'Edit the JSON', confirm: 'Save', isBroad: true, submit: async () => { await setDocument(db, key, old, editor.read()); },
    body: [keyLine(db, key), editor.node, el('p', {class: 'quiet'}, 'The key keeps its time to live.')]});
}

export async function askForDeadline(db, key) {
  const ttl = await ifAllowed(call(db, 'PTTL', key));
  const amount = el('input', {type: 'number', min: '0.001', max: '1e9', step: 'any', placeholder: 'never', 'aria-label': 'Expires in'});
  const unit = selectOf([[1000, 'seconds'], [60000, 'minutes'], [3600000, 'hours'], [86400000, 'days']], {'aria-label': 'Unit'});
  if (ttl > 0) amount.value = Math.ceil(ttl / 1000);
  // The initial time to live becomes outdated, so saving the dialog without an edit changes nothing.
  let isEdited = false;
  for (const control of [amount, unit]) control.addEventListener('input', () => { isEdited = true; });
  const submit = async () => { if (isEdited) await setDeadline(db, key, amount.value === '' ? null : BigInt(Math.ceil(amount.value * unit.value))); };
  return openDialog({title: 'Time to live', confirm: 'Save', submit,
    body: [keyLine(db, key), el('div', {class: 'row'}, 'Expires in', amount, unit), el('p', {class: 'quiet'}, 'Leave it empty to keep the key for ever.')]});
}

function descriptionOf({type, length}) {
  return 'It is a ' + (KEY_TYPES[type]?.label.toLowerCase() ?? type) + (length === null ? '' : ' of ' + lengthText(type, length));
}

// Asks again if the key is no longer as the question describes it. A busy queue never is, so after that the
// question says that the length changes, and only the type is compared. UNLINK frees a large value in the
// background, and DEL is for users who may not run it.
export async function askToDelete(db, key) {
  let shown = await readFactsAndLength(db, key), isChanging = false;
  if (shown.type === 'none') return false;
  const question = () => descriptionOf(shown) + (isChanging ? ', and another client is changing it' : '') + '. This cannot be undone.';
  const text = el('p', {}, question());
  const submit = async () => {
    const before = shown;
    shown = await readFactsAndLength(db, key);
    if (shown.type === 'none') throw new Error('The key is no longer there.');
    if (shown.type === before.type && (isChanging || shown.length === before.length)) {
      await ifAllowed(call(db, 'UNLINK', key)) ?? await call(db, 'DEL', key);
      return;
    }
    isChanging = shown.type === before.type;
    setText(text, question());
    throw new Error('The key has changed since the question. Nothing was deleted; confirm again to delete it as it is now.');
  };
  return openDialog({title: 'Delete this key?', body: [keyLine(db, key), text], confirm: 'Delete', isDangerous: true, submit});
}
