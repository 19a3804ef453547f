#include "common/session/transaction.h"

#include <algorithm>
#include <bitset>
#include <set>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/key_reach.h"
#include "common/command/lookup_error.h"
#include "common/command/scatter_traits.h"
#include "common/process/client_names.h"
#include "common/session/subscriber.h"

namespace ringhold {

namespace {

constexpr std::string_view kNotAllowed = "ERR Command not allowed inside a transaction";

constexpr std::string_view kTransactionTooLarge = "ERR the transaction is too large: split it";
constexpr std::string_view kTransactionBeyondBuffers =
    "ERR the transaction is too large: split it, or raise --buffer-memory";

constexpr std::string_view kOtherDatabase =
    "ERR a transaction uses the keys of one database, watched ones included: others may be on other shards";

constexpr std::string_view kOutOfOrder =
    "ERR an earlier command about the connection or the server would take effect after this one: send it "
    "before MULTI";

bool has_keys(const CommandRow& row) {
  return row.routing == Routing::kKeys || row.routing == Routing::kSplit;
}

bool is_about_scripts(const CommandRow& row) {
  return row.group == CommandGroup::kScripting && row.routing == Routing::kScatter && !row.is_write();
}

// What a shard, too, answers without looking at a key.
bool needs_no_key(const CommandRow& row) {
  return row.id == CommandId::kPing || row.id == CommandId::kEcho || row.id == CommandId::kTime ||
         row.id == CommandId::kUnwatch || is_message(row);
}

bool suits_session(const CommandRow& row, Transaction::Args args) {
  switch (row.id) {
    case CommandId::kClientReply:
    case CommandId::kClientStamp:
    case CommandId::kClientTracking:
    case CommandId::kHello:
    case CommandId::kMonitor:
      return false;  // it would have to change how the commands behind it are executed or answered
    case CommandId::kSubscribe:
    case CommandId::kPsubscribe:
    case CommandId::kSsubscribe:
    case CommandId::kUnsubscribe:
    case CommandId::kPunsubscribe:
    case CommandId::kSunsubscribe:
      return args.size() == 2;  // else it has several replies, or perhaps none
    default:
      break;
  }
  if (row.has(kNoMulti) || row.group == CommandGroup::kTransactions) return false;
  return row.has(kPubSub) || !row.is_for_shards();
}

// The sizes up to which values stay packed, and the keyspace notifications.
bool is_setting_for_writes(std::string_view name) {
  const std::string lower = to_lower(name);
  return lower == "notify-keyspace-events" || lower.contains("-max-listpack-") ||
         lower.contains("-max-ziplist-") || lower == "set-max-intset-entries" ||
         lower == "stream-node-max-entries";
}

}  // namespace

Transaction::Reach Transaction::reach_of(const CommandRow& row, Args args) {
  if (row.id == CommandId::kClientNoTouch) return Reach::kAll;
  if (changes_subscriptions(row) || row.id == CommandId::kClientUnblock) return Reach::kWrites;
  for (std::size_t i = 2; row.id == CommandId::kConfigSet && i < args.size(); i += 2) {
    if (is_setting_for_writes(args[i])) return Reach::kWrites;
  }
  return Reach::kNone;
}

// The shard executes its commands in one step, so a command for the session comes either before all of them
// or after. It cannot come before if it changes something that a failed WATCH would have to prevent.
bool Transaction::keep_order(const CommandRow& row, Args args, Place place) {
  if (place == Place::kSession) {
    const Reach reach = reach_of(row, args);
    const bool changes_state = reach != Reach::kNone || row.id == CommandId::kConfigResetstat;
    if (leading_commands_ == commands_.size() &&
        (row.id == CommandId::kInfo || (changes_state && !watches()))) {
      ++leading_commands_;
    } else {
      late_reach_ = std::max(late_reach_, reach);
    }
    return true;
  }
  early_commands_ = leading_commands_;
  const bool is_on_keys = place == Place::kShard;
  if (is_message(row) || (is_on_keys && !row.is_read_only())) {
    is_out_of_order_ = is_out_of_order_ || late_reach_ != Reach::kNone;
  } else if (is_on_keys) {
    is_out_of_order_ = is_out_of_order_ || late_reach_ == Reach::kAll;
  }
  return !is_out_of_order_ || (!is_on_keys && !needs_shard());
}

// None: it is not allowed in a transaction.
std::optional<Transaction::Place> Transaction::place_of(const CommandRow& row, Args args, Database database,
                                                        bool is_sharded) const {
  if (needs_no_key(row)) return Place::kAnywhere;
  if (suits_session(row, args)) return Place::kSession;
  if (broken("queue-sent-one-by-one") && has_keys(row) && !is_script(row)) return Place::kSession;
  const bool is_for_all = row.routing == Routing::kScatter && !row.has(kPubSub) && !is_sharded &&
                          (row.is_read_only() || row.id == CommandId::kFlushdb);
  // Only a transaction in database 0 can lock the keys of other shards.
  const bool locks_all =
      !is_for_one_slot_ && !database.is_whole() && (is_about_all_keys(row) || row.id == CommandId::kFlushall);
  if (has_keys(row) || is_for_all || locks_all || is_about_scripts(row)) return Place::kShard;
  return std::nullopt;
}

std::string Transaction::add(const CommandRow& row, Args args, Database database, bool is_sharded,
                             std::size_t bytes_max) {
  const std::optional<Place> place = place_of(row, args, database, is_sharded);
  if (!place) return std::string(kNotAllowed);
  std::size_t size = bytes_.size();
  for (const std::string_view arg : args) size += arg.size();
  // What the session answers, it answers in one turn.
  if (commands_.size() >= limits::transaction_commands_max ||
      ends_.size() + args.size() > limits::arguments_max ||
      (*place == Place::kSession && session_commands_ >= limits::in_flight_commands_max))
    return std::string(kTransactionTooLarge);
  if (*place == Place::kShard && (!may_watch(database) || used_.value_or(database) != database))
    return std::string(kOtherDatabase);
  std::vector<std::uint32_t> positions;
  // Where the arguments do not say which keys are meant, that is the command's reply: it looks at none.
  if (*place != Place::kShard || !has_keys(row) || !key_positions(row, args, positions)) positions.clear();
  std::size_t key_bytes = key_bytes_;
  for (const std::uint32_t at : positions) {
    key_bytes += args[at].size();
    const std::string_view first = keys_.empty() ? args[positions.front()] : argument(keys_.front());
    if (is_sharded && is_for_one_slot_ && slot_of(args[at], database) != slot_of(first, database))
      return std::string(kCrossSlot);
  }
  if (size + key_bytes > limits::transaction_bytes_max) return std::string(kTransactionTooLarge);
  if (size + key_bytes > bytes_max) return std::string(kTransactionBeyondBuffers);
  if (!keep_order(row, args, *place)) return std::string(kOutOfOrder);
  key_bytes_ = key_bytes;
  if (*place == Place::kShard) {
    used_ = database;
    has_scripts_ = has_scripts_ || is_about_scripts(row) || is_flush(row) || is_script(row);
    // One that only reads may be executed twice.
    changes_ = changes_ || has_scripts_ || !has_keys(row) || row.keys.patterns || !row.is_read_only();
    needs_room_ = needs_room_ || row.has(kDenyOom);
  }
  changes_ = changes_ || is_message(row);  // which must not be heard twice
  if (*place == Place::kSession) ++session_commands_;
  const auto first = static_cast<std::uint32_t>(ends_.size());
  for (const std::uint32_t at : positions) keys_.push_back(first + at);
  for (const std::string_view arg : args) {
    bytes_.append(arg);
    ends_.push_back(static_cast<std::uint32_t>(bytes_.size()));
  }
  commands_.push_back({first, static_cast<std::uint32_t>(args.size()), row.id, *place});
  return {};
}

void Transaction::add_names(ClientNames& names) const {
  names[ClientNames::kWatched].count = watched_.size();
  for (const auto& [key, state] : watched_) {
    if (!names[ClientNames::kWatched].add(watched_in_, key)) break;
  }
}

std::size_t Transaction::held_bytes() const {
  constexpr std::size_t kWatchedKeyBytes = 192;  // its node and its state
  return bytes_.capacity() + (ends_.capacity() + keys_.capacity()) * sizeof(std::uint32_t) +
         commands_.capacity() * sizeof(Command) + all_.capacity() * sizeof(std::string_view) +
         watched_bytes_ + watched_bytes_ / 4 + watched_.size() * kWatchedKeyBytes;
}

std::size_t Transaction::combined_bytes() const {
  constexpr std::size_t kStateBytes = 48;
  return bytes_.size() + key_bytes_ + 2 * watched_bytes_ + watched_.size() * kStateBytes;
}

// A view for each word, in a vector that grows by doubling, and a text for each command's length.
std::size_t Transaction::bytes_to_combine() const {
  const std::size_t words = ends_.size() + keys_.size() + commands_.size() + 3 * watched_.size();
  return words * 3 * sizeof(std::string_view) + commands_.size() * sizeof(std::string);
}

bool Transaction::has_room_to_watch(Args keys) const {
  std::set<std::string_view> added;
  std::size_t bytes = watched_bytes_;
  for (const std::string_view key : keys) {
    if (!watched_.contains(key) && added.insert(key).second) bytes += key.size();
  }
  return watched_.size() + added.size() <= limits::watched_keys_max() && bytes <= limits::kWatchedBytesMax;
}

// As in Redis, a key is watched since the first WATCH that names it.
void Transaction::watch(std::string_view key, std::string_view state, Database database) {
  if (watched_.emplace(key, state).second) watched_bytes_ += key.size();
  watched_in_ = database;
}

bool Transaction::is_for_session(std::size_t index) const {
  const Place place = commands_[index].place;
  return place == Place::kSession || (place == Place::kAnywhere && !needs_shard());
}

std::vector<CommandId> Transaction::ids_for_shard() const {
  std::vector<CommandId> ids;
  ids.reserve(commands_.size());
  for (std::size_t i = 0; i < commands_.size(); ++i) {
    if (!is_for_session(i)) ids.push_back(commands_[i].id);
  }
  return ids;
}

Transaction::Args Transaction::command(std::size_t index) {
  const Command& command = commands_[index];
  all_.clear();
  for (std::uint32_t at = 0; at < command.count; ++at) all_.push_back(argument(command.first + at));
  return all_;
}

std::string_view Transaction::argument(std::size_t index) const {
  const std::size_t from = index == 0 ? 0 : ends_[index - 1];
  return bytes_.view().substr(from, ends_[index] - from);
}

const CommandRow& Transaction::row() const {
  return command_row(has_scripts_  ? CommandId::kTransactScripts
                     : !changes_   ? CommandId::kTransactRo
                     : needs_room_ ? CommandId::kTransact
                                   : CommandId::kTransactFree);
}

std::string_view Transaction::text_of(std::size_t number) {
  return numbers_.emplace_back(std::to_string(number));
}

// Of one that only reads, all: whether time is over for one is asked before. Else one for each slot.
void Transaction::add_keys(Database database) {
  std::bitset<kAllSlots> slots;
  const auto add = [&](std::string_view key) {
    const Slot slot = slot_of(key, database);
    if (changes_ && slots[slot.value]) return;
    slots.set(slot.value);
    all_.push_back(key);
  };
  for (const std::uint32_t key : keys_) add(argument(key));
  for (const auto& [key, state] : watched_) add(key);
  if (all_.size() == 2) all_.emplace_back();  // any key will do
}

Transaction::Args Transaction::arguments(Database database, std::string_view caller) {
  all_.clear();
  numbers_.clear();
  all_.push_back(row().name);
  all_.emplace_back();
  add_keys(database);
  all_[1] = text_of(all_.size() - 2);
  all_.push_back(text_of(watched_.size()));
  for (const auto& [key, state] : watched_) {
    all_.push_back(key);
    all_.push_back(state);
  }
  if (has_scripts_ && !caller.empty()) all_.insert(all_.end(), {"2", kAsUser, caller});
  for (const Command& command : commands_) {
    if (command.place == Place::kSession) continue;
    all_.push_back(text_of(command.count));
    for (std::uint32_t at = 0; at < command.count; ++at) all_.push_back(argument(command.first + at));
  }
  return all_;
}

}  // namespace ringhold
