#include "dataserver/replica/replicated_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/old_levels.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"
#include "common/command/json_options.h"
#include "common/command/wait_time.h"
#include "common/reactor/disk_share.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/handler.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/replica/batch_ahead.h"
#include "dataserver/replica/client_order.h"
#include "dataserver/replica/entry_digest.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/store/keyspace/keys_ahead.h"
#include "dataserver/store/types/set/repeated_members.h"

namespace ringhold {

namespace {

// Only old snapshots have the first format, which lacks the log's level.
constexpr std::uint8_t kStateFormat = 1;
constexpr std::uint8_t kStateFormatWithLevel = 2;
// While slots come or go.
constexpr std::uint8_t kStateFormatWithMoves = 3;
// While keys are watched.
constexpr std::uint8_t kStateFormatWithWatches = 4;
// Added to the format if there are functions, which stand at the end.
constexpr std::uint8_t kStateHasFunctions = 128;
// Likewise, for what follows them: the archive time, a load's job and the claims of archives.
constexpr std::uint8_t kStateHasTransfers = 64;
// Likewise, for the locks and outcomes that stand last.
constexpr std::uint8_t kStateHasLocks = 32;

// The views of a command with millions of arguments take much memory.
constexpr std::size_t kArgumentsKept = 65'536;

constexpr const char* kNonsense = "its state of the shard is invalid";

// The keys of a batch's commands. Of nearly all the first argument is a key; of others it does no harm.
class BatchKeys {
 public:
  explicit BatchKeys(std::string_view payload) : commands_(payload) {}
  bool operator()(ComingKey& key) {
    BatchCommand command;
    if (!commands_.next(command)) return false;
    key = coming_key(first_arguments(command.arguments), command.database);
    return true;
  }

 private:
  BatchReader commands_;
};

// For a state that is only read to be checked.
class NobodyListens final : public ReplyTaker {
 public:
  explicit NobodyListens(Id128 shard) : shard_(shard) {}
  bool is_own(const BatchHead& /*head*/) override { return false; }
  void take(ReplyStatus /*status*/, std::string_view /*reply*/) override {}
  void on_topology(std::string_view /*encoded*/) override {}
  Id128 own_shard() const override { return shard_; }
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& /*why*/) override {}

 private:
  Id128 shard_;
};

// Null if it cannot be read.
TopologyPtr topology_of(std::string_view encoded) {
  Result<Topology> topology = decode_topology(encoded);
  return topology ? std::make_shared<const Topology>(std::move(*topology)) : nullptr;
}

}  // namespace

ReplicatedStore::ReplicatedStore(const World& world, ShardState& state, ReplyTaker& taker, ReleaseLevel known,
                                 const ScriptMeans& scripts)
    : world_(world), state_(state), store_(state.store()), taker_(taker), scripts_(scripts), known_(known) {
  state_.set_level(kFirstLevel);
  store_.keep_due_after(log_time_);
}

ReplicatedStore::~ReplicatedStore() = default;

// --- entries ---

void ReplicatedStore::apply(const raft::Entry& entry) {
  digest_ = 0;
  if (is_stopped_ || is_lost_) return;
  // Another leader has taken over, and what this one ran ahead with is not in the log.
  while (is_ahead() && !is_lost_ && entry.position.term > newest_ahead().term()) take_back_ahead();
  if (is_lost_) return;
  std::string joined;
  apply_payload(joiner_.take(entry, joined));
  if (!flushes_.empty() && !is_ahead() && !is_lost_) report_flushes(entry.position);
}

void ReplicatedStore::report_flushes(raft::Position entry) {
  std::uint32_t number = 0;
  for (FlushRecord& flush : flushes_.take()) {
    flush.time = archive_time();
    flush.epoch = topology_version_.epoch.value;
    taker_.on_flush(entry, number++, std::move(flush));
  }
  for (const FlushMark& mark : flushes_.take_marks()) taker_.on_flush_mark(entry, mark);
}

