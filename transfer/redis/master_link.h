// MasterLink: a task that receives all that one master sends, and only writes it to spools. So a slow target
// never fills the master's buffer. After a break it asks the present master to continue, without end.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "transfer/base/progress.h"
#include "transfer/redis/replica_connection.h"

namespace ringhold::transfer {

// A master's keys at some offset, and all its writes from there on.
class Replication {
 public:
  Replication(SpoolSpace& space, StreamMark first, std::unique_ptr<Spool> rdb);

  std::uint64_t end() const { return start.offset + writes.size(); }
  // The next bytes of `writes` have come at `now`.
  void record_receipt(UnixMs now);
  // When the byte at `offset` of `writes` came. Earlier bytes are forgotten.
  UnixMs received_at(std::uint64_t offset);

  StreamMark start;             // its id is the newest name of this history
  std::unique_ptr<Spool> copy;  // whole; null once the shards have it
  Spool writes;

 private:
  std::deque<std::pair<std::uint64_t, UnixMs>> receipts_;
};

class MasterLink {
 public:
  struct Options {
    std::size_t master = 0;
    std::optional<StreamMark> from;  // nullopt: it begins with a copy
    std::uint64_t needed = 0;        // see ReplicaConnection::open
  };
  // The references must outlive it.
  MasterLink(SpoolSpace& space, Progress& progress, RedisSource& source, const Options& options);

  // Null before the first copy is whole. Shared, since the reader ends an older one at its own pace.
  const std::shared_ptr<Replication>& newest() const { return newest_; }
  // Why it has ended.
  const std::optional<Error>& error() const { return error_; }
  bool is_streaming() const { return is_streaming_; }
  // The end of the stream, as far as it is known.
  std::uint64_t master_offset() const;
  // Of the copy that is arriving, or has arrived last. The second is 0 if the master does not say.
  std::uint64_t copy_bytes() const { return copy_bytes_; }
  std::uint64_t copy_size() const { return copy_size_; }

  void disconnect();

 private:
  void run();
  Result<void> begin(ReplicaConnection& connection);
  Error stream(ReplicaConnection& connection);

  SpoolSpace& space_;
  Progress& progress_;
  RedisSource& source_;
  Options options_;
  std::shared_ptr<Replication> newest_;
  std::optional<Error> error_;
  bool is_streaming_ = false;
  bool is_copying_ = false;
  std::uint64_t first_offset_ = 0;
  std::uint64_t copy_bytes_ = 0;
  std::uint64_t copy_size_ = 0;
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
