// ShardFeed: sends the steps of a load to one shard, several at a time, and again until each is acknowledged.
// The shard applies each number once, so that is safe whatever has become of the last attempt. While it
// has nothing to send, empty steps show that the loader lives.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "dataserver/load/load_step.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

class ShardFeed {
 public:
  struct Options {
    std::uint64_t token = 0;
    std::uint64_t next_step = 0;
    std::string position;
    std::uint64_t life = 0;  // ShardInfo::life
    std::size_t piece_bytes_max = limits::kStepPieceBytes;
    bool may_leave = false;  // the shard has none of the job's units
    bool has_ended = false;  // the shard had ended the job before, and gets no steps
    std::chrono::microseconds patience = limits::kShardPatience;
  };
  ShardFeed(Cluster& cluster, ShardName shard, Options options);

  // The operations of the next step.
  StepWriter& writer() { return writer_; }
  // Makes a step of them, which stores `position`. It does not wait: see unacknowledged_bytes().
  void seal(std::string position);
  std::size_t unacknowledged_bytes() const { return bytes_; }
  // Of the last step that is acknowledged.
  const std::string& position() const { return options_.position; }

  const std::optional<Error>& error() const { return error_; }
  // Whether the error says that the shard has forgotten steps, or the job: it is a cache that has restarted.
  bool has_lost_steps() const { return has_lost_steps_; }

 private:
  struct Step {
    std::string bytes;
    bool needs_memory = false;
    std::string position;
  };

  void add_step(StepWriter& writer, std::string position);
  void keep_alive();
  void run();
  // Returns when the connection is of no more use, with the reason.
  Error send_on(RespConnection& connection);
  Error on_error(const ReplyValue& reply, bool is_first);

  Cluster& cluster_;
  ShardName shard_;
  Options options_;
  StepWriter writer_;
  std::deque<Step> steps_;  // not acknowledged
  std::size_t bytes_ = 0;
  MonoTime acknowledged_at_{};
  std::optional<MonoTime> failing_since_;
  std::optional<Error> error_;
  bool has_lost_steps_ = false;
  bool has_left_ = false;
  std::unique_ptr<Task> task_;
  std::unique_ptr<Task> heartbeat_;
};

}  // namespace ringhold::transfer
