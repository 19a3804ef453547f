#include "dataserver/blocking/offers.h"

#include <algorithm>
#include <iterator>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/command/error_text.h"
#include "common/command/wait_time.h"
#include "common/session/outcome.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

BlockedClients::Offers::Offers(BlockedClients& blocked)
    : blocked_(blocked),
      shard_(blocked.shard_),
      queues_(blocked.queues_),
      clients_(blocked.clients_),
      claims_timer_(blocked.world_.scheduler.make_timer([this] { end_expired_claims(); })) {}

void BlockedClients::Offers::begin(Id id, const WaitingCommand& command) {
  Client& client = clients_.at(id);
  client.is_offer = true;
  client.moves = command.row->keys.second_flags != 0;
  const std::string error = command.offer != OfferMode::kAgain && blocked_.has_wrong_type(id)
                                ? std::string(errors::kWrongType)
                                : blocked_.error_instead_of_wait(id, *command.row, command.args);
  if (!error.empty()) return blocked_.finish(id, ReplyStatus::kDone, encode_error(error));
  client.is_shard_offer = command.offer == OfferMode::kShard;
  if (client.is_shard_offer) return check_keys(id, command);
  const QueueName& name = queues_.queues_of(id).front();
  // A non-blocking command ignores elements that are reserved for other clients. If the store contains
  // uncommitted writes, only the pop itself can tell whether there is an element.
  const bool may_find =
      client.is_one_shot && (blocked_.count_elements(name) > 0 || shard_.batch_ahead() != 0);
  if (may_find || blocked_.reads_pending_entries(id) || blocked_.ms_until_claimable(id) == 0 ||
      creates_consumer(blocked_.store_, command, client.database, shard_.log_time()))
    return queues_.wake(id);
  if (client.is_one_shot) return blocked_.finish(id, ReplyStatus::kDone, timeout_reply(client.resp));
  blocked_.serve_queue(name);
  if (queues_.is_woken(id)) return;
  const auto claims = claims_by_queue_.find(name);
  claims == claims_by_queue_.end() ? report_empty(id) : claims->second.awaiting_first_answer.push_back(id);
}

void BlockedClients::Offers::make(Id id) {
  Client& client = clients_.at(id);
  if (client.is_cancelled || (client.moves && blocked_.count_elements(queues_.queues_of(id).front()) == 0))
    return blocked_.finish_wakeup(id, CommandEnd::kDone, timeout_reply(client.resp));
  client.owes_first_answer = false;
  client.has_claim = true;
  client.is_shard_offer ? offer_chosen_key(id) : send_event(client, kKeyIsOffered);
  ++claims_by_queue_[queues_.queues_of(id).front()].count;
  claim_deadlines_.emplace_back(blocked_.world_.clock.turn_time() + limits::kOfferTime, id);
  if (!claims_timer_->active()) claims_timer_->start(limits::kOfferTime);
}

void BlockedClients::Offers::report_empty(Id id) {
  Client& client = clients_.at(id);
  if (std::exchange(client.owes_first_answer, false)) send_event(client, kKeyIsEmpty);
}

void BlockedClients::Offers::send_delayed_first_answers() {
  for (const Id id : std::exchange(ready_for_first_answer_, {})) {
    if (!clients_.contains(id) || queues_.is_woken(id)) continue;
    clients_.at(id).is_shard_offer ? check_later_keys(id) : report_empty(id);
  }
}

std::size_t BlockedClients::Offers::claims_on(const QueueName& name) const {
  const auto claims = claims_by_queue_.find(name);
  return claims == claims_by_queue_.end() ? 0 : claims->second.count;
}

void BlockedClients::Offers::send_event(const Client& client, std::string_view event, std::string text) {
  blocked_.outcomes_.push_back({client.handler, client.request, ReplyStatus::kWaits, std::move(text), event});
  blocked_.deliver_outcomes_soon();
}

void BlockedClients::Offers::end_claim(Id id) {
  const QueueName& name = queues_.queues_of(id).front();
  const auto claims = claims_by_queue_.find(name);
  std::ranges::copy(std::exchange(claims->second.awaiting_first_answer, {}),
                    std::back_inserter(ready_for_first_answer_));
  if (--claims->second.count == 0) claims_by_queue_.erase(claims);
  queues_.requeue(id);
  if (!broken("declined-offer-wakes-nobody"))
    blocked_.on_ready(blocked_.store_.hash(name.key.name, name.key.database));
}

