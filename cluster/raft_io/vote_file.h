// The vote on the disk: the file `vote`. Two copies, at bytes 0 and 4096 of 8192, each one sector:
//
//   "RHVOTE01" | u64 sequence number | u64 term | 16 bytes candidate (zeros: none) | u32 segment
//   | zeros, to byte 504 | u64 XXH3-64 of the 504 bytes before it                    (numbers: little-endian)
//
// The segment is the log's last one at the time of the save: nothing in a later one counts as durable. So a
// log that has lost whole files at its end can be told from one that ends there.
//
// A save writes the first copy and syncs it, then the second; only then does the vote count. So each copy is
// always the last vote that counted or a newer one, and one valid copy is enough, whatever has happened to
// the other. If both are invalid, the vote is lost, and the replica must not start.
//
// A crash may leave a new vote in the first copy only. It counts after the restart, and so must be in both
// copies before the replica acts on it: therefore every start writes a new file and renames it over the old
// one. The same happens after a failed write or sync, because the content of a file whose sync has failed is
// unknown.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "cluster/raft/types.h"
#include "common/base/guard.h"
#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold::raft_io {

inline constexpr std::size_t kVoteFileBytes = 8192;

struct VoteCopy {
  std::uint64_t sequence = 0;
  raft::Vote vote;
  std::uint32_t segment = 0;  // 0: the log has none yet
};
std::string encode(const VoteCopy& copy);  // one sector
// Decodes the whole file and returns the copy that counts.
Result<VoteCopy> decode_vote_file(std::string_view bytes);

class VoteFile {
 public:
  VoteFile(Disk& disk, std::string directory);

  bool exists() const;
  // Reads the vote from disk; blocks. Errors name the file and say what to do.
  Result<VoteCopy> read();
  // `done` is called when the vote is durable. The first save, and the first after a failure, write a new
  // file. One at a time.
  void save(const raft::Vote& vote, std::uint32_t segment, DiskDone done);

 private:
  void write_anew(const std::string& copy);
  void write_copy(std::uint64_t offset, const std::string& copy, std::function<void()> next);
  void end(Result<void> outcome);

  Disk& disk_;
  std::string directory_;
  std::string path_;
  std::uint64_t sequence_ = 0;
  std::unique_ptr<WritableFile> file_;  // null: the next save writes a new file
  DiskDone done_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
