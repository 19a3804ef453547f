#include "transfer/redis/applier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "transfer/load/key_sender.h"
#include "transfer/load/memory_check.h"
#include "transfer/redis/copies.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

std::vector<ShardPosition> stored_positions(const LoadRun& run, std::size_t masters) {
  std::vector<ShardPosition> positions;
  for (std::size_t shard = 0; shard < run.shards(); ++shard) {
    if (!run.is_done(shard)) positions.push_back(decode_position(run.position(shard), masters));
  }
  return positions;
}

Target survey_with_retries(Cluster& cluster, Progress& progress, std::uint64_t job_name) {
  for (;; cluster.tasks().sleep(limits::kFollowHeartbeat)) {
    Result<Target> target = survey(cluster, job_name);
    if (target) return std::move(*target);
    progress.warn(target.error().message + "; waiting for the cluster");
  }
}

bool is_readable_everywhere(const Target& target) {
  return std::all_of(target.shards.begin(), target.shards.end(), [](const TargetShard& shard) {
    const std::optional<LoadJob>& job = shard.job;
    return !job || !job->is_open() || job->phase == LoadPhase::kReadable;
  });
}

Applier::Applier(const Following& following, LoadRun& run)
    : following_(following),
      tasks_(following.cluster.tasks()),
      run_(run),
      masters_(following.source.masters()),
      spanning_reader_(following.cluster, run),
      is_readable_(is_readable_everywhere(run.target())) {
  for (std::size_t shard = 0; shard < run.shards(); ++shard) {
    if (!run.is_done(shard)) shards_.push_back(shard);
    initial_positions_.push_back(decode_position(run.position(shard), masters_.size()));
  }
  const std::vector<ShardPosition> positions = stored_positions(run, masters_.size());
  for (std::size_t index = 0; index < masters_.size(); ++index) {
    const std::optional<Resumption> resumption = find_resumption(positions, index);
    if (!resumption) continue;
    masters_[index].replication = following.links[index]->newest();
    begin_stream(index, resumption->from, {});
  }
}

void Applier::begin_stream(std::size_t index, const MasterPosition& at, std::set<SourceKey> skipped) {
  Master& master = masters_[index];
  master.at = at;
  master.at.has_skipped_keys = !skipped.empty();
  // Use the parser's largest limits, because the source has accepted these commands even if Ringhold would
  // reject them from a client.
  master.parser =
      RequestParser({.bulk_bytes_max = limits::kRequestBytesMax, .arguments_max = limits::kRequestBytesMax});
  master.fetcher.emplace(tasks_, following_.source, index);
  master.translator.emplace(
      WriteTranslator::Options{&following_.selection, &run_.target(), &following_.progress,
                               run_.spec().databases, following_.source.slots(index),
                               run_.spec().has_functions && index == 0, &following_.source.flavour(),
                               at.has_huge_integers},
      at.database, std::move(skipped));
}

// --- the main loop ---

bool Applier::has_unread(const Master& master) const {
  return master.has_paused || (master.replication != nullptr &&
                               master.parsed_bytes + master.input.size() < master.replication->writes.size());
}

bool Applier::has_work() const {
  for (std::size_t index = 0; index < masters_.size(); ++index) {
    if (has_unread(masters_[index]) || masters_[index].replication != following_.links[index]->newest())
      return true;
  }
  return false;
}

Result<void> Applier::work_until(const Tasks::Condition& is_done) {
  while (true) {
    if (Result<void> worked = work_once(); !worked) {
      Result<void> sent = run_.check();
      if (sent) sent = send(1);
      if (sent) sent = run_.drain();
      return sent ? worked : sent;
    }
    if (is_done()) return {};
    if (has_work()) {
      tasks_.yield_if_due();
      continue;
    }
    tasks_.sleep(limits::kFollowBatchTime);
    tasks_.wait_for([&] { return has_work() || is_done(); }, limits::kFinishPollInterval);
  }
}

