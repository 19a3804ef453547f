// Polls the proxy for the cluster's status and metrics. For a tenant's user, it polls the tenant's statistics
// instead.

import {collator, plural, span} from '../lib/format.js';
import {databasesIn, readInfo} from '../net/databases.js';
import {ask} from '../net/http.js';
import {noteChanges, tell} from './notes.js';
import {parseMetrics, total, withoutMonitoring} from './prometheus.js';
import {POLL_MS, page, redraw} from './state.js';
import {COARSE_MS, WINDOW_MS, fillGap, remember, scrapes, timeline} from './timeline.js';

const HIDDEN_POLL_MS = 10000, HISTORY_MS = 30000;
// The interval after a refusal. It is long, because the proxy logs each refusal.
export const REFUSED_POLL_MS = 30000;

function takeCluster(cluster) {
  if (!cluster || !Array.isArray(cluster.shards)) throw new Error('/cluster is not what this page understands');
  cluster.shards.sort((a, b) => collator.compare(a.name, b.name));
  noteChanges(page.cluster, cluster);
  page.cluster = cluster;
  if (page.picked !== null && !cluster.shards.some(shard => shard.name === page.picked)) page.picked = null;
}
function takeMetrics(text, t) {
  const metrics = withoutMonitoring(parseMetrics(text));
  const born = total(metrics, 'process_start_time_seconds'), before = total(page.metrics, 'process_start_time_seconds');
  if (before !== null && born !== null && Math.abs(born - before) > 1) {
    scrapes.length = 0;
    tell('warn', 'This proxy was started again');
  } else if (page.metrics) {
    noteRise(metrics, 'ringhold_upstream_uncertain_writes_total', 'badly', 'with an unknown outcome', 'write');
    noteRise(metrics, 'ringhold_upstream_deadlines_passed_total', 'warn', 'passed its deadline', 'command');
  }
  page.metrics = metrics;
  scrapes.push({t, metrics});
  while (scrapes.length && t - scrapes[0].t > 2 * WINDOW_MS + 2000) scrapes.shift();
}
function noteRise(metrics, name, level, what, thing) {
  const more = total(metrics, name) - total(page.metrics, name);
  if (more > 0) tell(level, plural(more, thing) + ' ' + what);
}
async function readHistory(from, to) {
  // If this fails, the charts only have a gap.
  const history = await ask('/history', HISTORY_MS).then(JSON.parse).catch(() => []);
  fillGap(history, from, to);
  redraw();
}
async function pollCluster() {
  const hidden = document.hidden;
  const [cluster, metrics] = await Promise.allSettled([ask('/cluster'), hidden ? null : ask('/metrics')]);
  if (cluster.status === 'rejected') throw cluster.reason;
  takeCluster(JSON.parse(cluster.value));
  if (hidden) return;
  const t = Date.now();
  page.metricsError = metrics.status === 'rejected' ? metrics.reason.message : '';
  if (metrics.status === 'fulfilled') takeMetrics(metrics.value, t);
  const last = timeline.at(-1)?.t ?? 0;
  remember(t);
  if (t - last > COARSE_MS) readHistory(last, t);
}
// Resolves to false if the user has no tenant.
async function pollTenant() {
  const info = await readInfo('tenant');
  const number = name => Number(info.get('tenant_' + name));
  page.tenant = !info.has('tenant_name') ? null : {
    name: info.get('tenant_name'), keys: number('keys'), bytes: number('used_memory'), quota: number('database_memory_max'),
    eviction: info.get('tenant_eviction'), ops: number('ops_per_sec'), maxOps: number('ops_per_sec_max'), clients: number('clients'),
    maxClients: number('clients_max'), databases: databasesIn(info, 'tenant_db')};
  if (page.tenant) page.cluster = page.metrics = null;
  return page.tenant !== null;
}
// Resolves to {label, title, advice} for a poll that has failed. A browser holds a request back while it asks
// for a password, so a missing answer does not show that the proxy is gone. /healthz needs no password.
async function lossOf({status}) {
  const advice = 'If the user was deleted, or its password changed, reload the page to log in again.';
  if (status === 403) return {label: 'Limited access', title: 'This user may not see the cluster'};
  if (status === 401) return {label: 'Logged out', title: 'The proxy does not accept this login', advice};
  if (!status && await ask('/healthz', POLL_MS).then(() => true, () => false)) {
    return {label: 'No status', title: 'The proxy runs, but its status does not arrive', advice};
  }
  return {label: 'Unreachable', title: 'This proxy cannot be reached'};
}
async function poll() {
  try {
    if (!page.tenant || !await pollTenant()) {
      await pollCluster().catch(async error => { if (error.status !== 403 || !await pollTenant().catch(() => false)) throw error; });
    }
    if (page.lostAt) tell('good', 'The proxy answers again, after ' + span(Date.now() - page.lostAt));
    Object.assign(page, {lostAt: 0, isRefused: false, answeredAt: Date.now()});
  } catch (error) {
    page.loss = await lossOf(error);
    page.isRefused = error.status === 403;
    if (page.isRefused) page.cluster = page.metrics = null;
    if (!page.lostAt) {
      page.lostAt = Date.now();
      tell(page.isRefused ? 'info' : 'badly', page.loss.title);
    }
    page.lostWhy = error.message;
  }
}
// Only one poll runs at a time. A hidden tab keeps polling slowly, because its title and icon show problems.
let timer = 0, asking = false;
export function turnLater(delay) {
  clearTimeout(timer);
  timer = setTimeout(turn, page.isRefused ? REFUSED_POLL_MS : document.hidden ? HIDDEN_POLL_MS : delay);
}
export async function turn() {
  if (asking || page.paused) return;
  asking = true;
  const begin = performance.now();
  try {
    await poll();
    redraw();
  } finally {
    asking = false;
    turnLater(Math.max(50, POLL_MS - (performance.now() - begin)));
  }
}
