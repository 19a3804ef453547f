#include "dataserver/transactions/copy_run.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/scatter_traits.h"
#include "common/command/script_names.h"
#include "common/command/wait_time.h"
#include "common/resp/reply_parser.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

namespace {

// Returns how far the copies may grow. There is no point in allowing more than any owner could accept.
std::uint64_t growth_bytes_max(LockGrants grants) {
  const std::uint64_t most = std::ranges::max(grants, {}, &StepAnswer::room_bytes)->room_bytes;
  return std::min<std::uint64_t>(most, limits::kCopyBytesMax);
}

// Returns true for LMPOP, BZPOPMIN and similar commands.
bool pops_from_one_of_several(const CommandRow& row) {
  return (row.group == CommandGroup::kList || row.group == CommandGroup::kSortedSet) &&
         row.keys.second_flags == 0 && (row.keys.flags & kKeyDelete) != 0;
}

// Returns true if the command sets an absolute expiry time. Each shard interprets that time by its own clock,
// as it does for SET. Precondition: `keys` is not empty.
bool has_absolute_expiry(const CommandRow& row, CommandArguments args, std::span<const std::uint32_t> keys) {
  const auto is_date = [](std::string_view word) {
    return equals_ignore_case(word, "exat") || equals_ignore_case(word, "pxat");
  };
  const std::size_t options_at = std::min<std::size_t>(keys.back() + 2, args.size());
  return row.id == CommandId::kMsetex && std::ranges::any_of(args.subspan(options_at), is_date);
}

// Returns the command's arguments with `key` as the only key. Precondition: the command's keys are adjacent.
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
  needs.add_without_bytes(effects_of(*find_command_row(args), args));
}

CopyRun::CopyRun(const Environment& environment, const TransactionPlan& plan, LockGrants grants,
                 std::span<ShareWrites> writes)
    : environment_(environment),
      store_(environment.scratch),
      plan_(plan),
      grants_(grants),
      writes_by_shard_(writes) {
  for (const TransactionPlan::Share& share : plan.shares)
    copied_keys_.insert(share.copied.begin(), share.copied.end());
  if (environment.shards != nullptr) all_keys_.emplace(plan, *environment.shards, store_);
  latest_run_time_ = std::ranges::max(grants, {}, &LockGrant::run_time)->run_time();
}

CopyRun::~CopyRun() {
  store_.set_event_queue(nullptr);
  store_.stop_observing(*this);
  store_.set_level(kOwnLevel);
}

Result<std::string> CopyRun::execute(RespVersion resp, std::vector<SentMessage>& messages) {
  memory_ceiling_ = store_.live_bytes() + growth_bytes_max(grants_);
  store_.set_event_queue(this);
  store_.observe(*this, kChanges | kEvents);
  BareTransaction commands(plan_.caller);
  for (const TransactionPlan::Command& command : plan_.commands) {
    if (command.runs_at_home) commands.add(command.args);
  }
  CommandWrites writes(0, kOwnLevel, store_.memory_limits().script_writes_bytes_max);
  writes.copies = this;
  writes.can_undo = [] { return true; };
  ByteBuffer replies;
  ReplyWriter reply(replies, resp);
  CommandContext context{.args = commands.arguments(),
                         .reply = reply,
                         .store = store_,
                         .now = latest_run_time_,
                         .seed = Seed(environment_.rng),
                         .clustered = true,
                         .scripts = environment_.scripts,
                         .functions = environment_.functions,
                         .writes = &writes,
                         .messages = &messages,
                         .subscribers = environment_.subscribers,
                         .bounds = {.memory_ceiling = memory_ceiling_}};
  if (environment_.microseconds != nullptr)
    context.microseconds = environment_.microseconds->read(context.now);
  run_handler(command_row(CommandId::kTransact), context);
  // The error of a limit on the copies says more than the refusal that it has caused.
  if (writes.is_refused() && error_.empty()) return Error{writes.error_for(is_transaction(*plan_.row))};
  if (writes.is_cancelled() && !writes.is_refused()) return Error{writes.error()};
  if (!error_.empty()) return Error{error_};
  return std::string(replies.view());
}