Result<void> Applier::work_once() {
  Result<void> worked = run_.check();
  if (worked) worked = check_source();
  for (std::size_t index = 0; index < masters_.size() && worked; ++index) {
    if (has_unread(masters_[index])) {
      worked = apply_writes(index);
    } else if (masters_[index].replication != following_.links[index]->newest()) {
      worked = replace_copy(index);
    }
    if (worked) worked = fetch_stale_keys(index);
  }
  if (worked) worked = send(1);
  if (worked && !is_readable_) worked = open_for_reading();
  return worked ? renew_positions() : worked;
}

Result<void> Applier::check_source() const {
  if (const std::optional<Error>& resharding = following_.source.resharding()) return *resharding;
  for (std::size_t index = 0; index < masters_.size(); ++index) {
    const std::optional<Error>& error = following_.links[index]->error();
    if (error && !has_unread(masters_[index])) return *error;
  }
  return {};
}

// --- full copies (RDB files) of the masters ---

Result<void> Applier::replace_copy(std::size_t master) {
  Progress& progress = following_.progress;
  std::shared_ptr<Replication> replication = following_.links[master]->newest();
  Result<void> good = send(1);
  if (good) good = run_.drain();
  if (!good) return good;
  const Target target = survey_with_retries(following_.cluster, progress, run_.spec().name);
  progress.begin("checking");
  FitCheck fit(tasks_, progress, following_.selection, target, {});
  const auto read_copy = [&](RecordSink& sink) -> Result<void> {
    const Result<RdbSummary> read =
        MastersSink(following_.source, sink, replication->copy->size()).read_copy(master, *replication->copy);
    return read ? Result<void>() : read.error();
  };
  if (good = read_copy(fit); !good) return good;
  if (const DatabaseSet others = without(fit.contents().databases, run_.spec().databases); others.any())
    return Error{
        fmt::format("the source now has keys for {}, which this import has left to the cluster's own keys",
                    describe(others, target.layout.tenants()))};
  Report report;
  good = check_not_emptied(following_.cluster, target, following_.source.slots(master), fit.contents().keys);
  if (good)
    good =
        check_fit(fit.contents(), following_.selection, target, /*is_earlier_state=*/false, progress, report);
  if (good) good = check_all_left_out_are_known(fit.contents());
  if (good)
    good = check_memory(following_.cluster, progress,
                        {following_.selection, target, fit.contents(), read_copy, run_.spec().databases});
  if (!good) return good;
  for (const std::string& line : report.lines) progress.warn(line);
  return load_copy(master, replication, fit.contents());
}

Result<void> Applier::load_copy(std::size_t master, const std::shared_ptr<Replication>& replication,
                                const Contents& contents) {
  const SlotSet* slots = following_.source.slots(master);
  masters_[master] = Master();
  masters_[master].replication = replication;
  is_readable_ = false;
  ++copies_loaded_;
  for (const std::size_t shard : shards_) {
    initial_positions_[shard][master] = {};
    run_.writer(shard).add_phase(LoadPhase::kLoading);
    run_.spec().databases.for_each([&](Database database) { run_.writer(shard).add_clear(database, slots); });
  }
  if (Result<void> sent = send(1); !sent) return sent;
  following_.progress.begin("loading");
  KeySender sender(tasks_, following_.progress, run_, following_.selection, contents.left_out,
                   {.position = [this](std::size_t shard) { return position(shard); }});
  MastersSink sink(following_.source, sender, replication->copy->size());
  const Result<RdbSummary> summary = sink.read_copy(master, *replication->copy);
  if (!summary) return summary.error();
  if (Result<void> sent = master == 0 ? send_libraries(contents.libraries) : Result<void>(); !sent)
    return sent;
  replication->copy.reset();
  std::set<SourceKey> skipped = contents.left_out;
  std::erase_if(skipped, [slots](const SourceKey& key) {
    return slots != nullptr && !(*slots)[slot_of(key.second).value];
  });
  MasterPosition start{tasks_.world().rng.next() | 1U, replication->start, summary->stream_database};
  start.has_huge_integers = sink.has_huge_integers();
  begin_stream(master, start, std::move(skipped));
  return send(0);
}

