// The Activity view of this proxy, at URLs such as #/activity?show=clients. A report is fetched only while it
// is shown.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {POLL_MS} from '../cluster/state.js';
import {$, setAttr, setText} from '../lib/dom.js';
import {Poller} from '../lib/poller.js';
import {addressOf, showChoiceLinks} from '../lib/router.js';
import {fillTable} from '../lib/table.js';
import {isScanning, largeKeys, scanKeys, scanLabel, stopScan} from './large_keys.js';
import {busyKeys, clientsNow, slowCommands} from './reports.js';

const REPORT_MS = 5000;
const REPORTS = [{id: 'slow', label: 'Slow commands', load: slowCommands}, {id: 'busy', label: 'Busy keys', load: busyKeys},
                 {id: 'large', label: 'Large keys', load: largeKeys}, {id: 'clients', label: 'Clients', load: clientsNow}];
let report = REPORTS[0];

const reportPoller = new Poller(async isCurrent => {
  const asked = report;
  let found, isRefused = false;
  setAttr($('scan-keys'), 'hidden', asked.load !== largeKeys);
  setText($('scan-keys'), scanLabel());
  try {
    found = await asked.load();
  } catch (error) {
    isRefused = error.status === 403;
    if (isRefused) setAttr($('views').children[REPORTS.indexOf(asked)], 'hidden', true);
    found = {heads: [], lines: [], note: error.status === 404 ? 'This proxy does not tell.' : error.message};
  }
  if (!isCurrent()) return;
  fillTable($('closer'), found.heads, found.lines);
  setText($('closer-note'), found.note);
  return isRefused ? REFUSED_POLL_MS : isScanning() ? 0 : REPORT_MS;
}, POLL_MS / 4);

export const activityView = {
  enter({show}) {
    report = REPORTS.find(one => one.id === show) ?? REPORTS[0];
    if (report.load !== largeKeys) stopScan();
    showChoiceLinks($('views'), REPORTS.map(one => [one.label, addressOf('activity', {show: one.id})]), REPORTS.indexOf(report));
    reportPoller.start();
  },
  leave() { reportPoller.stop(); stopScan(); },
};
$('scan-keys').addEventListener('click', async () => {
  const scanning = isScanning() ? stopScan() : scanKeys();
  reportPoller.start();
  await scanning;
  if (!$('activity').hidden) reportPoller.start();
});
