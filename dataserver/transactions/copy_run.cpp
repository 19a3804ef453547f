#include "dataserver/transactions/copy_run.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/command/effects.h"
#include "common/command/wait_time.h"
#include "common/resp/reply_parser.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

namespace {

// The copies need not grow by more than any of their owners could take.
std::uint64_t room_for_writes(std::span<const StepAnswer> grants) {
  const std::uint64_t most = std::ranges::max_element(grants, {}, &StepAnswer::room_bytes)->room_bytes;
  return std::min<std::uint64_t>(most, limits::kCopyBytesMax);
}

// LMPOP, BZPOPMIN and their kin.
bool pops_from_one_of_several(const CommandRow& row) {
  return (row.group == CommandGroup::kList || row.group == CommandGroup::kSortedSet) &&
         row.keys.second_flags == 0 && (row.keys.flags & kKeyDelete) != 0;
}

// Precondition: the command's keys follow each other.
std::vector<std::string_view> with_only_key(const CommandRow& row, CommandArguments args,
                                            std::string_view key) {
  std::vector<std::uint32_t> keys;
  INVARIANT(key_positions(row, args, keys).ok());
  std::vector<std::string_view> one(args.begin(), args.begin() + keys.front());
  one.push_back(key);
  one.insert(one.end(), args.begin() + keys.back() + 1, args.end());
  if (row.keys.numkeys_at > 0) one[static_cast<std::size_t>(row.keys.numkeys_at)] = "1";
  return one;
}

}  // namespace

void ShareWrites::add_command(CommandArguments args) {
  writer.add_command(args);
  needs.add(*find_command_row(args), args);
}

CopyRun::CopyRun(const Means& means, const TransactionPlan& plan, std::span<const StepAnswer> grants,
                 std::span<ShareWrites> writes)
    : means_(means), store_(means.scratch), plan_(plan), grants_(grants), writes_(writes) {
  for (const TransactionPlan::Share& share : plan.shares)
    keys_.insert(share.copied.begin(), share.copied.end());
  const auto [first, last] = std::ranges::minmax_element(grants, {}, &StepAnswer::lock_time);
  earliest_ = first->lock_time;
  has_skew_ = last->lock_time - earliest_ > limits::kLockTimesApartMax.count();
}

CopyRun::~CopyRun() {
  store_.set_event_queue(nullptr);
  store_.stop_observing(*this);
  for (const std::string_view key : keys_) store_.drop_slot(slot_of(key));
  while (store_.free_slice(limits::kFreeSliceEntries)) {
  }
}

Result<void> CopyRun::load_copies() {
  for (const StepAnswer& grant : grants_) {
    if (const Result<void> loaded = unpack_keys(grant.copies, store_, grant.lock_time); !loaded)
      return Error{"ERR a shard has sent copies that cannot be read: " + loaded.error().message};
  }
  ceiling_ = store_.live_bytes() + room_for_writes(grants_);
  return {};
}

Result<std::string> CopyRun::execute(RespVersion resp, std::vector<SentMessage>& messages) {
  if (const Result<void> loaded = load_copies(); !loaded) return loaded.error();
  store_.set_event_queue(this);
  store_.observe(*this, kChanges | kEvents);
  BareTransaction commands(plan_.caller);
  for (const TransactionPlan::Command& command : plan_.commands) {
    if (command.runs_at_home) commands.add(command.args);
  }
  CommandWrites writes(0);
  writes.copies = this;
  writes.can_undo = [] { return true; };
  ByteBuffer replies;
  ReplyWriter reply(replies, resp);
  CommandContext context{.args = commands.arguments(),
                         .reply = reply,
                         .store = store_,
                         .now = earliest_,
                         .seed = Seed(means_.rng),
                         .clustered = true,
                         .scripts = means_.scripts,
                         .functions = means_.functions,
                         .writes = &writes,
                         .messages = &messages,
                         .bounds = {.memory_ceiling = ceiling_}};
  run_handler(command_row(CommandId::kTransact), context);
  if (writes.is_cancelled()) return Error{writes.error()};
  if (!error_.empty()) return Error{error_};
  return std::string(replies.view());
}

