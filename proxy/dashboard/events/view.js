// The Events view, at URLs such as #/events?kind=flush.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {page} from '../cluster/state.js';
import {$, emptyState, notice, setAttr, setText, update} from '../lib/dom.js';
import {Poller} from '../lib/poller.js';
import {addressOf, showChoiceLinks} from '../lib/router.js';
import {EVENT_KINDS, eventItem, readEvents, withNotes} from './list.js';
import {undoNote} from './undo.js';

const EVENTS_MS = 3000, FIRST_EVENTS = 200, ALL_EVENTS = 5000;
const eventsShown = {kind: '', most: FIRST_EVENTS, answer: {events: []}, restores: []};
const isFlush = event => event?.kind === 'flush';

function showEvents() {
  const {kind, answer, restores} = eventsShown, wanted = $('event-filter').value.trim().toLowerCase(), flushes = answer.events.filter(isFlush);
  const itemOf = one => eventItem({...one, note: isFlush(one.event) ? undoNote(one.event, flushes, restores) : null});
  const items = withNotes(answer).filter(one => one.event || !kind).map(itemOf).filter(item => item.textContent.toLowerCase().includes(wanted));
  update($('event-list'), ...items);
  setAttr($('more-events'), 'hidden', !answer.more || eventsShown.most === ALL_EVENTS);
  update($('event-note'), answer.error ? notice('warn', "The cluster's events are not shown. " + answer.error.message)
    : items.length ? null : emptyState(kind || wanted ? 'No such events' : 'No events yet',
      (page.tenant ? 'Flushes' : 'Flushes, new leaders, lost servers, edits, backups and changes of users') + ' appear here, with who did it.'));
  setText($('event-foot'), answer.restricted ? 'Events of tenants and changes of users are shown only to the role admin.' : '');
}
const eventPoller = new Poller(async isCurrent => {
  const answer = await readEvents(eventsShown.kind, eventsShown.most);
  const restores = answer.events.some(isFlush) ? (await readEvents('restore', FIRST_EVENTS)).events : [];
  if (!isCurrent()) return;
  Object.assign(eventsShown, {answer, restores});
  showEvents();
  return answer.error?.status === 403 ? REFUSED_POLL_MS : 0;
}, EVENTS_MS);

export const eventsView = {
  enter({kind = ''}) {
    const kinds = [['', 'All'], ...Object.entries(EVENT_KINDS)];
    Object.assign(eventsShown, {kind: Object.hasOwn(EVENT_KINDS, kind) ? kind : '', most: FIRST_EVENTS});
    showChoiceLinks($('event-kinds'), kinds.map(([id, label]) => [label, addressOf('events', {kind: id || null})]),
      kinds.findIndex(([id]) => id === eventsShown.kind));
    setAttr($('event-kinds'), 'hidden', page.tenant !== null);  // A tenant sees only flushes.
    eventPoller.start();
  },
  leave() { eventPoller.stop(); },
};
function readAllEvents() {
  eventsShown.most = ALL_EVENTS;
  eventPoller.start();
}
$('more-events').addEventListener('click', readAllEvents);
$('event-filter').addEventListener('input', () => eventsShown.answer.more && eventsShown.most !== ALL_EVENTS ? readAllEvents() : showEvents());
