#include "dataserver/blocking/blocked_clients.h"

#include <algorithm>
#include <iterator>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/command/effects.h"
#include "common/command/envelopes.h"
#include "common/command/error_text.h"
#include "common/command/stream_options.h"
#include "common/command/wait_time.h"
#include "common/session/outcome.h"
#include "dataserver/blocking/offers.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/replica/slot_locks.h"
#include "dataserver/replica/slot_writes.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/zset/zset_view.h"

namespace ringhold {

namespace {

constexpr std::string_view kReplyNotKept =
    "-UNCERTAIN an element was taken for this client, but the reply was lost and is too large to be kept\r\n";

// When a woken client's command is submitted to the log, its tag consists of the client's id and
// Client::round.
constexpr int kRoundBits = 16;
std::uint64_t wakeup_tag(WaitQueues::Id id, std::uint16_t round) {
  return id << kRoundBits | round;
}
WaitQueues::Id client_of(std::uint64_t tag) {
  return tag >> kRoundBits;
}

QueueName queue_for(const CommandRow& row, std::optional<std::string_view> group, NamedKey key) {
  if (row.group == CommandGroup::kList) return {std::move(key), QueueKind::kList, {}};
  if (row.group == CommandGroup::kSortedSet) return {std::move(key), QueueKind::kSortedSet, {}};
  if (!group || row.is_read_only()) return {std::move(key), QueueKind::kStream, {}};
  return {std::move(key), QueueKind::kStreamGroup, std::string(*group)};
}

}  // namespace

BlockedClients::BlockedClients(const World& world, LocalShard& shard, Dispatcher& dispatcher)
    : world_(world),
      shard_(shard),
      store_(shard.store()),
      dispatcher_(dispatcher),
      takes_(world),
      offers_(std::make_unique<Offers>(*this)),
      idle_timer_(world.scheduler.make_timer([this] { wake_for_idle_entries(); })) {}

BlockedClients::~BlockedClients() {
  store_.stop_observing(*this);
}

void BlockedClients::observe_store() {
  store_.observe(*this, (queues_.empty() ? Topics{} : Topics{kReadyKeys}) |
                            (executing_count_ > 0 ? Topics{kChanges} : Topics{}));
  shard_.observers().commands = queues_.empty() ? nullptr : this;
}

// --- the beginning of a wait ---

void BlockedClients::add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) {
  std::vector<std::string_view> received;
  INVARIANT(decode_arguments(held.encoded, received));
  const WaitingCommand command = unwrap_waiting(*find_command(received).row, received);
  if (command.row == nullptr) {
    outcomes_.push_back({&handler, request, ReplyStatus::kDone, encode_error(kMalformedTurn)});
    return deliver_outcomes_soon();
  }
  const Id id = enqueue(command, held, handler, request);
  Client& client = clients_.at(id);
  const CommandRow& row = *command.row;
  client.is_one_shot = command.is_take_turn || command.offer == OfferMode::kLook;
  client.owes_first_answer = command.offer.has_value();
  client.is_unannounced = held.is_unannounced;
  client.no_touch = held.no_touch;
  if (command.is_take_turn) {
    queues_.wake(id);
  } else if (command.offer && row.is_write()) {
    record_read_attempt(store_, command, held.database, shard_.log_time());
    offers_->begin(id, command);
  } else {
    client.runs_as_sent = queues_.queues_of(id).empty() || must_follow_own_write(id) || row.is_read_only() ||
                          has_wrong_type(id) || !effects_of(row, command.args).is_valid ||
                          reads_pending_entries(id) ||
                          creates_consumer(store_, command, held.database, shard_.log_time()) ||
                          !error_instead_of_wait(id, row, command.args).empty();
    if (!client.runs_as_sent) record_read_attempt(store_, command, held.database, shard_.log_time());
    if (client.runs_as_sent || may_be_retry(client.stamp) || ms_until_claimable(id) == 0) {
      queues_.wake(id);
    } else {
      announce(client);
      // Existing elements may go to clients that arrived earlier.
      for (const QueueName& name : queues_.queues_of(id)) serve_new_client(name);
    }
  }
  run_wakeups();
}