// The command uses the clock of its first key, which for RENAME and COPY is the source. If the shards' times
// still differ after shifting, the command runs at the earliest time, and sees the copies as their owners
// would.
CopyRun::ClockShifts CopyRun::prepare(const CommandRow& row, std::span<const std::uint32_t> keys,
                                      CommandContext& context) {
  const CommandArguments args = context.args;
  const bool keeps_expiry_times = !keys.empty() && has_absolute_expiry(row, args, keys);
  ClockShifts shifts;
  context.now = latest_run_time_;
  std::uint64_t value_bytes_max = limits::kStringBytesMax;
  ReleaseLevel level = kOwnLevel;
  for (const std::uint32_t at : keys) {
    const LockGrant& first = grant_of(args[keys.front()]);
    const LockGrant& grant = grant_of(args[at]);
    const std::int64_t later_ms =
        &grant == &first || keeps_expiry_times ? 0 : clock_shift_ms(first.clock, grant.clock);
    if (later_ms != 0) shifts[args[at]] = later_ms;
    context.now = std::min(context.now, grant.run_time() - later_ms);
    if (keys.size() > 1)
      store_.find(store_.hash(args[at]), grant.run_time(), Use::kLook);  // Removes expired data.
    value_bytes_max = std::min(value_bytes_max, grant.value_bytes_max);
    level = std::min(level, grant.level);
  }
  store_.set_value_bytes_max(value_bytes_max);
  // An owner that executes the command again must get the same result, so the store uses the owners' level.
  store_.set_level(level);
  return shifts;
}

void CopyRun::shift_times(const ClockShifts& shifts, std::int64_t sign) {
  for (const auto& [key, later_ms] : shifts) {
    if (const Result<void> shifted = shift_times_of(store_, key, sign * later_ms); !shifted)
      fail("ERR a copy cannot be read, and nothing was written: " + shifted.error().message);
    if (const Place place = store_.find(store_.hash(key), 0, Use::kLook))
      place.entry->touch(grant_of(key).run_time());
  }
}

void CopyRun::measure_changes() {
  for (const auto& [key, bytes_before] : previous_sizes_) {
    const Entry* entry = store_.peek(store_.hash(key));
    ShareWrites& writes = writes_of(key);
    writes.growth += static_cast<std::int64_t>((entry == nullptr ? 0 : entry->bytes()) - bytes_before);
    // The owning shard's level must support the value, whether the shard receives a command or the value.
    if (entry != nullptr && !can_hold(grant_of(key).level, needs_of(*entry)))
      writes.needs.raise_level(kOwnLevel);
  }
  for (ShareWrites& writes : writes_by_shard_)
    writes.peak_growth = std::max(writes.peak_growth, writes.growth);
}

void CopyRun::fetch_keys(const CommandRow& row, std::span<const std::uint32_t> keys,
                         CommandContext& context) {
  if (!all_keys_) return;
  const std::uint64_t before = store_.live_bytes();
  if (const Result<void> fetched = all_keys_->fetch_keys_of(row, keys, context); !fetched)
    fail(fetched.error().message);
  memory_ceiling_ += store_.live_bytes() - std::min(before, store_.live_bytes());
  context.bounds.memory_ceiling = memory_ceiling_;
}

void CopyRun::run_on_all_keys(const CommandRow& row, CommandContext& context) {
  INVARIANT(all_keys_.has_value());
  if (!is_flush(row)) {
    if (const Result<void> read = all_keys_->read(row, context); !read) {
      fail(read.error().message);
      context.reply.error(error_);
    }
    return;
  }
  run_handler(row, context);
  if (!is_flush_option(context.args.subspan(1))) return;
  all_keys_->on_flush();
  const std::uint64_t id = environment_.rng.next() | 1U;
  for (ShareWrites& writes : writes_by_shard_) writes.writer.add_flush(row, id);
}

void CopyRun::run(const CommandRow& row, CommandContext& context) {
  std::vector<std::uint32_t> keys;
  if (!key_positions(row, context.args, keys)) keys.clear();
  if (error_.empty()) fetch_keys(row, keys, context);
  if (!error_.empty()) return context.reply.error(error_);
  if (is_about_all_keys(row) || is_flush(row)) return run_on_all_keys(row, context);
  const CommandArguments args = context.args;
  const ClockShifts shifts = prepare(row, keys, context);
  shift_times(shifts, -1);
  context.seed = Seed(static_cast<Rng&>(*this));
  previous_sizes_.clear();
  events_.clear();
  has_used_rng_ = false;
  const std::size_t start = context.reply.out().size();
  const std::uint64_t changes = store_.changes() - store_.stats().expired;
  is_command_running_ = true;
  run_handler(row, context);
  is_command_running_ = false;
  const bool has_changed = store_.changes() - store_.stats().expired != changes;
  measure_changes();
  shift_times(shifts, 1);
  const std::string_view reply = context.reply.out().view().substr(start);
  if (!row.is_read_only() && !keys.empty() && has_changed) {
    const auto is_first_key = [&](std::uint32_t at) { return args[at] == args[keys.front()]; };
    const bool has_one_key = std::ranges::all_of(keys, is_first_key);
    has_one_key && !has_used_rng_ && !row.keys.patterns ? writes_of(args[keys.front()]).add_command(args)
                                                        : record_command(row, args, reply, has_one_key);
  } else if (row.id == CommandId::kXreadgroup && keys.size() == 1 && !reply.starts_with('-')) {
    // The read finds nothing at the stream's shard either, but shows there that its consumer is alive.
    writes_of(args[keys.front()]).add_command(args);
  }
  fail_if_too_large(reply);
}

