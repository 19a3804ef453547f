#include "transfer/redis/cut_over.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "transfer/load/final_look.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/source_state.h"

namespace ringhold::transfer {

namespace {

constexpr const char* kForceAdvice = "; repeat the command, or say --force if the source is lost for good";
// The lag in bytes that is assumed for a master whose current stream is not the stream that is being applied.
constexpr std::uint64_t kBytesOfAnotherStream = std::uint64_t{1} << 48U;

}  // namespace

std::size_t finish_shard(const Target& target, const LoadSpec& spec) {
  std::size_t shard = 0;
  spec.databases.for_each([&](Database database) {
    if (target.layout.has_owner(database)) shard = target.layout.owner("", database);
  });
  return shard;
}

CutOver::CutOver(const Following& following, const LoadRun& run, Applier& applier)
    : following_(following),
      tasks_(following.cluster.tasks()),
      run_(run),
      applier_(applier),
      finish_shard_(finish_shard(run.target(), run.spec())) {
  poll_task_ = tasks_.spawn([this] {
    for (ShardLink link(following_.cluster, run_.target().shards[finish_shard_].name);;
         tasks_.sleep(limits::kFinishPollInterval)) {
      if (Result<FinishRequest> request = read_request(link)) request_ = std::move(*request);
    }
  });
}

Result<FinishRequest> CutOver::read_request(ShardLink& link) const {
  const Result<LoadStatus> status = load_status(link);
  if (!status) return status.error();
  const LoadJob* job = find_job(status->jobs, run_.spec().name);
  return job != nullptr && job->spec.run == run_.spec().run ? job->finish : FinishRequest();
}

Result<void> CutOver::run_while_applying(const std::function<void()>& work) {
  const std::unique_ptr<Task> task = tasks_.spawn(work);
  return applier_.work_until([&task] { return task->has_ended(); });
}

Result<bool> CutOver::serve() {
  const FinishRequest request = request_;
  last_handled_request_ = request.number;
  if (const Result<void> answered = applier_.answer(finish_shard_, last_handled_request_, ""); !answered)
    return answered.error();
  const Result<Refusal> refusal = decide_on_request(request.is_forced);
  if (!refusal) return refusal.error();
  if (!refusal->empty()) {
    following_.progress.say("not finishing: " + *refusal);
    if (const Result<void> answered = applier_.answer(finish_shard_, last_handled_request_, *refusal);
        !answered)
      return answered.error();
    return false;
  }
  // Check that the request still stands. `--finish` may have given up in the meantime, and reported that to
  // its user.
  ShardLink link(following_.cluster, run_.target().shards[finish_shard_].name);
  const Result<FinishRequest> standing = read_request(link);
  if (!standing) last_handled_request_ = 0;
  if (!standing || standing->number != request.number) return false;
  for (const std::unique_ptr<MasterLink>& master : following_.links) master->disconnect();
  if (const Result<void> rest = applier_.work_until([this] { return !applier_.has_work(); }); !rest)
    return rest.error();
  return true;
}

Result<CutOver::Refusal> CutOver::decide_on_request(bool is_forced) {
  if (!applier_.is_readable())
    return Refusal("the copy of the source is not complete yet: wait until the import is in step");
  std::vector<StreamMark> first;
  Result<Refusal> refusal = catch_up(first);
  if (refusal && refusal->empty() && is_forced) refusal = wait_for_stale_keys();
  if (refusal && !refusal->empty() && is_forced)
    following_.progress.warn(*refusal + "; ending with what has been received");
  if (!refusal || is_forced) return refusal ? Refusal() : refusal;
  if (!refusal->empty()) return *refusal + kForceAdvice;
  const std::uint64_t copies = applier_.copies();
  if (refusal = check_both_sides(); !refusal || !refusal->empty()) return refusal;
  const auto deletes = following_.source.delete_statistics();
  const auto is_written_to = [&] {
    for (std::size_t master = 0; master < first.size(); ++master) {
      if (applier_.last_write(master) > first[master].offset) return true;
    }
    return applier_.copies() != copies || following_.source.delete_statistics() != deletes;
  };
  const MonoTime until = tasks_.now() + limits::kFinishQuietTime;
  if (const auto quiet = applier_.work_until([&] { return is_written_to() || tasks_.now() >= until; });
      !quiet)
    return quiet.error();
  std::vector<StreamMark> second;
  if (!is_written_to()) refusal = wait_for_stale_keys();
  if (refusal && refusal->empty() && !is_written_to()) refusal = catch_up(second);
  if (!refusal) return refusal;
  if (is_written_to())
    return Refusal(
        "the source is still being written to: stop the application's writes there, then repeat the command");
  return refusal->empty() ? Refusal() : *refusal + kForceAdvice;
}

Result<CutOver::Refusal> CutOver::check_both_sides() {
  Result<void> good;
  const Result<void> ran = run_while_applying([&] {
    const Result<Target> target = survey(following_.cluster);
    const Result<SourceState> state = target ? SourceState::read(tasks_, following_.source) : target.error();
    good = state ? state->check_can_be_followed(following_.selection, *target) : state.error();
    if (!good) good = Error{good.error().message + ". To finish all the same, say --force"};
    if (good) good = check_can_serve(*target, run_.spec());
  });
  if (!ran) return ran.error();
  return good ? Refusal() : good.error().message;
}

Result<CutOver::Refusal> CutOver::wait_for_stale_keys() {
  for (std::size_t left = applier_.stale_key_count(); left > 0; left = applier_.stale_key_count()) {
    const MonoTime until = tasks_.now() + limits::kCatchUpTimeout;
    const auto has_ended = [&] { return applier_.stale_key_count() < left || tasks_.now() >= until; };
    if (const Result<void> worked = applier_.work_until(has_ended); !worked) return worked.error();
    if (applier_.stale_key_count() >= left) return applier_.describe_stale_keys();
  }
  return Refusal();
}

std::uint64_t CutOver::bytes_missing(const std::vector<StreamMark>& ends) const {
  std::uint64_t missing = 0;
  for (std::size_t master = 0; master < ends.size(); ++master) {
    const std::optional<StreamMark> sent = applier_.sent(master);
    const StreamMark& end = ends[master];
    missing +=
        !sent || sent->id != end.id ? kBytesOfAnotherStream : end.offset - std::min(end.offset, sent->offset);
  }
  return missing;
}

Result<CutOver::Refusal> CutOver::catch_up(std::vector<StreamMark>& ends) {
  Result<std::vector<StreamMark>> asked = Error{};
  if (const Result<void> ran = run_while_applying([&] { asked = following_.source.ends_of_streams(); }); !ran)
    return ran.error();
  if (!asked) return "the source cannot say how much it has written: " + asked.error().message;
  ends = std::move(*asked);
  for (std::uint64_t missing = bytes_missing(ends); missing > 0;) {
    const MonoTime until = tasks_.now() + limits::kCatchUpTimeout;
    const auto has_ended = [&] { return bytes_missing(ends) < missing || tasks_.now() >= until; };
    if (const Result<void> worked = applier_.work_until(has_ended); !worked) return worked.error();
    if (bytes_missing(ends) >= missing) return Refusal("the source has writes that do not arrive here");
    missing = bytes_missing(ends);
  }
  return Refusal();
}

}  // namespace ringhold::transfer
