// The time-series charts of the overview.

import {POLL_MS, page, redraw} from '../cluster/state.js';
import {apart, edge, isGap, shown, timeline} from '../cluster/timeline.js';
import {$, draw, el, setAttr, setText} from '../lib/dom.js';
import {NONE, bytes, clamp, clock, isNumber, percent, rate, seconds, short} from '../lib/format.js';
import {pick} from './ring.js';

function makeChart({id, title, series, format, tick = null, top = null, base = 1, log = false}) {
  const keys = series.map(({cls, label}) => {
    const value = el('b');
    return {value, node: el('span', {class: 'key'}, draw('svg', {viewBox: '0 0 18 8', 'aria-hidden': 'true'},
      draw('path', {class: 'line ' + cls, d: 'M0 4H18'})), label, value)};
  });
  const plot = el('div', {class: 'plot', role: 'img', 'data-chart': id});
  const heading = el('h3', {}, title);
  $('charts').append(el('figure', {},
    el('figcaption', {class: 'chart-head'}, heading, el('span', {class: 'keys'}, ...keys.map(key => key.node))), plot));
  const chart = {id, title, heading, series, format, tick: tick ?? format, top, base, log, keys, plot};
  plot.addEventListener('pointermove', event => hover(chart, event));
  plot.addEventListener('pointerleave', () => { page.hoverAt = null; showCharts(); });
  return chart;
}
const of = key => (sample, name) => name === null ? sample[key] : sample.shards.get(name)?.[key];
export const charts = [
  makeChart({id: 'ops', title: 'Operations per second', format: rate, tick: value => short.format(value), base: 1,
    series: [{cls: 's1', label: '', area: true, read: of('ops')}]}),
  makeChart({id: 'latency', title: 'Latency', format: seconds, log: true,
             series: [{cls: 's1', label: 'p50', read: of('p50')}, {cls: 's2', label: 'p99', read: of('p99')}]}),
  makeChart({id: 'hits', title: 'Hit rate', format: value => percent(value), top: 1, series: [{cls: 's1', label: '', read: of('hit')}]}),
  makeChart({id: 'network', title: 'Network', format: value => isNumber(value) ? bytes(value) + '/s' : NONE, tick: bytes, base: 1024,
             series: [{cls: 's1', label: 'in', read: sample => sample.received}, {cls: 's2', label: 'out', read: sample => sample.sent}]}),
];
const MARGIN = {left: 58, right: 8, top: 8, bottom: 20};
// Returns the step between an axis's ticks. Three to five steps reach `value`, and the step is a round number
// in the displayed unit.
function niceStep(value, base) {
  if (base === 1024) return value > 0 ? 2 ** Math.max(0, Math.ceil(Math.log2(value / 4))) : 1024;
  if (!(value > 0)) return base;
  const step = Math.max(value / 4, base), power = 10 ** Math.floor(Math.log10(step));
  return [1, 2, 2.5, 4, 5, 10].find(digit => digit * power >= step * .9999) * power;
}
// Returns {ticks, at}, where at(value) is the fraction of the chart's height. A linear scale starts at 0 with
// even steps. A logarithmic scale has ticks at 1, 3, 10 and so on.
export function scaleOf(chart, values) {
  if (chart.log) {
    const positive = values.filter(value => value > 0), least = positive.length ? Math.min(...positive) : 1e-4,
      most = positive.length ? Math.max(...positive) : 1e-2;
    const steps = Array.from({length: 24}, (_, i) => Number((i % 2 ? '3e' : '1e') + (Math.floor(i / 2) - 7)));  // 1e-7, 3e-7, 1e-6 …
    const low = Math.max(0, steps.filter(step => step <= least).length - 1), high = Math.max(low + 2, steps.findIndex(step => step >= most)),
      all = steps.slice(low, high + 1);
    const from = Math.log10(all[0]), range = Math.log10(all[all.length - 1]) - from;
    return {ticks: all.length > 6 ? all.filter((_, i) => (low + i) % 2 === 0) : all,
      at: value => clamp((Math.log10(Math.max(value, 1e-9)) - from) / range, 0, 1)};
  }
  const most = Math.max(0, ...values), step = chart.top ? chart.top / 4 : niceStep(most, chart.base);
  const top = chart.top ?? step * Math.max(3, Math.ceil(most / step - .0001)), ticks = [];
  for (let i = 0; i * step <= top * 1.0001; ++i) ticks.push(i * step);
  return {ticks, at: value => value / top};
}
function hover(chart, event) {
  const box = chart.plot.getBoundingClientRect(), width = box.width - MARGIN.left - MARGIN.right;
  const part = (event.clientX - box.left - MARGIN.left) / width;
  page.hoverAt = part < 0 || part > 1 ? null : edge() - (1 - part) * shown();
  showCharts();
}
function nearest(samples, t) {
  const best = samples.reduce((a, b) => !a || Math.abs(b.t - t) < Math.abs(a.t - t) ? b : a, null);
  return best && Math.abs(best.t - t) < apart(best) ? best : null;
}
// The line has a gap where there is no measurement, for example while the proxy was down or had no commands.
function linePath(points) {
  let path = '', before = null;
  for (const [x, y, sample] of points) {
    if (y === null) { before = null; continue; }
    path += (before === null || isGap(before, sample) ? 'M' : 'L') + x.toFixed(1) + ' ' + y.toFixed(1);
    if (before === null) path += 'h.01';
    before = sample;
  }
  return path;
}
function areaPath(points, floor) {
  const parts = [];
  let run = [];
  const end = () => { if (run.length > 1) parts.push('M' + run[0][0].toFixed(1) + ' ' + floor +
    run.map(([x, y]) => 'L' + x.toFixed(1) + ' ' + y.toFixed(1)).join('') + 'V' + floor + 'Z'); run = []; };
  for (const point of points) {
    if (point[1] === null || run.length && isGap(run[run.length - 1][2], point[2])) end();
    if (point[1] !== null) run.push(point);
  }
  end();
  return parts.join('');
}
function axes(chart, width, height, ticks, y) {
  const nodes = [];
  for (const [i, value] of ticks.entries()) {
    const at = Math.round(y(value)) + .5;
    nodes.push(draw('line', {class: i ? 'grid' : 'axis', x1: MARGIN.left, x2: width - MARGIN.right, y1: at, y2: at}));
    nodes.push(draw('text', {x: MARGIN.left - 8, y: at + 4, 'text-anchor': 'end'},
      value ? chart.tick(value).replace(/\.(\d*?)0+(?= )/, (_, kept) => kept && '.' + kept) : '0'));
  }
  const minutes = shown() / 60000, step = minutes / ({5: 5, 10: 5, 30: 3}[minutes] ?? 4);
  for (let ago = minutes; ago >= 0; ago -= step) {
    const x = MARGIN.left + (width - MARGIN.left - MARGIN.right) * (1 - ago / minutes);
    const text = ago === 0 ? 'now' : minutes > 1 ? '−' + ago + (ago === minutes ? ' min' : '') : '−' + ago * 60 + ' s';
    nodes.push(draw('text', {x, y: height - 4, 'text-anchor': ago === 0 ? 'end' : ago === minutes ? 'start' : 'middle'}, text));
  }
  return nodes;
}
function showChart(chart) {
  const width = Math.max(160, chart.plot.clientWidth), height = chart.plot.clientHeight || 148, name = chart.id === 'network' ? null : page.picked;
  const range = shown(), from = edge() - range, samples = timeline.filter(sample => sample.t >= from - POLL_MS);
  const values = chart.series.map(series => samples.map(sample => { const value = series.read(sample, name); return isNumber(value) ? value : null; }));
  const scale = scaleOf(chart, values.flat().filter(isNumber)), floor = height - MARGIN.bottom, y = value => floor - (floor - MARGIN.top) * scale.at(value);
  const x = t => MARGIN.left + (width - MARGIN.left - MARGIN.right) * clamp((t - from) / range, 0, 1);
  const nodes = axes(chart, width, height, scale.ticks, y);
  const focus = page.hoverAt === null ? null : nearest(samples, page.hoverAt);
  if (focus) {
    const at = x(focus.t), middle = clamp(at, MARGIN.left + 42, width - MARGIN.right - 42);
    nodes.push(draw('line', {class: 'cross', x1: at, x2: at, y1: MARGIN.top, y2: floor}),
      draw('rect', {class: 'cover', x: middle - 46, y: floor + 3, width: 92, height: MARGIN.bottom - 3}),
      draw('text', {class: 'when', x: middle, y: height - 4, 'text-anchor': 'middle'}, clock(focus.t)));
  }
  chart.series.forEach((series, i) => {
    const points = samples.map((sample, at) => [x(sample.t), values[i][at] === null ? null : y(values[i][at]), sample]);
    if (series.area) nodes.push(draw('path', {class: 'area', d: areaPath(points, floor)}));
    nodes.push(draw('path', {class: 'line ' + series.cls, d: linePath(points)}));
    const shown = focus ? series.read(focus, name) : values[i][values[i].length - 1];
    if (focus && isNumber(shown)) nodes.push(draw('circle', {class: 'spot ' + series.cls, cx: x(focus.t), cy: y(shown), r: 3.5}));
    setText(chart.keys[i].value, chart.format(shown));
  });
  if (!values.flat().some(isNumber)) nodes.push(draw('text', {x: (MARGIN.left + width) / 2, y: (floor + MARGIN.top) / 2, 'text-anchor': 'middle'},
    timeline.length < 3 ? 'measuring …' : 'nothing in this time'));
  chart.plot.replaceChildren(draw('svg', {viewBox: '0 0 ' + width + ' ' + height, 'aria-hidden': 'true'}, ...nodes));
  setText(chart.heading, chart.title + (name !== null ? ', shard ' + name : chart.log ? ' (log)' : ''));
  setAttr(chart.plot, 'aria-label', chart.title + (name === null ? '' : ' of shard ' + name) + ': ' +
    chart.series.map((series, i) => (series.label ? series.label + ' ' : '') + 'now ' + chart.format(values[i][values[i].length - 1]) + ', at most ' +
      chart.format(Math.max(...values[i].filter(isNumber)))).join('; '));
}
export function showCharts() {
  const button = $('unpick');
  setAttr(button, 'hidden', page.picked === null);
  if (page.picked !== null) setText(button, 'Shard ' + page.picked + ' only: show all');
  charts.forEach(showChart);
}
$('unpick').addEventListener('click', () => pick(null));
for (const minutes of [1, 5, 10, 60]) {
  const button = el('button', {type: 'button', 'aria-pressed': String(page.range === minutes * 60000)}, minutes < 60 ? minutes + ' min' : '1 h');
  button.addEventListener('click', () => {
    page.range = minutes * 60000;
    for (const other of $('ranges').children) setAttr(other, 'aria-pressed', String(other === button));
    redraw();
  });
  $('ranges').append(button);
}
