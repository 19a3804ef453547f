// The table of shards.

import {isUp, page, redraw, replicasOf, stateOf} from '../cluster/state.js';
import {COARSE_MS, edge, shown, timeline} from '../cluster/timeline.js';
import {$, draw, el, meter, setAttr, setText, shape, update} from '../lib/dom.js';
import {bytes, clamp, collator, count, isNumber, percent, rate, seconds} from '../lib/format.js';
import {colour} from './colours.js';
import {pick} from './ring.js';

const ROWS_SHOWN = 20;
/** @type {any[]} */
const COLUMNS = [
  {key: 'name', label: 'Shard', value: shard => shard.name},
  {key: 'state', label: 'Replicas', cls: 'left wide', value: shard => isUp(shard) ? 1 : 0},
  {key: 'share', label: 'Slots', cls: 'double', value: shard => shard.slots},
  {key: 'keys', label: 'Keys', value: shard => shard.keys},
  {key: 'bytes', label: 'Memory', value: shard => shard.bytes},
  {key: 'ops', label: 'Operations/s', value: shard => shard.ops},
  {key: 'hit', label: 'Hit rate', value: (_, now) => now?.hit},
  {key: 'p50', label: 'p50', value: (_, now) => now?.p50},
  {key: 'p99', label: 'p99', value: (_, now) => now?.p99},
];
const rows = new Map();
function makeHead() {
  const cells = COLUMNS.map(column => {
    const button = el('button', {type: 'button'}, column.label);
    button.addEventListener('click', () => {
      const same = page.sort.key === column.key;
      page.sort = {key: column.key, down: same ? !page.sort.down : column.key !== 'name' && column.key !== 'state'};
      redraw();
    });
    return column.head = el('th', {scope: 'col', role: 'columnheader', class: column.cls}, button);
  });
  $('shards').tHead.append(el('tr', {role: 'row'}, ...cells));
}
function makeRow(name) {
  const cells = {}, swatch = el('span', {class: 'swatch', 'aria-hidden': 'true'}),
    button = el('button', {type: 'button', class: 'pick'}, swatch, el('span', {}, name));
  colour(swatch, name);
  const row = el('tr', {role: 'row', 'data-row': name}, el('th', {scope: 'row', role: 'rowheader'}, button),
    ...COLUMNS.slice(1).map(column => cells[column.key] = el('td', {role: 'cell', class: column.cls, 'data-label': column.label})));
  row.addEventListener('click', () => pick(page.picked === name ? null : name));
  const bar = () => { const inside = el('i'); return {inside, node: el('span', {class: 'bar', 'aria-hidden': 'true'}, inside)}; };
  const made = {row, button, cells, replicas: '', share: el('span'), shareBar: bar(), ops: el('span'),
                spark: draw('svg', {class: 'spark', 'aria-hidden': 'true', viewBox: '0 0 92 22'})};
  cells.share.append(el('span', {class: 'with-bar'}, made.shareBar.node, made.share));
  cells.ops.append(el('span', {class: 'with-spark'}, made.spark, made.ops));
  rows.set(name, made);
  return made;
}
function replicaNode(replica, alone) {
  const {word, why} = stateOf(replica), kind = word === 'up' || word === 'down' ? word : 'other';
  const role = replica.role === 'unknown' || alone && replica.role === 'leader' ? '' : replica.role;
  const advice = [replica.leaving && 'leaving', !alone && replica.safe_to_stop === false && 'do not stop'].filter(Boolean).join(': ');
  return el('div', {class: 'replica', 'data-state': kind}, el('span', {class: 'state ' + kind}, shape(kind), word), el('span', {class: 'mono'}, replica.addr),
    role ? el('span', {class: 'quiet'}, role) : null, advice ? el('b', {}, advice) : null,
    replica.lag_bytes > 0 ? el('span', {class: 'quiet'}, 'lag ' + bytes(replica.lag_bytes)) : null,
    replica.zone && !replica.addr.includes(replica.zone) ? el('span', {class: 'quiet'}, 'zone ' + replica.zone) : null,
    isNumber(replica.disk_free_bytes) ? el('span', {class: 'quiet'}, bytes(replica.disk_free_bytes) + ' free on disk') : null,
    why ? el('span', {class: 'why'}, why) : null);
}
// A shard that evicts keys is expected to be full, so its bar shows no warning colour.
function memoryNode({bytes: used, fill, room_bytes: room, evicts}) {
  return isNumber(fill) ? meter(fill, percent(fill, 0) + ' of ' + bytes(room), !evicts) : el('span', {}, bytes(used));
}
function failoverOf(shard) {
  const last = shard.last_failover;
  if (!isNumber(last?.ago_ms)) return '';
  const minutes = Math.floor(last.ago_ms / 60000);
  const ago = minutes < 1 ? 'less than a minute' : minutes < 120 ? minutes + ' min' : count(Math.floor(minutes / 60)) + ' h';
  return 'failed over ' + ago + ' ago; the failover took ' + seconds(last.took_ms / 1000);
}
// Draws at most 60 points, over the same time range as the charts.
function sparkline(node, name) {
  const range = shown(), from = edge() - range, bins = Array(60).fill(null);
  for (const sample of timeline) {
    const at = Math.floor((sample.t - from) / range * 60), ops = sample.shards.get(name)?.ops;
    if (at >= 0 && isNumber(ops)) bins[Math.min(at, 59)] = Math.max(bins[Math.min(at, 59)] ?? 0, ops);
  }
  const top = Math.max(1, ...bins.filter(isNumber));
  const gap = 2 + 60 * COARSE_MS / range;
  let path = '', last = -Infinity;
  bins.forEach((value, i) => {
    if (value === null) return;
    path += (i - last > gap ? 'M' : 'L') + (i * 90 / 59 + 1).toFixed(1) + ' ' + (20 - 18 * value / top).toFixed(1) + (i - last > gap ? 'h.01' : '');
    last = i;
  });
  node.replaceChildren(draw('path', {class: 'axis', d: 'M0 21.500H92'}), draw('path', {class: 'line', d: path}));
}
function showRow(made, shard, now) {
  const replicas = replicasOf(shard), failover = failoverOf(shard), key = JSON.stringify([replicas, failover]), cells = made.cells;
  if (made.replicas !== key) {
    made.replicas = key;
    cells.state.replaceChildren(...replicas.map(replica => replicaNode(replica, replicas.length === 1)),
      ...(failover ? [el('div', {class: 'replica quiet'}, failover)] : []));
  }
  setText(made.share, count(shard.slots) + ' · ' + percent(shard.share));
  made.shareBar.inside.style.width = clamp(shard.share * 100, 0, 100) + '%';
  setText(cells.keys, count(shard.keys));
  update(cells.bytes, memoryNode(shard));
  setText(made.ops, rate(shard.ops));
  sparkline(made.spark, shard.name);
  setText(cells.hit, percent(now?.hit)); setText(cells.p50, seconds(now?.p50)); setText(cells.p99, seconds(now?.p99));
  made.row.classList.toggle('picked', page.picked === shard.name);
  setAttr(made.button, 'aria-pressed', String(page.picked === shard.name));
}
function sorted(shards, last) {
  const column = COLUMNS.find(one => one.key === page.sort.key), way = page.sort.down ? -1 : 1;
  const value = shard => column.value(shard, last?.shards.get(shard.name));
  return [...shards].sort((a, b) => {
    const x = value(a), y = value(b);
    if (typeof x === 'string') return way * collator.compare(x, y);
    return way * ((isNumber(x) ? x : -1) - (isNumber(y) ? y : -1)) || collator.compare(a.name, b.name);
  });
}
export function showShards() {
  const {shards} = page.cluster, last = timeline[timeline.length - 1], many = shards.length > ROWS_SHOWN + 4;
  let list = sorted(shards, last);
  for (const column of COLUMNS) setAttr(column.head, 'aria-sort', column.key === page.sort.key ? page.sort.down ? 'descending' : 'ascending' : null);
  // If there are very many shards, show only some. The shards that are not up and the selected shard are
  // always shown.
  if (many && !page.all) {
    const urgent = shard => !isUp(shard) || shard.name === page.picked;
    list = [...list.filter(urgent), ...list.filter(shard => !urgent(shard))].slice(0, Math.max(ROWS_SHOWN, list.filter(urgent).length));
  }
  setAttr($('more'), 'hidden', !many);
  setText($('more'), page.all ? 'Show ' + ROWS_SHOWN : 'Show all ' + shards.length);
  const kept = new Set(shards.map(shard => shard.name));
  for (const name of rows.keys()) if (!kept.has(name)) rows.delete(name);
  const order = list.map(shard => {
    const made = rows.get(shard.name) ?? makeRow(shard.name);
    showRow(made, shard, last?.shards.get(shard.name));
    return made.row;
  });
  const body = $('shards').tBodies[0];
  if (body.children.length !== order.length || order.some((row, i) => body.children[i] !== row)) {
    const focused = document.activeElement;
    body.replaceChildren(...order);
    if (focused instanceof HTMLElement && body.contains(focused)) focused.focus({preventScroll: true});
  }
}
$('more').addEventListener('click', () => { page.all = !page.all; redraw(); });
makeHead();