Result<void> Applier::send_libraries(const FunctionLibraries::Codes& libraries) {
  if (!run_.spec().has_functions) return {};
  const auto add = [this](std::initializer_list<std::string_view> words) {
    for (const std::size_t shard : shards_)
      run_.writer(shard).add_command({}, Items(words.begin(), words.size()));
    return send(run_.step_bytes());
  };
  Result<void> sent = add({"FUNCTION", "FLUSH"});
  for (const auto& [name, code] : libraries) {
    if (sent) sent = add({"FUNCTION", "LOAD", "REPLACE", code});
  }
  return sent;
}

Result<void> Applier::open_for_reading() {
  if (std::any_of(masters_.begin(), masters_.end(), [](const Master& master) { return master.at.copy == 0; }))
    return {};
  if (Result<void> drained = run_.drain(); !drained) return drained;
  for (const std::size_t shard : shards_) run_.writer(shard).add_phase(LoadPhase::kReadable);
  Result<void> sent = send(1);
  if (sent) sent = run_.drain();
  is_readable_ = sent.ok();
  return sent;
}

// --- writes ---

Result<void> Applier::apply_writes(std::size_t index) {
  Master& master = masters_[index];
  Replication& replication = *master.replication;
  if (!std::exchange(master.has_paused, false)) {
    const Result<std::string> bytes = replication.writes.read(master.parsed_bytes + master.input.size());
    if (!bytes) return bytes.error();
    master.input.append(*bytes);
    replication.writes.release(master.parsed_bytes + master.input.size());
  }
  const MonoTime until = tasks_.now() + limits::kFinishPollInterval;
  std::string_view rest = master.input.view();
  RequestParser::Status status = RequestParser::Status::kNeedMore;
  while (!master.has_paused && (status = master.parser.next(rest)) == RequestParser::Status::kRequest) {
    const std::vector<WriteBatch::Operation>& operations = master.translator->batch().operations();
    const std::size_t next = operations.size();
    const std::uint64_t offset = replication.start.offset + master.parsed_bytes;
    Result<void> taken =
        master.translator->take(master.parser.args(), replication.received_at(master.parsed_bytes));
    if (next < operations.size() && operations[next].shard == WriteBatch::kSpanning)
      master.spanning.push_back(
          {next, offset, offset + master.parser.consumed(), master.translator->database()});
    rest.remove_prefix(master.parser.consumed());
    master.parsed_bytes += master.parser.consumed();
    if (!master.translator->stale_keys().empty()) master.at.has_stale_keys = true;
    if (taken) taken = check_size(master.translator->batch());
    if (!taken) return taken;
    if (master.translator->is_in_transaction()) continue;
    const bool waits_for_shards = !master.spanning.empty();
    if (taken = commit(index); !taken) return taken;
    // Pause from time to time. One read from the buffered stream may contain thousands of commands on several
    // slots, and --finish or SIGTERM must not wait for all of them.
    master.has_paused = waits_for_shards && tasks_.now() >= until;
  }
  master.input.consume(master.input.size() - rest.size());
  if (master.input.capacity() > limits::kMiB) master.input.release_if_empty();
  if (status == RequestParser::Status::kNeedMore || master.has_paused) return {};
  return Error{fmt::format("the stream of {} cannot be read at offset {}: {}",
                           following_.source.address(index).text(),
                           replication.start.offset + master.parsed_bytes, master.parser.error())};
}

