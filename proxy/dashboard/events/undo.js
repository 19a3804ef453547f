// Says of a flush how it can be undone, until when, and whether that was done.
//
// The status has only the time of the newest flush that can be undone, and an undo-flush names the time of its
// flush. These times come from the shards' clocks, so each is matched with the nearest event.

import {page, silentShards} from '../cluster/state.js';
import {el} from '../lib/dom.js';
import {dateAndTime} from '../lib/format.js';

const SAME_FLUSH_MS = 5000;
const COMPLETED_UNDO = /^`(ringhold undo-flush .*?--flush (\S+)(.*))` is complete$/;
// These options make an undo-flush leave keys out.
const SELECTS = / --(database|match|shard|partial|tenant)\b/;

function flushAt(ms, flushes) {
  const distanceOf = event => Math.max(0, event.time_ms - ms, ms - event.last_ms);
  return flushes.filter(event => distanceOf(event) <= SAME_FLUSH_MS).sort((a, b) => distanceOf(a) - distanceOf(b))[0];
}

function undoneText(event, flushes, restores) {
  const undos = restores.map(one => ({at: one.last_ms, found: COMPLETED_UNDO.exec(one.text)}));
  const undo = undos.find(({found}) => found && flushAt(Date.parse(found[2]), flushes) === event);
  if (!undo) return [];
  const isWhole = event.count === 1 && !SELECTS.test(event.tenant ? undo.found[3].replace(' --tenant ', ' ') : undo.found[3]);
  return [(isWhole ? 'Undone' : 'Undone at least in part') + ' at ' + dateAndTime(undo.at) + ', by ', el('code', {}, undo.found[1]), '. '];
}
function keptText(event, flushes, isUndone) {
  const {cluster} = page, {newest_ms: newest, kept_until_ms: until} = cluster?.flushes ?? {}, list = el('code', {}, 'ringhold undo-flush --list');
  if (newest && flushAt(newest, flushes) === event) {
    return [el('code', {}, 'ringhold undo-flush'), ' can undo ' + (isUndone ? 'the rest' : 'it') + ' until ' + dateAndTime(until) + '. '];
  }
  if (isUndone) return [];
  // The status may be older than the flush.
  if (!cluster || silentShards(cluster).length || page.answeredAt - event.last_ms < SAME_FLUSH_MS) {
    return [list, ' tells an operator whether it can be undone. '];
  }
  // All flushes are kept equally long.
  const end = event.last_ms + until - newest;
  if (event.time_ms < newest && end > Date.now()) return [list, ' says whether it can be undone, which ends by ' + dateAndTime(end) + '. '];
  return ['The shards have no keys of it to bring back. '];
}

// `flushes` and `restores` are the events of these kinds.
export function undoNote(event, flushes, restores) {
  const undone = undoneText(event, flushes, restores);
  return el('small', {}, ...undone, ...keptText(event, flushes, undone.length > 0), el('a', {href: 'docs/backups#undo-a-flushall'}, 'Undo a flush'));
}