WaitQueues::Id BlockedClients::enqueue(const WaitingCommand& command, const HeldRequest& held,
                                       HeldRequestHandler& handler, std::uint64_t request) {
  const CommandRow& row = *command.row;
  const std::span<const std::string_view> args = command.args;
  std::vector<std::uint32_t> keys;
  const bool joins_later = command.offer == OfferMode::kShard;
  // An invalid command joins no queue. It is executed unchanged, which produces its error.
  if (joins_later || !key_positions(row, args, keys)) keys.clear();
  const bool may_span_slots = keys.size() > 1 && !command.offer && !held.database.is_whole();
  if (row.keys.second_flags != 0 && !keys.empty()) keys.resize(1);
  const Stamp stamp = command.offer ? Stamp() : held.stamp;
  // The client may retry before its old connection is known to be broken.
  if (const auto old = client_by_session_.find(stamp.session); old != client_by_session_.end()) {
    queues_.is_woken(old->second) ? record_lost_wakeup(clients_.at(old->second).stamp)
                                  : finish(old->second, ReplyStatus::kNotLeader, {});
  }
  ByteBuffer inner;
  if (command.is_take_turn || (command.offer && row.is_read_only())) encode_arguments(inner, args);
  const Id id = next_id_++;
  Client& client = clients_[id] = {&handler,
                                   request,
                                   std::string(inner.empty() ? held.encoded : inner.view()),
                                   held.resp,
                                   held.database,
                                   stamp,
                                   held.sender,
                                   {}};
  if (may_span_slots) client.slots = named_slots(row, args);
  std::vector<QueueName> names;
  std::map<std::string_view, std::size_t> indexes;
  const bool reads_streams = row.group == CommandGroup::kStream && !keys.empty();
  const StreamRead read = reads_streams ? *parse_stream_read(args, ReadingAs::kAny) : StreamRead{};
  for (const std::uint32_t at : keys) {
    const std::size_t index = indexes.emplace(args[at], names.size()).first->second;
    if (index == names.size())
      names.push_back(queue_for(row, read.group, {held.database, std::string(args[at])}));
    if (!reads_streams) continue;
    // A stream may be named several times, with different IDs.
    client.after.resize(names.size(), kLastStreamId);
    client.after[index] = std::min(client.after[index], reads_after(read.ids[at - keys.front()]));
  }
  if (read.claims_idle_ms && row.is_write()) {
    min_idle_times_[id] = *read.claims_idle_ms;
    idle_timer_->start(std::chrono::milliseconds(1));
  }
  client_by_request_[{&handler, request}] = id;
  if (stamp.session != 0) client_by_session_[stamp.session] = id;
  joins_later ? queues_.add_chooser(id, held.since) : queues_.add(id, held.since, std::move(names));
  observe_store();
  return id;
}

// Returns true if the command should follow the client's previous write through the log, because the store
// does not show that write yet. This is not done if the command would overtake other waiting clients.
bool BlockedClients::must_follow_own_write(Id id) {
  if (broken("timeout-before-look")) return false;
  const auto is_written = [&](const QueueName& name) {
    return shard_.follows_write(clients_.at(id).sender, slot_of(name.key.name, name.key.database));
  };
  const auto is_first = [this](const QueueName& name) { return queues_.waiting(name).size() == 1; };
  const std::vector<QueueName>& names = queues_.queues_of(id);
  return std::any_of(names.begin(), names.end(), is_written) &&
         std::all_of(names.begin(), names.end(), is_first);
}

// A key of another type is an error if it comes before the first key with an element.
bool BlockedClients::has_wrong_type(Id id) {
  const UnixMs now = shard_.log_time();
  const std::vector<QueueName>& names = queues_.queues_of(id);
  return std::any_of(names.begin(), names.end(), [&](const QueueName& name) {
    const Place place = store_.find(store_.hash(name.key.name, name.key.database), now, Use::kInspect);
    return place && place.entry->type() != awaited_type(name.kind);
  });
}

// Returns true if an XREADGROUP asks for the consumer's pending entries. Those are returned immediately, and
// count as delivered again.
bool BlockedClients::reads_pending_entries(Id id) const {
  return std::ranges::any_of(clients_.at(id).after,
                             [](const StreamId& after) { return after != kLastStreamId; });
}

