// The ring: an arc for each shard, with labels beside it.

import {SLOTS, isDown, isUp, page, redraw} from '../cluster/state.js';
import {$, announce, draw, setAttr, setText} from '../lib/dom.js';
import {clamp, count, percent, plural, rate} from '../lib/format.js';
import {colour} from './colours.js';

export const ring = {angles: new Map(), target: new Map(), arcs: new Map(), frame: 0};
const still = matchMedia('(prefers-reduced-motion: reduce)');
// Angles are measured in turns, clockwise from the top.
function arcPath(x, y, inner, outer, from, to) {
  const point = (radius, turn) => (x + radius * Math.sin(2 * Math.PI * turn)).toFixed(2) + ' ' + (y - radius * Math.cos(2 * Math.PI * turn)).toFixed(2);
  if (to - from > .9999) {
    const circle = radius => 'M' + point(radius, 0) + 'A' + [radius, radius, 0, 1, 1].join(' ') + ' ' + point(radius, .5) +
                             'A' + [radius, radius, 0, 1, 1].join(' ') + ' ' + point(radius, 1) + 'Z';
    return circle(outer) + circle(inner);
  }
  if (to <= from) return 'M' + point(outer, from);
  const wide = to - from > .5 ? 1 : 0;
  return 'M' + point(outer, from) + 'A' + [outer, outer, 0, wide, 1].join(' ') + ' ' + point(outer, to) + 'L' + point(inner, to) +
         'A' + [inner, inner, 0, wide, 0].join(' ') + ' ' + point(inner, from) + 'Z';
}
const font = () => '12px ' + getComputedStyle(document.body).fontFamily;
// Computes the ring's layout. All shards get a label if there is room, and otherwise only the shards that are
// down. The ring takes the space that the labels leave.
export function ringSize() {
  const box = $('ring').getBoundingClientRect(), width = Math.max(200, box.width), height = Math.max(200, box.height);
  const {shards} = page.cluster, two = shards.length <= 8, pitch = two ? 34 : 18, perSide = Math.floor((height - 8) / pitch);
  const labelled = shards.filter(shard => shard.slots > 0 && (shards.length <= 2 * perSide * .85 || isDown(shard))).slice(0, 2 * perSide);
  pen.font = font();
  const widest = Math.max(44, ...labelled.map(shard => pen.measureText(labelText(shard)).width + 4));
  const outer = clamp(width / 2 - 32 - widest, Math.min(width * (shards.length > 8 ? .29 : .25), height / 2 - 34), height / 2 - 34);
  return {width, height, x: width / 2, y: height / 2, outer, inner: outer * .7, two, pitch, perSide, labelled, room: width / 2 - outer - 30};
}
const shardText = shard => 'Shard ' + shard.name + ': ' + percent(shard.share) + ' of the ring, ' + plural(shard.slots, 'slot') +
  (isDown(shard) ? ', down' : isUp(shard) ? ', up, ' + plural(shard.keys, 'key') + ', ' + rate(shard.ops) + ' operations per second' : ', connecting');
