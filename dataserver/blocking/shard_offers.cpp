// The part of BlockedClients that handles shard offers (OfferMode::kShard). A shard offer is a single OFFER
// for all keys that a client waits for on this shard.
//
// The client joins the queues in the order of its keys, up to the first key that has an element for the
// client. A key that is locked, belongs to another shard or has the wrong type is left out, and gets a
// separate OFFER. So a shard offer never waits for a lock or a slot migration, and a problem with one key
// does not hide other keys.
#include <algorithm>

#include "common/base/check.h"
#include "dataserver/blocking/blocked_clients.h"

namespace ringhold {

void BlockedClients::check_keys(Id id, const WaitingCommand& command) {
  Client& client = clients_.at(id);
  const KeyByKey keys = *KeyByKey::parse(*command.row, command.args);
  const QueueKind kind = command.row->group == CommandGroup::kList ? QueueKind::kList : QueueKind::kSortedSet;
  queues_.reserve(id, keys.size());
  client.key_indexes.reserve(keys.size());
  bool is_empty = true;
  while (is_empty && client.next_key < keys.size()) {
    const std::size_t index = client.next_key++;
    is_empty = check_key(id, client, {{client.database, std::string(keys.key(index))}, kind, {}}, index);
  }
  observe_store();
  if (queues_.is_woken(id)) return;
  client.owes_first_answer = !is_empty;
  send_event(client, kKeyIsEmpty, std::to_string(client.next_key - (is_empty ? 0 : 1)));
}

bool BlockedClients::check_key(Id id, Client& client, const QueueName& name, std::size_t index) {
  const HashedKey key = store_.hash(name.key.name, name.key.database);
  const bool is_open = shard_.placement().ownership().owns(key.slot) && !shard_.locks().is_closed(key.slot);
  const Place place = is_open ? store_.find(key, shard_.log_time(), Use::kInspect) : Place();
  if (!is_open || (place && place.entry->type() != awaited_type(name.kind))) {
    send_event(client, kKeyIsLeftOut, std::to_string(index));
    return true;
  }
  if (!queues_.join(id, name)) return true;
  client.key_indexes.push_back(index);
  if (!place) return true;
  serve_queue(name);
  if (queues_.is_woken(id)) return false;
  // An outstanding offer may be declined. That matters only if too few other clients are waiting for the
  // claimed elements.
  const auto claims = claimed_.find(name);
  if (claims == claimed_.end() || queues_.waiting(name).size() > claims->second.count) return true;
  claims->second.undecided.push_back(id);
  return false;
}

void BlockedClients::check_later_keys(Id id) {
  const Client& client = clients_.at(id);
  if (!client.owes_first_answer || queues_.is_woken(id)) return;
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(client.arguments, args));
  check_keys(id, unwrap_waiting(command_row(CommandId::kOffer), args));
}

// While the client was woken for a locked key, it may have missed elements of its other keys.
void BlockedClients::serve_unlocked_keys(Id id) {
  for (const QueueName& name : queues_.queues_of(id)) {
    if (!shard_.locks().is_closed(slot_of(name.key.name, name.key.database))) serve_queue(name);
  }
  check_later_keys(id);
}

void BlockedClients::offer_chosen_key(Id id) {
  const Client& client = clients_.at(id);
  const std::size_t index = client.key_indexes[queues_.chosen(id)];
  queues_.keep_only_chosen(id);
  const bool has_seen_lock = id < first_id_after_locks_ || shard_.locks().is_active();
  send_event(client, has_seen_lock ? kKeyIsOffered : kKeyIsOfferedWithoutLocks, std::to_string(index));
}

bool BlockedClients::owns_queues_of(Id id) const {
  return std::ranges::all_of(queues_.queues_of(id), [this](const QueueName& name) {
    return shard_.placement().ownership().owns(slot_of(name.key.name, name.key.database));
  });
}

}  // namespace ringhold
