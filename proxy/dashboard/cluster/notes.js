// Records the changes that this page has observed since it was opened.

import {announce} from '../lib/dom.js';
import {names, plural, sum} from '../lib/format.js';
import {isDown, isUp, replicasOf, stateOf} from './state.js';

const NOTES_KEPT = 200;
export const notes = [];  // The newest note comes first.

// `isRecorded` is true if the cluster's own events also report this change.
export function tell(level, text, isRecorded = false) {
  notes.unshift({t: Date.now(), level, text, isRecorded});
  notes.length = Math.min(notes.length, NOTES_KEPT);
  if (level !== 'info') announce(text);
}
const tellChange = (level, text) => tell(level, text, true);

export function noteChanges(before, now) {
  if (!before) {
    for (const shard of now.shards.filter(isDown)) tellChange('badly', 'Shard ' + shard.name + ' is down');
  } else {
    if (before.epoch !== now.epoch || before.generation !== now.generation) noteEpoch(before, now);
    noteStates(before, now);
  }
  notePending(before?.pending, now);
  noteMoves(before ?? {}, now);
}
function noteEpoch(before, now) {
  const old = new Map(before.shards.map(shard => [shard.name, shard])), young = new Set(now.shards.map(shard => shard.name));
  const added = now.shards.filter(shard => !old.has(shard.name)).map(shard => shard.name);
  const gone = before.shards.filter(shard => !young.has(shard.name)).map(shard => shard.name);
  const moved = sum(now.shards.map(shard => Math.max(0, shard.slots - (old.get(shard.name)?.slots ?? 0))));
  const parts = [];
  if (added.length) parts.push(names(added) + ' added');
  if (gone.length) parts.push(names(gone) + ' removed');
  if (moved > 0) parts.push(plural(moved, 'slot') + ' moved');
  tellChange('info', 'The topology has changed' + (parts.length ? ': ' + parts.join(', ') : ''));
}
function noteStates(before, now) {
  const old = new Map(before.shards.map(shard => [shard.name, shard]));
  for (const shard of now.shards) {
    const then = old.get(shard.name);
    if (!then) continue;
    if (isDown(shard) && !isDown(then)) {
      const why = replicasOf(shard).map(replica => stateOf(replica).why).find(Boolean);
      tellChange('badly', 'Shard ' + shard.name + ' is down' + (why ? ': ' + why : ''));
    }
    if (isUp(shard) && !isUp(then)) tellChange('good', 'Shard ' + shard.name + ' is up');
  }
}
function notePending(before, now) {
  const pending = now.pending, key = edit => edit ? edit.error + '\n' + edit.note : '';
  if (key(before) === key(pending)) return;
  if (pending?.error) tell('badly', 'Edit of servers.json refused: ' + pending.error);
  else if (pending) tell('warn', 'Edit of servers.json is waiting' + (pending.note ? ': ' + pending.note : ''));
  else tell('good', before.error ? 'servers.json is in order again' : 'The edit of servers.json is settled');
}

function noteMoves(before, now) {
  const slots = cluster => cluster.migration?.slots ?? 0, left = cluster => cluster.left ?? [];
  if (slots(now) && !slots(before)) tellChange('info', plural(slots(now), 'slot') + ' move, with their keys');
  if (slots(before) && !slots(now)) tellChange('good', 'All slots are where they belong');
  for (const {name, replicas} of left(now)) {
    if (!left(before).some(one => one.name === name)) tell('info', 'Shard ' + name + ' has left, and is empty: ' + names(replicas) + ' may be stopped');
  }
}