// Ends the reservations that have timed out. The client's proxy or server may still pop the element, unless
// another client is faster.
void BlockedClients::Offers::end_expired_claims() {
  const MonoTime now = blocked_.world_.clock.turn_time();
  for (; !claim_deadlines_.empty() && claim_deadlines_.front().first <= now; claim_deadlines_.pop_front()) {
    const auto client = clients_.find(claim_deadlines_.front().second);
    if (client != clients_.end())
      blocked_.finish(client->first, ReplyStatus::kDone, timeout_reply(client->second.resp));
  }
  if (!claim_deadlines_.empty()) claims_timer_->start(claim_deadlines_.front().first - now);
}

// --- one request for several keys of this shard ---

void BlockedClients::Offers::check_keys(Id id, const WaitingCommand& command) {
  Client& client = clients_.at(id);
  const PerKeyCommands keys = *PerKeyCommands::parse(*command.row, command.args);
  const QueueKind kind = command.row->group == CommandGroup::kList ? QueueKind::kList : QueueKind::kSortedSet;
  queues_.reserve(id, keys.size());
  client.key_indexes.reserve(keys.size());
  bool is_empty = true;
  while (is_empty && client.next_key < keys.size()) {
    const std::size_t index = client.next_key++;
    is_empty = check_key(id, client, {{client.database, std::string(keys.key(index))}, kind, {}}, index);
  }
  blocked_.observe_store();
  if (queues_.is_woken(id)) return;
  client.owes_first_answer = !is_empty;
  send_event(client, kKeyIsEmpty, std::to_string(client.next_key - (is_empty ? 0 : 1)));
}

bool BlockedClients::Offers::check_key(Id id, Client& client, const QueueName& name, std::size_t index) {
  const HashedKey key = blocked_.store_.hash(name.key.name, name.key.database);
  const bool is_open = shard_.placement().ownership().owns(key.slot) && !shard_.locks().is_closed(key.slot);
  const Place place = is_open ? blocked_.store_.find(key, shard_.log_time(), Use::kInspect) : Place();
  if (!is_open || (place && place.entry->type() != awaited_type(name.kind))) {
    send_event(client, kKeyIsLeftOut, std::to_string(index));
    return true;
  }
  if (!queues_.join(id, name)) return true;
  client.key_indexes.push_back(index);
  if (!place) return true;
  blocked_.serve_queue(name);
  if (queues_.is_woken(id)) return false;
  // A client for which an element is reserved may never pop it. That matters only if too few other clients
  // are waiting for the reserved elements.
  const auto claims = claims_by_queue_.find(name);
  if (claims == claims_by_queue_.end() || queues_.waiting(name).size() > claims->second.count) return true;
  claims->second.awaiting_first_answer.push_back(id);
  return false;
}

void BlockedClients::Offers::check_later_keys(Id id) {
  const Client& client = clients_.at(id);
  if (!client.owes_first_answer || queues_.is_woken(id)) return;
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(client.arguments, args));
  check_keys(id, unwrap_waiting(command_row(CommandId::kOffer), args));
}

// While the client was woken for a locked key, it may have missed elements of its other keys.
void BlockedClients::Offers::serve_unlocked_keys(Id id) {
  for (const QueueName& name : queues_.queues_of(id)) {
    if (!shard_.locks().is_closed(slot_of(name.key.name, name.key.database))) blocked_.serve_queue(name);
  }
  check_later_keys(id);
}

void BlockedClients::Offers::offer_chosen_key(Id id) {
  const Client& client = clients_.at(id);
  const std::size_t index = client.key_indexes[queues_.chosen(id)];
  queues_.keep_only_chosen(id);
  const bool has_seen_lock = id < first_id_after_locks_ || shard_.locks().is_active();
  send_event(client, has_seen_lock ? kKeyIsOffered : kKeyIsOfferedWithoutLocks, std::to_string(index));
}

bool BlockedClients::Offers::owns_queues_of(Id id) const {
  return std::ranges::all_of(queues_.queues_of(id), [this](const QueueName& name) {
    return shard_.placement().ownership().owns(slot_of(name.key.name, name.key.database));
  });
}

}  // namespace ringhold
