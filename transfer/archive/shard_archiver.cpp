#include "transfer/archive/shard_archiver.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/command/command_table.h"
#include "transfer/archive/objects.h"
#include "transfer/archive/shard_replay.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

namespace {

// The timeout of a command to the shard. It is short, so that an unavailable shard does not delay the upload
// of entries that are already fetched.
constexpr auto kArchiveCallTimeout = std::chrono::seconds(1);
// The pause after a failed snapshot is long, because every attempt puts load on the shard.
constexpr auto kSnapshotRetryPause = std::chrono::seconds(30);

constexpr auto kRenewalInterval = std::chrono::minutes(1);

// Increments a counter for its lifetime, so that the count stays correct when a task is cancelled.
class RunningCopy {
 public:
  explicit RunningCopy(std::size_t& count) : count_(++count) {}
  ~RunningCopy() { --count_; }
  RunningCopy(const RunningCopy&) = delete;
  RunningCopy& operator=(const RunningCopy&) = delete;

 private:
  std::size_t& count_;
};

}  // namespace

Result<CopiedSnapshot> ArchiveRun::copy(const ShardName& shard, const ShardInfo& info, bool is_new,
                                        StoreFailures& failures) {
  // Estimate the snapshot as half the size that its keys take in memory.
  copied[shard.id] = {0, info.used_bytes / 2};
  cluster.tasks().wait([this] { return copies < limits::kSnapshotsAtOnce; });
  const RunningCopy running(copies);
  const auto on_progress = [&counts = copied[shard.id]](std::uint64_t bytes, std::uint64_t total) {
    counts = {bytes, total != 0 ? total : std::max(bytes, counts.second)};
  };
  bool is_store_error = false;
  Result<CopiedSnapshot> snapshot =
      copy_snapshot(cluster, writer, {shard, info, claim.archive.hex(), is_new, on_progress}, is_store_error);
  if (snapshot) on_progress(snapshot->record.objects.bytes, snapshot->record.objects.bytes);
  if (is_store_error) return store_failed(snapshot.error(), failures);
  return snapshot;
}

Error ArchiveRun::store_failed(const Error& why, StoreFailures& failures) {
  const MonoTime now = cluster.tasks().now();
  failures.add(now);
  lacks_room = lacks_room || is_lack_of_room(why);
  if (!claim.follows) fatal = why;
  if (claim.follows && now - failures.since >= give_up_after)
    fatal = Error{fmt::format("{}. Giving up after {}", why.message, format_period(give_up_after))};
  return why;
}

void ArchiveRun::record_change(UnixMs time) {
  changed_at = std::max(changed_at, time);
  change_seen_at = cluster.tasks().now();
}

ShardArchiver::ShardArchiver(ArchiveRun& run, ShardName shard, const ShardInfo& info, const Span* last,
                             bool may_have_joined_late)
    : run_(run),
      tasks_(run.cluster.tasks()),
      link_(run.cluster, std::move(shard)),
      info_(info),
      may_have_joined_late_(may_have_joined_late) {
  history_begin_ = run.no_snapshot || may_have_joined_late ? 0 : info.applied.value;
  if (last != nullptr && !last->logs.empty()) {
    const Span::Log& log = last->logs.back();
    log_to_resume_ = {
        log.volume->state_name(log.record->objects, log.record->state),
        {.history = log.record->history, .last = log.record->last, .last_time = log.record->last_time}};
    history_begin_ = last->last.index.value;
    snapshot_time_ = last->snapshot->time != 0 ? last->snapshot->time : last->logs.front().record->last_time;
    snapshot_bytes_ = last->snapshot->objects.bytes;
    for (const Span::Log& one : last->logs) log_bytes_since_snapshot_ += one.record->objects.bytes;
  }
  task_ = tasks_.spawn([this] { this->run(); });
}

