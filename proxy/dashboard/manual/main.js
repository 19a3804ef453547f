// Shows a page of the manual. For example, /docs/metrics shows the file /docs/metrics.md. The navigation is
// built from docs/README.md.

import {$, el, put, setAttr} from '../lib/dom.js';
import {pageOfLink, readTitles, renderPage} from './pages.js';
import {searchManual} from './search.js';

const FRONT = 'README';

// Makes a group for each heading of the front page. A page belongs to the group in which it is first linked.
function showNavigation(front, titles, present) {
  const named = new Set([FRONT]), nodes = [];
  for (const block of front) {
    if (block.tagName === 'H2') nodes.push(el('h2', {}, block.textContent));
    for (const link of nodes.length ? block.querySelectorAll('a') : []) {
      const name = pageOfLink(link);
      if (!titles.has(name) || named.has(name)) continue;
      named.add(name);
      nodes.push(el('a', {href: './' + name, 'aria-current': name === present ? 'page' : null}, titles.get(name)));
    }
  }
  put($('contents'), ...nodes);
  $('contents').querySelector('[aria-current]')?.scrollIntoView({block: 'nearest'});
}

// The search is stored in the entry of the browser's history, so that Back returns to the results.
async function showResults(titles) {
  const typed = $('search').value.trim();
  history.replaceState(typed ? {search: $('search').value} : null, '');
  const items = typed ? await searchManual([...titles.keys()], typed).catch(error => [el('li', {}, error.message)]) : [];
  if (typed !== $('search').value.trim()) return;
  put($('results'), el('h1', {}, items.length ? 'Search' : 'Nothing was found'), el('ul', {}, ...items));
  setAttr($('results'), 'hidden', !typed);
  setAttr($('page'), 'hidden', Boolean(typed));
  if (typed) scrollTo(0, 0);
}

function showAnchor() {
  $('search').value = '';
  setAttr($('results'), 'hidden', true);
  setAttr($('page'), 'hidden', false);
  if (location.hash) $(decodeURIComponent(location.hash.slice(1)))?.scrollIntoView();
}

function showHistoryEntry(titles) {
  if (!history.state?.search) return showAnchor();
  $('search').value = history.state.search;
  showResults(titles);
}

async function showManual() {
  try {
    const titles = await readTitles(), name = location.pathname.split('/').pop() || FRONT;
    const [blocks, contents] = await Promise.all([renderPage(name), renderPage(FRONT)]);
    showNavigation(contents, titles, name);
    put($('page'), ...blocks);
    document.title = ($('page').querySelector('h1')?.textContent ?? name) + ' – Ringhold';
    $('search').addEventListener('input', () => showResults(titles));
    $('results').addEventListener('click', event => { if (event.target.closest('a')?.pathname === location.pathname) setTimeout(showAnchor); });
    addEventListener('popstate', () => showHistoryEntry(titles));
    showHistoryEntry(titles);
    // Scroll to the anchor again after the images have loaded, because they shift the text.
    await Promise.allSettled([...$('page').querySelectorAll('img')].map(picture => picture.decode()));
    if (!$('search').value) showAnchor();
  } catch (error) {
    put($('page'), el('h1', {}, 'This page cannot be shown'), el('p', {}, error.message));
  }
}

showManual();