Result<void> Applier::check_size(const WriteBatch& batch) const {
  if (batch.bytes() <= limits::kBulkBytesMax + limits::kMiB) return {};
  return Error{fmt::format("the source has executed a transaction of more than {}, which no shard can take",
                           format_bytes(limits::kBulkBytesMax))};
}

Result<void> Applier::send_steps_before(const WriteBatch& batch) {
  for (const std::size_t shard : shards_) {
    const TargetShard& to = run_.target().shards[shard];
    const std::size_t bytes_max = durable_step_bytes_max(to.info.level);
    if (!to.info.is_durable || batch.bytes_for(shard) <= bytes_max) continue;
    return Error{
        fmt::format("the source has executed a command or transaction with {} for shard '{}', which takes {}",
                    format_bytes(batch.bytes_for(shard)), to.name.name, format_bytes(bytes_max))};
  }
  return send(1);
}

bool Applier::shard_lacks_position(std::size_t shard, std::size_t master) const {
  return masters_[master].at.mark.offset > initial_positions_[shard][master].mark.offset;
}

Result<void> Applier::commit(std::size_t index) {
  Master& master = masters_[index];
  WriteTranslator& translator = *master.translator;
  WriteBatch& batch = translator.batch();
  const bool stands_alone = batch.has_clear() || batch.bytes() >= run_.step_bytes();
  if (Result<void> made = stands_alone ? send_steps_before(batch) : Result<void>(); !made) return made;
  const std::uint64_t end = master.replication->start.offset + master.parsed_bytes;
  master.at.has_skipped_keys = translator.has_skipped_keys();
  if (translator.has_written()) master.last_write = end;
  const std::span<const WriteBatch::Operation> operations = batch.operations();
  std::size_t next = 0;
  for (const SpanningWriteLocation& place : std::exchange(master.spanning, {})) {
    master.at.mark.offset = place.begin;
    master.at.database = place.database;
    write(index, batch, operations.subspan(next, place.operation - next));
    if (Result<void> followed = apply_spanning_write(index, place); !followed) return followed;
    next = place.operation + 1;
  }
  master.at.mark.offset = end;
  master.at.database = translator.database();
  const bool is_full = write(index, batch, operations.subspan(next));
  translator.begin_batch();
  return stands_alone ? send(1) : is_full ? send(run_.step_bytes()) : Result<void>();
}

bool Applier::write(std::size_t index, WriteBatch& batch, std::span<const WriteBatch::Operation> operations) {
  bool is_full = false;
  const auto write_to = [&](const WriteBatch::Operation& operation, std::size_t shard) {
    if (shard_lacks_position(shard, index)) batch.write(operation, run_.writer(shard));
    is_full = is_full || run_.writer(shard).bytes() >= run_.step_bytes();
  };
  for (const WriteBatch::Operation& operation : operations) {
    if (operation.shard != WriteBatch::kEveryShard) {
      write_to(operation, operation.shard);
      continue;
    }
    for (const std::size_t shard : shards_) write_to(operation, shard);
  }
  return is_full;
}

// --- commands on keys of several slots ---

Result<void> Applier::apply_spanning_write(std::size_t index, const SpanningWriteLocation& place) {
  Master& master = masters_[index];
  WriteBatch& batch = master.translator->batch();
  const Items words = batch.words(batch.operations()[place.operation]);
  const SpanningWrite write = *SpanningWrite::of(*find_command_row(words), words);
  const Layout& layout = run_.target().layout;
  const std::size_t to = layout.owner(write.destination, {});
  if (place.end > initial_positions_[to][index].mark.offset) {
    if (Result<void> written = write_destination(index, write, place.end); !written) return written;
  }
  master.at.mark.offset = place.end;
  const std::size_t from = write.on_source.empty() ? to : layout.owner(write.on_source[1], {});
  const auto write_source = [&] {
    if (!write.on_source.empty() && shard_lacks_position(from, index))
      run_.writer(from).add_command({}, write.on_source);
  };
  // No other shard may store this stream position before the shard of the destination key has acknowledged
  // its write.
  const std::size_t first = broken("import-source-first") ? from : to;
  if (from == first) write_source();
  if (shard_lacks_position(first, index)) {
    if (Result<void> sent = run_.send(first, position(first)); !sent) return sent;
    if (Result<void> drained = run_.drain(); !drained) return drained;
  }
  if (from != first) write_source();
  return {};
}