void ReplicatedStore::apply_payload(std::string_view payload) {
  if (payload.empty()) return;
  const auto kind = static_cast<PayloadKind>(payload.front());
  if (kind != PayloadKind::kCommands) {
    if (is_ahead()) return lose_state();
    brought_time_ = std::max(brought_time_, time_brought_by(payload));
  }
  switch (kind) {
    case PayloadKind::kCommands:
      apply_batch(payload);
      if (args_.capacity() > kArgumentsKept) args_ = std::vector<std::string_view>();
      return;
    case PayloadKind::kTopology:
      apply_topology(payload);
      return;
    case PayloadKind::kPart:
    case PayloadKind::kLastPart:
      break;  // no part consists of parts
    case PayloadKind::kArchiveAck:
      if (const std::optional<ArchiveAck> ack = decode_archive_ack(payload)) state_.claims().apply(*ack);
      return;
    case PayloadKind::kLevel:
      apply_level(payload);
      return;
    case PayloadKind::kFence:
    case PayloadKind::kArrival:
      if (state_.apply_move(payload)) taker_.on_slots();
      return;
  }
  stop_at(fmt::format("an entry of kind {}", static_cast<int>(payload.front())));
}

// What other entries do shows in the digests of later batches.
std::uint64_t ReplicatedStore::digest_after(std::string_view batch) const {
  if (!digest()) return 0;
  const Store* arrived = state_.moves().hidden_keys();
  return digest_after_batch(batch, store_, log_time_, time_before_) + state_.functions().all().size() +
         (arrived == nullptr ? 0 : arrived->size());
}

std::optional<std::uint64_t> ReplicatedStore::digest() const {
  if (state_.level() < kLevelOfDigests || is_lost_ || is_stopped_) return std::nullopt;
  return digest_;
}

// The entry's checksum was right, so a newer release has written it, and this one cannot apply it correctly.
void ReplicatedStore::stop_at(const std::string& what) {
  if (std::exchange(is_stopped_, true)) return;
  taker_.on_unknown(fmt::format(
      "the shard's log contains {}, which this release does not support: upgrade this server", what));
}

void ReplicatedStore::apply_level(std::string_view payload) {
  const std::optional<ReleaseLevel> level = decode_level_payload(payload);
  INVARIANT(level.has_value());
  if (*level > known_) return stop_at(fmt::format("what releases of level {} write", *level));
  // Replicas of earlier releases may have counted differently: see LaggingWatches.
  if (state_.level() < kLevelOfBounds && *level >= kLevelOfBounds) {
    state_.changed_keys().end();
    lagging_watches_ = {};
  }
  if (state_.level() < kLevelOfOneOrder && *level >= kLevelOfOneOrder) sets::remove_repeated_members(store_);
  if (state_.level() < kLevelOfSameResults && *level >= kLevelOfSameResults) store_.remove_all_due(log_time_);
  set_log_level(std::max(state_.level(), *level));
}

void ReplicatedStore::set_log_level(ReleaseLevel level) {
  state_.set_level(level);
  taker_.on_log_level(level);
}

void ReplicatedStore::apply_batch(std::string_view payload) {
  BatchReader batch(payload);
  const BatchHead& head = batch.head();
  if (!is_ahead()) {
    run_batch(batch, payload, taker_.is_own(head) ? &taker_ : nullptr);
    digest_ = digest_after(payload);
  } else if (!take_ahead(head)) {
    lose_state();
  }
}

void ReplicatedStore::run_batch(BatchReader& batch, std::string_view payload, OutcomeTaker* taker) {
  const BatchHead& head = batch.head();
  begin_batch(head);
  // All replicas go by the leader's setting, and each keeps its own.
  const std::uint64_t own_value_bytes_max = store_.options().value_bytes_max;
  store_.set_value_bytes_max(head.value_bytes_max);
  std::uint64_t seed = head.seed;
  KeysAhead ahead(store_, BatchKeys(payload));
  for (BatchCommand command; batch.next(command);) {
    ahead.step();
    run_stamped(head, command, ++seed, taker, {});
  }
  store_.set_value_bytes_max(own_value_bytes_max);
  INVARIANT(batch.ok());
}

void ReplicatedStore::begin_batch(const BatchHead& head) {
  time_before_ = log_time_;
  log_time_ = std::max(log_time_, head.wall_ms);
  store_.keep_due_after(log_time_);
  state_.records().advance(log_time_);
  state_.locks().advance(log_time_);
  state_.set_archive_time(archive_time());
  reclaim_if_grown();
}

