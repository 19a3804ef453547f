// ReplicaConnection: one connection on which this program is a master's replica. For code in a task.
//
//   PING or AUTH, INFO, REPLCONF capa eof capa psync2, [REPLCONF version,] PSYNC id offset
//     ─▶ +CONTINUE [id]                                     ─▶ writes ...
//     ─▶ +FULLRESYNC id offset, $size RDB | $EOF:mark RDB mark ─▶ writes ...
//
// After an error the connection is of no more use.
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
    bool sends_copy = false;
    StreamMark mark;  // at which the writes begin
  };

  // The references must outlive it.
  ReplicaConnection(Tasks& tasks, RedisSource& source, std::size_t master)
      : tasks_(tasks), source_(source), master_(master) {}

  // `from`: the end of what has been received; nullopt asks for a copy. `needed`: the offset up to which some
  // shard has that stream. A master that lacks a part of that has other writes in their place, and is asked
  // for a copy.
  Result<Answer> open(const std::optional<StreamMark>& from, std::uint64_t needed);
  // Calls advance(bytes, of so many or 0) on the way.
  Result<void> receive_copy(Spool& spool, const std::function<void(std::uint64_t, std::uint64_t)>& advance);
  // Waits for writes for up to `time`. Returns their bytes, which stay in the connection until keep().
  Result<std::size_t> wait_for_writes(std::chrono::microseconds time);
  Result<void> keep(std::size_t bytes, Spool& spool);
  // Keeps the connection alive, and confirms no write.
  void acknowledge();

  // The master's offset just before PSYNC.
  std::uint64_t first_offset() const { return first_offset_; }
  // Whether the last error will come again on another connection.
  bool is_hopeless() const { return is_hopeless_; }
  bool has_save_failed() const { return has_save_failed_; }  // the master could not begin its copy

 private:
  ByteBuffer& input() { return node_->connection().stream().input(); }
  Result<Answer> read_answer(const std::optional<StreamMark>& from);
  Result<std::string> read_line();
  // False if `time` has passed first.
  Result<bool> wait_for_more_than(std::size_t bytes, std::chrono::microseconds time);

  Tasks& tasks_;
  RedisSource& source_;
  std::size_t master_;
  std::optional<RedisNode> node_;
  MonoTime heard_at_{};
  std::uint64_t first_offset_ = 0;
  bool is_hopeless_ = false;
  bool has_save_failed_ = false;
};

}  // namespace ringhold::transfer