Result<void> Applier::write_destination(std::size_t index, const SpanningWrite& write, std::uint64_t end) {
  // Another shard can be past this command only if the shard of the destination key is a cache that has
  // restarted. The command's input keys may have changed by now, so a new full copy of the master is needed.
  const auto is_beyond = [&](std::size_t shard) {
    return initial_positions_[shard][index].mark.offset >= end;
  };
  if (std::ranges::any_of(shards_, is_beyond) && !broken("import-source-first")) return ask_for_copy(index);
  WriteBatch batch;
  Result<void> good = send(1);
  if (good) good = run_.drain();
  if (good) good = spanning_reader_.compute(write, batch);
  if (!good) return good;
  for (const WriteBatch::Operation& operation : batch.operations())
    batch.write(operation, run_.writer(operation.shard));
  return {};
}

// Makes the shards store that they have no full copy of the master, so that the next attempt requests one.
Error Applier::ask_for_copy(std::size_t index) {
  masters_[index].at.copy = 0;
  for (const std::size_t shard : shards_) initial_positions_[shard][index] = {};
  needs_copy_ = true;
  const Result<void> sent = send(0);
  return sent ? Error{"a shard has lost writes that others depend on"} : sent.error();
}

// --- stale keys, whose values must be fetched from the master ---

Result<void> Applier::fetch_stale_keys(std::size_t index) {
  Master& master = masters_[index];
  if (!master.at.has_stale_keys || master.translator->is_in_transaction()) return {};
  WriteTranslator& translator = *master.translator;
  const std::optional<StreamMark> applied = sent(index);
  // After the importer has restarted, do not fetch while a shard is ahead of the stream. That shard would
  // skip the commands that must be applied after the fetched value.
  const auto is_ahead = [&](std::size_t shard) {
    return initial_positions_[shard][index].mark.offset > master.at.mark.offset;
  };
  if (applied && master.fetcher->is_due() && following_.links[index]->is_streaming() &&
      std::ranges::none_of(shards_, is_ahead)) {
    const std::string before = master.fetcher->trouble();
    Result<void> loaded = master.fetcher->work(
        translator.stale_keys(), *applied,
        [&](const SourceKey& key, const WholeValue& value) { return load_fetched(translator, key, value); });
    if (!loaded) return loaded;
    if (before.empty() && !master.fetcher->trouble().empty()) following_.progress.warn(describe_stale_keys());
  }
  master.at.has_skipped_keys = translator.has_skipped_keys();
  master.at.has_stale_keys = !translator.stale_keys().empty();
  return master.at.has_stale_keys ? Result<void>() : send(0);
}

Result<void> Applier::load_fetched(WriteTranslator& translator, const SourceKey& key,
                                   const WholeValue& value) {
  WriteBatch& batch = translator.batch();
  Result<void> good = translator.take_fetched(key, value);
  if (good) good = check_size(batch);
  if (good && batch.bytes() >= run_.step_bytes()) good = send_steps_before(batch);
  if (!good) return good;
  for (const WriteBatch::Operation& operation : batch.operations())
    batch.write(operation, run_.writer(operation.shard));
  translator.begin_batch();
  return send(run_.step_bytes());
}

std::size_t Applier::stale_key_count() const {
  std::size_t count = 0;
  for (const Master& master : masters_)
    count += master.translator ? master.translator->stale_keys().size() : 0;
  return count;
}