std::string BlockedClients::error_instead_of_wait(Id id, const CommandRow& row,
                                                  std::span<const std::string_view> args) {
  const Database database = clients_.at(id).database;
  const ShardLoader& loader = shard_.state().loader();
  if (const std::string_view why = loader.restricts() ? loader.refusal(row, database) : ""; !why.empty())
    return std::string(why);
  const std::vector<QueueName>& names = queues_.queues_of(id);
  for (const QueueName& name : names) {
    if (name.kind != QueueKind::kStreamGroup) continue;
    if (!group_backlog(store_, store_.hash(name.key.name, database), name.group, shard_.log_time())
             .error.empty())
      return no_group_to_read_error(name.key.name, name.group);
  }
  const auto has_elements = [this](const QueueName& name) { return count_elements(name) > 0; };
  if (std::ranges::any_of(names, has_elements) || shard_.memory().has_room(row, args, database)) return {};
  return std::string(no_room_error(row));
}

// A retry is executed at once. It follows the earlier execution in the log and has the same stamp, so it gets
// the same reply.
bool BlockedClients::may_be_retry(const Stamp& stamp) {
  if (stamp.session == 0) return false;
  if (!shard_.deduplicates()) return takes_.reply_to(stamp).has_value();
  return lost_wakeups_.contains({stamp.session, stamp.sequence}) || shard_.state().records().has(stamp);
}

bool BlockedClients::may_have_taken(const Stamp& stamp) {
  const auto old = client_by_session_.find(stamp.session);
  return may_be_retry(stamp) || (old != client_by_session_.end() && queues_.is_woken(old->second) &&
                                 clients_.at(old->second).stamp.sequence == stamp.sequence);
}

void BlockedClients::announce(Client& client) {
  if (!std::exchange(client.is_unannounced, false)) return;
  outcomes_.push_back({client.handler, client.request, ReplyStatus::kWaits, {}});
  deliver_outcomes_soon();
}

// Records that a pop is in flight whose result this server will not deliver to the client.
void BlockedClients::record_lost_wakeup(const Stamp& stamp) {
  if (stamp.session == 0 || broken("pending-turn-overlooked")) return;
  const MonoTime now = world_.clock.turn_time();
  for (; !lost_wakeups_by_age_.empty() && now - lost_wakeups_by_age_.front().first > limits::kTurnKnownFor;
       lost_wakeups_by_age_.pop_front())
    lost_wakeups_.erase(lost_wakeups_.find(lost_wakeups_by_age_.front().second));
  lost_wakeups_by_age_.emplace_back(now, *lost_wakeups_.emplace(stamp.session, stamp.sequence));
}

// --- whom to wake ---

void BlockedClients::on_ready(const HashedKey& key) {
  NamedKey name{database_of(key.slot), std::string(key.bytes)};
  if (!queues_.has_key(name)) return;
  incoming_entries_.erase(name);
  ready_keys_.push_back(std::move(name));
  // on_executed() is called after each command of a cache, but keys also expire and are evicted outside
  // commands.
  if (std::exchange(is_serve_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_serve_scheduled_ = false;
    if (!shard_.is_paused() && !shard_.is_running_ahead()) serve_ready_keys();
  }));
}

// A key loses its expiry time when its last element is removed. Remember the expiry that the wake-up saw, in
// case the element is put back.
void BlockedClients::before_change(const HashedKey& key) {
  const Entry* entry = store_.peek(key);
  if (entry != nullptr && entry->type() != ValueType::kList && entry->type() != ValueType::kZset) return;
  const bool expires = entry != nullptr && entry->has_deadline();
  if (!expires && expiries_before_pop_.empty()) return;
  const NamedKey name{database_of(key.slot), std::string(key.bytes)};
  expires&& queues_.has_key(name) ? void(expiries_before_pop_[name] = entry->deadline())
                                  : void(expiries_before_pop_.erase(name));
}

// Wakes XREADGROUP clients whose stream was flushed.
void BlockedClients::on_flush() {
  for (const NamedKey& key : queues_.keys_of(QueueKind::kStreamGroup))
    on_ready(store_.hash(key.name, key.database));
}