// The leader has admitted writes because keys had expired. A replica that applies hours of log at once has to
// remove these as it goes, or it would need room for all of them together.
void ReplicatedStore::reclaim_if_grown() {
  reclaimed_to_ = std::min(reclaimed_to_, store_.live_bytes());
  if (store_.live_bytes() - reclaimed_to_ <= limits::free_backlog_bytes) return;
  for (int slice = 0; slice < limits::kSlicesInOneStep && store_.live_bytes() > reclaimed_to_; ++slice) {
    if (!store_.expire_slice(log_time_, limits::expiry_slice_keys).more) break;
  }
  reclaimed_to_ = store_.live_bytes();
}

// --- one command ---

// The checks and the recording depend only on the command as it appears in the log. A leader that runs ahead
// therefore reaches the same state as the replicas that apply its entry.
bool ReplicatedStore::run(const BatchHead& head, const BatchCommand& command, std::uint64_t seed,
                          OutcomeTaker* taker, const Lead& lead) {
  if (is_stopped_ || !check_stamp(command.stamp, taker)) return false;
  const CommandRow* row = decode_command(command);
  if (row == nullptr || !check_slots(command, *row, taker)) return false;
  const bool is_logged_as_writes = lead.writes != nullptr && !broken("read-script-not-counted");
  const Execution execution{head, command, *row, lead, taker, row->is_read_only() && !is_logged_as_writes};
  // A read is in the log only to give it a place in the order. Only the replica that proposed it needs the
  // result.
  if (taker == nullptr && execution.is_read) return true;
  const std::uint64_t freed_bytes = execute(execution, seed);
  record_outcome(execution, freed_bytes);
  return true;
}

// Returns false if the command is a repetition or has come too late. The taker then gets that answer.
inline bool ReplicatedStore::check_stamp(const Stamp& stamp, OutcomeTaker* taker) {
  if (stamp.session == 0) return true;
  const UnixMs at = std::max(log_time_, state_.moves().stamps_from());
  const ReplyRecords::Answer known = stamp.sharing != StampSharing::kNone
                                         ? look_up_part(state_.records(), stamp, at)
                                         : state_.records().look_up(stamp, at);
  if (known.verdict == ReplyRecords::Verdict::kNew) return true;
  const bool is_repeated = known.verdict == ReplyRecords::Verdict::kRepeated;
  if (taker != nullptr) taker->take(is_repeated ? ReplyStatus::kDone : ReplyStatus::kTooLate, known.reply);
  return false;
}

// Fills args_. If this release does not know the command, stops applying the log and returns null.
inline const CommandRow* ReplicatedStore::decode_command(const BatchCommand& command) {
  INVARIANT(decode_arguments(command.arguments, args_));
  const CommandRow* row = find_command(args_).row;
  if (row == nullptr) stop_at(fmt::format("the command '{}'", args_.front()));
  return row;
}

// Returns false, and tells the taker why, if one of the command's slots is being handed over or is locked, or
// if a later write of the same client has already changed it.
inline bool ReplicatedStore::check_slots(const BatchCommand& command, const CommandRow& row,
                                         OutcomeTaker* taker) {
  if (state_.moves().fence() && state_.touches_frozen_slot(row, args_, command.database)) {
    if (taker != nullptr) taker->take_back(command);
    return false;
  }
  if (state_.locks().any() && state_.touches_locked_slot(row, args_, command.database)) [[unlikely]] {
    refuse_for_lock(command, taker);
    return false;
  }
  if (command.session_kind == SessionKind::kClient && state_.level() >= kLevelOfOrderedStamps &&
      is_overtaken(state_.records(), command, row, args_)) [[unlikely]] {
    if (taker != nullptr) taker->take(ReplyStatus::kDone, kOvertaken);
    return false;
  }
  return true;
}