void ShardArchiver::run() {
  while (!has_shard_left_ || !fetched_entries_.empty()) {
    const std::uint64_t failures = store_failures_.count;
    const Result<void> done = step();
    if (done || has_shard_left_) last_error_.reset();
    if (done) {
      store_failures_ = {};
      continue;
    }
    if (!last_error_) failing_since_ = tasks_.now();
    if (!has_shard_left_) last_error_ = done.error();
    // Upload the fetched entries even after a failure, so that the shard can be restored up to those entries.
    const bool may_upload = scanner_ && store_failures_.count == failures;
    if (may_upload && (has_shard_left_ || uploaded_round_ < run_.upload_round) && upload())
      uploaded_round_ = run_.upload_round;
    if (store_failures_.count == failures) store_failures_ = {};
    if (has_shard_left_ && scanner_ && scanner_->is_within_payload()) return;
    tasks_.sleep(std::max<std::chrono::milliseconds>(
        store_failures_.pause, scanner_ ? limits::kTransferRetryPause : limits::kArchivePullInterval));
  }
}

Result<void> ShardArchiver::step() {
  if (!scanner_) {
    if (Result<void> claimed = acknowledge(); !claimed) return claimed;
    if (Result<void> begun = log_to_resume_ ? resume_history(*log_to_resume_) : begin_history();
        !begun || !scanner_)
      return begun;
  } else {
    tasks_.wait([this] { return run_.round > completed_round_; });
  }
  const std::uint64_t round = run_.round;
  if (Result<void> acknowledged = acknowledge(); !acknowledged) return acknowledged;
  if (Result<void> fetched = fetch(); !fetched || !scanner_) return fetched;
  if (uploaded_round_ < run_.upload_round && run_.upload_round <= round) {
    if (Result<void> uploaded = upload(); !uploaded) return uploaded;
    uploaded_round_ = round;
  }
  completed_round_ = round;
  if (run_.claim.follows) take_snapshot_if_due();
  return {};
}

Result<ReplyValue> ShardArchiver::call(std::initializer_list<std::string_view> words) {
  Result<ReplyValue> reply = link_.call(Words(words.begin(), words.size()), kArchiveCallTimeout);
  if (!reply || !reply->is_error() || has_code(*reply, kArchiveGap)) return reply;
  if (has_code(*reply, kArchiveDisplaced)) run_.fatal = explain(*reply, link_.shard());
  has_shard_left_ = has_code(*reply, "NOSHARD");
  return explain(*reply, link_.shard());
}

Result<void> ShardArchiver::acknowledge() {
  ArchiveAck ack = run_.claim;
  ack.time += 1;
  ack.kind = has_claimed_ ? ArchiveAck::Kind::kRenew : ArchiveAck::Kind::kClaim;
  ack.stored = std::max(history_begin_, run_.writer.published(history_));
  const Result<ReplyValue> reply =
      call({"ARCHIVE", "ACK", link_.shard().id, encode_payload(ack) + run_.note});
  if (!reply) return reply.error();
  has_claimed_ = true;
  return {};
}

// Continues the archived log that ends with `last`. If its stored LogScanner state cannot be read, the
// archiver starts afresh with a new snapshot.
Result<void> ShardArchiver::resume_history(const LastLog& last) {
  Result<std::optional<std::string>> object = run_.writer.store().get(last.state_name);
  if (!object) return run_.store_failed(object.error(), store_failures_);
  const Result<std::string> bytes =
      object->has_value() ? unframe_object(last.state_name, std::move(**object)) : Error{};
  if (std::optional<LogScanner::State> state =
          bytes ? LogScanner::decode_state(*bytes, last.record) : std::nullopt) {
    snapshot_level_ = state->level;
    scanner_.emplace(info_.shard, link_.shard().id == kOnlyShard, std::move(*state));
    history_ = last.record.history;
    fetched_record_ = {.last = last.record.last, .last_time = last.record.last_time};
  }
  log_to_resume_.reset();
  return {};
}