std::size_t BlockedClients::count_elements(const QueueName& name) {
  const HashedKey key = store_.hash(name.key.name, name.key.database);
  const UnixMs now = shard_.log_time();
  if (name.kind == QueueKind::kStreamGroup) return group_backlog(store_, key, name.group, now).entries;
  const Place place = store_.find(key, now, Use::kInspect);
  if (!place || place.entry->type() != awaited_type(name.kind)) return 0;
  return name.kind == QueueKind::kList ? lists::size_of(*place.entry) : ZsetView(*place.entry).size();
}

void BlockedClients::serve_ready_keys() {
  is_serving_ready_keys_ = true;
  do {
    for (const NamedKey& key : std::exchange(ready_keys_, {})) {
      for (const QueueName& name : queues_.queues_at(key))
        name.kind == QueueKind::kStreamGroup ? serve_consumer_group(name) : serve_queue(name);
    }
    run_wakeups();
  } while (!ready_keys_.empty());
  offers_->send_delayed_first_answers();
  run_wakeups();
  is_serving_ready_keys_ = false;
}

void BlockedClients::serve_queue(const QueueName& name) {
  if (broken("wakeup-lost") || queues_.waiting(name).empty()) return;
  name.kind == QueueKind::kStream ? serve_stream_readers(name) : queues_.wake_for(name, count_elements(name));
}

// An element may be reserved for a client with keys in several slots, which may never pop it. So a reserved
// element must not make the key look empty to an ordinary client that is first in the queue. That client
// cannot wait for the reservation to end, because it may time out at any moment.
void BlockedClients::serve_new_client(const QueueName& name) {
  const std::size_t claims = offers_->claims_on(name);
  if (claims == 0 || queues_.waiting(name).size() != 1) return serve_queue(name);
  if (const std::size_t elements = count_elements(name); elements > 0)
    queues_.wake_for(name, elements + claims);
}

// Wakes each XREAD client for which the stream has new entries.
void BlockedClients::serve_stream_readers(const QueueName& name) {
  const HashedKey key = store_.hash(name.key.name, name.key.database);
  std::vector<Id> readers;
  for (const auto& [place, at] : queues_.waiting(name)) {
    const Id id = place.second;
    if (entries_after(store_, key, clients_.at(id).after[at], shard_.log_time()) > 0) readers.push_back(id);
  }
  for (const Id id : readers) {
    clients_.at(id).runs_as_sent = true;
    queues_.wake(id);
  }
}

// If the group or its stream is gone, all of its clients get an error.
void BlockedClients::serve_consumer_group(const QueueName& name) {
  const HashedKey key = store_.hash(name.key.name, name.key.database);
  const GroupBacklog backlog = group_backlog(store_, key, name.group, shard_.log_time());
  const std::string_view error = backlog.error;
  if (backlog.has_released && !min_idle_times_.empty()) idle_timer_->start(std::chrono::milliseconds(0));
  if (error.empty()) return serve_queue(name);
  // A server that has stopped leading may hold writes that it is about to roll back, so the clients try again.
  const bool leads = shard_.leads();
  while (!queues_.waiting(name).empty()) {
    const Id id = queues_.waiting(name).begin()->first.second;
    leads ? finish(id, ReplyStatus::kDone, encode_error(error)) : finish(id, ReplyStatus::kNotLeader, {});
  }
}

std::optional<std::int64_t> BlockedClients::ms_until_claimable(Id id) {
  const auto idle = min_idle_times_.find(id);
  if (idle == min_idle_times_.end()) return std::nullopt;
  std::optional<std::int64_t> soonest;
  for (const QueueName& name : queues_.queues_of(id)) {
    if (const auto left = ms_until_claim(store_, name, idle->second, shard_.log_time()))
      soonest = std::min(*left, soonest.value_or(*left));
  }
  return soonest;
}

