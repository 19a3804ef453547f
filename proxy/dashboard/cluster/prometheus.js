// Parses /metrics, which is in the Prometheus text format.

import {sum} from '../lib/format.js';

const SAMPLE = /^([A-Za-z_:][\w:]*)(?:\{(.*)\})? ([^ ]+)/;
const LABEL = /(\w+)="((?:[^"\\]|\\.)*)"/g;
function labelsOf(text) {
  const labels = {};
  if (text) for (const [, name, value] of text.matchAll(LABEL)) labels[name] = value.replace(/\\(.)/g, (_, c) => c === 'n' ? '\n' : c);
  return labels;
}
// Returns {plain, histograms}. `plain` maps a metric's name to [{labels, value}]. `histograms` maps a name
// and then a label value to {bounds, counts}, where the counts are cumulative.
export function parseMetrics(text) {
  const plain = new Map(), histograms = new Map();
  for (const line of text.split('\n')) {
    const found = line.startsWith('#') ? null : SAMPLE.exec(line);
    if (!found) continue;
    const [, name, labelText, valueText] = found;
    const value = Number(valueText), labels = labelsOf(labelText);
    if (!name.endsWith('_bucket') || labels.le === undefined) {
      if (!plain.has(name)) plain.set(name, []);
      plain.get(name).push({labels, value});
      continue;
    }
    const family = name.slice(0, -7), key = labels.shard ?? labels.group ?? '';
    if (!histograms.has(family)) histograms.set(family, new Map());
    const members = histograms.get(family);
    if (!members.has(key)) members.set(key, {bounds: [], counts: []});
    members.get(key).bounds.push(labels.le === '+Inf' ? Infinity : Number(labels.le));
    members.get(key).counts.push(value);
  }
  return {plain, histograms};
}
// Requests from this page, `ringhold status` and Prometheus are included in the client metrics, and are also
// counted separately. They are subtracted here, so that an idle cluster looks idle.
const MONITORING = [['ringhold_connected_clients', 'ringhold_monitoring_clients'],
                  ['ringhold_command_duration_seconds_count', 'ringhold_monitoring_duration_seconds_count'],
                  ['ringhold_network_received_bytes_total', 'ringhold_monitoring_received_bytes_total'],
                  ['ringhold_network_sent_bytes_total', 'ringhold_monitoring_sent_bytes_total']];
export function withoutMonitoring(metrics) {
  const {plain, histograms} = metrics;
  for (const [all, part] of MONITORING) {
    for (const sample of plain.get(all) ?? []) sample.value = Math.max(0, sample.value - (total(metrics, part, sample.labels) ?? 0));
  }
  for (const [group, part] of histograms.get('ringhold_monitoring_duration_seconds') ?? []) {
    const all = histograms.get('ringhold_command_duration_seconds')?.get(group);
    if (all) all.counts = all.counts.map((value, i) => value - part.counts[i]);
  }
  return metrics;
}
export const metric = (metrics, name, labels = {}) => metrics?.plain.get(name)?.filter(
  sample => Object.entries(labels).every(([key, value]) => sample.labels[key] === value));
export function total(metrics, name, labels) {
  const samples = metric(metrics, name, labels);
  return samples && samples.length ? sum(samples.map(sample => sample.value)) : null;
}
// Returns the histogram of the observations between two scrapes. It is empty if the process has restarted in
// between.
export function since(now, before) {
  if (!now) return null;
  const same = before && before.counts.length === now.counts.length && now.counts.every((value, i) => value >= before.counts[i]);
  return {bounds: now.bounds, counts: same ? now.counts.map((value, i) => value - before.counts[i]) : now.counts.map(() => 0)};
}
export function merge(histograms) {
  const parts = histograms.filter(Boolean);
  if (!parts.length) return null;
  return {bounds: parts[0].bounds, counts: parts[0].counts.map((_, i) => sum(parts.map(part => part.counts[i] ?? 0)))};
}
export const observed = histogram => histogram && histogram.counts.length ? histogram.counts[histogram.counts.length - 1] : 0;
// Interpolates linearly within the bucket, like histogram_quantile in Prometheus.
export function quantile(histogram, q) {
  const all = observed(histogram);
  if (!all) return null;
  const at = histogram.counts.findIndex(value => value >= q * all);
  const low = at > 0 ? histogram.bounds[at - 1] : 0, below = at > 0 ? histogram.counts[at - 1] : 0;
  if (!Number.isFinite(histogram.bounds[at])) return low;
  const inside = histogram.counts[at] - below;
  return low + (histogram.bounds[at] - low) * (inside > 0 ? (q * all - below) / inside : 1);
}
