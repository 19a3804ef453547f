// The header, the alerts, and the title and icon of the tab.

import {alertsNow} from '../cluster/problems.js';
import {page, silentShards} from '../cluster/state.js';
import {$, SVG, el, levelMark, once, setAttr, shape, update} from '../lib/dom.js';
import {clock, isNumber, names, span} from '../lib/format.js';

function showLink() {
  const last = page.answeredAt ? 'last answer ' + clock(page.answeredAt) : 'no answer yet';
  const [kind, icon, text] = page.lostAt ? [...page.isRefused ? ['warn', 'other'] : ['bad', 'down'], page.loss.label]
    : page.paused ? ['warn', 'paused', 'Paused, ' + last]
    : page.answeredAt ? ['ok', 'up', 'Live'] : ['warn', 'other', 'Connecting'];
  setAttr($('link'), 'class', 'pill ' + kind);
  if ($('link').dataset.text === text) return;
  $('link').dataset.text = text;
  $('link').replaceChildren(shape(icon), el('span', {}, text));
}
const showFacts = once((...parts) => JSON.stringify(parts), (...parts) =>
  $('facts').replaceChildren(...parts.map(([label, value]) => el('span', {}, label + ' ', el('b', {}, value)))));
function backupFact(cluster) {
  const {backup} = cluster;
  if (isNumber(backup?.age_ms)) return backup.follows ? 'continuous, ' + span(backup.age_ms) + ' behind' : span(backup.age_ms) + ' old';
  return !backup || silentShards(cluster).length ? 'not known' : backup.follows ? 'begun' : 'none';
}
const ICON = $('icon').getAttribute('href');
const ICON_OF_TROUBLE = 'data:image/svg+xml,' + encodeURIComponent('<svg xmlns="' + SVG + '" viewBox="0 0 32 32">' +
  '<path fill="#d92d20" d="M16 2 31 30H1Z"/><path stroke="#fff" stroke-width="3.5" stroke-linecap="round" d="M16 12v8M16 25v.01"/></svg>');
const showAlerts = once(list => JSON.stringify(list), list => {
  $('alerts').replaceChildren(...list.map(one => el('div', {class: one.bad ? 'alert bad' : 'alert', role: one.bad ? 'alert' : 'status'},
    shape(one.bad ? 'down' : 'other'), el('h2', {}, one.title), ...one.lines.map(line => el('p', {}, line)),
    one.file ? el('p', {class: 'more mono'}, one.file) : null, one.more ? el('p', {class: 'more'}, one.more) : null,
    one.page ? el('p', {class: 'more'}, el('a', {href: 'docs/' + one.page}, 'What to do')) : null)));
  // The title names the host, because a user may have a tab for each cluster. The icon also shows problems,
  // because a narrow tab shows only its icon.
  document.title = (list.length ? '⚠ ' : '') + location.host + ' – Ringhold';
  setAttr($('icon'), 'href', list.length ? ICON_OF_TROUBLE : ICON);
});
// If `isDetailed` is true, the alerts are shown in full. Otherwise one line lists their titles.
export function showHeader(isDetailed) {
  showLink();
  const list = alertsNow(), urgent = page.isRefused && !isDetailed ? list.slice(1) : list;
  showAlerts(urgent);
  setAttr($('alerts'), 'hidden', !isDetailed);
  setAttr($('problems'), 'hidden', isDetailed || !urgent.length);
  update($('problems'), levelMark(urgent.some(one => one.bad) ? 'badly' : 'warn', names(urgent.map(one => one.title))), el('a', {href: '#/'}, 'Details'));
  document.body.classList.toggle('stale', Boolean(page.lostAt) && !page.isRefused);
  document.body.classList.toggle('limited', page.tenant !== null || page.isRefused);
  if (page.tenant) showFacts(['tenant', page.tenant.name]);
  if (!page.cluster) return;
  showFacts(['cluster', String(page.cluster.cluster || 'none').slice(0, 8)], ['backup', backupFact(page.cluster)]);
}
