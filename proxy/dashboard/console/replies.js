// Formats replies as redis-cli prints them.

import {indentedJson} from '../keys/value.js';
import {escapeBytes, toText} from '../lib/bytes.js';
import {bytes, whole} from '../lib/format.js';
import {Cut, Plain, ReplyError, pairsOf} from '../net/resp.js';
import {quoted} from './words.js';

// The part of a reply beyond these limits is discarded as it arrives.
export const CONSOLE_LIMITS = {stringBytes: 64 << 10, replyBytes: 512 << 10, elements: 2000};

function scalarText(reply, isProse) {
  if (reply === null) return '(nil)';
  if (reply instanceof ReplyError) return '(error) ' + reply.message;
  if (reply instanceof Cut) return scalarText(reply.start, isProse) + ' … (the first ' + bytes(reply.start.length) + ' of ' + bytes(reply.length) + ')';
  if (reply instanceof Plain) return {',': '(double) ' + reply, '(': '(big number) ' + reply, '#': reply.text === 't' ? '(true)' : '(false)'}[reply.type] ??
    toText(reply.text);
  if (typeof reply !== 'string') return '(integer) ' + reply;
  return isProse ? indentedJson(toText(reply)) ?? escapeBytes(reply.replaceAll('\r\n', '\n').trimEnd()) : quoted(reply);
}

// `isProse` is true if a string is human-readable text, such as the reply to INFO, and should not be quoted.
export function replyLines(reply, isProse = false) {
  if (!Array.isArray(reply)) return [scalarText(reply, isProse)];
  const {type = '*', omitted = 0} = /** @type {any} */ (reply), isMap = type === '%';
  if (!reply.length && !omitted) return [isMap ? '(empty hash)' : type === '~' ? '(empty set)' : '(empty array)'];
  const items = isMap ? pairsOf(reply).map(([name, value]) => hanging(replyLines(name).join(' ') + ' => ', replyLines(value)))
    : reply.map(item => replyLines(item));
  const width = String(items.length).length, mark = {'%': '# ', '~': '~ '}[type] ?? ') ';
  const lines = items.flatMap((item, i) => hanging(String(i + 1).padStart(width) + mark, item));
  return omitted ? [...lines, '… and ' + whole.format(omitted) + ' more, which the console does not show'] : lines;
}
const hanging = (first, lines) => lines.map((line, i) => (i ? ' '.repeat(Math.min(first.length, 24)) : first) + line);