std::vector<SourceKey> Applier::stale_keys(std::size_t count_max) const {
  std::vector<SourceKey> keys;
  for (const Master& master : masters_) {
    if (!master.translator) continue;
    for (const auto& [key, mark] : master.translator->stale_keys()) {
      if (keys.size() == count_max) return keys;
      keys.push_back(key);
    }
  }
  return keys;
}

std::string Applier::describe_stale_keys() const {
  std::string text =
      fmt::format("not exact until fetched from the source: {}", counted(stale_key_count(), "key"));
  for (const auto& [database, key] : stale_keys(limits::kStaleKeysRefusedMax))
    text += fmt::format(", '{}' of database {}", printable(key, 200), database);
  for (const Master& master : masters_) {
    if (master.fetcher && !master.fetcher->trouble().empty()) return text + "; " + master.fetcher->trouble();
  }
  return text;
}

// --- sending batches (steps) to the shards ---

std::string Applier::position(std::size_t shard) const {
  ShardPosition position = initial_positions_[shard];
  for (std::size_t index = 0; index < masters_.size(); ++index) {
    const Master& master = masters_[index];
    if (master.at.copy != 0) {
      if (shard_lacks_position(shard, index) || position[index].copy == 0) position[index] = master.at;
      position[index].has_stale_keys = master.at.has_stale_keys;
      if (master.at.has_skipped_keys) position[index].has_skipped_keys = true;
      if (master.translator->has_huge_integers()) position[index].has_huge_integers = true;
      position[index].mark.id = master.replication->start.id;
    }
    position[index].address = following_.source.address(index);
  }
  return encode_position(position);
}

Result<void> Applier::send(std::size_t bytes_min) {
  for (const std::size_t shard : shards_) {
    if (run_.writer(shard).bytes() < bytes_min) continue;
    if (Result<void> sent = run_.send(shard, position(shard)); !sent) return sent;
  }
  return {};
}

// Sends empty batches to idle shards, so that their stored positions stay within the master's replication
// backlog. These batches also detect a cache that has restarted, and show `--finish` that the importer is
// alive.
Result<void> Applier::renew_positions() {
  if (tasks_.now() - positions_renewed_at_ < limits::kFollowHeartbeat) return {};
  positions_renewed_at_ = tasks_.now();
  for (const std::size_t shard : shards_) {
    if (run_.unacknowledged_bytes(shard) > 0) continue;
    if (Result<void> sent = run_.send(shard, position(shard)); !sent) return sent;
  }
  return {};
}

Result<void> Applier::answer(std::size_t shard, std::uint64_t request, std::string_view refusal) {
  run_.writer(shard).add_answer(request, refusal);
  return send(1);
}

// The last batch stores the same stream position on all shards. If the shards' positions differ, no position
// is stored. They differ if the master was lost just after the importer restarted.
Result<LoadCounts> Applier::end() {
  const std::string last = position(shards_.front());
  const bool is_common =
      std::all_of(shards_.begin(), shards_.end(), [&](std::size_t shard) { return position(shard) == last; });
  return run_.end(is_common ? last : std::string());
}

std::optional<StreamMark> Applier::sent(std::size_t master) const {
  const Master& state = masters_[master];
  if (state.at.copy == 0 || state.replication != following_.links[master]->newest()) return std::nullopt;
  return StreamMark{state.replication->start.id, state.at.mark.offset};
}

std::uint64_t Applier::acknowledged(std::size_t master) const {
  const MasterPosition& at = masters_[master].at;
  std::uint64_t offset = at.mark.offset;
  for (const std::size_t shard : shards_) {
    if (run_.unacknowledged_bytes(shard) == 0 && run_.writer(shard).bytes() == 0) continue;
    const MasterPosition has = decode_position(run_.position(shard), masters_.size())[master];
    offset = std::min(offset, has.copy == at.copy ? has.mark.offset : 0);
  }
  return offset;
}

}  // namespace ringhold::transfer