// Wakes only one client of a group at a time, because that client may take all entries that are due.
void BlockedClients::wake_for_idle_entries() {
  if (min_idle_times_.empty()) return;
  std::chrono::milliseconds next = limits::kIdleEntriesLookInterval;
  std::set<QueueName> served;
  for (const auto& [id, idle] : min_idle_times_) {
    const auto left = shard_.is_paused() ? std::nullopt : ms_until_claimable(id);
    if (!left) continue;
    next = std::min(next, std::chrono::milliseconds(std::max<std::int64_t>(*left, 1)));
    if (*left == 0 && served.insert(queues_.queues_of(id).front()).second && !queues_.is_woken(id))
      queues_.wake(id);
  }
  idle_timer_->start(next);
  if (!shard_.is_paused()) run_wakeups();
}

void BlockedClients::wake_for_pushes_of(const CommandRow& row, std::span<const std::string_view> args,
                                        Database database) {
  if (broken("wakeup-lost")) return;
  const auto wake_for_key = [this, database](std::string_view key, std::size_t count) {
    for (const QueueName& name : queues_.queues_at({database, std::string(key)})) {
      // XREAD removes nothing, so its clients need the log only if a later write may remove the entry.
      name.kind == QueueKind::kStream ? void(++incoming_entries_[name.key]) : queues_.wake_first(name, count);
    }
  };
  for_each_command(row, args, [&](const CommandRow& inner, std::span<const std::string_view> words) {
    if (inner.id != CommandId::kXadd || words.size() < 2)
      return for_each_pushed_key(inner, words, wake_for_key);
    // After an XADD, the consumers of a group also need the log only if a later write may remove the entry.
    if (NamedKey key{database, std::string(words[1])}; queues_.has_key(key))
      ++incoming_entries_[std::move(key)];
  });
  run_wakeups();
}

void BlockedClients::wake_readers() {
  for (const auto& [key, entries] : std::exchange(incoming_entries_, {})) {
    for (const QueueName& name : queues_.queues_at(key)) {
      if (name.kind == QueueKind::kStreamGroup) queues_.wake_first(name, entries);
      if (name.kind != QueueKind::kStream) continue;
      for (const auto& [place, at] : queues_.waiting(name)) {
        Client& client = clients_.at(place.second);
        client.runs_as_sent = client.reads_by_log = true;
      }
      queues_.wake_first(name, SIZE_MAX);
    }
  }
  run_wakeups();
}

// --- wake-ups ---

// This is a loop, because serving one client may wake another, for example with BLMOVE.
void BlockedClients::run_wakeups() {
  if (std::exchange(is_running_wakeups_, true)) return;
  // Each reader gets its own copy of a large entry. To bound memory, the remaining wake-ups run after those
  // replies have been delivered.
  while (outcome_bytes_ <= store_.memory_limits().held_replies_bytes_max / 4) {
    const std::optional<Id> id = queues_.next_woken();
    if (!id) break;
    Client& client = clients_.at(*id);
    // Nothing is taken for a client that may be gone.
    if (client.handler == nullptr || !client.handler->is_alive() || !shard_.leads()) {
      finish_wakeup(*id, CommandEnd::kMoved, {});
      continue;
    }
    if (needs_other_slots(client)) {
      const std::vector<QueueName> names = queues_.queues_of(*id);
      queues_.requeue(*id);
      finish(*id, ReplyStatus::kNotOwner, {});
      for (const QueueName& name : names) serve_queue(name);
      continue;
    }
    if (shard_.locks().is_active() && defer_if_locked(*id)) continue;
    if (client.is_offer) {
      offers_->make(*id);
      continue;
    }
    const std::string arguments = client.arguments;
    std::vector<std::string_view> args;
    INVARIANT(decode_arguments(arguments, args));
    if (!std::exchange(client.runs_as_sent, client.runs_as_sent && client.bypasses_lock))
      args.insert(args.begin(),
                  {command_row(CommandId::kTakeTurn).name, queues_.queues_of(*id).front().key.name});
    execute(*id, args);
  }
  is_running_wakeups_ = false;
}

// The log checks only the first key of a wake-up for fences and locks.
bool BlockedClients::needs_other_slots(const Client& client) const {
  if (client.slots.size() < 2 || !shard_.placement().is_sharded(client.database)) return false;
  const auto is_locked = [this](Slot slot) { return shard_.locks().is_closed(slot); };
  return !shard_.accepts_all_keys() ||
         (shard_.locks().is_active() && std::ranges::any_of(client.slots, is_locked));
}

