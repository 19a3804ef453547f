// The Backups view: the archives, the age of the newest backup, running copies, restores and slot migrations,
// and the flush that can be undone.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {ARCHIVE_STALE_MS} from '../cluster/problems.js';
import {page} from '../cluster/state.js';
import {eventItem, readEvents, withNotes} from '../events/list.js';
import {$, el, levelMark, meter, notice, setAttr, setText, update} from '../lib/dom.js';
import {NONE, bytes, count, dateAndTime, isNumber, plural, span, within} from '../lib/format.js';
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

function backupSummary({backup, flushes}) {
  const age = backup?.age_ms, lines = [];
  if (!isNumber(age)) lines.push(notice('warn', el('b', {}, backup?.follows || backup?.copies?.length ? 'The first backup is being made'
    : 'There is no backup'), commandHint('To start a continuous backup:', 'ringhold backup DIR --follow')));
  else if (backup.follows) lines.push(notice(age > ARCHIVE_STALE_MS ? 'badly' : 'good', el('b', {}, 'The backup is continuous'),
    el('p', {}, 'It is ' + span(age) + ' behind.')));
  else lines.push(notice('info', el('b', {}, 'The newest backup is ' + span(age) + ' old'),
    commandHint('Later writes are in no backup. To start a continuous backup:', 'ringhold backup DIR --follow')));
  if (flushes?.kept_until_ms > Date.now()) {
    lines.push(notice('info', el('b', {}, 'The flush of ' + dateAndTime(flushes.newest_ms) + ' can be undone'),
      commandHint('The shards keep its keys until ' + dateAndTime(flushes.kept_until_ms) + ':', 'ringhold undo-flush'),
        el('a', {href: addressOf('events', {kind: 'flush'})}, 'Who did it')));
  }
  return lines;
}

// The archives are known only from events. An archive's newest event has its location, and the start of the
// period that it covers.
let backupEvents = [];
function archiveRows({backup}) {
  const newest = new Map();
  for (const event of backupEvents) if (event.archive && event.covers_from_ms && !newest.has(event.archive)) newest.set(event.archive, event);
  // The cluster reports only the age of its newest backup. That may be a one-time backup that was made after
  // the continuous backup had stopped.
  const isNewest = event => Math.abs(Date.now() - backup.age_ms - event.time_ms) < ARCHIVE_STALE_MS / 12;
  const isFollowed = backup?.follows && isNumber(backup.age_ms) && !backupEvents.some(event => event.continuous === false && isNewest(event));
  const current = isFollowed ? [...newest.values()].find(event => event.continuous) : null;
  return [...newest.values()].map(event => {
    const from = event.covers_from_ms === 1 ? 'the first write' : dateAndTime(event.covers_from_ms);
    const to = event === current ? span(backup.age_ms) + ' ago' : event.continuous ? '' : dateAndTime(event.time_ms);
    return [el('span', {class: 'mono'}, event.archive), event.continuous ? 'continuous' : 'single backup',
            from === to ? from : 'from ' + from + (to ? ' until ' + to : '')];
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
    fillTable($('backup-shards'), ['Shard', 'Keys', 'Memory', 'Age of its backup'],
      backed.slice(0, 100).map(shard => [shard.name, count(shard.keys), bytes(shard.bytes), span(shard.backup_age_ms)]));
    fillTable($('jobs'), ['Task', '<State', '<<Progress'], jobs);
    setText($('jobs-note'), jobs.length ? '' : 'No snapshot is being copied, and no restore, import or slot migration is running.');
  },
};