void CopyRun::run(const CommandRow& row, CommandContext& context) {
  if (!error_.empty()) return context.reply.error(error_);
  std::vector<std::uint32_t> keys;
  if (!key_positions(row, context.args, keys)) keys.clear();
  const CommandArguments args = context.args;
  UnixMs now = keys.empty() ? earliest_ : std::numeric_limits<UnixMs>::max();
  std::uint64_t value_bytes_max = limits::kStringBytesMax;
  for (const std::uint32_t at : keys) {
    const StepAnswer& grant = grants_[plan_.share_of(args[at])];
    now = std::min(now, grant.lock_time);
    value_bytes_max = std::min(value_bytes_max, grant.value_bytes_max);
  }
  store_.set_value_bytes_max(value_bytes_max);
  context.now = now;
  context.seed = Seed(static_cast<Rng&>(*this));
  changed_.clear();
  events_.clear();
  has_picked_ = false;
  const std::size_t start = context.reply.out().size();
  const std::uint64_t changes = store_.changes() - store_.stats().expired;
  run_handler(row, context);
  const std::string_view reply = context.reply.out().view().substr(start);
  if (!row.is_read_only() && !keys.empty() && store_.changes() - store_.stats().expired != changes) {
    const auto is_first_key = [&](std::uint32_t at) { return args[at] == args[keys.front()]; };
    const bool has_one_key = std::ranges::all_of(keys, is_first_key);
    has_one_key && !has_picked_ ? writes_of(args[keys.front()]).add_command(args)
                                : record(row, args, reply, has_one_key);
  }
  // However a value gets to its shard, that must be able to hold it.
  for (const auto& [key, bytes_before] : changed_) {
    const Entry* entry = store_.peek(store_.hash(key));
    if (entry != nullptr && !broken(Bug::kValueAboveLevel))
      writes_of(key).needs.raise_level(level_of_value(*entry));
  }
  check_bounds(reply);
}

void CopyRun::record(const CommandRow& row, CommandArguments args, std::string_view reply, bool has_one_key) {
  if (has_one_key || reply.starts_with('-')) return record_values(row, args);
  if (row.routing == Routing::kSplit) {
    for (const auto& one : split_by_key(row, args)) writes_of(one[1]).add_command(one);
    return;
  }
  if (pops_from_one_of_several(row) && changed_.size() == 1) {
    const std::string& key = changed_.begin()->first;
    return writes_of(key).add_command(with_only_key(row, args, key));
  }
  const Result<ReplyValue> moved = row.group == CommandGroup::kList ? decode_reply(reply) : ReplyValue();
  const auto halves = halves_of_move(row, args, moved ? std::string_view(moved->text) : "");
  if (halves.empty() || !moved || is_nothing(reply) || reply == ":0\r\n") return record_values(row, args);
  for (const std::vector<std::string_view>& half : halves) writes_of(half[1]).add_command(half);
}

void CopyRun::record_values(const CommandRow& row, CommandArguments args) {
  const bool needs_room = effects_of(row, args).needs_room;
  for (const auto& [key, bytes_before] : changed_) {
    const Entry* entry = store_.peek(store_.hash(key));
    const bool has_deadlines = entry != nullptr && (entry->has_deadline() || entry->has_field_deadlines());
    if (has_skew_ && has_deadlines)
      fail(
          "ERR the clocks of these keys' shards are too far apart to hand on a time to live; nothing was "
          "written");
    ShareWrites& writes = writes_of(key);
    writes.writer.add_value(key, entry, earliest_);
    writes.needs.needs_room = writes.needs.needs_room || (needs_room && entry != nullptr);
    writes.value_growth += static_cast<std::int64_t>((entry == nullptr ? 0 : entry->bytes()) - bytes_before);
  }
  for (const Event& event : events_) {
    ShareWriter& writer = writes_of(event.key).writer;
    event.of_store == KeyEvent::kNone ? writer.add_event(event.name, event.which, event.key)
                                      : writer.add_event(event.of_store, event.key);
  }
}

void CopyRun::check_bounds(std::string_view reply) {
  std::size_t bytes = 0;
  for (const ShareWrites& writes : writes_) bytes += writes.writer.bytes();
  if (bytes > outcome_bytes_max()) fail(too_many_writes_error());
  if (!is_out_of_memory(reply) && store_.live_bytes() <= ceiling_) return;
  const bool is_by_owners = room_for_writes(grants_) < limits::kCopyBytesMax;
  fail(is_by_owners ? std::string(no_room_error(*plan_.row)) : too_many_writes_error());
}

std::uint64_t CopyRun::next() {
  has_picked_ = true;
  return means_.rng.next();
}

void CopyRun::before_change(const HashedKey& key) {
  const Entry* entry = store_.peek(key);
  changed_.try_emplace(std::string(key.bytes), entry == nullptr ? 0 : entry->bytes());
}

// The owners report expiries themselves, and have no misses.
void CopyRun::on_event(KeyEvent event, const HashedKey& key) {
  if (is_expiry(event) || event == KeyEvent::kMiss || event == KeyEvent::kNone) return;
  const KeyEventClass which = event == KeyEvent::kNew ? KeyEventClass::kNew : KeyEventClass::kGeneric;
  events_.push_back({event, {}, which, std::string(key.bytes)});
}

void CopyRun::insert(std::string_view name, KeyEventClass which, const HashedKey& key, std::size_t position) {
  events_.insert(events_.begin() + static_cast<std::ptrdiff_t>(position),
                 {KeyEvent::kNone, name, which, std::string(key.bytes)});
}

}  // namespace ringhold
