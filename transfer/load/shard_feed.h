// ShardFeed: sends the keys of a restore or import to one shard, in numbered batches that are called steps.
// Steps are pipelined, and are resent until they are acknowledged. Resending is safe, because the shard
// applies each step number only once. While there is nothing to send, the feed sends empty steps as a
// heartbeat.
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
    // Identifies this process to the shard, which refuses batches with any other token.
    std::uint64_t token = 0;
    std::uint64_t next_step = 0;
    std::string position;
    std::uint64_t life = 0;  // The shard's ShardInfo::life, which changes when a cache restarts.
    std::size_t piece_bytes_max = limits::kStepPieceBytes;
    bool may_leave = false;  // True if the shard owns none of the job's slots, so it may leave the cluster.
    bool has_ended = false;  // True if the shard has already ended the job. Nothing is sent to it then.
    std::chrono::microseconds timeout = limits::kShardTimeout;
  };
  ShardFeed(Cluster& cluster, ShardName shard, Options options);

  // Returns the writer that collects the operations of the next batch.
  StepWriter& writer() { return writer_; }
  // Queues the writer's operations as one batch, with which the shard also stores `position`. This does not
  // wait, so the caller must limit unacknowledged_bytes().
  void seal(std::string position);
  std::size_t unacknowledged_bytes() const { return unacknowledged_bytes_; }
  // Returns the position in the source that was stored with the last acknowledged batch.
  const std::string& position() const { return options_.position; }

  const std::optional<Error>& error() const { return error_; }
  // Returns true if error() means that the shard has lost acknowledged batches or the whole job. This happens
  // when a cache restarts.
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
  // Sends batches until the connection becomes unusable, and returns the reason.
  Error send_on(RespConnection& connection);
  Error on_error(const ReplyValue& reply, bool is_first);

  Cluster& cluster_;
  ShardName shard_;
  Options options_;
  StepWriter writer_;
  std::deque<Step> unacknowledged_steps_;
  std::size_t unacknowledged_bytes_ = 0;
  MonoTime acknowledged_at_{};
  std::optional<MonoTime> failing_since_;
  std::optional<Error> error_;
  bool has_lost_steps_ = false;
  bool has_shard_left_ = false;
  std::unique_ptr<Task> task_;
  std::unique_ptr<Task> heartbeat_task_;
};

}  // namespace ringhold::transfer
