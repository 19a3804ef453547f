// The Servers view: the CPU, memory and disk of each data server, and the proxy's own statistics.

import {page, replicasOf, stateOf} from '../cluster/state.js';
import {$, el, levelMark, meter, quiet, setText} from '../lib/dom.js';
import {NONE, bytes, isNumber, percent, sum, within} from '../lib/format.js';
import {fillTable} from '../lib/table.js';
import {showProxy} from './proxy.js';

const SERVERS_SHOWN = 300;

function memoryCell({memory_bytes: used, memory_limit_bytes: limit, machine_memory_bytes: machine}) {
  const most = limit || machine;
  return meter(most ? used / most : null, within(bytes, used, most) + (limit || !machine ? '' : ' (machine)'));
}
function diskCell({disk_size_bytes: size, disk_free_bytes: free}, isRunning) {
  return isNumber(size) ? meter(1 - free / size, bytes(free) + ' free of ' + bytes(size)) : isRunning ? quiet('none: a cache') : NONE;
}
function serverRow({shard, replica}) {
  const {word, why} = stateOf(replica), {usage} = replica,
    place = [replica.role !== 'unknown' && replica.role, replica.zone && !replica.addr.includes(replica.zone) && 'zone ' + replica.zone];
  const state = el('span', {}, levelMark(word === 'up' ? 'good' : word === 'down' ? 'badly' : 'warn',
    (replica.draining ? 'drained' : word) + (replica.leaving ? ', leaving' : '')),
    why ? el('small', {}, why) : replica.lag_bytes > 0 ? el('small', {}, 'lag ' + bytes(replica.lag_bytes)) : null);
  return [el('span', {}, el('span', {class: 'mono'}, replica.addr),
    el('small', {class: 'quiet'}, ['shard ' + shard.name, ...place].filter(Boolean).join(', '))), state,
    typeof replica.safe_to_stop !== 'boolean' ? NONE : replica.safe_to_stop ? 'yes' : el('b', {}, 'no'),
    ...(usage ? [meter(usage.cpu, percent(usage.cpu, 0) + ' of a core'), memoryCell(usage),
      meter(usage.max_bytes ? usage.used_bytes / usage.max_bytes : null,
        within(bytes, usage.used_bytes, usage.max_bytes) + (usage.max_bytes ? '' : ', no limit'))] : [NONE, NONE, NONE]),
    diskCell(replica, word === 'up')];
}

export const serversView = {
  isDetailed: true,
  show() {
    const servers = (page.cluster?.shards ?? []).flatMap(shard => replicasOf(shard).map(replica => ({shard, replica})));
    const isWell = ({replica}) => Number(stateOf(replica).word === 'up');
    const shown = servers.length > SERVERS_SHOWN ? [...servers].sort((a, b) => isWell(a) - isWell(b)).slice(0, SERVERS_SHOWN) : servers;
    fillTable($('server-list'), ['Server', '<State', '<Safe to stop', '<CPU', '<Memory of the process', '<Data, and its limit', '<Disk'], shown.map(serverRow));
    setText($('server-count'), sum(servers.map(isWell)) + ' of ' + servers.length + ' up' +
      (shown.length < servers.length ? '; ' + shown.length + ' are shown' : ''));
    showProxy();
  },
};
