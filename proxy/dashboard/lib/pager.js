// The buttons that turn the pages of a list or a value.

import {action, el, put} from './dom.js';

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
