// SnapshotFiles: the snapshots in a replica's directory.
//
//   snapshot-<index>-<id>.rh     the state machine's own file, with the SnapshotMeta beside the state
//   taking.rh                    one that is being written
//   incoming-<id>.rh             one that another replica sends, as far as it has come
//   incoming-<id>.meta           what it will be; written, and durable, before the first byte of it
//   taking.rh.refill             one that this replica fetches because it differs (refill.h)
//   differed.rh                  the state that this replica had before its first refill
//   differed-again.rh            the state that it had before its latest refill, if there were several
//
// The newest snapshot is kept, and those that are being sent to other replicas. A received snapshot is
// verified as it arrives, and replaces the state only if all of it is valid. It is loaded in slices, between
// which the loop runs.
//
// Owned by the driver, on its loop. No callback follows its destruction.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/raft/core.h"
#include "cluster/raft_io/state_machine.h"
#include "common/base/guard.h"
#include "common/reactor/world.h"

namespace ringhold::raft_io {

// Decodes what a snapshot says about the log (StateMachine::inspect); nullopt if it is malformed.
std::optional<raft::SnapshotMeta> decode_meta(std::string_view bytes);

// The name of its file.
std::string snapshot_name(const raft::SnapshotMeta& snapshot);

class SnapshotFiles {
 public:
  SnapshotFiles(const World& world, std::string directory, StateMachine& machine, std::size_t chunk_bytes);
  ~SnapshotFiles();
  SnapshotFiles(const SnapshotFiles&) = delete;
  SnapshotFiles& operator=(const SnapshotFiles&) = delete;

  // Is called before a file becomes the newest snapshot, which waits until it calls `go_on`.
  std::function<void(std::function<void()> go_on)> before_newest = [](const auto& go_on) { go_on(); };
  // Is called just before a received snapshot begins to replace the state.
  std::function<void(const raft::SnapshotMeta&)> before_load = [](const auto& /*snapshot*/) {};
  // Is called between the steps of install(), with how far the file has been read.
  std::function<void(std::uint64_t offset)> on_install_progress = [](std::uint64_t /*offset*/) {};

  SnapshotThrottle& disk_share() { return *disk_share_; }

  struct Found {
    std::optional<raft::SnapshotMeta> newest;
    std::optional<raft::Recovered::Incoming> incoming;
  };
  // Blocks. Loads the newest snapshot, if there is one, into the state machine. Errors name the file and say
  // what to do.
  Result<Found> open();
  // Loads the newest snapshot again, or clears the state machine if there is none. Blocks. Returns the last
  // entry that the state contains.
  Result<raft::LogIndex> restore_newest();

  // Takes a snapshot. `describe` is called at the moment whose state it contains. One at a time.
  void save(std::function<raft::SnapshotMeta()> describe,
            std::function<void(Result<raft::SnapshotMeta>)> done);
  bool saving() const { return saving_; }
  // Likewise, but as a file for the operator, which replaces no snapshot. `done` gets its path.
  void save_aside(std::function<raft::SnapshotMeta()> describe,
                  std::function<void(Result<std::string>)> done);
  std::string refill_path() const;
  // Verifies the durable file at refill_path(), which blocks, and makes it a snapshot of this replica.
  void adopt_refill(const raft::SnapshotMeta& snapshot, DiskDone done);
  const raft::SnapshotMeta* newest() const { return files_.empty() ? nullptr : &files_.back(); }

  // Keeps that file for as long as it is sent to that replica.
  void pin(raft::ReplicaId to, const raft::SnapshotMeta& snapshot) { pins_[to] = snapshot; }
  void unpin(raft::ReplicaId to);
  // The position of the oldest snapshot that is being sent: the log after it must be kept.
  std::optional<raft::LogIndex> oldest_pinned() const;
  // `done` gets null if the chunk cannot be read.
  void read_chunk(const raft::SnapshotMeta& snapshot, std::uint64_t offset, std::size_t bytes_max,
                  std::function<void(raft::Payload)> done);

  // `done` gets the number of durable bytes.
  void store_chunk(const raft::StoreChunk& chunk, std::function<void(Result<std::uint64_t>)> done);
  // Verifies the received snapshot and replaces the state by it. If it is invalid, the state is unchanged and
  // the file is deleted.
  struct Installed {
    bool state_is_lost = false;  // it was valid, but could not be loaded
    std::string error;           // empty: done
  };
  void install(const raft::SnapshotMeta& snapshot, std::function<void(const Installed&)> done);

 private:
  struct Incoming {
    raft::SnapshotMeta snapshot;
    std::unique_ptr<WritableFile> file;  // null: not open yet
    StateMachine::Check check{};
    std::uint64_t checked = 0;  // bytes that it has been given
    Result<void> verdict{};     // on those
  };

  using InstallDone = std::function<void(const Installed&)>;

  std::string path_of(const raft::SnapshotMeta& snapshot) const;
  std::string incoming_path(const Id128& id, const char* suffix) const;
  Result<raft::SnapshotMeta> read_meta(const std::string& path, bool all);
  Result<void> verify(const std::string& path, const raft::SnapshotMeta& announced, bool all);
  Result<void> find_snapshots(const std::vector<std::string>& names);
  std::optional<raft::Recovered::Incoming> find_incoming(const std::vector<std::string>& names);
  std::function<std::string()> guarded_about(std::function<raft::SnapshotMeta()> describe);
  void name_saved(const std::string& path, const std::function<void(Result<raft::SnapshotMeta>)>& done);
  void create_incoming(const raft::StoreChunk& chunk, const std::function<void(Result<std::uint64_t>)>& done);
  void drop_incoming();
  void begin_incoming(const raft::StoreChunk& chunk, const std::function<void(Result<std::uint64_t>)>& done);
  void open_incoming(const raft::StoreChunk& chunk, std::function<void(Result<std::uint64_t>)> done);
  void write_incoming(const raft::StoreChunk& chunk, std::function<void(Result<std::uint64_t>)> done);
  void load(const raft::SnapshotMeta& snapshot, const std::function<void(const Installed&)>& done);
  void check_incoming(std::string_view bytes);
  void check_rest(const InstallDone& done);
  void load_slice(const InstallDone& done);
  Result<void> load_at_once(const raft::SnapshotMeta& snapshot);
  void give_name(const std::string& path, const raft::SnapshotMeta& snapshot, DiskDone done);
  void add(const raft::SnapshotMeta& snapshot);
  void remove_unneeded();
  void remove(const std::string& path);

  World world_;
  std::string directory_;
  StateMachine& machine_;
  std::size_t chunk_bytes_;
  std::vector<raft::SnapshotMeta> files_;  // by index; the last is the newest
  std::map<raft::ReplicaId, raft::SnapshotMeta> pins_;
  bool saving_ = false;
  raft::SnapshotMeta saving_as_;
  std::optional<Incoming> incoming_;
  bool storing_ = false;                     // a chunk of it is being written, or read to check it
  std::unique_ptr<WritableFile> meta_file_;  // of the one that comes in, while it is being written
  StateMachine::Load load_;                  // of a received snapshot, while it runs
  std::unique_ptr<SnapshotThrottle> disk_share_;
  Guard guard_;
};

}  // namespace ringhold::raft_io
