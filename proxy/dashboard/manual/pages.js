// Fetches the manual's pages.

import {el} from '../lib/dom.js';
import {urlOf} from '../lib/root.js';
import {renderBlocks} from './markdown.js';

export async function readPage(name) {
  const answer = await fetch(urlOf('/docs/' + name + '.md'));
  if (!answer.ok) throw new Error('The proxy answered with HTTP ' + answer.status + '.');
  return answer.text();
}
export const renderPage = async name => renderBlocks((await readPage(name)).split('\n'));

// Returns the name of the page that a link leads to, or null for other links.
export const pageOfLink = link => /^\.\/([\w-]+)(#|$)/.exec(link.getAttribute('href'))?.[1] ?? null;
// Resolves to a map from each page's name to its title.
export async function readTitles() {
  const links = el('div', {}, ...await renderPage('index')).querySelectorAll('a');
  return new Map([...links].map(link => [pageOfLink(link), link.textContent]));
}