bool BlockedClients::defer_if_locked(Id id) {
  if (queues_.queues_of(id).empty()) return false;
  const NamedKey& key = queues_.queues_of(id)[queues_.chosen(id)].key;
  const Slot slot = slot_of(key.name, key.database);
  if (!shard_.locks().is_closed(slot) || broken("wakeup-under-lock")) return false;
  Client& client = clients_.at(id);
  // The log checks for a recorded reply before it checks for locks. If there is no such reply, it refuses the
  // wake-up.
  client.bypasses_lock =
      !client.found_no_recorded_reply && may_be_retry(client.stamp) && !broken("retry-put-off");
  if (client.bypasses_lock) return false;
  queues_.requeue(id);
  for (const QueueName& name : queues_.queues_of(id)) deferred_by_lock_[slot].keys.insert(name.key);
  if (client.is_cancelled) {
    finish(id, ReplyStatus::kDone, timeout_reply(client.resp));
    return true;
  }
  announce(client);
  deferred_by_lock_[slot].clients.insert(id);
  if (client.is_shard_offer) offers_->serve_unlocked_keys(id);
  return true;
}

void BlockedClients::on_unlocked() {
  offers_->on_unlocked();
  for (auto next = deferred_by_lock_.begin(); next != deferred_by_lock_.end();) {
    if (shard_.locks().is_closed(next->first)) {
      ++next;
      continue;
    }
    // Mark the keys as ready again, so that the client that has waited longest gets the elements.
    std::ranges::copy(next->second.keys, std::back_inserter(ready_keys_));
    for (const Id id : next->second.clients) {
      if (!clients_.contains(id)) continue;
      const Client& client = clients_.at(id);
      if (!queues_.is_woken(id) && (client.runs_as_sent || client.is_one_shot || may_be_retry(client.stamp)))
        queues_.wake(id);
    }
    next = deferred_by_lock_.erase(next);
  }
  on_executed();
}

void BlockedClients::execute(Id id, const std::vector<std::string_view>& args) {
  Client& client = clients_.at(id);
  if (const auto kept = takes_.reply_to(client.stamp))
    return finish_wakeup(id, kept->empty() ? CommandEnd::kTooLate : CommandEnd::kDone, std::string(*kept));
  client.wakeup = takes_.next_number();
  if (++executing_count_ == 1) observe_store();
  const CommandRow& row = *find_command(args).row;
  const Database database = client.database;
  Call call{.row = &row,
            .args = args,
            .database = database,
            .resp = client.resp,
            .no_touch = client.no_touch,
            .sender = client.sender};
  if (const Result<void> found = dispatcher_.find_keys(call); !found)
    return finish_wakeup(id, CommandEnd::kDone, encode_error(found.error().message));
  if (!client.reads_by_log && dispatcher_.may_run_now(call)) {
    ByteBuffer reply;
    ReplyWriter writer(reply, client.resp);
    dispatcher_.execute(call, writer, {});
    return finish_wakeup(id, CommandEnd::kDone, reply.view());
  }
  Stamp stamp = client.stamp;
  // The client can retry for the result until this deadline.
  stamp.deadline = shard_.log_time() + std::chrono::milliseconds(limits::kTurnKnownFor).count();
  call.stamp = &stamp;
  // The element is already in the store, for example after a transaction across shards. All reads of the slot
  // must follow this wake-up, so that none sees the element.
  if (is_serving_ready_keys_ && !row.is_read_only() && !shard_.is_running_ahead()) call.sender = kAllSenders;
  dispatcher_.submit_wakeup(call, *this, wakeup_tag(id, client.round));
  wake_for_pushes_of(row, args, database);
}

void BlockedClients::record_take(Id id, std::string_view reply) {
  const Stamp& stamp = clients_.at(id).stamp;
  if (stamp.session == 0 || is_nothing(reply) || reply.starts_with('-')) return;
  RecentTakes::Expiries expiries;
  for (const QueueName& name : queues_.queues_of(id)) {
    if (const auto found = expiries_before_pop_.find(name.key); found != expiries_before_pop_.end())
      expiries.emplace_back(RecentTakes::hash_of(name.key.name), found->second);
  }
  takes_.add(stamp, clients_.at(id).wakeup, std::move(expiries),
             shard_.deduplicates() ? std::string_view() : reply);
}