// Computes the target angles of the arcs, and animates the arcs towards them.
function aim() {
  const target = new Map();
  let at = 0;
  for (const shard of page.cluster.shards) {
    target.set(shard.name, [at / SLOTS, (at + shard.slots) / SLOTS]);
    at += shard.slots;
  }
  const same = target.size === ring.target.size && [...target].every(([name, [from, to]]) =>
    ring.target.get(name)?.[0] === from && ring.target.get(name)?.[1] === to);
  if (same) return;
  const before = ring.angles, begin = performance.now(), isStill = still.matches || !before.size || document.hidden;
  ring.target = target;
  cancelAnimationFrame(ring.frame);
  const step = now => {
    const part = isStill ? 1 : clamp((now - begin) / 450, 0, 1), eased = 1 - (1 - part) ** 3;
    ring.angles = new Map([...target].map(([name, [from, to]]) => {
      const [a, b] = before.get(name) ?? [from, from];
      return [name, [a + (from - a) * eased, b + (to - b) * eased]];
    }));
    paintArcs();
    if (part < 1) ring.frame = requestAnimationFrame(step);
  };
  step(begin);
}
function paintArcs() {
  if (!page.cluster) return;
  const size = ringSize(), {shards} = page.cluster;
  setAttr($('ring'), 'viewBox', '0 0 ' + size.width + ' ' + size.height);
  const gap = shards.length > 1 ? 1.6 / (2 * Math.PI * size.inner) : 0;
  const order = [];
  for (const shard of shards) {
    const arc = ring.arcs.get(shard.name) ?? makeArc(shard.name);
    const [from, to] = ring.angles.get(shard.name) ?? [0, 0], pad = Math.min(gap / 2, (to - from) / 10), down = isDown(shard);
    const path = arcPath(size.x, size.y, size.inner, size.outer, from + pad, to - pad);
    setAttr(arc.path, 'd', path);
    setAttr(arc.path, 'class', 'arc' + (down ? ' off' : '') + (page.picked === shard.name ? ' picked' : ''));
    setAttr(arc.path, 'data-slots', shard.slots);
    setText(arc.title, shardText(shard));
    setAttr(arc.hatch, 'd', down ? path : null);
    order.push(arc.path, arc.hatch);
  }
  const box = $('arcs');
  if (box.children.length !== order.length || order.some((node, i) => box.children[i] !== node)) box.replaceChildren(...order);
  const kept = new Set(shards.map(shard => shard.name));
  for (const name of ring.arcs.keys()) if (!kept.has(name)) ring.arcs.delete(name);
  $('ring').classList.toggle('picking', page.picked !== null);
}
function makeArc(name) {
  const title = draw('title');
  const path = draw('path', {'data-shard': name, role: 'img', 'fill-rule': 'evenodd'}, title);
  const hatch = draw('path', {class: 'hatch', 'fill-rule': 'evenodd', 'aria-hidden': 'true'});
  colour(path, name);
  path.addEventListener('pointerenter', event => { if (event.pointerType === 'mouse') { ring.over = name; showCentre(); } });
  path.addEventListener('pointerleave', () => { ring.over = null; showCentre(); });
  path.addEventListener('click', () => pick(page.picked === name ? null : name));
  const arc = {path, title, hatch};
  ring.arcs.set(name, arc);
  return arc;
}
const pen = document.createElement('canvas').getContext('2d');
const labelText = shard => (isDown(shard) ? '▲ ' : '') + shard.name;
// Shortens `text` from the front to fit into `room`, because names usually differ at their end.
function fit(text, room, face = font()) {
  pen.font = face;
  if (pen.measureText(text).width <= room) return text;
  for (let from = 1; from < text.length - 1; ++from) {
    if (pen.measureText('…' + text.slice(from)).width <= room) return '…' + text.slice(from);
  }
  return '…';
}
const fitLabel = (shard, room) => isDown(shard) ? '▲ ' + fit(shard.name, room - 14) : fit(shard.name, room);
// Places the labels in one column on each side, and pushes them apart until they do not overlap. A label for
// an arc at the very top or bottom is placed above or below the ring.
function showLabels() {
  const size = ringSize(), {pitch, two} = size, sides = [[], []], poles = new Map();
  for (const shard of size.labelled) {
    const [from, to] = ring.target.get(shard.name), turn = 2 * Math.PI * (page.cluster.shards.length === 1 ? .125 : (from + to) / 2);
    const pole = two && Math.abs(Math.sin(turn)) < .25 ? Math.sign(-Math.cos(turn)) : 0, label = {shard, turn, y: size.y - (size.outer + 16) * Math.cos(turn)};
    if (pole && !poles.has(pole)) poles.set(pole, label);
    else sides[Math.sin(turn) >= 0 ? 1 : 0].push(label);
  }
  balance(sides, size.perSide);
  const nodes = [...poles].map(([pole, label]) => poleNode(label, pole, size));
  sides.forEach((side, right) => {
    side.sort((a, b) => a.y - b.y);
    const top = pitch / 2 + 2, bottom = size.height - pitch / 2 - 2;
    side.forEach((label, i) => { label.y = Math.max(label.y, top, i ? side[i - 1].y + pitch : top); });
    for (let i = side.length - 1; i >= 0; --i) side[i].y = Math.min(side[i].y, bottom - (side.length - 1 - i) * pitch,
      i + 1 < side.length ? side[i + 1].y - pitch : bottom);
    for (const label of side) nodes.push(...labelNodes(label, right ? 1 : -1, size));
  });
  $('labels').replaceChildren(...nodes);
}
const besides = shard => isDown(shard) ? 'down' : percent(shard.share);
function poleNode({shard}, pole, size) {
  const down = isDown(shard);
  return draw('text', {x: size.x, y: size.y + pole * (size.outer + 16) + 4, 'text-anchor': 'middle', 'data-label': shard.name, class: down ? 'bad' : null},
    fitLabel(shard, size.width - 90), draw('tspan', {class: down ? 'bad' : 'share', dx: 7}, besides(shard)));
}
// If one side has too many labels, moves those nearest to the vertical centre line to the other side.
function balance(sides, most) {
  for (const [from, to] of [[0, 1], [1, 0]]) {
    sides[from].sort((a, b) => Math.abs(Math.sin(b.turn)) - Math.abs(Math.sin(a.turn)));
    while (sides[from].length > most && sides[to].length < most) sides[to].push(sides[from].pop());
  }
}
function labelNodes({shard, turn, y}, way, size) {
  const at = radius => (size.x + radius * Math.sin(turn)).toFixed(1) + ',' + (size.y - radius * Math.cos(turn)).toFixed(1);
  const x = size.x + way * (size.outer + 26), anchor = way > 0 ? 'start' : 'end', down = isDown(shard);
  const leader = draw('polyline', {class: 'leader', points: at(size.outer + 2) + ' ' + at(size.outer + 9) + ' ' + (x - way * 5) + ',' + y.toFixed(1)});
  const label = draw('text', {x, y: size.two ? y - 2 : y + 4, 'text-anchor': anchor, 'data-label': shard.name, class: down ? 'bad' : null},
    fitLabel(shard, size.room));
  if (!size.two) return [leader, label];
  return [leader, label, draw('text', {x, y: y + 13, 'text-anchor': anchor, class: down ? 'bad' : 'share'}, besides(shard))];
}
function showCentre() {
  if (!page.cluster) return;
  const {shards} = page.cluster, size = ringSize();
  const shard = shards.find(one => one.name === (ring.over ?? page.picked));
  const lines = shard
    ? [percent(shard.share), shard.name, isDown(shard) ? 'down' : isUp(shard) ? rate(shard.ops) + ' ops/s' : 'connecting', plural(shard.slots, 'slot')]
    : [plural(shards.length, 'shard'), count(SLOTS) + ' slots'];
  const key = JSON.stringify([lines, size.x, size.y, size.inner]);
  if (ring.centre === key) return;
  ring.centre = key;
  const top = size.y - (lines.length - 1) * 9 + (lines.length > 3 ? 2 : 4);
  $('centre').replaceChildren(...lines.map((line, i) => draw('text', {x: size.x, y: i ? top + 4 + 18 * i : top, class: i ? 'note' : 'big',
    'font-size': i ? null : Math.min(24, size.inner * (line.length > 9 ? .24 : .28))},
    i ? fit(line, size.inner * 1.65) : line)));
}
export function showRing() {
  aim();
  paintArcs();
  const {shards} = page.cluster;
  setAttr($('ring'), 'aria-label', 'Ring of ' + plural(shards.length, 'shard') +
    (shards.length > 20 ? '' : ': ' + shards.map(shard => shard.name + ' ' + percent(shard.share)).join(', ')));
  setText($('ring-hint'), shards.length > 1 ? 'Choose an arc to see one shard alone' : '');
  showLabels();
  showCentre();
}
export function pick(name) {
  page.picked = name;
  const shard = page.cluster?.shards.find(one => one.name === name);
  announce(shard ? shardText(shard) : 'All shards');
  redraw();
}
$('ring').addEventListener('keydown', event => {
  const list = page.cluster?.shards ?? [], at = list.findIndex(shard => shard.name === page.picked);
  const step = {ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1}[event.key];
  if (event.key === 'Escape') pick(null);
  else if (step && list.length) pick(list[(at < 0 ? (step > 0 ? 0 : -1) : at + step + list.length) % list.length]?.name ?? list[list.length - 1].name);
  else return;
  event.preventDefault();
});
