// Searches the manual. All its pages are fetched at the first search, and split at their headings.

import {el} from '../lib/dom.js';
import {shorten, sum} from '../lib/format.js';
import {anchorOf} from './markdown.js';
import {readPage} from './pages.js';

const RESULTS_SHOWN = 30;
let sections = null;

const plainText = markdown => markdown.replace(/!?\[([^\]]*)\]\([^)]*\)/g, '$1').replace(/<!--.*?-->|[`*]|\\(?=\|)/g, '');
const withoutBars = line => line.trimStart().startsWith('|') ? line.trim().replace(/^\||(?<!\\)\|$/g, '').replace(/ *(?<!\\)\| */g, ' – ') : line;

// Returns the beginnings of the words that say something, so that "replacing" also finds "replace".
function stemsOf(text) {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean), telling = words.filter(word => !/^(a|an|the|how|do|i|my)$/.test(word));
  return (telling.length ? telling : words).map(word => /^([a-z]{3,}?)(?:([bdgmnpt])\2(?:ing|ed)|ing|ed)$/.exec(word)?.slice(1).join('') ??
    word.replace(/(?<=[a-z]{4})(ies|es|e|(?<!s)s)$/, ''));
}

async function sectionsOf(name) {
  const found = [];
  let isCode = false;
  for (const line of (await readPage(name)).split('\n')) {
    const heading = isCode ? null : /^#{1,4} +(.*)/.exec(line);
    if (/^\s*```/.test(line)) isCode = !isCode;
    else if (heading) found.push({name, page: found[0]?.page ?? plainText(heading[1]), heading: plainText(heading[1]), text: ''});
    else if (found.length && !/^[|:\s-]*$/.test(line)) found.at(-1).text += plainText(isCode ? line : withoutBars(line)) + ' ';
  }
  return found;
}

// Returns elements for the sections that contain all the words. A word scores highest in a page's title, then
// in a heading, and lowest in the text. An exact match of the whole phrase scores extra.
export async function searchManual(pages, typed) {
  sections ??= Promise.all(pages.map(sectionsOf)).then(all => all.flat(), error => { sections = null; throw error; });
  const words = stemsOf(typed), times = (text, word) => text.toLowerCase().split(word).length - 1;
  const has = (text, word) => Math.min(1, times(text, word)), phrase = typed.toLowerCase(), spaced = text => text.replaceAll('-', ' ');
  const weightOf = section => section.heading === section.page ? 45 : 20;
  const scoreOf = (section, word) => weightOf(section) * has(section.heading, word) + 3 * has(section.page, word) + Math.min(10, times(section.text, word));
  const totalOf = one => sum(one.scores) + 40 * has(spaced(one.heading), spaced(phrase)) + 10 * has(spaced(one.text), spaced(phrase));
  const found = (await sections).map(section => ({...section, scores: words.map(word => scoreOf(section, word))})).filter(one => one.scores.every(Boolean));
  found.sort((a, b) => totalOf(b) - totalOf(a));
  return found.slice(0, RESULTS_SHOWN).map(({name, page, heading, text}) => {
    const from = Math.max(0, text.toLowerCase().indexOf(words[0]) - 70);
    return el('li', {}, el('a', {href: './' + name + '#' + anchorOf(heading)}, page === heading ? page : page + ' › ' + heading),
      el('p', {}, (from ? '… ' : '') + shorten(text.slice(from), 220)));
  });
}
