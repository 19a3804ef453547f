// Encodes commands, and parses RESP2 and RESP3. A reply of any size is read in bounded memory, because data
// beyond the limits is counted and discarded.
//
// Strings are bytes (see lib/bytes.js). Integers are numbers, or BigInts beyond 2^53. Aggregates are arrays.
// An array has the property `omitted` if elements were discarded, and the property `type` if its RESP type is
// not '*'.

import {fromArray, toText} from '../lib/bytes.js';

export class ReplyError extends Error {
  get isRefusal() { return this.message.startsWith('NOPERM'); }
}
// The beginning of a string that was too long. It is not a JavaScript string, so that it cannot be sent back
// in place of the whole value.
export class Cut {
  constructor(start, length) { this.start = start; this.length = length; }
}
// A status reply, or a scalar type that only RESP3 has.
export class Plain {
  constructor(type, text) { this.type = type; this.text = text; }
  toString() { return this.text; }
}

export function encodeCommand(words) {
  if (words.some(word => typeof word === 'object' || word === undefined)) throw new Error('This is too large to be handled here.');
  return '*' + words.length + '\r\n' + words.map(String).map(word => '$' + word.length + '\r\n' + word + '\r\n').join('');
}
const integerOf = text => Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text);
export const objectOf = pairs => Object.fromEntries(pairsOf(pairs));
export const pairsOf = list => Array.from({length: Math.floor(list.length / 2)}, (_, i) => [list[2 * i], list[2 * i + 1]]);

export class ReplyReader {
  // `limits` is {stringBytes, replyBytes, elements}.
  constructor(limits, onReply) {
    this.limits = limits;
    this.onReply = onReply;
    this.rest = '';
    this.open = [];  // The incomplete aggregates, as {items, left, isKept}.
    this.bulk = null;
    this.keptBytes = this.keptElements = 0;
  }

  feed(array) {
    const {bulk} = this;
    if (bulk && bulk.start.length === bulk.keep && bulk.left > array.length) {
      bulk.left -= array.length;
      return;
    }
    const data = this.rest + fromArray(array);
    let at = 0;
    while (at < data.length) {
      if (this.bulk) {
        at += this.takeBulk(data, at);
        continue;
      }
      const end = data.indexOf('\r\n', at);
      if (end < 0) break;
      this.takeLine(data[at], data.slice(at + 1, end));
      at = end + 2;
    }
    this.rest = data.slice(at);
  }

  takeLine(type, text) {
    if (type === '_' || text === '-1' && '$*'.includes(type)) this.add(null);
    else if (type === ':') this.add(integerOf(text));
    else if (type === '-') this.add(new ReplyError(toText(text)));
    else if ('$=!'.includes(type)) this.beginBulk(type, Number(text));
    else if ('*~>%|'.includes(type)) this.beginAggregate(type, Number(text) * ('%|'.includes(type) ? 2 : 1));
    else this.add(new Plain(type, text));
  }

  beginBulk(type, length) {
    const keep = Math.max(0, Math.min(length, this.limits.stringBytes, this.limits.replyBytes - this.keptBytes));
    this.keptBytes += keep;
    this.bulk = {type, length, keep, start: '', left: length + 2};
  }

  takeBulk(data, at) {
    const {bulk} = this, size = Math.min(bulk.left, data.length - at);
    bulk.start += data.slice(at, at + Math.min(size, bulk.keep - bulk.start.length));
    bulk.left -= size;
    if (bulk.left > 0) return size;
    this.bulk = null;
    const skipped = bulk.type === '=' ? 'txt:'.length : 0, start = bulk.start.slice(skipped);
    this.add(bulk.type === '!' ? new ReplyError(toText(start)) : bulk.keep < bulk.length ? new Cut(start, bulk.length - skipped) : start);
    return size;
  }

  beginAggregate(type, left) {
    const items = type === '*' ? [] : Object.assign([], {type});
    if (left === 0 && type !== '|') this.add(items);
    else if (left > 0) this.open.push({items, left, isKept: this.hasRoom()});
  }

  hasRoom() { return this.keptElements < this.limits.elements; }

  add(value, isKept = this.hasRoom()) {
    const parent = this.open.at(-1);
    if (!parent) {
      this.keptBytes = this.keptElements = 0;
      this.onReply(value);
      return;
    }
    if (isKept) {
      parent.items.push(value);
      ++this.keptElements;
    } else parent.items.omitted = (parent.items.omitted ?? 0) + 1;
    if (--parent.left > 0) return;
    this.open.pop();
    if (parent.items.type !== '|') this.add(parent.items, parent.isKept);  // An attribute is not a reply.
  }
}