// Returns the time at which the command runs. That is the log's time, unless a planted bug uses the clock.
inline UnixMs ReplicatedStore::time_of(const Execution& execution) {
  if (broken("field-removed-by-clock") && execution.row.group == CommandGroup::kHash &&
      store_.timed_hashes() > 0) {
    store_.keep_due_after(world_.clock.wall_ms());
    store_.find(store_.hash(args_[1], execution.command.database), world_.clock.wall_ms(), Use::kWrite);
    store_.keep_due_after(log_time_);
  }
  const bool is_by_clock = broken("idle-by-own-clock") && execution.row.id == CommandId::kXautoclaim;
  return is_by_clock ? world_.clock.wall_ms() : log_time_;
}

inline void ReplicatedStore::complete_context(const Execution& execution, CommandContext& context) {
  const auto& [head, command, row, lead, taker, is_read] = execution;
  context.clustered = has_foreign_keys(head, command.database);
  // Scripts run only at a leader that runs ahead, and never for an entry of the log.
  context.scripts = lead.writes == nullptr && !lead.is_kept_read ? nullptr : scripts_.runner;
  context.writes = lead.writes;
  context.messages = taker == nullptr ? nullptr : &messages_;
  // Only the leader knows the subscribers, so it counts them only if its reply goes into the log.
  if (lead.writes != nullptr) context.subscribers = state_.subscribers();
  context.bounds.memory_ceiling = lead.memory_ceiling;
  context.bounds.quota_ceiling = lead.quota_ceiling;
  context.bounds.logged_reply_bytes_max = head.reply_bytes_max;
  // No other replica executes a read, so this replica's own memory can limit it.
  if (row.is_read_only() && !CommandCost::is_negligible(row)) {
    context.bounds.memory_ceiling = scripts_.memory().ceiling(store_);
    context.bounds.quota_ceiling = quota_of(store_, command.database).ceiling(store_);
  }
}

// Runs the handler, and leaves its reply in reply_. Returns how many bytes it has freed in the store.
inline std::uint64_t ReplicatedStore::execute(const Execution& execution, std::uint64_t seed) {
  const auto& [head, command, row, lead, taker, is_read] = execution;
  const UnixMs now = time_of(execution);
  reply_.clear();
  ReplyWriter reply(reply_, command.resp);
  if (broken("pick-by-layout")) seed += store_.used_bytes();
  CommandContext context = state_.begin_command(args_, command.database, !is_read, now, seed, reply);
  complete_context(execution, context);
  const bool is_old_write = state_.level() < kLevelOfBounds && !is_read;
  if (is_old_write) {
    lagging_watches_.before(row, command, args_, state_.changed_keys().moment(), joiner_.term);
    // The releases that wrote such logs executed a write whatever the size of its reply.
    context.bounds.recorded_reply_bytes_max = limits::kRequestBytesMax;
  }
  const std::uint64_t live_before = store_.live_bytes();
  if (lead.is_refused) {
    reply.error(no_room_error(row));
  } else {
    const Store::TouchScope touch(store_, !command.no_touch);
    state_.execute(row, context, command.stamp.sharing != StampSharing::kNone ? &command.stamp : nullptr);
  }
  if (lead.writes != nullptr && lead.writes->is_cancelled()) {
    reply_.clear();
    ReplyWriter(reply_, command.resp).error(lead.writes->error_for(is_transaction(row)));
    messages_.clear();
  }
  if (is_old_write && row.id == CommandId::kWatch)
    lagging_watches_.after_watch(std::span(args_).subspan(1), command.database,
                                 state_.changed_keys().moment(), joiner_.term);
  return live_before - std::min(live_before, store_.live_bytes());
}

// Keeps the reply for a repetition of the command, and hands the reply and the messages to the taker.
inline void ReplicatedStore::record_outcome(const Execution& execution, std::uint64_t freed_bytes) {
  const auto& [head, command, row, lead, taker, is_read] = execution;
  // A blocked client that gets nothing keeps waiting, and will use the same stamp again.
  const bool keeps_waiting = row.has(kBlocking) && (is_nothing(reply_.view()) || broken("turn-forgotten"));
  if (command.stamp.session != 0 && !keeps_waiting && !is_read)
    state_.records().record(command.stamp, reply_.view());
  if (!messages_.empty()) {
    // The numbers of receivers are inserted only now, so that all replicas keep the same reply.
    if (lead.writes == nullptr && is_transaction(row) && state_.subscribers() != nullptr)
      insert_receiver_counts(reply_, messages_, *state_.subscribers(), command.database);
    taker->take_messages(std::exchange(messages_, {}));
  }
  if (taker != nullptr) deliver(row, command.arguments.size() + freed_bytes, *taker);
  if (reply_.capacity() > limits::kMiB) {
    reply_.clear();
    reply_.release_if_empty();
  }
}

