// Creates and updates elements. Text is always inserted as text, never as markup.

/** @returns {any} */
export const $ = id => document.getElementById(id);
export const SVG = 'http://www.w3.org/2000/svg';
function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes || {})) setAttr(node, name, value);
  node.append(...children.filter(child => child !== null && child !== undefined));
  return node;
}
/** @returns {any} */
export const el = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
export const draw = (tag, attributes, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);
// These setters skip unchanged values, so that they do not disturb selections, tooltips and screen readers.
export function setText(node, text) { if (node.textContent !== text) node.textContent = text; }
export function setAttr(node, name, value) {
  if (value === null || value === undefined || value === false) node.removeAttribute(name);
  else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value === true ? '' : value);
}
// Returns a function that calls `make` only if the result of `key` differs from that of the previous call.
export function once(key, make) {
  let last;
  return (...values) => { const now = key(...values); if (now !== last) { last = now; make(...values); } };
}
// States are distinguished by shape as well as by colour.
const SHAPES = {
  up: 'M6 1a5 5 0 1 1 0 10A5 5 0 0 1 6 1Z', down: 'M6 .8 11.600 11H.4Z', other: 'M6 .5 11.500 6 6 11.500.5 6Z',
  paused: 'M2 1h3v10H2ZM7 1h3v10H7Z', info: 'M1.500 1.500h9v9h-9Z' };
export const shape = kind => draw('svg', {viewBox: '0 0 12 12', 'aria-hidden': 'true'}, draw('path', {d: SHAPES[kind], fill: 'currentColor'}));
export function put(node, ...children) { node.replaceChildren(...children.filter(child => child !== null && child !== undefined)); }
// Like put(), but keeps the existing children that are equal. Use it only for children without event
// listeners.
export function update(node, ...children) {
  const present = children.filter(child => child !== null && child !== undefined).map(child => typeof child === 'string' ? new Text(child) : child);
  if (present.length !== node.childNodes.length) node.replaceChildren(...present);
  else present.forEach((child, i) => { if (!child.isEqualNode(node.childNodes[i])) node.childNodes[i].replaceWith(child); });
}
export function action(label, onClick, attributes = {}) {
  const node = el('button', {type: 'button', ...attributes}, label);
  node.addEventListener('click', onClick);
  return node;
}
export function announce(text) { setText($('say'), text); }
export const LEVEL_SHAPES = {good: 'up', info: 'info', warn: 'other', badly: 'down'};
export const levelMark = (level, text) => el('span', {class: 'state ' + level}, shape(LEVEL_SHAPES[level]), text);
export const quiet = (...children) => el('span', {class: 'quiet'}, ...children);
export const emptyState = (title, ...text) => el('div', {class: 'empty'}, el('h3', {}, title), el('p', {}, ...text));
export const notice = (level, ...children) => el('div', {class: 'notice ' + level, role: level === 'badly' ? 'alert' : null},
  shape(LEVEL_SHAPES[level]), el('div', {}, ...children));
// Returns `text` above a bar. `part` is from 0 to 1, or null if there is no limit. If `isLimit` is true, a
// nearly full bar is shown as a warning.
export function meter(part, text, isLimit = true) {
  if (part === null || !Number.isFinite(part)) return el('span', {class: 'meter'}, el('span', {}, text));
  const inside = el('i');
  inside.style.width = Math.min(100, 100 * part).toFixed(0) + '%';
  const level = !isLimit ? '' : part >= .95 ? ' full' : part >= .8 ? ' high' : '';
  return el('span', {class: 'meter' + level}, el('span', {}, text), el('span', {class: 'bar', 'aria-hidden': 'true'}, inside));
}
