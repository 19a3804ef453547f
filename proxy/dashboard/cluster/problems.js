// Derives alerts from the status and the metrics. An alert is {bad, title, lines, file, more, page}.

import {bytes, clock, collator, count, databasesText, names, percent, plural, sum} from '../lib/format.js';
import {metric} from './prometheus.js';
import {isDown, page, replicasOf, stateOf} from './state.js';
import {slope} from './timeline.js';

// This proxy's certificates. For each file, the metrics report the certificate that expires first.
const WARN_DAYS = 30;
export const certificatesNow = () => (metric(page.metrics, 'ringhold_certificate_expiry_timestamp_seconds') ?? [])
  .map(({labels, value}) => ({file: labels.file, days: (value * 1000 - Date.now()) / 86400000,
                              date: new Date(value * 1000).toISOString().slice(0, 16).replace('T', ' ') + ' UTC'}))
  .sort((a, b) => a.days - b.days);
const certificateAlerts = () => certificatesNow().filter(one => one.days < WARN_DAYS).map(({file, days, date}) => (
  {bad: days <= 0, title: 'A certificate of this proxy ' + (days > 0 ? 'expires on ' : 'expired on ') + date, lines: [], file,
   more: 'Replace it in that file: the proxy takes it up by itself.', page: 'operations#certificates'}));

export const ARCHIVE_STALE_MS = 60000;  // A healthy continuous backup is only a few seconds behind.
function transferAlerts({backup, job: only, jobs = only ? [only] : []}) {
  const list = [];
  // The alert omits the backup's age, which the header shows. A screen reader would announce an alert again
  // each time it changed.
  if (backup?.follows && backup.age_ms > ARCHIVE_STALE_MS) {
    list.push({bad: true, title: 'The continuous backup is more than a minute behind', lines: ['Its archive lacks the newer writes.'],
               more: 'See whether "ringhold backup --follow" still runs, and what it reports. "ringhold backup DIR --abort" ends it for good.',
               page: 'metrics#the-age-of-backups'});
  }
  for (const job of jobs) {
    if (job.title?.startsWith('export')) {
      list.push({bad: true, title: 'An export has closed the cluster to clients', lines: [], file: job.title,
                 more: '"ringhold export --abort" opens the cluster again.'});
      continue;
    }
    list.push({bad: Boolean(job.error || job.stalled),
               title: (job.title?.startsWith('import') ? 'An import' : 'A restore') + ' has ' + (job.error ? 'failed' : job.stalled ? 'stopped' : 'not ended'),
               lines: [job.error].filter(Boolean), file: job.title,
               more: job.error ? 'The same command with --abort gives it up.'
                 : (job.phase === 'readable' ? 'It follows its source until "ringhold import --finish". ' : '') +
                   'If it was interrupted, the same command resumes it, and --abort gives it up.'});
  }
  return list;
}
// The warnings in the status that have no dedicated alert. Each kind maps to a title and a page of the
// manual.
const WARNINGS = {
  'quorum': ['A shard cannot lose another server', 'replace-a-server'],
  'leaving': ['A removed server is still a member of its shard', 'replace-a-server#if-you-replaced-the-wrong-address'],
  'directory': ['A data directory was deleted', 'replication#a-replica-that-is-damaged-or-has-lost-its-disk'],
  'differs': ['A replica differs from the others', 'replication#a-replica-that-differs'],
  'replica-down': ['Not all replicas are up', 'replace-a-server'],
  'memory': ['A shard has little memory left', 'troubleshooting#the-memory-is-full'],
  'backup': ['A server has trouble with its backup or snapshot', 'troubleshooting#the-disk-is-full'],
  'disk': ['A disk is nearly full', 'replication#on-disk'],
  'wait': ['Something has waited for over 2 s', 'waits#the-waits'],
  'quota': ['A tenant is at its quota', 'metrics#tenants'],
  'copies': ['Transactions copy a large key', 'databases#keys-of-several-shards'],
  'users': ['The users need attention', 'users#where-users-are-kept'],
  'move': ['A slot migration is stuck', 'resizing#questions'],
  'time': ['Keys expire too early', 'replication#clocks'],
  'learner': ['A replica is joining', 'replication#add-remove-and-replace-replicas'],
  'draining': ['A machine is drained', 'machines#stop-a-machine'],
  'leader-zone': ['The leading zones need attention', 'machines#survive-the-loss-of-a-site'],
  'zone': ['A shard depends on one zone', 'machines#machines-and-zones'],
  'replicas': ['A shard has fewer replicas than the others', 'replication#add-remove-and-replace-replicas'],
  'behind': ['servers.json is behind', 'servers-json#several-proxies'],
};
function warningAlerts({warnings = [], shards}) {
  // Skip the replicas of a shard that is down, and the continuous backup, because other alerts name them.
  const named = shards.filter(isDown).flatMap(shard => replicasOf(shard).map(replica => replica.addr + ' '));
  return Object.entries(WARNINGS).flatMap(([kind, [title, page]]) => {
    const lines = warnings.filter(one => one.kind === kind && !one.text.startsWith('the continuous backup')).map(one => one.text)
      .filter(text => kind !== 'replica-down' || !named.some(address => text.startsWith(address)));
    return lines.length ? [{bad: kind === 'directory' || kind === 'differs', title, page, lines: lines.slice(0, 5),
                            more: lines.length > 5 ? 'And more: see "ringhold status --check".' : ''}] : [];
  });
}
// A shard that evicts keys is expected to be full, so it causes an alert only if writes are refused.
function memoryAlerts({shards}) {
  const areRefused = slope('ringhold_error_replies_total', {error: 'OOM'}) > 0;
  const isFull = ({bytes: used, max_bytes: most, evicted}) => most > 0 && (areRefused ? used >= .95 * most : used >= most && !evicted);
  const full = shards.filter(isFull).map(shard => shard.name);
  return !full.length ? [] : [{bad: true, title: (full.length > 1 ? 'Shards ' + names(full) + ' are' : 'Shard ' + full[0] + ' is') + ' out of memory',
    page: 'operations#memory-bound',
    lines: ['At --max-memory, writes that need memory are refused with OOM. That stops the producers of queues, and consumers that write.']}];
}
const isAtRate = (ops, most) => most > 0 && ops >= .95 * most;
const AT_RATE = 'Above it, commands wait their turn.';
const rateAlerts = tenants => tenants.filter(one => isAtRate(one.ops, one.max_ops)).map(({name, max_ops: most}) => (
  {title: 'Tenant ' + name + ' is at its rate of ' + count(most) + ' commands per second', lines: [AT_RATE], page: 'tenants#settings'}));