// A proxy repeats the command only if this reply is lost, and later ones of its client may have taken effect
// by then. Waiting clients, and clients with their own stamps, may try again with the same stamp.
void ReplicatedStore::refuse_for_lock(const BatchCommand& command, OutcomeTaker* taker) {
  const std::string reply = fmt::format("-{}\r\n", kSlotIsLocked);
  const bool is_final = command.stamp.session != 0 && command.session_kind == SessionKind::kProxy &&
                        command.stamp.sharing == StampSharing::kNone;
  if (is_final && state_.level() >= kLevelOfOrderedStamps && !broken("lock-refusal-not-kept"))
    state_.records().record(command.stamp, reply);
  if (taker != nullptr) taker->take(ReplyStatus::kDone, reply);
}

void ReplicatedStore::set_unit_of_reply(const BatchCommand& command) {
  const TouchedSlots touched = TouchedSlots::of(command.arguments, command.database);
  if (touched.is_all()) return;
  const std::uint16_t unit = unit_of(touched.each().front());
  if (std::ranges::all_of(touched.each(), [unit](Slot slot) { return unit_of(slot) == unit; }))
    state_.records().set_unit(command.stamp, unit);
}

namespace {

// Whether the command, or each one in its envelope, removes all that it returns.
bool only_pops(const CommandRow& row, std::span<const std::string_view> args) {
  constexpr std::uint16_t kPopFlags = kKeyAccess | kKeyDelete;
  bool pops = true;
  for_each_command(row, args, [&pops](const CommandRow& one, std::span<const std::string_view> words) {
    const bool may_repeat =
        one.id == CommandId::kJsonArrpop && words.size() > 2 && may_match_several(words[2]);
    pops = pops && (one.keys.flags & kPopFlags) == kPopFlags && one.keys.second_flags == 0 && !may_repeat;
  });
  return pops;
}

}  // namespace

// Only this replica's client is concerned, so the decision may go by this replica's memory. What a command
// has taken out of the store is always delivered: it exists nowhere else. `paid_bytes` alone does not show
// that, because a pop from a packed value may free no memory.
void ReplicatedStore::deliver(const CommandRow& row, std::uint64_t paid_bytes, OutcomeTaker& taker) {
  constexpr std::uint64_t kFraming = 8;  // a small element is so many times larger in a reply
  if (reply_.size() > limits::kSmallReplyBytes && reply_.size() > kFraming * paid_bytes && !is_ahead() &&
      taker.held_bytes() > store_.memory_limits().held_replies_bytes_max && !only_pops(row, args_)) {
    ReplyWriter error(reply_, RespVersion::k2);
    replace_large_reply(row, error, 0);
  }
  taker.take(ReplyStatus::kDone, reply_.view());
}

void ReplicatedStore::apply_topology(std::string_view payload) {
  TopologyVersion expected;
  std::string_view encoded;
  INVARIANT(decode_topology_payload(payload, expected, encoded));
  TopologyPtr topology = topology_after(payload, topology_version_);
  if (topology == nullptr) return;
  topology_ = encoded;
  topology_version_ = topology->version;
  state_.apply_topology(std::move(topology), taker_.own_shard());
  taker_.on_slots();
  taker_.on_topology(topology_);
}

// --- snapshots ---

