// Shows the statistics of the proxy that has served this page.

import {certificatesNow} from '../cluster/problems.js';
import {metric, total} from '../cluster/prometheus.js';
import {page} from '../cluster/state.js';
import {slope} from '../cluster/timeline.js';
import {$, el, setText} from '../lib/dom.js';
import {NONE, bytes, count, names, percent, span} from '../lib/format.js';

export function showProxy() {
  const metrics = page.metrics, sumOf = (name, labels) => total(metrics, name, labels);
  const info = metric(metrics, 'ringhold_build_info')?.[0]?.labels, born = sumOf('process_start_time_seconds'), cpu = slope('process_cpu_seconds_total');
  // Failed handshakes are called "not completed", because browsers abort some handshakes in normal operation.
  const handshakes = [['full', 'full'], ['resumed', 'resumed'], ['failed', 'not completed']].map(
    ([result, word]) => count(sumOf('ringhold_tls_handshakes_total', {result})) + ' ' + word);
  const up = sumOf('ringhold_pool_connections', {state: 'up'}), pool = sumOf('ringhold_pool_connections');
  const kinds = (metric(metrics, 'ringhold_error_replies_total') ?? []).filter(sample => sample.value > 0).map(sample =>
    sample.labels.error + ' ' + count(sample.value));
  const {epoch, generation, authority} = page.cluster ?? {};
  const pairs = [
    ['Version', info?.version ?? NONE],
    ['Version of the topology', authority ? 'epoch ' + epoch + (generation > 1 ? ', generation ' + generation : '') : NONE],
    ['Shard that holds the topology (authority)', authority || NONE],
    ['Running for', born === null ? NONE : span(Date.now() - born * 1000)],
    ['CPU', cpu === null ? NONE : percent(cpu, 0) + ' of one core'],
    ['Memory', bytes(sumOf('process_resident_memory_bytes'))],
    ['TLS handshakes', metric(metrics, 'ringhold_tls_handshakes_total') ? handshakes.join(', ') : NONE],
    ['Certificates last until', certificatesNow()[0]?.date ?? NONE],
    ['Connections to shards', pool === null ? NONE : count(up) + ' of ' + count(pool) + ' up'],
    ['Requests in flight, parked', count(sumOf('ringhold_pool_requests_in_flight')) + ', ' + count(sumOf('ringhold_pool_requests_parked'))],
    ['Sent again', count(sumOf('ringhold_upstream_retries_total'))],
    ['Deadlines passed', count(sumOf('ringhold_upstream_deadlines_passed_total'))],
    ['Writes of unknown outcome', count(sumOf('ringhold_upstream_uncertain_writes_total'))],
    ['Error replies', kinds.length ? names(kinds) : metrics ? 'none' : NONE],
  ];
  const list = $('proxy');
  if (!list.children.length) for (const [label] of pairs) list.append(el('div', {}, el('dt', {}, label), el('dd')));
  pairs.forEach(([, value], i) => setText(list.children[i].lastChild, value));
}
