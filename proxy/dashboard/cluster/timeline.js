// Keeps the last hour of rates and latencies. The proxy's history fills in the periods in which the page was
// not polling.

import {isNumber, sum} from '../lib/format.js';
import {merge, quantile, since, total} from './prometheus.js';
import {POLL_MS, page} from './state.js';

// The samples of the proxy's history are also COARSE_MS apart.
export const WINDOW_MS = 5000, COARSE_MS = 10000;
// Samples older than FINE_MS are thinned out to one per COARSE_MS.
const KEEP_MS = 3600000, FINE_MS = 600000;
// One sample for each poll, at most KEEP_MS old. The first `page.coarse` samples are COARSE_MS apart.
export const timeline = [];
// The scrapes of the last few seconds, as {t, metrics}. Rates and quantiles come from their differences.
export const scrapes = [];

// Returns the baseline for a difference: the newest entry that is at least `age` older than the last entry,
// or else the oldest entry within `limit`.
export function earlier(list, age, limit = Infinity) {
  const last = list[list.length - 1];
  let best = null;
  for (let i = list.length - 2; i >= 0 && last.t - list[i].t <= limit; --i) {
    best = list[i];
    if (last.t - best.t >= age - 100) break;
  }
  return best;
}
export function hitRate(from, to, name) {
  if (!from || !to) return null;
  let hits = 0, misses = 0;
  for (const [shard, now] of to.shards) {
    const before = from.shards.get(shard);
    if (name !== undefined && shard !== name || !before || !isNumber(now.hits) || !isNumber(before.hits)) continue;
    if (now.hits < before.hits || now.misses < before.misses) continue;  // The shard has restarted.
    hits += now.hits - before.hits;
    misses += now.misses - before.misses;
  }
  return hits + misses > 0 ? hits / (hits + misses) : null;
}
export function slope(name, labels) {
  const now = scrapes[scrapes.length - 1], before = scrapes.length > 1 ? earlier(scrapes, WINDOW_MS) : null;
  const to = total(now?.metrics, name, labels), from = total(before?.metrics, name, labels);
  return to === null || from === null || to < from ? null : (to - from) * 1000 / (now.t - before.t);
}
// Returns a map from each label value to the histogram of the last few seconds.
export function recent(family) {
  const now = scrapes[scrapes.length - 1]?.metrics.histograms.get(family) ?? new Map();
  const before = scrapes.length > 1 ? earlier(scrapes, WINDOW_MS).metrics.histograms.get(family) : null;
  return new Map([...now].map(([key, histogram]) => [key, before ? since(histogram, before.get(key)) : null]));
}
function totalOps(shards) {
  const known = [...shards.values()].map(shard => shard.ops).filter(isNumber);
  return known.length ? sum(known) : null;
}
function addHitRates(sample, before) {
  sample.hit = hitRate(before, sample);
  for (const [name, of] of sample.shards) of.hit = hitRate(before, sample, name);
}
export function remember(t) {
  const perShard = recent('ringhold_shard_request_duration_seconds');
  const commands = merge([...recent('ringhold_command_duration_seconds').values()]);
  const shards = new Map(page.cluster.shards.map(shard => {
    const observations = perShard.get(shard.name);
    return [shard.name, {ops: shard.ops, hits: shard.hits, misses: shard.misses,
                         p50: quantile(observations, .5), p99: quantile(observations, .99)}];
  }));
  const sample = {t, shards, ops: totalOps(shards), p50: quantile(commands, .5), p99: quantile(commands, .99),
                  received: slope('ringhold_network_received_bytes_total'), sent: slope('ringhold_network_sent_bytes_total')};
  timeline.push(sample);
  thinOut(t);
  addHitRates(sample, earlier(timeline, WINDOW_MS, 4 * WINDOW_MS));
}
// Inserts the samples of /history that lie between `from` and `to`. The samples carry ages instead of times,
// because the proxy's clock may differ from the browser's.
export function fillGap(history, from, to) {
  const now = Date.now(), samples = history.map(({age_ms: age, shards: rows, ...figures}) => {
    const shards = new Map(rows.map(([name, ops, hits, misses, p50, p99]) => [name, {ops, hits, misses, p50, p99}]));
    return {...figures, t: now - age, isCoarse: true, shards, ops: totalOps(shards)};
  });
  samples.forEach((sample, i) => addHitRates(sample, samples[i - 1]));
  timeline.push(...samples.filter(({t}) => t > from && t < to));
  timeline.sort((a, b) => a.t - b.t);
  page.coarse = 0;
  thinOut(edge());
}
// Thins out old samples. In each period of ten seconds, the sample with the highest latency is kept, because
// users look for spikes.
function thinOut(t) {
  while (t - timeline[0].t > KEEP_MS) { timeline.shift(); page.coarse = Math.max(0, page.coarse - 1); }
  const slot = sample => Math.floor(sample.t / COARSE_MS);
  while (t - timeline[page.coarse].t > FINE_MS) {
    const next = timeline[page.coarse], last = timeline[page.coarse - 1];
    if (!last || slot(last) !== slot(next)) { ++page.coarse; continue; }
    timeline.splice((next.p99 ?? 0) > (last.p99 ?? 0) ? page.coarse - 1 : page.coarse, 1);
  }
}
// Returns the largest distance from `sample` to a neighbour that does not count as a gap.
export const apart = sample => sample.isCoarse || edge() - sample.t > FINE_MS - COARSE_MS ? 3 * COARSE_MS : 4 * POLL_MS;
export const isGap = (before, after) => after.t - before.t > Math.max(apart(before), apart(after));

export const edge = () => timeline.length ? timeline[timeline.length - 1].t : Date.now();
// Returns the time range of the charts. It is the chosen range, or a shorter range while there is less data.
export function shown() {
  const age = timeline.length ? edge() - timeline[0].t : 0;
  return Math.min(page.range, [60000, 120000, 300000, 600000, 1800000].find(range => range >= age) ?? page.range);
}