// What stands in a snapshot beside the keys.
std::string ReplicatedStore::encode_state(std::string_view about) const {
  ByteBuffer out;
  WireWriter writer(out);
  const bool has_watches = !state_.changed_keys().is_idle() && !broken("watch-forgotten-in-snapshot");
  const bool has_moves = !state_.moves().is_at_rest() || has_watches;
  const bool has_functions = !state_.functions().all().empty();
  const std::uint8_t format = has_watches ? kStateFormatWithWatches
                              : has_moves ? kStateFormatWithMoves
                                          : kStateFormatWithLevel;
  const bool has_transfers = state_.has_transfers() || brought_time_ > log_time_;
  const bool has_locks = !state_.locks().empty() && !broken("lock-not-in-snapshot");
  writer.u8(static_cast<std::uint8_t>(format | (has_locks ? kStateHasLocks : 0U) |
                                      (has_functions ? kStateHasFunctions : 0U) |
                                      (has_transfers ? kStateHasTransfers : 0U)));
  writer.u8(state_.level());
  writer.bytes(about);
  writer.bytes(topology_);
  writer.varint(joiner_.term.value);
  writer.bytes(joiner_.parts);
  broken("snapshot-without-replies") ? ReplyRecords().write(writer) : state_.records().write(writer);
  if (has_moves) state_.moves().write(writer, log_time_);
  if (has_watches) state_.changed_keys().write(writer);
  if (has_functions) state_.functions().write(writer);
  if (has_transfers) {
    writer.varint(static_cast<std::uint64_t>(archive_time()));
    state_.write_transfers(writer);
  }
  if (has_locks) state_.locks().write(writer);
  return std::string(out.view());
}

// Returns what the replica has said of its log; with `take`, the rest becomes this state.
Result<std::string> ReplicatedStore::decode_state(std::string_view state, bool take) {
  if (ShardState::is_cache_state(state))
    return Error{"it is the backup of a cache, not a replica's snapshot"};
  WireReader in(state);
  const std::uint8_t first = in.u8();
  const bool has_functions = (first & kStateHasFunctions) != 0;
  const bool has_transfers = (first & kStateHasTransfers) != 0;
  const bool has_locks = (first & kStateHasLocks) != 0;
  const auto format =
      static_cast<std::uint8_t>(first & ~(kStateHasFunctions | kStateHasTransfers | kStateHasLocks));
  const ReleaseLevel level = format >= kStateFormatWithLevel ? in.u8() : kFirstLevel;
  if (format < kStateFormat || format > kStateFormatWithWatches || level > known_) {
    return Error{fmt::format(
        "its state (format {}, level {}) is that of a newer release than this one: upgrade this server",
        format, level)};
  }
  std::string about(in.bytes());
  const std::string_view topology = in.bytes();
  const raft::Term parts_term{in.varint()};
  const std::string_view parts = in.bytes();
  ReplyRecords records(store_.memory_limits(), state_.records().changes());
  const bool has_moves = format >= kStateFormatWithMoves;
  const bool has_watches = format >= kStateFormatWithWatches;
  if (!records.read(in) || (!has_moves && !has_functions && !has_transfers && !has_locks && !in.done()))
    return Error{kNonsense};
  if (!take) return about;
  const TopologyPtr decoded = topology_of(topology);
  state_.moves().reset(decoded, taker_.own_shard());
  state_.changed_keys().end();
  if (has_moves && !state_.moves().read(in, log_time_)) return Error{kNonsense};
  if (has_watches && !state_.changed_keys().read(in)) return Error{kNonsense};
  state_.functions().clear();
  if (has_functions && !state_.functions().read(in)) return Error{kNonsense};
  brought_time_ = has_transfers ? static_cast<UnixMs>(in.varint()) : 0;
  state_.clear_transfers();
  if (has_transfers && !state_.read_transfers(in)) return Error{kNonsense};
  state_.locks().clear();
  if ((has_locks && !state_.locks().read(in)) || !in.done()) return Error{kNonsense};
  state_.records() = std::move(records);
  joiner_ = {std::string(parts), parts_term};
  topology_ = topology;
  topology_version_ = decoded == nullptr ? TopologyVersion{} : decoded->version;
  set_log_level(level);
  taker_.on_slots();
  return about;
}

// Reads it as a start does, into a state that is thrown away.
Result<std::string> ReplicatedStore::check_state(const BackupHeader& header) const {
  Store keys({.seed = store_.options().seed});
  NobodyListens nobody(taker_.own_shard());
  ShardState state(keys);
  ReplicatedStore scratch(world_, state, nobody, known_);
  scratch.log_time_ = header.log_time;
  return scratch.decode_state(header.snapshot, /*take=*/true);
}

