// Converts Markdown into elements. It supports only the syntax that the files in docs/ use.

import {el} from '../lib/dom.js';

// Returns the same anchor for a heading as GitHub does.
export const anchorOf = text => text.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, '').trim().replace(/\s/g, '-');

// Returns the URL for a link in the manual, or null if the proxy does not serve the target.
function targetOf(link) {
  if (/^https?:\/\//.test(link) || link.startsWith('#')) return link;
  const found = /^([\w-]+)\.(md|yml|json)(#.*)?$/.exec(link);
  return found && './' + found[1] + (found[2] === 'md' ? '' : '.' + found[2]) + (found[3] ?? '');
}
// `code`, [text](link), ![text](picture), **bold**, *emphasis*, \escapes
const INLINE = /(`+)(.+?)\1|!\[([^\]]*)\]\(([^)]*)\)|\[((?:[^\]`]|`[^`]*`)+)\]\(([^)\s]+)\)|\*\*(.+?)\*\*|(?<![\w*])\*([^*\s][^*]*)\*|\\([!-\/:-@[-`{-~])/s;
function inline(text) {
  const nodes = [];
  for (let found; (found = INLINE.exec(text));) {
    const [all, , code, picture, source, words, link, bold, emphasis, escaped] = found;
    if (found.index) nodes.push(text.slice(0, found.index));
    text = text.slice(found.index + all.length);
    if (code !== undefined) nodes.push(el('code', {}, code));
    else if (picture !== undefined) nodes.push(/^images\/[\w.-]+$/.test(source) ? el('img', {src: './' + source, alt: picture}) : el('em', {}, picture));
    else if (words !== undefined) nodes.push(...(targetOf(link) ? [el('a', {href: targetOf(link)}, ...inline(words))] : inline(words)));
    else if (bold !== undefined) nodes.push(el('strong', {}, ...inline(bold)));
    else if (emphasis !== undefined) nodes.push(el('em', {}, ...inline(emphasis)));
    else nodes.push(escaped);
  }
  return text ? [...nodes, text] : nodes;
}
const cells = line => line.trim().replace(/^\||(?<!\\)\|$/g, '').split(/(?<!\\)\|/).map(cell => cell.trim().replace(/\\\|/g, '|'));
function tableBlock(lines) {
  const head = cells(lines[0]), row = (tag, line) => el('tr', {}, ...line.map(cell => el(tag, {}, ...inline(cell))));
  return el('div', {class: 'table'}, el('table', {}, ...(head.some(Boolean) ? [el('thead', {}, row('th', head))] : []),
    el('tbody', {}, ...lines.slice(2).map(line => row('td', cells(line))))));
}
const ITEM = /^(\s*)([-*]|\d+\.) +/;
const inList = line => ITEM.test(line) || /^\s+\S/.test(line);
// A list item continues over the indented lines that follow it.
function listBlock(lines) {
  const [first, indent] = ITEM.exec(lines[0]), items = [];
  for (const line of lines) {
    const found = ITEM.exec(line);
    if (found && found[1].length <= indent.length) items.push([line.slice(found[0].length)]);
    else items[items.length - 1].push(line.slice(Math.min(first.length, line.length - line.trimStart().length)));
  }
  return el(/^\s*\d/.test(lines[0]) ? 'ol' : 'ul', {}, ...items.map(item => {
    const blocks = renderBlocks(item);
    return el('li', {}, ...(blocks[0]?.tagName === 'P' ? [...blocks[0].childNodes, ...blocks.slice(1)] : blocks));
  }));
}
export function renderBlocks(lines) {
  const blocks = [];
  for (let i = 0; i < lines.length;) {
    const line = lines[i], begin = i, rest = test => { while (i < lines.length && test(lines[i], lines[i + 1] ?? '')) ++i; return lines.slice(begin, i); };
    const heading = /^(#{1,4}) +(.*)/.exec(line), fence = /^(`{3,})/.exec(line);
    if (!line.trim() || /^<!--.*-->$/.test(line)) ++i;
    else if (heading) {
      const words = inline(heading[2]), node = el('h' + heading[1].length, {}, ...words);
      node.id = anchorOf(node.textContent);
      blocks.push(node);
      ++i;
    } else if (fence) {
      ++i;
      const code = rest(one => !one.startsWith(fence[1])).slice(1);
      ++i;
      blocks.push(el('pre', {tabindex: '0'}, el('code', {}, code.join('\n'))));
    } else if (line.startsWith('|')) blocks.push(tableBlock(rest(one => one.startsWith('|'))));
    else if (line.startsWith('>')) blocks.push(el('blockquote', {}, ...renderBlocks(rest(one => one.startsWith('>')).map(one => one.replace(/^> ?/, '')))));
    else if (ITEM.test(line)) blocks.push(listBlock(rest((one, next) => inList(one.trim() ? one : next))));
    else blocks.push(el('p', {}, ...inline(rest(one => one.trim() && !/^(#|`{3}|\||<!--)/.test(one) && (one === line || !ITEM.test(one))).join('\n'))));
  }
  return blocks;
}