function tenantAlerts({databases, quota, eviction, ops, maxOps}) {
  const full = databases.filter(one => quota > 0 && one.bytes > quota && eviction === 'noeviction');
  return [...full.map(({db}) => ({bad: true, title: 'Database ' + db + ' is at its quota of ' + bytes(quota), page: 'tenants#settings',
                                  lines: ['Writes that need memory are refused with OOM. Delete keys, or ask for a higher quota.']})),
          ...(isAtRate(ops, maxOps) ? [{title: 'This tenant is at its rate of ' + count(maxOps) + ' commands per second', lines: [AT_RATE]}] : [])];
}
function keysOfShards(shards, tenants) {
  const share = sum(shards.map(shard => shard.share)), placed = shards.flatMap(shard => shard.placed ?? []).sort(collator.compare);
  const hit = tenants.filter(tenant => tenant.databases.some(one => shards.some(shard => shard.name === one.shard))).map(tenant => tenant.name);
  return [share > 0 && (share < .99999 ? percent(share) + ' of ' : '') + 'database 0', placed.length && databasesText(placed),
    hit.length && (hit.length > 1 ? 'tenants ' : 'tenant ') + names(hit)].filter(Boolean).join('; ');
}
// Each shard that is down has an alert of its own, unless there are many.
function downAlerts({shards, warnings = [], tenants = []}) {
  const down = shards.filter(isDown), serverLine = replica => replica.addr + ' is ' + (replica.state ?? 'unknown');
  return (down.length > 3 ? [down] : down.map(shard => [shard])).map(group => {
    // These warnings name the servers that must be started to bring a shard back.
    const cures = warnings.filter(one => one.kind === 'shard-down' && group.some(shard => one.text.startsWith('shard ' + shard.name + ' has')));
    const servers = group.flatMap(replicasOf).filter(replica => group.length === 1 || stateOf(replica).word !== 'up'), keys = keysOfShards(group, tenants);
    return {bad: true, title: group.length > 1 ? plural(group.length, 'shard') + ' are down: ' + names(group.map(shard => shard.name))
              : 'Shard ' + group[0].name + ' is down', page: 'troubleshooting#a-shard-is-down',
            lines: [...keys ? ['Commands fail in: ' + keys + '.'] : [], ...cures.slice(0, 5).map(one => one.text), ...servers.slice(0, 9).map(serverLine)],
            more: servers.length > 9 ? 'And more: see the view Servers.' : ''};
  });
}
export function alertsNow() {
  const list = [], cluster = page.cluster;
  if (page.lostAt && page.isRefused) {
    list.push({bad: false, title: page.loss.title, lines: [page.lostWhy],
               more: 'Keys, Queues and Console do what the rules of this user allow.'});
  } else if (page.lostAt) {
    list.push({bad: true, title: page.loss.title, lines: [page.lostWhy, page.loss.advice].filter(Boolean),
               more: 'Since ' + clock(page.lostAt) + '. ' + (page.answeredAt ? 'What is shown below is from ' + clock(page.answeredAt) + '. ' : '') +
                     'The page keeps trying and goes on by itself.'});
  }
  if (!cluster) return page.tenant ? [...list, ...tenantAlerts(page.tenant)] : list;
  const pending = cluster.pending;
  if (pending) {
    list.push({bad: Boolean(pending.error), title: pending.error ? 'An edit of servers.json was refused' : 'An edit of servers.json is waiting',
               lines: [pending.error, pending.note].filter(Boolean), file: pending.file, page: 'errors#edits-of-serversjson'});
  }
  list.push(...downAlerts(cluster));
  if (!cluster.shards.length) list.push({title: 'There is no topology yet', lines: ['The proxy waits for the servers that servers.json names.']});
  list.push(...memoryAlerts(cluster), ...rateAlerts(cluster.tenants ?? []), ...warningAlerts(cluster), ...transferAlerts(cluster), ...certificateAlerts());
  if (page.metricsError) list.push({title: 'Latencies and rates of this proxy are not shown', lines: [page.metricsError]});
  return list;
}
