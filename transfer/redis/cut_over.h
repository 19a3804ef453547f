// CutOver: the importer's side of `ringhold import --finish`. The other side is in finish.cpp.
//
// 1. The importer sees the request in the job, and acknowledges it.
// 2. It applies everything up to each master's current offset.
// 3. It waits for a second without writes, and then repeats step 2.
// 4. It disconnects from the masters.
//
// If step 2 or 3 fails, the importer refuses the request and keeps following the source.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "transfer/redis/applier.h"

namespace ringhold::transfer {

// Returns the shard through whose job the importer and `--finish` communicate. This shard owns some of the
// job's keys, so it cannot leave the cluster.
std::size_t finish_shard(const Target& target, const LoadSpec& spec);

class CutOver {
 public:
  // Starts to poll for requests. The referenced objects must outlive the CutOver.
  CutOver(const Following& following, const LoadRun& run, Applier& applier);

  // Returns true if `ringhold import --finish` has made a request that has not been handled yet.
  bool is_asked() const { return request_.number != 0 && request_.number != last_handled_request_; }
  // Handles the request of `--finish`. Returns true if the masters are disconnected and all writes are sent,
  // so that the job can be ended. Precondition: is_asked().
  Result<bool> serve();

 private:
  // The reason for refusing a request, or empty if the request is not refused.
  using Refusal = std::string;

  Result<FinishRequest> read_request(ShardLink& link) const;
  // Runs `work` in another task, and keeps the applier running until `work` ends.
  Result<void> run_while_applying(const std::function<void()>& work);
  Result<Refusal> decide_on_request(bool is_forced);
  // Checks again what was checked when the import began. Clocks may have drifted, and the source may have got
  // keys that the URL leaves behind.
  Result<Refusal> check_both_sides();
  Result<Refusal> catch_up(std::vector<StreamMark>& ends);
  // Waits until no key's value remains to be fetched (stale_keys.h), or until the number of such keys stops
  // falling.
  Result<Refusal> wait_for_stale_keys();
  std::uint64_t bytes_missing(const std::vector<StreamMark>& ends) const;

  Following following_;
  Tasks& tasks_;
  const LoadRun& run_;
  Applier& applier_;
  std::size_t finish_shard_;
  FinishRequest request_;                   // The request that the shard has reported last.
  std::uint64_t last_handled_request_ = 0;  // The number of the last request whose handling has begun.
  std::unique_ptr<Task> poll_task_;
};

}  // namespace ringhold::transfer
