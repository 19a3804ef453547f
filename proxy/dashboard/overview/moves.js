// Shows the progress of a slot migration.

import {page} from '../cluster/state.js';
import {$, el, once, setAttr, setText} from '../lib/dom.js';
import {bytes, count, plural} from '../lib/format.js';

let mostToMove = 0;  // The largest number of slots to move that was seen during the current migration.
export function showMoves() {
  const {slots = 0, moves = [], paused = false, waits = [], total_slots: all = 0} = page.cluster.migration ?? {};
  mostToMove = slots && Math.max(mostToMove, slots, all);
  setAttr($('moves'), 'hidden', !slots && !paused);
  setText($('moves-left'), slots ? count(slots) + ' of ' + count(mostToMove) + ' left' : 'none');
  $('moves-done').style.width = (slots ? 100 * (1 - slots / mostToMove) : 100) + '%';
  const lines = [...(paused ? ['Paused, until ringhold cluster resume'] : []), ...waits.map(why => 'Waiting: ' + why)];
  showWays(moves, lines);
}
const showWays = once((...parts) => JSON.stringify(parts), (moves, lines) => $('ways').replaceChildren(
  ...moves.map(({from, to, slots, keys, bytes: size}) => el('li', {}, el('b', {}, from + ' → ' + to), ' ' + plural(slots, 'slot'),
    el('span', {class: 'quiet'}, ', about ' + plural(keys, 'key') + ', ' + bytes(size)))),
  ...lines.map(line => el('li', {class: 'wait'}, line))));