Result<void> ShardArchiver::begin_history() {
  const Result<ShardInfo> info = link_.info();
  if (!info) return info.error();
  info_ = *info;
  const bool wants_past = run_.no_snapshot || may_have_joined_late_;
  const bool is_standalone = link_.shard().id == kOnlyShard;
  CopiedSnapshot start{&run_.writer.volume(),
                       {.shard = info_.shard, .shard_name = link_.shard().name, .precision = info_.precision},
                       {}};
  if (wants_past && info_.first_entry.value <= 1) {
    start.record.units = LogScanner(info_.shard, is_standalone, {}).units();
  } else {
    // Keep renewing the request that the shard keeps its log, so that the request does not expire while a
    // large snapshot is copied.
    const auto renewal = tasks_.spawn([this] { renew_claim_forever(); });
    Result<CopiedSnapshot> copied =
        run_.copy(link_.shard(), info_, /*is_new=*/!run_.no_snapshot, store_failures_);
    if (!copied) return copied.error();
    start = std::move(*copied);
  }
  may_have_joined_late_ = false;
  history_ = tasks_.world().rng.next();
  history_begin_ = start.record.position.index.value;
  fetched_record_ = {.last = start.record.position, .last_time = start.record.time};
  scanner_.emplace(info_.shard, is_standalone, start.state);
  add_snapshot(std::move(start));
  return {};
}

void ShardArchiver::renew_claim_forever() {
  for (;;) {
    tasks_.sleep(kRenewalInterval);
    static_cast<void>(acknowledge());
  }
}

void ShardArchiver::add_snapshot(CopiedSnapshot copied) {
  const bool is_empty = copied.record.objects.count == 0;
  snapshot_time_ = is_empty ? info_.time : copied.record.time;
  snapshot_bytes_ = copied.record.objects.bytes;
  snapshot_level_ = is_empty ? info_.level : copied.state.level;
  log_bytes_since_snapshot_ = 0;
  copied.record.history = history_;
  run_.claim.time = std::max(run_.claim.time, copied.record.time);
  run_.record_change(copied.record.time);
  copied.volume->snapshots.push_back(std::move(copied.record));
  run_.writer.touch(*copied.volume);
}

// Fetches the shard's log, up to the entry that was the last one at the time of the first reply.
Result<void> ShardArchiver::fetch() {
  for (std::optional<raft::LogIndex> end; !end || fetched_record_.last.index < *end;) {
    if (fetched_entries_.size() >= run_.buffer_bytes) {
      if (Result<void> uploaded = upload(); !uploaded) return uploaded;
    }
    const Result<ReplyValue> reply =
        call({"ARCHIVE", "LOG", link_.shard().id, std::to_string(fetched_record_.last.index.value),
              std::to_string(fetched_record_.last.term.value)});
    if (!reply) return reply.error();
    if (reply->is_error()) return end_history();
    const std::optional<LogRange> range = decode_log_range(reply->text);
    if (!range) return Error{fmt::format("the log of shard '{}' cannot be read", link_.shard().name)};
    if (range->entries.empty()) break;
    end = end.value_or(range->applied);
    WireWriter out(fetched_entries_);
    for (const raft::Entry& entry : range->entries) {
      if (fetched_entries_.empty()) fetched_record_.first = entry.position.index.value;
      write_log_entry(out, entry);
      scanner_->scan(entry, fetched_record_);
      if (!changes_nothing(entry)) run_.record_change(scanner_->time());
    }
    run_.claim.time = std::max(run_.claim.time, scanner_->time());
  }
  return {};
}

Result<void> ShardArchiver::end_history() {
  if (Result<void> uploaded = upload(); !uploaded) return uploaded;
  if (broken("gap-unnoticed")) {
    const Result<ShardInfo> info = link_.info();
    for (std::uint64_t term = 1; info && term < 100; ++term) {
      const Result<ReplyValue> reply = call(
          {"ARCHIVE", "LOG", link_.shard().id, std::to_string(info->applied.value), std::to_string(term)});
      if (!reply || reply->is_error()) continue;
      fetched_record_.last = {info->applied, {term}};
      return {};
    }
  }
  if (run_.claim.follows)
    run_.progress.warn(fmt::format(
        "shard '{}' no longer has the log that the archive lacks: there is a gap up to a new snapshot",
        link_.shard().name));
  snapshot_task_.reset();
  scanner_.reset();
  fetched_entries_.clear();
  open_record_ = nullptr;
  history_begin_ = std::max(history_begin_, fetched_record_.last.index.value);
  return {};
}