void ReplicatedStore::save(const std::string& path, std::function<std::string()> about,
                           std::function<void(Result<void>)> done) {
  INVARIANT(!saved_);
  saved_ = std::move(done);
  BackupJob::Options options;
  options.path = path;
  options.walk_after_flush = true;
  options.is_settled = [this] { return !is_ahead() && !is_busy(); };
  options.log_time = [this] { return log_time_; };
  options.about = [this, about = std::move(about)] {
    BackupHeader header;
    header.snapshot = encode_state(about());
    return header;
  };
  options.check_header = [this](const BackupHeader& header) { return check_header(header); };
  if (bytes() >= limits::kSlicedSnapshotBytesMin) options.disk_share = disk_share_;
  job_ = std::make_unique<BackupJob>(world_, store_, std::move(options));
  job_->start(BackupJob::Pace::kGentle, [this](const Result<void>& outcome) {
    // The job is on the stack.
    end_save_later(outcome);
  });
}

void ReplicatedStore::hurry_save() {
  if (job_ != nullptr && job_->running()) job_->start(BackupJob::Pace::kHurry, nullptr);
}

void ReplicatedStore::grant_to_save(std::chrono::microseconds time) {
  if (job_ != nullptr) job_->grant(time);
}

// A fast machine loads three million keys, or a gigabyte of large values, in a second.
std::chrono::microseconds ReplicatedStore::restore_time() const {
  constexpr std::uint64_t kKeysPerMicrosecond = 3;
  constexpr std::uint64_t kBytesPerMicrosecond = 1000;
  return std::chrono::microseconds(store_.size() / kKeysPerMicrosecond + bytes() / kBytesPerMicrosecond);
}

void ReplicatedStore::end_save_later(const Result<void>& outcome) {
  world_.scheduler.post(guard_.wrap([this, outcome, number = saves_] {
    if (number == saves_) end_save(outcome);
  }));
}

void ReplicatedStore::end_save(const Result<void>& outcome) {
  if (job_ != nullptr) {
    const BackupState before = std::exchange(figures_, job_->figures());
    figures_.done += before.done;
    figures_.failed += before.failed;
    figures_.unreadable += before.unreadable;
    if (outcome.ok()) {
      saved_changes_ = job_->covered_changes();
    } else {
      figures_.last_success_s = before.last_success_s;
      figures_.bytes = before.bytes;
    }
  }
  job_.reset();
  ++saves_;
  std::exchange(saved_, nullptr)(outcome);
}

BackupState ReplicatedStore::snapshot_figures() const {
  BackupState figures = figures_;
  figures.running = job_ != nullptr;
  if (figures.running) figures.running_s = job_->figures().running_s;
  figures.changes_since = store_.changes() - saved_changes_;
  return figures;
}

std::uint64_t ReplicatedStore::saved_millionths() const {
  return job_ == nullptr ? 0 : static_cast<std::uint64_t>(job_->progress() * 1e6);
}

std::optional<raft::LogIndex> ReplicatedStore::archived_up_to() const {
  const std::optional<std::uint64_t> stored = state_.claims().stored_by_all(archive_time());
  return stored ? std::optional(raft::LogIndex{*stored}) : std::nullopt;
}

// What was there counts no more.
void ReplicatedStore::drop_keys() {
  if (saved_) {
    // What it shows is gone.
    job_.reset();
    end_save_later(Error{"the state was replaced by a newer snapshot"});
  }
  forget_ahead();
  flushes_.clear();
  is_lost_ = false;
  lagging_watches_ = {};
  store_.flush();
  // Else there would be room for both, the old keys and the new ones: nothing is freed in between.
  while (store_.free_slice(limits::free_slice_entries)) {
  }
  store_.reseed(store_.options().seed);  // forgets the seeds of slots that were imported
}

void ReplicatedStore::clear() {
  drop_keys();
  log_time_ = 0;
  store_.keep_due_after(log_time_);
  state_.changed_keys().end();
  state_.functions().clear();
  state_.records().clear();
  state_.clear_transfers();
  state_.locks().clear();
  brought_time_ = 0;
  joiner_ = {};
  topology_.clear();
  topology_version_ = {};
  state_.moves().reset(nullptr, taker_.own_shard());
  set_log_level(kFirstLevel);
  taker_.on_slots();
}

}  // namespace ringhold
