// Splits what is typed into commands and words, as redis-cli does.

import {byteOf, escapeBytes, fromText} from '../lib/bytes.js';

const LINE_ESCAPES = {n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07'};
const WORD = /([^\s"']*)(?:"((?:[^"\\]|\\[^])*)"|'((?:\\'|[^'])*)')?/y;

const unquoted = text => fromText(text).replace(/\\(?:x([0-9a-fA-F]{2})|([^]))/g,
  (all, digits, letter) => digits ? byteOf(all, digits) : LINE_ESCAPES[letter] ?? letter);

// Returns [{line, words}]. A line break outside of quotes ends a command. Throws if a quote is not closed, or
// is directly followed by text.
export function splitCommands(text) {
  const commands = [];
  let words = [], begin = 0;
  for (let at = 0; at <= text.length;) {
    if (at === text.length || text[at] === '\n') {
      if (words.length) commands.push({line: text.slice(begin, at).trim(), words});
      [words, begin] = [[], ++at];
    } else if (/\s/.test(text[at])) ++at;
    else {
      WORD.lastIndex = at;
      const [all, bare, double, single] = WORD.exec(text);
      at += all.length;
      if (at < text.length && !/\s/.test(text[at])) throw new Error('A quote is not closed, or no blank follows it. Nothing was sent.');
      words.push(fromText(bare) + (double === undefined ? fromText(single?.replaceAll("\\'", "'") ?? '') : unquoted(double)));
    }
  }
  return commands;
}

// The inverse of unquoted(): formats bytes as a double-quoted string.
const QUOTED_ESCAPES = {'\\x0a': '\\n', '\\x0d': '\\r', '\\x09': '\\t', '"': '\\"'};
export const quoted = data => '"' + data.split('\\').map(part =>
  escapeBytes(part, /\p{C}/u).replace(/\\x0[ad9]|"/g, found => QUOTED_ESCAPES[found])).join('\\\\') + '"';
