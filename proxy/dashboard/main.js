// Starts the dashboard, and shows the view that the URL names.
//
// Each view has a section with the same name in index.html. A view may define these members:
// - enter(parameters) is called when the view opens, and again when only its parameters change.
// - leave() is called when the view closes.
// - show() is called when the cluster's status has been updated.
// - isDetailed is true if the view shows the alerts in full.

import {activityView} from './activity/view.js';
import {backupsView} from './backups/view.js';
import {turn, turnLater} from './cluster/poll.js';
import {onRedraw, page, redraw} from './cluster/state.js';
import {consoleView} from './console/view.js';
import {eventsView} from './events/view.js';
import {keysView} from './keys/view.js';
import {$, setAttr, setText} from './lib/dom.js';
import {presentRoute} from './lib/router.js';
import {overviewView} from './overview/view.js';
import {queuesView} from './queues/view.js';
import {serversView} from './servers/view.js';
import {showHeader} from './shell/header.js';

/** @type {Record<string, any>} */
const VIEWS = {overview: overviewView, keys: keysView, queues: queuesView, console: consoleView, activity: activityView, servers: serversView,
               backups: backupsView, events: eventsView};
let viewName = null;

// A user who may not see the cluster gets the overview instead of the cluster's views.
function wantedView() {
  const {view} = presentRoute(), isClosed = (page.tenant || page.isRefused) && $(view)?.classList.contains('of-cluster');
  return Object.hasOwn(VIEWS, view) && !isClosed ? view : 'overview';
}

function followAddress() {
  const name = wantedView(), before = viewName;
  if (name !== before) VIEWS[before]?.leave?.();
  viewName = name;
  for (const id of Object.keys(VIEWS)) setAttr($(id), 'hidden', id !== name);
  for (const link of $('tabs').querySelectorAll('[data-view]')) setAttr(link, 'aria-current', link.dataset.view === name ? 'page' : null);
  setText($('view-title'), $('tabs').querySelector('[aria-current]').textContent);
  if (before && name !== before) scrollTo(0, 0);
  VIEWS[name].enter?.(presentRoute().parameters);
  redraw();
}

onRedraw(() => {
  // The first view opens only once it is known who the user is.
  if (viewName ? wantedView() !== viewName : page.answeredAt || page.lostAt) return followAddress();
  showHeader(VIEWS[viewName]?.isDetailed ?? false);
  VIEWS[viewName]?.show?.();
});

$('skip').addEventListener('click', () => $('view-title').focus());
$('pause').addEventListener('click', () => {
  page.paused = !page.paused;
  setAttr($('pause'), 'aria-pressed', String(page.paused));
  setText($('pause'), page.paused ? 'Resume' : 'Pause');
  redraw();
  turn();
});
addEventListener('hashchange', followAddress);
document.addEventListener('visibilitychange', () => turnLater(0));
redraw();
turn();