void CopyRun::record_command(const CommandRow& row, CommandArguments args, std::string_view reply,
                             bool has_one_key) {
  if (has_one_key || reply.starts_with('-')) return record_values(row, args);
  if (row.routing == Routing::kSplit) {
    for (const auto& one : split_by_key(row, args)) writes_of(one[1]).add_command(one);
    return;
  }
  if (pops_from_one_of_several(row) && previous_sizes_.size() == 1) {
    const std::string& key = previous_sizes_.begin()->first;
    return writes_of(key).add_command(with_only_key(row, args, key));
  }
  const Result<ReplyValue> moved = row.group == CommandGroup::kList ? decode_reply(reply) : ReplyValue();
  const auto halves = split_move(row, args, moved ? std::string_view(moved->text) : "");
  if (halves.empty() || !moved || is_nothing(reply) || reply == ":0\r\n") return record_values(row, args);
  for (const std::vector<std::string_view>& half : halves) writes_of(half[1]).add_command(half);
}

void CopyRun::record_values(const CommandRow& row, CommandArguments args) {
  const bool needs_room = effects_of(row, args).needs_room;
  for (const auto& [key, bytes_before] : previous_sizes_) {
    const Entry* entry = store_.peek(store_.hash(key));
    ShareWrites& writes = writes_of(key);
    writes.writer.add_value(key, entry, grant_of(key).run_time());
    writes.needs.needs_room = writes.needs.needs_room || (needs_room && entry != nullptr);
  }
  for (const Event& event : events_) {
    TransactionPartWriter& writer = writes_of(event.key).writer;
    event.store_event == KeyEvent::kNone ? writer.add_event(event.name, event.which, event.key)
                                         : writer.add_event(event.store_event, event.key);
  }
}

void CopyRun::fail_if_too_large(std::string_view reply) {
  std::size_t bytes = 0;
  for (const ShareWrites& writes : writes_by_shard_) bytes += writes.writer.bytes();
  if (bytes > limits::ordinary_command_bytes_max && bytes > plan_.outcome_bytes_max())
    fail(too_many_writes_error(plan_));
  if (!is_out_of_memory(reply) && store_.live_bytes() <= memory_ceiling_) return;
  const bool is_by_owners = growth_bytes_max(grants_) < limits::kCopyBytesMax;
  fail(is_by_owners ? std::string(no_room_error(*plan_.row))
                    : too_many_copies_error({}, limits::kCopyBytesMax));
}

std::uint64_t CopyRun::next() {
  has_used_rng_ = true;
  return environment_.rng.next();
}

void CopyRun::before_change(const HashedKey& key) {
  if (!is_command_running_) return;
  const Entry* entry = store_.peek(key);
  previous_sizes_.try_emplace(std::string(key.bytes), entry == nullptr ? 0 : entry->bytes());
}

// Expiry and miss events are not recorded. The owners report expiries themselves, and they see no misses.
void CopyRun::on_event(KeyEvent event, const HashedKey& key) {
  if (!is_command_running_ || is_expiry(event) || event == KeyEvent::kMiss || event == KeyEvent::kNone)
    return;
  const KeyEventClass which = event == KeyEvent::kNew ? KeyEventClass::kNew : KeyEventClass::kGeneric;
  events_.push_back({event, {}, which, std::string(key.bytes)});
}

void CopyRun::insert(std::string_view name, KeyEventClass which, const HashedKey& key, std::size_t position) {
  events_.insert(events_.begin() + static_cast<std::ptrdiff_t>(position),
                 {KeyEvent::kNone, name, which, std::string(key.bytes)});
}

}  // namespace ringhold
