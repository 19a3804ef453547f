// The page's shared state: the latest data about the cluster, and the user's display choices.

export const SLOTS = 16384, POLL_MS = 1000;
export const page = {cluster: null, tenant: null, metrics: null, metricsError: '', lostAt: 0, lostWhy: '', isRefused: false, answeredAt: 0,
              loss: null, paused: false, picked: null, hoverAt: null, range: 3600000, sort: {key: 'name', down: false}, all: false,
              coarse: 0};

const painters = [];
export function onRedraw(paint) { painters.push(paint); }
export function redraw() { for (const paint of painters) paint(); }

export const stateOf = replica => {
  const text = String(replica.state ?? 'unknown'), colon = text.indexOf(':');
  return colon < 0 ? {word: text, why: ''} : {word: text.slice(0, colon), why: text.slice(colon + 1).trim()};
};
// Includes the replicas that servers.json no longer lists, because the shard may still depend on them.
export const replicasOf = shard => [shard.replicas, shard.leaving_replicas].flatMap(list => Array.isArray(list) ? list : []);
export const isUp = shard => replicasOf(shard).some(replica => stateOf(replica).word === 'up' && replica.role === 'leader');
// Returns the names of the shards whose figures are not known.
export const silentShards = ({shards}) => shards.filter(shard => typeof shard.keys !== 'number').map(shard => shard.name);
export const isDown = shard => !isUp(shard) && replicasOf(shard).every(replica => stateOf(replica).word !== 'connecting');
