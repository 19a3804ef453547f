// Lists the cluster's events, together with the changes that only this page has observed.

import {notes} from '../cluster/notes.js';
import {page} from '../cluster/state.js';
import {percentEncoded} from '../lib/bytes.js';
import {LEVEL_SHAPES, el, notice, shape} from '../lib/dom.js';
import {ago, count, dateAndTime} from '../lib/format.js';
import {addressOf} from '../lib/router.js';
import {ask} from '../net/http.js';

export const EVENT_KINDS = {flush: 'Flushes', leader: 'Leaders', server: 'Servers', edit: 'Edits', move: 'Slot migrations', backup: 'Backups',
  restore: 'Restores', users: 'Users', config: 'Settings'};
const EVENT_LEVELS = {info: 'info', good: 'good', warning: 'warn', error: 'badly'};
const FLUSH_SHOWN_MS = 86400000;  // By default, the shards keep flushed keys for this long.

// Resolves to {events, more, restricted, now_ms}, or to {events: [], error} on failure.
export async function readEvents(kind, most) {
  try {
    return JSON.parse(await ask('/events?count=' + most + (kind ? '&kind=' + percentEncoded(kind) : '')));
  } catch (error) {
    return {events: [], error};
  }
}

// Returns [{t, level, text, event}], with the newest first.
export function withNotes({events, error = null}) {
  const noticed = notes.filter(note => error || !note.isRecorded);
  return [...events.map(event => ({t: event.last_ms, level: EVENT_LEVELS[event.severity] ?? 'info', text: event.text, event})), ...noticed].sort((a,
    b) => b.t - a.t);
}

function whoDidIt({by}) {
  if (!by) return [];
  return ['by user ', el('b', {}, by.user), ...(by.certificate ? [' with certificate ', el('b', {}, by.certificate)] : []),
    ...(by.name ? [' as client ', el('b', {}, by.name)] : []), ' from ', el('b', {}, by.address)];
}
export function eventItem({t, level, text, event = null, note = null}) {
  const who = event ? whoDidIt(event) : [];
  const more = !event ? ['seen by this page'] : [event.count > 1 && count(event.count) + ' times since ' + dateAndTime(event.time_ms),
    event.via && 'at ' + event.via].filter(Boolean);
  return el('li', {}, el('time', {datetime: new Date(t).toISOString()}, dateAndTime(t), el('small', {}, ago(Date.now() - t))),
    el('span', {class: level}, shape(LEVEL_SHAPES[level])),
    el('span', {class: 'text'}, text, el('small', {}, ...who, (who.length && more.length ? ', ' : '') + more.join(', ')), note),
      event ? el('span', {class: 'badge'}, event.kind) : el('span'));
}

// Resolves to the latest flush of the user's `database` within the last day, or to null.
export async function latestFlush(database) {
  const {events, now_ms: now} = await readEvents('flush', 100);
  return events.find(one => (one.database === database || one.database === 'all' && database !== 'one-redis') && (page.tenant || !one.tenant) &&
    now - one.last_ms < FLUSH_SHOWN_MS) ?? null;
}
export const flushNotice = event => notice('warn', event.text + ', ' + ago(Date.now() - event.last_ms) + ', ', ...whoDidIt(event), '. ',
  el('a', {href: addressOf('events', {kind: 'flush'})}, 'All flushes'));
