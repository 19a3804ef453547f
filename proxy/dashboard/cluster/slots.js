// Finds the shard that owns a key.

import {toText} from '../lib/bytes.js';
import {call, ifAllowed, reach} from '../net/databases.js';
import {pairsOf} from '../net/resp.js';
import {SLOTS, page} from './state.js';

// The slot is computed from the CRC16-XMODEM of the key, or of its {hash tag}.
export function slotOf(key) {
  const open = key.indexOf('{'), close = open < 0 ? -1 : key.indexOf('}', open + 1), hashed = close > open + 1 ? key.slice(open + 1, close) : key;
  let crc = 0;
  for (let at = 0; at < hashed.length; ++at) {
    crc ^= hashed.charCodeAt(at) << 8;
    for (let bit = 0; bit < 8; ++bit) crc = (crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % SLOTS;
}

export const isSpread = db => db === 0 && !reach.isStandalone && !page.tenant;
let owners = [], ownersVersion = '';

// Fetches the owner of each slot, but only if the topology has changed.
export async function readOwners() {
  const {cluster} = page, version = cluster && [cluster.cluster, cluster.generation, cluster.epoch].join();
  if (!cluster || version === ownersVersion) return;
  const table = [];
  for (const [name, slots] of pairsOf(await ifAllowed(call(0, 'CLUSTER', 'STATUS', 'SLOTS')) ?? [])) {
    const shard = toText(name);
    for (const slot of slots) table[slot] = shard;
  }
  [owners, ownersVersion] = [table, version];
}

// Returns the name of the key's shard, or null if the user may not see the cluster.
export function shardOf(db, key) {
  if (!page.cluster || db === 0 && !reach.isKnown) return null;
  if (isSpread(db)) return owners[slotOf(key)] ?? null;
  const name = db === 0 ? 'one-redis' : String(db);
  return page.cluster.shards.find(shard => shard.databases?.some(one => String(one.database) === name))?.name ?? null;
}

// Returns the fraction of a database that precedes a SCAN cursor, from 0 to 1. The high bits of a cursor are
// its slot (see dataserver/store/keyspace/scan_position.h).
export const scannedPart = (db, cursor) => cursor === '0' ? 1 : Math.min(.99, Number(BigInt(cursor) >> 39n) / (isSpread(db) ? SLOTS : 1024));
