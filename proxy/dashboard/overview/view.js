// The Overview view, which shows either the cluster or the user's tenant.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {page} from '../cluster/state.js';
import {eventItem, readEvents, withNotes} from '../events/list.js';
import {$, el, setAttr, update} from '../lib/dom.js';
import {Poller} from '../lib/poller.js';
import {showCharts} from './charts.js';
import {assignColours} from './colours.js';
import {showMoves} from './moves.js';
import {showRing} from './ring.js';
import {showShards} from './shards.js';
import {showGroups, showTenants, showZones} from './tables.js';
import {showTenant} from './tenant.js';
import {showTiles} from './tiles.js';

const RECENT_MS = 3000, RECENT_SHOWN = 8;
let recentEvents = {events: []};

function showRecent() {
  const items = withNotes(recentEvents).slice(0, RECENT_SHOWN).map(eventItem);
  update($('recent'), ...(items.length ? items : [el('li', {class: 'none quiet'}, recentEvents.error?.message ?? 'No event is on record.')]));
}
const recentPoller = new Poller(async () => {
  recentEvents = await readEvents('', RECENT_SHOWN);
  showRecent();
  return [403, 404].includes(recentEvents.error?.status) ? REFUSED_POLL_MS : 0;
}, RECENT_MS);

export const overviewView = {
  isDetailed: true,
  enter() { recentPoller.start(); },
  leave() { recentPoller.stop(); },
  show() {
    setAttr($('of-tenant'), 'hidden', !page.tenant);
    setAttr($('of-cluster'), 'hidden', !page.cluster);
    if (page.tenant) showTenant();
    if (!page.cluster) return;
    assignColours(page.cluster.shards);
    showMoves(); showTiles(); showRing(); showCharts(); showShards(); showZones(); showTenants(); showGroups(); showRecent();
  },
};
new ResizeObserver(() => { if (page.cluster && $('charts').clientWidth) { showRing(); showCharts(); } }).observe($('charts'));
