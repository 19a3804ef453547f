// The Backups view: the archives, the age of the newest backup, running copies, restores and slot migrations,
// and the flush that can be undone.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {ARCHIVE_STALE_MS} from '../cluster/problems.js';
import {page, silentShards} from '../cluster/state.js';
import {eventItem, readEvents, withNotes} from '../events/list.js';
import {$, el, levelMark, meter, notice, setAttr, setText, update} from '../lib/dom.js';
import {NONE, bytes, dateAndTime, exactTime, isNumber, names, plural, span, within} from '../lib/format.js';
import {Poller} from '../lib/poller.js';
import {addressOf} from '../lib/router.js';
import {fillTable} from '../lib/table.js';

const progress = (done, all, text) => meter(all ? done / all : null, within(text, done, all), false);

function jobRows({backup, job: only, jobs = only ? [only] : [], migration}) {
  const rows = jobs.map(job => [el('span', {class: 'mono'}, job.title),
    el('span', {}, job.error ? levelMark('badly', 'failed')
      : job.stalled ? levelMark('badly', 'silent for ' + span(job.silent_ms)) : levelMark('info', job.phase),
      job.error ? el('small', {}, job.error) : null), isNumber(job.keys) ? progress(job.keys, job.total_keys, keys => plural(keys, 'key')) : NONE]);
  for (const copy of backup?.copies ?? []) rows.push(['Backup of shard ' + copy.shard, levelMark('info', 'copying'),
    progress(copy.bytes, copy.total_bytes, bytes)]);
  if (migration?.slots) {
    const all = Math.max(migration.total_slots ?? 0, migration.slots);
    rows.push(['Slot migration', el('span', {}, levelMark(migration.paused || migration.waits.length ? 'warn' : 'info',
      migration.paused ? 'paused' : 'moving slots'),
      ...migration.waits.map(why => el('small', {}, why))), progress(all - migration.slots, all, slots => plural(slots, 'slot'))]);
  }
  return rows;
}
const commandHint = (text, command) => el('p', {}, text + ' ', el('code', {}, command));

function backupNotice(backup, silent) {
  const age = backup?.age_ms, start = 'ringhold backup DIR --follow';
  if (!isNumber(age) && silent.length) {
    return notice('warn', el('b', {}, 'Whether there is a backup is not known'),
      el('p', {}, 'The shards know it, and there is no answer from ' + names(silent) + '.'));
  }
  if (!isNumber(age)) {
    return backup?.follows || backup?.copies?.length ? notice('warn', el('b', {}, 'The first backup has begun'), el('p', {}, 'It cannot restore anything yet.'))
      : notice('warn', el('b', {}, 'There is no backup'), commandHint('To start a continuous backup:', start));
  }
  if (!backup.follows) {
    return notice('info', el('b', {}, 'The newest backup is ' + span(age) + ' old'), backup.copies?.length ? el('p', {}, 'Another one is being made.')
      : commandHint('Later writes are in no backup. To start a continuous backup:', start));
  }
  if (age <= ARCHIVE_STALE_MS) return notice('good', el('b', {}, 'The backup is continuous'), el('p', {}, 'It is ' + span(age) + ' behind.'));
  return notice('badly', el('b', {}, 'A continuous backup is ' + span(age) + ' behind'),
    commandHint('If it has stopped, start it again. To end it for good:', 'ringhold backup DIR --abort'));
}
function backupSummary(cluster) {
  const {backup, flushes} = cluster, lines = [backupNotice(backup, silentShards(cluster))];
  if (flushes?.kept_until_ms > Date.now()) {
    lines.push(notice('info', el('b', {}, 'The flush of ' + dateAndTime(flushes.newest_ms) + ' can be undone'),
      commandHint('The shards keep its keys until ' + dateAndTime(flushes.kept_until_ms) + ':', 'ringhold undo-flush'),
        el('a', {href: addressOf('events', {kind: 'flush'})}, 'Who did it')));
  }
  return lines;
}

// The archives are known only from events. The newest event that has a period's start stands for the backup.
// Its end is in the same event, in a later one that has given the backup up, or in the cluster's status.
let backupEvents = [];
function archiveRows({backup}) {
  const isSameBackup = (a, b) => a.archive === b.archive && a.continuous === b.continuous;
  const starts = backupEvents.filter(one => one.archive && one.covers_from_ms);
  const endOf = start => !start.continuous ? start
    : backupEvents.find(one => one.archive === start.archive && one.severity === 'warning' && one.last_ms > start.last_ms);
  const archives = starts.filter(one => starts.find(other => isSameBackup(one, other)) === one).map(start => ({start, end: endOf(start)}));
  return archives.map(({start, end}) => {
    // The status describes the continuous backup that is furthest behind. Any other one reaches further.
    const from = start.covers_from_ms, to = end ? end.covers_to_ms : backup?.follows ? backup.until_ms : null;
    const until = !(to >= from) ? ', with an end that is not known here' : (end ? ' until ' : ' until at least ') + exactTime(to);
    return [el('span', {class: 'mono'}, start.archive), !start.continuous ? 'single backup' : end ? 'continuous, given up' : 'continuous',
            from === to && end ? exactTime(to) : 'from ' + (from === 1 ? 'the first write' : exactTime(from)) + until];
  });
}
function showArchives() {
  const rows = archiveRows(page.cluster);
  fillTable($('archives'), ['Archive', '<Kind', '<<Newest period that it can restore'], rows);
  setAttr($('archives-panel'), 'hidden', !rows.length);
}

const historyPoller = new Poller(async () => {
  const answers = await Promise.all(['backup', 'restore'].map(kind => readEvents(kind, 200))), {error} = answers[0];
  backupEvents = answers[0].events;
  if (page.cluster) showArchives();
  const items = withNotes({events: answers.flatMap(answer => answer.events)}).filter(one => one.event).slice(0, 20).map(eventItem);
  update($('backup-events'), ...(items.length ? items : [el('li', {class: 'none quiet'}, error?.message ?? 'No backup, restore or import is on record.')]));
  return error?.status === 403 ? REFUSED_POLL_MS : 0;
}, 5000);

export const backupsView = {
  enter() { historyPoller.start(); },
  leave() { historyPoller.stop(); },
  show() {
    const {cluster} = page;
    if (!cluster) return;
    const jobs = jobRows(cluster), backed = cluster.shards.filter(shard => isNumber(shard.backup_age_ms));
    update($('backup-state'), ...backupSummary(cluster));
    showArchives();
    fillTable($('backup-shards'), ['Shard', 'Age of its backup'],
      backed.slice(0, 100).map(shard => [shard.name, span(shard.backup_age_ms)]));
    fillTable($('jobs'), ['Task', '<State', '<<Progress'], jobs);
    setText($('jobs-note'), jobs.length ? '' : silentShards(cluster).length ? 'Nothing runs at the shards that answer.'
      : 'No snapshot is being copied, and no restore, import or slot migration is running.');
  },
};