void BlockedClients::on_ran_ahead(std::uint64_t tag, std::string_view reply) {
  const Id id = client_of(tag);
  // The taken elements have left the store, so elements that are added later in the same batch are for other
  // clients.
  if (!is_nothing(reply)) return queues_.release_claims(id);
  Client& client = clients_.at(id);
  if (client.handler == nullptr || client.is_cancelled || client.is_one_shot || client.is_unannounced ||
      client.bypasses_lock || client.reads_by_log)
    return;
  // The client waits again at once, because a later script of the same batch may push an element for it.
  ++client.round;
  end_execution(client);
  queues_.requeue(id);
}

void BlockedClients::end_execution(Client& client) {
  if (std::exchange(client.wakeup, 0) == 0 || --executing_count_ > 0) return;
  expiries_before_pop_.clear();
  observe_store();
}

// The result of an earlier execution of the command is ignored, because on_ran_ahead() has already seen that
// it pops nothing.
void BlockedClients::on_end(std::uint64_t tag, CommandEnd end, std::string_view text,
                            const Stamp& /*stamp*/) {
  const auto found = clients_.find(client_of(tag));
  if (found != clients_.end() && tag == wakeup_tag(found->first, found->second.round))
    finish_wakeup(found->first, end, text);
}

void BlockedClients::finish_wakeup(Id id, CommandEnd end, std::string_view text) {
  Client& client = clients_.at(id);
  // The XADD may have failed, or the log may have had no room for the reply. Treat this as an empty result,
  // so that the store is checked again.
  if (std::exchange(client.reads_by_log, false) && text.starts_with('-')) text = timeout_reply(client.resp);
  if (end == CommandEnd::kDone && client.wakeup != 0) record_take(id, text);
  end_execution(client);
  const std::vector<QueueName> names = queues_.queues_of(id);
  queues_.requeue(id);
  if (std::exchange(client.bypasses_lock, false)) {
    client.found_no_recorded_reply = end == CommandEnd::kDone && text == encode_error(kSlotIsLocked);
    if (client.found_no_recorded_reply) {
      queues_.wake(id);
      return run_wakeups();
    }
    client.runs_as_sent = false;
  }
  if (end == CommandEnd::kUnknown) record_lost_wakeup(client.stamp);
  if (end == CommandEnd::kTooLate) {
    finish(id, ReplyStatus::kDone, kReplyNotKept);
  } else if (end != CommandEnd::kDone) {
    finish(id, ReplyStatus::kNotLeader, {});
  } else if (!is_nothing(text)) {
    finish(id, ReplyStatus::kDone, text);
  } else if (client.handler == nullptr || client.is_cancelled || client.is_one_shot) {
    finish(id, ReplyStatus::kDone, timeout_reply(client.resp));
  } else {
    announce(client);
    offers_->report_empty(id);
  }
  // Elements may be left for the next clients.
  for (const QueueName& name : names) serve_queue(name);
  run_wakeups();
}

// --- the end of a wait ---

void BlockedClients::cancel(HeldRequestHandler& handler, std::uint64_t request) {
  const auto found = client_by_request_.find({&handler, request});
  if (found == client_by_request_.end() || broken("popped-for-the-gone")) return;
  Client& client = clients_.at(found->second);
  client.is_cancelled = true;
  if (!has_pop_in_progress(found->second))
    finish(found->second, ReplyStatus::kDone, timeout_reply(client.resp));
}

std::size_t BlockedClients::send_back(const HeldRequestHandler& handler) {
  std::size_t woken = 0;
  for (auto next = client_by_request_.lower_bound({&handler, 0});
       next != client_by_request_.end() && next->first.first == &handler;) {
    const Id id = (next++)->second;
    if (has_pop_in_progress(id)) {
      ++woken;
    } else {
      finish(id, ReplyStatus::kNotLeader, {});
    }
  }
  return woken;
}

