// Shows the consumer groups of a stream, and the consumers and pending entries of the selected group.

import {el, quiet, update} from '../lib/dom.js';
import {count, span} from '../lib/format.js';
import {showPager} from '../lib/pager.js';
import {addressOf, presentRoute} from '../lib/router.js';
import {fillTable} from '../lib/table.js';
import {call} from '../net/databases.js';
import {pairsToConsumers} from '../queues/watch.js';
import {nameNode} from './facts.js';

const PENDING_SHOWN = 10, CONSUMERS_SHOWN = 20;

// `opened` is an OpenKey. Returns {node, show}, where show() takes the groups of a StreamWatch.
export function groupsView(opened) {
  const {db, key} = opened, table = label => el('table', {class: 'cards', 'aria-label': label});
  const [all, consumers, pending] = ['Consumer groups', 'Consumers', 'Pending entries'].map(table);
  const heads = [el('h3'), el('h3')], pager = el('div', {class: 'row spread pager'}), node = el('div', {class: 'groups', hidden: true},
    el('h3', {}, 'Consumer groups'), all, heads[0], consumers, heads[1], pending, pager, el('h3', {}, 'Entries'));
  let groups = [], shownName = null, trail = ['-'];
  const showPending = async (group, positions) => {
    const entries = group.pending ? await call(db, 'XPENDING', key, group.name, positions.at(-1), '+', PENDING_SHOWN + 1) : [];
    trail = entries.length ? positions : ['-'];
    update(heads[1], ...(entries.length ? ['Pending in ', nameNode(group.name, 60), quiet(': delivered, and not acknowledged')] : []));
    fillTable(pending, ['ID', '<Consumer', 'Held for', 'Deliveries'], entries.slice(0, PENDING_SHOWN).map(([id, consumer, idle, deliveries]) =>
      [el('span', {class: 'mono id'}, id), nameNode(consumer, 60), span(Number(idle)), count(Number(deliveries))]));
    const go = to => () => opened.attempt(() => showPending(group, to));
    showPager(pager, '', [['Previous', trail.length > 1 && go(trail.slice(0, -1))],
      ['Next', entries.length > PENDING_SHOWN && go([...trail, entries[PENDING_SHOWN][0]])]]);
  };
  const show = async (latest = groups) => {
    groups = latest;
    const {parameters} = presentRoute(), group = groups.find(one => one.name === parameters.group) ?? groups[0];
    node.hidden = !group;
    if (!group) return;
    fillTable(all, ['Group', 'Lag', 'Pending', 'Consumers', 'Last delivered'], groups.map(one => [
      el('a', {href: addressOf('keys', {...parameters, group: one.name}), 'aria-current': one === group ? 'true' : null}, nameNode(one.name, 60)),
      one.lag === null ? 'unknown' : count(one.lag), count(one.pending), count(one.consumerCount), el('span', {class: 'mono id'}, one.lastId)]));
    const members = group.consumers ?? pairsToConsumers(await call(db, 'XINFO', 'CONSUMERS', key, group.name));
    update(heads[0], ...(members.length ? ['Consumers of ', nameNode(group.name, 60),
      members.length > CONSUMERS_SHOWN ? quiet(': those that hold most') : null] : []));
    fillTable(consumers, ['Consumer', 'Pending', 'Last read'],
      members.slice(0, CONSUMERS_SHOWN).map(one => [nameNode(one.name, 60), count(one.pending), span(one.idle) + ' ago']));
    if (group.name !== shownName) [shownName, trail] = [group.name, ['-']];
    await showPending(group, trail);
  };
  return {node, show};
}
