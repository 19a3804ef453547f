// MasterLink: a task that receives one master's replication stream. It only writes the stream to local
// buffers (spool.h), so that a slow target never fills the master's output buffer. When the connection
// breaks, it keeps asking the current master to continue the stream.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "transfer/base/progress.h"
#include "transfer/redis/replica_connection.h"

namespace ringhold::transfer {

// A master's full copy at some offset, together with all of the master's writes from that offset on.
class Replication {
 public:
  Replication(SpoolSpace& space, StreamMark first, std::unique_ptr<Spool> rdb);

  std::uint64_t end() const { return start.offset + writes.size(); }
  // Records that the next bytes appended to `writes` were received at `now`.
  void record_receipt(UnixMs now);
  // Returns when the byte at `offset` of `writes` was received. The times of earlier bytes are discarded.
  UnixMs received_at(std::uint64_t offset);

  // The position of the first write. `start.id` is the latest replication id of this history.
  StreamMark start;
  std::unique_ptr<Spool> copy;  // The complete RDB, or null once the shards have it.
  Spool writes;

 private:
  std::deque<std::pair<std::uint64_t, UnixMs>> receipt_times_;
};

class MasterLink {
 public:
  struct Options {
    std::size_t master = 0;
    std::optional<StreamMark> from;  // Where to resume the stream, or nullopt to begin with a full copy.
    // The highest offset that any shard has applied. See ReplicaConnection::open().
    std::uint64_t needed = 0;
  };
  // The referenced objects must outlive the MasterLink.
  MasterLink(SpoolSpace& space, Progress& progress, RedisSource& source, const Options& options);

  // Returns the current Replication, or null until the first copy is complete. It is shared, because the
  // Applier may still be reading an older Replication after a new copy has arrived.
  const std::shared_ptr<Replication>& newest() const { return newest_replication_; }
  // Returns the error that has ended the link, if any.
  const std::optional<Error>& error() const { return error_; }
  bool is_streaming() const { return is_streaming_; }
  // Returns the last known offset of the master's stream.
  std::uint64_t master_offset() const;
  // These two functions return the number of bytes received, and the total size, of the current or last full
  // copy. The total is 0 if the master does not announce it.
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
  std::shared_ptr<Replication> newest_replication_;
  std::optional<Error> error_;
  bool is_streaming_ = false;
  bool is_copying_ = false;
  std::uint64_t first_offset_ = 0;
  std::uint64_t copy_bytes_ = 0;
  std::uint64_t copy_size_ = 0;
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
