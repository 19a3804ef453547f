// Finds the keys of a database that match a search. It uses SCAN, and can be stopped and continued.

import {scannedPart} from '../cluster/slots.js';
import {globEscaped} from '../lib/bytes.js';
import {collator} from '../lib/format.js';
import {call} from '../net/databases.js';
import {Cut} from '../net/resp.js';

export const FIRST_MATCHES = 10000;  // After this many matches, the user decides whether to continue.
// The limits of one run. A shard needs about a millisecond for a SCAN with COUNT_MAX.
const CALLS_MAX = 1000, COUNT_MAX = 4000;
const ENTRIES_MAX = 50000, NAME_BYTES_MAX = 32 << 20;

export class Listing {
  // Keys that share their name up to the next `separator` are grouped into one folder. An empty separator
  // disables folders.
  constructor({db, prefix = '', pattern = '*', type = '', separator = ''}) {
    this.db = db;
    this.prefix = prefix;
    this.separator = separator;
    this.options = ['MATCH', globEscaped(prefix) + pattern, ...(type ? ['TYPE', type] : [])];
    this.keys = new Set();
    this.folders = new Map();  // Maps a prefix to {count, first}.
    this.cursor = null;  // A string, because a cursor has more bits than a number can hold.
    this.matches = this.nameBytes = this.tooLong = this.round = 0;
    this.isRunning = false;
    this.error = null;
  }

  get isDone() { return this.cursor === '0'; }
  get isFull() { return this.keys.size + this.folders.size >= ENTRIES_MAX || this.nameBytes >= NAME_BYTES_MAX; }
  get part() { return this.cursor === null ? 0 : scannedPart(this.db, this.cursor); }

  // Scans until `more` further keys have matched. Calls `onStep` after each step, and at the end.
  async run(more, onStep = () => {}) {
    const round = ++this.round, goal = this.matches + more;
    Object.assign(this, {isRunning: true, error: null});
    try {
      for (let calls = 0; calls < CALLS_MAX && !this.isDone && !this.isFull && this.matches < goal; ++calls) {
        const [cursor, keys] = await call(this.db, 'SCAN', this.cursor ?? '0', ...this.options, 'COUNT', Math.min(COUNT_MAX, 250 * (calls + 1)));
        if (round !== this.round) return;
        this.cursor = cursor;
        for (const key of keys) this.add(key);
        onStep();
      }
    } catch (error) {
      if (round !== this.round) return;
      this.error = error;
    }
    this.isRunning = false;
    onStep();
  }

  stop() {
    ++this.round;
    this.isRunning = false;
  }

  folderOf(key) {
    const end = this.separator ? key.indexOf(this.separator, this.prefix.length) : -1;
    return end < 0 ? null : key.slice(0, end + this.separator.length);
  }

  add(key) {
    if (key instanceof Cut) return void ++this.tooLong;
    const name = this.folderOf(key), folder = this.folders.get(name);
    ++this.matches;
    if (folder) return void ++folder.count;
    this.nameBytes += key.length;
    if (name === null) this.keys.add(key);
    else this.folders.set(name, {count: 1, first: key});
  }

  remove(key) {
    const name = this.folderOf(key), folder = this.folders.get(name);
    if (this.keys.delete(key) || folder?.count === 1 && folder.first === key && this.folders.delete(name)) --this.matches;
  }

  // Returns the folders as {prefix, count}, followed by the keys as {key}. Once the scan is complete, a
  // folder with a single key is replaced by that key.
  entries() {
    const folders = [], keys = [...this.keys];
    for (const [prefix, {count, first}] of this.folders) {
      if (count === 1 && this.isDone) keys.push(first);
      else folders.push({prefix, count});
    }
    return [...folders.sort((a, b) => collator.compare(a.prefix, b.prefix)), ...keys.sort(collator.compare).map(key => ({key}))];
  }
}
