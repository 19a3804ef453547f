// Tables of text and links. They have explicit ARIA roles, which remain when the style sheet turns the rows
// into cards.

import {el, setAttr, update} from './dom.js';

// A heading that begins with "<" marks a left-aligned text column. "<<" marks a left-aligned column of long
// texts.
function columnOf(head) {
  const label = head.replace(/^<+/, '');
  return {label, cls: ['', 'left', 'left long'][head.length - label.length] || null};
}
const headRow = heads => el('tr', {role: 'row'}, ...heads.map(columnOf).map(({label, cls}) => el('th', {scope: 'col', role: 'columnheader', class: cls},
  label)));
const cellsOf = (heads, line) => heads.map(columnOf).map(({label, cls}, i) =>
  i ? el('td', {role: 'cell', class: cls, 'data-label': label || null}, line[i]) : el('th', {scope: 'row', role: 'rowheader'}, line[i]));

// Only cells that differ are replaced, so a link keeps the focus.
export function fillTable(table, heads, lines) {
  setAttr(table, 'role', 'table');
  setAttr(table, 'hidden', !lines.length);
  if (!table.tHead) table.append(el('thead', {role: 'rowgroup'}), el('tbody', {role: 'rowgroup'}));
  update(table.tHead, headRow(heads));
  const body = table.tBodies[0];
  while (body.rows.length > lines.length) body.lastChild.remove();
  lines.forEach((line, i) => update(body.rows[i] ?? body.appendChild(el('tr', {role: 'row'})), ...cellsOf(heads, line)));
}

export function newTable(label, heads, lines) {
  const table = el('table', {class: 'cards', 'aria-label': label});
  fillTable(table, heads, lines);
  return table;
}