// Uploads the fetched entries. A payload that is split over several entries is uploaded only when it is
// complete, so that the next archiver can continue from the end of the index.
Result<void> ShardArchiver::upload() {
  if (fetched_entries_.empty() || scanner_->is_within_payload()) return {};
  ArchiveWriter& writer = run_.writer;
  if (volume_ != &writer.volume()) open_record_ = nullptr;
  Volume& volume = writer.volume();
  LogRecord next =
      open_record_ != nullptr
          ? *open_record_
          : LogRecord{.history = history_, .first = fetched_record_.first, .objects = writer.new_objects()};
  for (WireReader in(fetched_entries_.view()); in.left() > 0;) {
    const std::string_view rest = in.rest();
    while (in.left() > 0 && rest.size() - in.left() < limits::object_bytes)
      static_cast<void>(read_log_entry(in));
    const Result<void> stored =
        writer.put(volume, next.objects, rest.substr(0, rest.size() - in.left()), /*is_log=*/true);
    if (!stored) return run_.store_failed(stored.error(), store_failures_);
  }
  if (std::string state = scanner_->encode_state();
      open_record_ == nullptr || state != stored_scanner_state_) {
    next.state = next.objects.count - 1;
    const Result<std::size_t> stored =
        put_object(writer.store(), volume.state_name(next.objects, next.state), state, {.compresses = true});
    if (!stored) return run_.store_failed(stored.error(), store_failures_);
    stored_scanner_state_ = std::move(state);
  }
  next.last = fetched_record_.last;
  next.last_time = fetched_record_.last_time;
  next.changes.insert(next.changes.end(), fetched_record_.changes.begin(), fetched_record_.changes.end());
  next.flushes.insert(next.flushes.end(), fetched_record_.flushes.begin(), fetched_record_.flushes.end());
  if (open_record_ == nullptr) open_record_ = &volume.logs.emplace_back();
  *open_record_ = std::move(next);
  volume_ = &volume;
  writer.touch(volume);
  log_bytes_since_snapshot_ += fetched_entries_.size();
  fetched_entries_.clear();
  fetched_record_ = {.last = fetched_record_.last, .last_time = fetched_record_.last_time};
  return {};
}

// A snapshot is due after the interval, when the log has outgrown the last snapshot, and when the shard's
// level has risen. A restore then replays at most about one snapshot's size of log, and as little log of an
// earlier level as possible.
void ShardArchiver::take_snapshot_if_due() {
  const bool is_due = scanner_->time() - snapshot_time_ >= run_.snapshot_interval.count() ||
                      log_bytes_since_snapshot_ > std::max(snapshot_bytes_, limits::kSnapshotLogBytes) ||
                      scanner_->level() > snapshot_level_;
  const bool is_running = snapshot_task_ != nullptr && !snapshot_task_->has_ended();
  // Wait until all entries are uploaded. The log after the snapshot then begins a new record, so that a
  // replay need not read earlier entries.
  if (!is_due || is_running || !fetched_entries_.empty() || tasks_.now() < next_snapshot_attempt_) return;
  open_record_ = nullptr;
  run_.writer.renew_volume(
      std::min<std::chrono::milliseconds>(run_.snapshot_interval / 2, std::chrono::minutes(10)));
  snapshot_task_ = tasks_.spawn([this] {
    // These failures are counted separately and never end the archiver, because the log is still being
    // stored.
    StoreFailures failures;
    Result<CopiedSnapshot> copied = run_.copy(link_.shard(), info_, /*is_new=*/true, failures);
    if (copied) return add_snapshot(std::move(*copied));
    run_.progress.warn(copied.error().message);
    next_snapshot_attempt_ = tasks_.now() + kSnapshotRetryPause;
  });
}

}  // namespace ringhold::transfer
