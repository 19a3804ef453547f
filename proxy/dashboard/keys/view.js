// The Keys view, at URLs such as
// #/keys?db=0&match=cart*&type=hash&prefix=cart:&by=:&key=cart:17&group=workers.

import {readOwners} from '../cluster/slots.js';
import {page} from '../cluster/state.js';
import {flushNotice, latestFlush} from '../events/list.js';
import {fromText, patternOf, toText, unescapeBytes} from '../lib/bytes.js';
import {$, el, emptyState, put, setAttr, update} from '../lib/dom.js';
import {plural} from '../lib/format.js';
import {addressOf} from '../lib/router.js';
import {DATABASES, oneRedisNotice, reach, readReach} from '../net/databases.js';
import {KEY_TYPES, nameNode} from './facts.js';
import {askForNewKey} from './forms.js';
import {beginListing, listed, showListing, showRows, stopListing, takeFacts} from './list.js';
import {Listing} from './listing.js';
import {OpenKey} from './open_key.js';

let openKey = null, searchShown = null;

const databaseOf = ({db}) => /^\d{1,2}$/.test(db) && Number(db) < DATABASES ? Number(db) : 0;
const separatorOf = ({by = ':', match}) => match ? '' : by;

function showDatabases() {
  const db = databaseOf(listed.parameters), known = reach.databases.some(one => one.db === db) ? reach.databases : [...reach.databases, {db, keys: null}];
  update($('database'), ...known.map(one => el('option', {value: one.db}, 'Database ' + one.db + (one.keys ? ' · ' + plural(one.keys, 'key') : ''))));
  $('database').value = db;
}

function showPath() {
  const {parameters} = listed, {prefix = '', match} = parameters, separator = separatorOf(parameters), links = [];
  for (let at = 0, end = 0; at < prefix.length && links.length < 20; at = end) {
    end = separator && prefix.includes(separator, at) ? prefix.indexOf(separator, at) + separator.length : prefix.length;
    links.push(el('a', {href: addressOf('keys', {...parameters, prefix: prefix.slice(0, end)})}, nameNode(prefix.slice(at, end), 40)));
  }
  update($('key-path'), el('a', {href: addressOf('keys', {...parameters, prefix: null, match: null})}, 'All keys'), ...links,
    match ? el('span', {}, 'matching ', nameNode(patternOf(toText(match)), 60)) : null);
}

// Shows a recent flush here, so that a user who is missing keys need not look in the Events view.
async function showRecentFlush(db, isCurrent) {
  const flush = await latestFlush(db === 0 && reach.isStandalone && !page.tenant ? 'one-redis' : String(db));
  if (isCurrent()) update($('key-flush'), flush && flushNotice(flush));
}

async function search() {
  const {parameters} = listed, db = databaseOf(parameters), typed = toText(parameters.match ?? ''), shown = searchShown,
    isCurrent = () => shown === searchShown;
  const {prefix = '', type = ''} = parameters;
  put($('key-flush'));
  beginListing(new Listing({db, prefix, type, pattern: typed ? patternOf(typed) : '*', separator: separatorOf(parameters)}),
    typed ? prefix + unescapeBytes(typed) : null);
  await Promise.allSettled([readReach(), readOwners()]);
  if (!isCurrent()) return;
  showDatabases();
  showListing();
  update($('key-elsewhere'), oneRedisNotice('keys'));
  showRecentFlush(db, isCurrent);
}

function showOpenKey(db, key) {
  $('keys').classList.toggle('has-key', key !== undefined);
  setAttr($('key-back'), 'href', addressOf('keys', {...listed.parameters, key: null, group: null}));
  if (openKey?.db === db && openKey.key === key) return void openKey.poller.start();
  openKey?.close();
  openKey = key === undefined ? null : new OpenKey(db, key, facts => takeFacts(key, facts));
  put($('key'), openKey?.node ?? emptyState('Choose a key', 'Its value appears here. Lists and streams also say whether they are being consumed.'));
  if (openKey && !$('key-rows').getClientRects().length) openKey.title.focus({preventScroll: true});
}

export const keysView = {
  enter(parameters) {
    const {db, match = '', type = '', prefix, by = ':', key} = listed.parameters = parameters, wanted = JSON.stringify([db, match, type, prefix, by]);
    showDatabases();
    showPath();
    if (wanted !== searchShown?.text) {
      searchShown = {text: wanted};
      [$('pattern').value, $('key-type').value, $('key-by').value] = [toText(match), type, by];
      search();
    } else showRows();
    showOpenKey(databaseOf(parameters), key);
  },
  leave() {
    stopListing();
    openKey?.close();
    openKey = searchShown = null;
  },
};

// Repeating the same search reads the keys again.
function goToKeys(changes) {
  const address = addressOf('keys', {...listed.parameters, ...changes});
  searchShown = null;
  if (address === location.hash) keysView.enter(listed.parameters);
  else location.hash = address;
}
const typedMatch = () => fromText($('pattern').value) || null;
$('key-type').append(...Object.entries(KEY_TYPES).map(([value, {label}]) => el('option', {value}, label)));
$('key-search').addEventListener('submit', event => {
  event.preventDefault();
  goToKeys({match: typedMatch(), prefix: typedMatch() ? null : listed.parameters.prefix});
});
$('pattern').addEventListener('input', () => { if (!typedMatch() && listed.parameters.match) goToKeys({match: null}); });
$('database').addEventListener('change', () => goToKeys({db: $('database').value, prefix: null, key: null, group: null}));
$('key-type').addEventListener('change', () => goToKeys({type: $('key-type').value || null}));
$('key-by').addEventListener('change', () => goToKeys({by: $('key-by').value === ':' ? null : $('key-by').value, prefix: null}));
$('new-key').addEventListener('click', async () => {
  const key = await askForNewKey(databaseOf(listed.parameters), listed.parameters.prefix ?? '');
  if (key !== null) goToKeys({key, group: null});
});