std::size_t BlockedClients::release(const HeldRequestHandler& handler) {
  const std::size_t woken = send_back(handler);
  const auto is_own = [&handler](const Outcome& outcome) { return outcome.handler == &handler; };
  std::erase_if(outcomes_, [&](const Outcome& outcome) {
    return is_own(outcome) && outcome.status != ReplyStatus::kDone;
  });
  return woken + static_cast<std::size_t>(std::count_if(outcomes_.begin(), outcomes_.end(), is_own));
}

void BlockedClients::forget(HeldRequestHandler& handler) {
  release(handler);
  for (auto next = client_by_request_.lower_bound({&handler, 0});
       next != client_by_request_.end() && next->first.first == &handler;
       next = client_by_request_.erase(next)) {
    Client& woken = clients_.at(next->second);
    woken.handler = nullptr;
    record_lost_wakeup(woken.stamp);
  }
  std::erase_if(outcomes_, [&handler](const Outcome& outcome) { return outcome.handler == &handler; });
}

void BlockedClients::on_ownership_changed() {
  if (clients_.empty() || broken("waiter-left-behind") || std::exchange(is_ownership_check_scheduled_, true))
    return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_ownership_check_scheduled_ = false;
    send_back_unserved_clients();
  }));
}

// Sends back the blocked commands whose keys this server no longer serves. A client whose command is already
// being executed gets the outcome of that execution instead.
void BlockedClients::send_back_unserved_clients() {
  const bool leads = shard_.leads();
  for (auto next = clients_.begin(); next != clients_.end();) {
    const auto& [id, client] = *next++;
    if (has_pop_in_progress(id)) continue;
    if (leads && client.is_shard_offer) {
      // The sender then divides the keys among the shards again.
      if (!offers_->owns_queues_of(id)) finish(id, ReplyStatus::kDone, timeout_reply(client.resp));
      continue;
    }
    std::vector<std::string_view> args;
    INVARIANT(decode_arguments(client.arguments, args));
    Call call{.row = find_command(args).row, .args = args, .database = client.database};
    if (!leads || needs_other_slots(client) ||
        (dispatcher_.find_keys(call) && !shard_.placement().owns(call)))
      finish(id, leads ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader, {});
  }
}

// Precondition: !has_pop_in_progress(id)
void BlockedClients::finish(Id id, ReplyStatus status, std::string_view reply) {
  const Client client = std::move(clients_.extract(id).mapped());
  if (client.has_claim) offers_->end_claim(id);
  const bool has_key_records = !expiries_before_pop_.empty() || !incoming_entries_.empty();
  const std::vector<QueueName> names = has_key_records ? queues_.queues_of(id) : std::vector<QueueName>();
  queues_.remove(id);
  for (const QueueName& name : names) {
    if (queues_.has_key(name.key)) continue;
    expiries_before_pop_.erase(name.key);
    incoming_entries_.erase(name.key);
  }
  min_idle_times_.erase(id);
  if (client.handler != nullptr) {
    client_by_request_.erase({client.handler, client.request});
    outcomes_.push_back({client.handler, client.request, status, std::string(reply)});
    outcome_bytes_ += reply.size();
    deliver_outcomes_soon();
  }
  if (const auto session = client_by_session_.find(client.stamp.session);
      session != client_by_session_.end() && session->second == id)
    client_by_session_.erase(session);
  observe_store();
}

void BlockedClients::deliver_outcomes_soon() {
  if (outcomes_.size() > 1) return;
  world_.scheduler.defer([this, life = guard_.watch()] {
    // A handler may add requests, close its connection or end the server.
    while (!life.expired() && !outcomes_.empty()) {
      const Outcome outcome = std::move(outcomes_.front());
      outcomes_.pop_front();
      if (!outcome.event.empty()) {
        outcome.handler->on_message({outcome.request}, outcome.event, outcome.reply);
      } else if (outcome.status == ReplyStatus::kWaits) {
        outcome.handler->on_waiting(outcome.request);
      } else {
        outcome.handler->on_wait_ended(outcome.request, outcome.status, outcome.reply);
      }
    }
    if (life.expired()) return;
    outcome_bytes_ = 0;
    if (!shard_.is_paused()) run_wakeups();
  });
}

}  // namespace ringhold
