// ReplicaConnection: a connection on which this program acts as a master's replica. It may be used only from
// a task. The handshake is:
//
//   PING or AUTH, INFO, REPLCONF capa eof capa psync2, [REPLCONF version,] PSYNC id offset
//     ─▶ +CONTINUE [id]                                     ─▶ writes ...
//     ─▶ +FULLRESYNC id offset, $size RDB | $EOF:mark RDB mark ─▶ writes ...
//
// After an error, the connection is no longer usable.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "transfer/redis/redis_source.h"
#include "transfer/redis/spool.h"

namespace ringhold::transfer {

class ReplicaConnection {
 public:
  struct Answer {
    // True if the master sends a full copy (an RDB file) before its writes.
    bool sends_copy = false;
    StreamMark mark;  // The position at which the writes begin.
  };

  // The referenced objects must outlive the ReplicaConnection.
  ReplicaConnection(Tasks& tasks, RedisSource& source, std::size_t master)
      : tasks_(tasks), source_(source), master_(master) {}

  // Connects and sends PSYNC. `from` is the end of the stream received so far, or nullopt to request a full
  // copy. `needed` is the highest offset that any shard has applied. If the master's history does not reach
  // `needed`, it has diverged, and a full copy is requested.
  Result<Answer> open(const std::optional<StreamMark>& from, std::uint64_t needed);
  // Receives the full copy into `spool`. It calls `advance` with the bytes received so far and the total
  // size, which is 0 if it is unknown.
  Result<void> receive_copy(Spool& spool, const std::function<void(std::uint64_t, std::uint64_t)>& advance);
  // Waits for writes for up to `time`, and returns the number of available bytes. They stay in the connection
  // until keep() appends them to `spool`.
  Result<std::size_t> wait_for_writes(std::chrono::microseconds time);
  Result<void> keep(std::size_t bytes, Spool& spool);
  // Sends an acknowledgement that keeps the connection alive, but confirms no write.
  void acknowledge();

  // Returns the master's offset just before PSYNC.
  std::uint64_t first_offset() const { return first_offset_; }
  // True if the last error would also occur on a new connection.
  bool is_failure_permanent() const { return is_failure_permanent_; }
  // True if the master could not start its full copy.
  bool has_save_failed() const { return has_save_failed_; }

 private:
  ByteBuffer& input() { return node_->connection().stream().input(); }
  Result<Answer> read_answer(const std::optional<StreamMark>& from);
  Result<std::string> read_line();
  // Waits until the input has more than `bytes` bytes. Returns false if `time` passes first.
  Result<bool> wait_for_more_than(std::size_t bytes, std::chrono::microseconds time);

  Tasks& tasks_;
  RedisSource& source_;
  std::size_t master_;
  std::optional<RedisNode> node_;
  MonoTime heard_at_{};
  std::uint64_t first_offset_ = 0;
  bool is_failure_permanent_ = false;
  bool has_save_failed_ = false;
};

}  // namespace ringhold::transfer
