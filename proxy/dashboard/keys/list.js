// The list of folders and keys, one page at a time. Metadata is fetched only for the keys on the current
// page.

import {shardOf} from '../cluster/slots.js';
import {page} from '../cluster/state.js';
import {$, el, emptyState, notice, quiet, setAttr, setText, update} from '../lib/dom.js';
import {NONE, bytes, count, percent, plural} from '../lib/format.js';
import {indexSteps, showPager} from '../lib/pager.js';
import {addressOf} from '../lib/router.js';
import {fillTable} from '../lib/table.js';
import {call, reach} from '../net/databases.js';
import {nameNode, readFacts, ttlText, typeBadge} from './facts.js';
import {FIRST_MATCHES} from './listing.js';

const PAGE_ROWS = 50, PAINT_MS = 400;
/** @type {any} */
export const listed = {listing: null, parameters: {}, exact: null, at: 0, entries: [], facts: new Map(), paintedAt: 0};

// `exact` is a complete key name or null. If that key exists, it is listed first, so that a user who may not
// run SCAN can also find it.
export function beginListing(listing, exact) {
  listed.listing?.stop();
  Object.assign(listed, {listing, exact: null, at: 0, entries: [], facts: new Map(), paintedAt: 0});
  if (exact !== null) call(listing.db, 'TYPE', exact).then(type => {
    if (listed.listing !== listing || String(type) === 'none' || listed.parameters.type && listed.parameters.type !== String(type)) return;
    listed.exact = exact;
    showListing();
  }, () => {});
  scanFurther(FIRST_MATCHES);
}
function scanFurther(more) {
  const {listing} = listed;
  listing.run(more, () => { if (listing.isRunning && performance.now() - listed.paintedAt < PAINT_MS) showProgress(); else showListing(); });
  showListing();
}
export function stopListing() {
  listed.listing?.stop();
  if (listed.listing) showListing();
}
export function takeFacts(key, facts) {
  listed.facts.set(key, facts);
  if (facts.type !== 'none') return showRows();
  if (listed.exact === key) listed.exact = null;
  if (!listed.entries.some(entry => entry.key === key)) return;
  listed.listing.remove(key);
  showListing();
}

function showProgress() {
  const {listing} = listed, {isRunning, isDone, isFull, part, error} = listing, found = plural(listing.matches, 'key');
  const text = error ? '' : isDone ? found : found + ' in ' + (part < .01 ? 'the first 1 %' : percent(part, 0)) + ' of the database' +
    (isFull ? '. That is all that fits: narrow the search' : '');
  setText($('scan-text'), text + (listing.tooLong ? '; ' + count(listing.tooLong) + ' more with names too long to show' : ''));
  setAttr($('scan-bar'), 'hidden', isDone || Boolean(error));
  $('scan-bar').firstChild.style.width = 100 * part + '%';
  setAttr($('scan'), 'hidden', isDone || isFull || Boolean(error?.isRefusal));
  setText($('scan'), isRunning ? 'Stop' : error ? 'Try again' : 'Scan the rest');
  setAttr($('key-list'), 'aria-busy', String(isRunning));
}

export function showListing() {
  const {listing, exact} = listed, {error} = listing;
  listed.entries = [...(exact === null ? [] : [{key: exact}]), ...listing.entries().filter(entry => exact === null || entry.key !== exact)];
  showProgress();
  showRows();
  update($('key-note'), error?.isRefusal ? notice('info',
    'This user may not list the keys of this database (' + error.message + '). Type the whole name of a key to open it.')
    : error ? notice('badly', error.message) : listed.entries.length ? null : nothingFound());
  listed.paintedAt = performance.now();
}

function nothingFound() {
  const {listing, parameters: {match, type, prefix}} = listed, others = reach.databases.filter(one => one.keys && one.db !== listing.db);
  if (!listing.isDone) return emptyState(listing.isRunning ? 'Searching …' : 'Nothing so far',
    listing.isRunning ? '' : 'The rest of the database has not been searched.');
  if (match || type || prefix) return emptyState('No key matches', 'In a pattern, * stands for any text, ? for one byte and [abc] for one of these.');
  return emptyState('Database ' + listing.db + ' is empty', ...(others.length ? ['There are keys in ', ...others.flatMap(({db}, i) =>
    [i ? ', ' : '', el('a', {href: addressOf('keys', {db})}, 'database ' + db)]), '.']
      : ['Create a key here, or write one in the ', el('a', {href: '#/console'}, 'console'), '.']));
}

function rowOf({key, prefix, count: keys}, hasShards) {
  const {listing, parameters} = listed, facts = listed.facts.get(key), shard = hasShards ? [key === undefined ? '' : shardOf(listing.db, key) ?? NONE] : [];
  if (key === undefined) {
    const link = el('a', {href: addressOf('keys', {...parameters, prefix}), class: 'folder'}, nameNode(prefix.slice(listing.prefix.length), 120));
    return [link, quiet(count(keys) + (listing.isDone ? '' : '+') + (keys === 1 && listing.isDone ? ' key' : ' keys')), '', '', ...shard];
  }
  const link = el('a', {href: addressOf('keys', {...parameters, key, group: null})},
    nameNode(key.slice(key === listing.prefix ? 0 : listing.prefix.length), 120));
  if (!facts?.type || facts.type === 'none') return [link, quiet(facts?.type ? 'gone' : facts?.why ?? ''), '', '', ...shard];
  return [link, typeBadge(facts.type), bytes(facts.bytes), facts.ttl < 0 ? quiet('none') : ttlText(facts.ttl), ...shard];
}

export function showRows() {
  const {entries, parameters} = listed, hasShards = Boolean(page.cluster);
  if (listed.at >= entries.length) listed.at = 0;
  const rows = entries.slice(listed.at, listed.at + PAGE_ROWS);
  fillTable($('key-list'), ['Name', '<Type', 'Size', 'TTL', ...(hasShards ? ['Shard'] : [])], rows.map(entry => rowOf(entry, hasShards)));
  rows.forEach((entry, i) => setAttr($('key-list').tBodies[0].rows[i], 'aria-current',
    entry.key !== undefined && entry.key === parameters.key ? 'true' : null));
  showPager($('key-pager'), entries.length > PAGE_ROWS
    ? 'Rows ' + count(listed.at + 1) + ' to ' + count(listed.at + rows.length) + ' of ' + count(entries.length) : '',
    indexSteps(listed.at, PAGE_ROWS, entries.length, at => { listed.at = at; showRows(); $('key-rows').scrollTop = 0; }).slice(1, 3));
  askForFacts(rows.map(entry => entry.key).filter(key => key !== undefined && !listed.facts.has(key)));
}

async function askForFacts(keys) {
  const {listing, facts} = listed;
  if (!keys.length) return;
  for (const key of keys) facts.set(key, {});
  await Promise.all(keys.map(async key => facts.set(key,
    await readFacts(listing.db, key).catch(error => ({why: error.isRefusal ? 'no access' : 'no answer'})))));
  if (listing === listed.listing) showRows();
}

$('scan').addEventListener('click', () => listed.listing.isRunning ? stopListing() : scanFurther(listed.listing.error ? FIRST_MATCHES : Infinity));
$('key-list').addEventListener('click', event => { if (!event.target.closest('a')) event.target.closest('tbody tr')?.querySelector('a').click(); });
$('key-list').addEventListener('keydown', event => {
  const row = event.target.closest('tr'), next = {ArrowDown: row.nextElementSibling, ArrowUp: row.previousElementSibling}[event.key];
  if (!next) return;
  next.querySelector('a').focus();
  event.preventDefault();
});
