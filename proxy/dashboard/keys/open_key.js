// The key that is open next to the list. Its metadata and its diagnosis update automatically, but its value
// changes only on a refresh.

import {REFUSED_POLL_MS} from '../cluster/poll.js';
import {isSpread, shardOf, slotOf} from '../cluster/slots.js';
import {action, announce, el, emptyState, notice, put, update} from '../lib/dom.js';
import {bytes, plural, sum} from '../lib/format.js';
import {Poller} from '../lib/poller.js';
import {isWaitFor, readBlocked} from '../queues/blocked.js';
import {StreamWatch, verdictNotice, watchOf} from '../queues/watch.js';
import {collectionView} from './collection.js';
import {documentView} from './document.js';
import {KEY_TYPES, lengthText, nameNode, readFactsAndLength, ttlText, typeBadge} from './facts.js';
import {askForDeadline, askToDelete} from './forms.js';
import {groupsView} from './groups.js';
import {ITEM_TYPES} from './items.js';
import {readRights} from './rights.js';
import {stringView} from './string.js';

const FACTS_MS = 2000;

export class OpenKey {
  // `onFacts(facts)` is called with the key's new metadata, so that the list can update.
  constructor(db, key, onFacts) {
    this.db = db;
    this.key = key;
    this.onFacts = onFacts;
    this.facts = this.view = this.groups = null;
    this.rights = {mayEdit: false, mayExpire: false, mayWrite: false};
    this.wasDeleted = this.isClosed = false;
    this.parts = {badge: el('span'), facts: el('dl', {class: 'key-facts'}), failure: el('div'), trouble: el('div'), diagnosis: el('div', {id: 'diagnosis'}),
      body: el('div')};
    this.changes = [action('Time to live', () => this.change(() => askForDeadline(db, key)), {hidden: true}),
      action('Delete', () => this.change(async () => this.wasDeleted = await askToDelete(db, key)), {class: 'danger', hidden: true})];
    this.title = el('h2', {tabindex: '-1'}, nameNode(key, 1000));
    this.node = el('div', {}, el('div', {class: 'head'}, this.parts.badge, this.title,
      el('span', {class: 'end'}, action('Refresh', () => this.refresh()), ...this.changes)),
      ...Object.values(this.parts).slice(1));
    this.mustLoad = true;
    this.poller = new Poller(isCurrent => this.follow(isCurrent), FACTS_MS);
    this.poller.start();
  }

  close() {
    this.isClosed = true;
    this.poller.stop();
  }

  refresh() {
    this.mustLoad = true;
    put(this.parts.failure);
    return this.poller.start();
  }

  // Runs an action of the user, and shows its error if it fails.
  async attempt(task) {
    try {
      put(this.parts.failure);
      return await task();
    } catch (error) {
      put(this.parts.failure, notice('badly', error.message));
    }
  }

  // `dialog` resolves to true if it has changed the key. The key is read again even if it has not, because the
  // dialog may have met another client's change.
  async change(dialog) {
    const isChanged = await this.attempt(dialog);
    if (isChanged === undefined || this.isClosed) return;
    await this.refresh();
    if (isChanged) announce(this.wasDeleted ? 'Deleted' : 'Saved');
    if (document.activeElement === document.body) this.title.focus({preventScroll: true});
  }

  async follow(isCurrent) {
    try {
      const facts = await readFactsAndLength(this.db, this.key);
      const before = this.facts?.type, isNew = facts.type !== before && facts.type !== 'none';
      const rights = isNew ? await readRights(this.db, this.key, facts.type) : this.rights;
      if (!isCurrent()) return;
      Object.assign(this, {facts, rights});
      this.showFacts();
      this.onFacts(facts);
      if (facts.type !== before) this.showType(before);
      if (this.mustLoad) await this.attempt(() => this.view?.load());
      if (!isCurrent()) return;
      this.mustLoad = false;
      await this.diagnose();
      put(this.parts.trouble);
    } catch (error) {
      if (isCurrent()) update(this.parts.trouble, notice('badly', error.message));
      if (error.isRefusal) return REFUSED_POLL_MS;
    }
  }

  showFacts() {
    const {type, ttl, bytes: size, length} = this.facts, isThere = type !== 'none', shard = shardOf(this.db, this.key);
    [this.rights.mayExpire, this.rights.mayWrite].forEach((isAllowed, i) => Object.assign(this.changes[i], {hidden: !isAllowed, disabled: !isThere}));
    update(this.parts.badge, isThere ? typeBadge(type) : null);
    const facts = !isThere ? [] : [length !== null && ['Length', lengthText(type, length)], ['Memory', bytes(size)], ['Time to live', ttlText(ttl)],
      ['Database', String(this.db)],
      shard && ['Shard', shard + (isSpread(this.db) ? ', slot ' + slotOf(this.key) : '')]];
    update(this.parts.facts, ...facts.filter(Boolean).map(([label, value]) => el('div', {}, el('dt', {}, label), el('dd', {}, value))));
  }

  showType(before) {
    const {type} = this.facts;
    this.view = type === 'string' ? stringView(this) : type === 'ReJSON-RL' ? documentView(this) : ITEM_TYPES[type] ? collectionView(this) : null;
    this.groups = type === 'stream' ? groupsView(this) : null;
    this.mustLoad = true;
    if (type !== 'none') this.wasDeleted = false;
    const nothing = type !== 'none' ? emptyState('This type has no view', 'The console can read it.')
      : this.wasDeleted ? emptyState('Deleted', 'The key is gone.')
      : before ? emptyState('This key is gone', 'It has expired, was deleted, or has lost its last item since you opened it.')
      : emptyState('There is no such key', 'Database ' + this.db + ' has no key of this name. An empty list, hash or set does not exist.');
    const changed = this.view && KEY_TYPES[before] ? notice('info', 'This key was a ' + KEY_TYPES[before].label.toLowerCase() + ' when you opened it.') : null;
    put(this.parts.body, changed, this.groups?.node, this.view?.node ?? nothing);
  }

  async diagnose() {
    const {db, key, facts} = this, watch = watchOf(db, key, facts.type);
    if (!watch && facts.type !== 'none') return update(this.parts.diagnosis);
    const [blocked] = await Promise.all([readBlocked(), watch?.measure(facts)]);
    const verdict = watch?.verdict(blocked), waiting = blocked?.filter(wait => isWaitFor(wait, db, key)) ?? [];
    update(this.parts.diagnosis, verdict ? verdictNotice(verdict)
      : waiting.length ? notice('info', plural(sum(waiting.map(wait => wait.clients.length)), 'client') + ' blocked on this key, waiting for an item.') : null);
    if (watch instanceof StreamWatch) await this.groups?.show(watch.groups);
  }
}
