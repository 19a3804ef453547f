// Which shard has a key.

import {toText} from '../lib/bytes.js';
import {call, ifAllowed, reach} from '../net/databases.js';
import {pairsOf} from '../net/resp.js';
import {SLOTS, page} from './state.js';

// CRC16-XMODEM of the key or its {tag}.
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

// Asks again only when the topology has changed.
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

// Null if the user may not know.
export function shardOf(db, key) {
  if (!page.cluster || db === 0 && !reach.isKnown) return null;
  if (isSpread(db)) return owners[slotOf(key)] ?? null;
  const name = db === 0 ? 'one-redis' : String(db);
  return page.cluster.shards.find(shard => shard.databases?.some(one => String(one.database) === name))?.name ?? null;
}

// How much of a database lies before a cursor of SCAN, from 0 to 1. A cursor begins with its slot (dataserver/store/keyspace/scan_position.h).
export const scannedPart = (db, cursor) => cursor === '0' ? 1 : Math.min(.99, Number(BigInt(cursor) >> 39n) / (isSpread(db) ? SLOTS : 1024));
