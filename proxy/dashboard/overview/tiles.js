// The tiles that show the current statistics.

import {total} from '../cluster/prometheus.js';
import {isUp, page, replicasOf, silentShards, stateOf} from '../cluster/state.js';
import {earlier, hitRate, slope, timeline} from '../cluster/timeline.js';
import {$, el, setText} from '../lib/dom.js';
import {NONE, bytes, count, isNumber, names, percent, plural, rate, seconds, sum} from '../lib/format.js';

const tiles = new Map();
function tile(id, label, value, unit, sub, bad) {
  if (!tiles.has(id)) {
    const parts = {value: el('span'), unit: el('span', {class: 'unit'}), sub: el('dd', {class: 'sub'})};
    parts.box = el('div', {class: 'tile panel', 'data-tile': id}, el('dt', {}, label), el('dd', {class: 'value'}, parts.value, parts.unit), parts.sub);
    tiles.set(id, parts);
    $('tiles').append(parts.box);
  }
  const parts = tiles.get(id);
  setText(parts.value, value); setText(parts.unit, value === NONE ? '' : unit); setText(parts.sub, sub);
  parts.box.classList.toggle('bad', Boolean(bad));
}
// `text` is a number with its unit, such as '1.2 ms'.
function tileOf(id, label, text, sub, bad) {
  const at = text.lastIndexOf(' ');
  tile(id, label, at < 0 ? text : text.slice(0, at), at < 0 ? '' : text.slice(at + 1), sub, bad);
}
export function showTiles() {
  const {shards} = page.cluster, last = timeline[timeline.length - 1], known = key => shards.map(shard => shard[key]).filter(isNumber);
  const add = key => known(key).length ? sum(known(key)) : null;
  // The statistics of a shard that does not answer are unknown, so the totals are shown as lower bounds.
  const unknown = silentShards(page.cluster);
  const least = text => unknown.length && text !== NONE ? '≥ ' + text : text;
  const without = text => [unknown.length ? 'without ' + (unknown.length > 3 ? plural(unknown.length, 'shard') : names(unknown)) : '',
    text].filter(Boolean).join('; ');
  const here = slope('ringhold_command_duration_seconds_count');
  tile('ops', 'Operations', least(rate(last?.ops)), '/s', here === null ? 'all shards' : rate(here) + ' /s via this proxy');
  tileOf('latency', 'Latency, p99', seconds(last?.p99), last?.p50 ? 'p50 ' + seconds(last.p50) : 'no commands just now');
  const minute = timeline.length > 1 ? hitRate(earlier(timeline, 60000, 70000), last) : null, hits = add('hits'), misses = add('misses');
  tileOf('hits', 'Hit rate, last minute', percent(minute), hits + misses > 0 ? percent(hits / (hits + misses)) + ' since the start'
    : unknown.length ? without('') : 'no reads yet');
  const gone = add('evicted'), over = add('expired');
  tile('keys', 'Keys', least(count(add('keys'))), '', without(gone === null ? '' : count(over) + ' expired, ' + count(gone) + ' evicted'));
  tileOf('memory', 'Memory', least(bytes(add('bytes'))), without(unknown.length ? '' : 'keys and values'));
  const up = shards.filter(isUp).length, clients = total(page.metrics, 'ringhold_connected_clients');
  const servers = shards.flatMap(replicasOf), running = servers.filter(replica => stateOf(replica).word === 'up').length;
  const connected = clients === null ? '' : plural(clients, 'client') + ' connected';
  tile('shards', 'Shards up', up + ' of ' + shards.length, '',
       servers.length > shards.length && running < servers.length ? running + ' of ' + servers.length + ' servers up' : connected, running < servers.length);
}
