// A replica's snapshot file, which is kept on disk for as long as an archiver is reading it.
#include <optional>

#include "common/base/guard.h"
#include "common/base/limits.h"
#include "dataserver/archive/served_snapshot.h"
#include "dataserver/replica/replica.h"

namespace ringhold {

namespace {

class PinnedSnapshot final : public ServedSnapshot {
 public:
  PinnedSnapshot(Replica& replica, const Id128& pin, bool is_new)
      : access_(replica.archive_access()), pin_(pin) {
    const auto take_newest = [this](const Result<void>& saved) {
      snapshot_ = saved ? access_.pin_newest(pin_) : std::nullopt;
      if (!snapshot_) error_ = saved ? Error{"this replica has taken no snapshot yet"} : saved.error();
    };
    is_new ? replica.save(guard_.wrap(take_newest)) : take_newest({});
  }
  ~PinnedSnapshot() override { access_.unpin(pin_); }

  void read(std::uint64_t offset, const Done& done) override {
    if (error_) return done(*error_);
    if (!snapshot_) return done(Range{});
    const std::uint64_t total = snapshot_->bytes;
    if (offset >= total) return done(Range{{}, total});
    access_.read_snapshot(*snapshot_, offset, limits::archive_read_bytes,
                          [total, done](const raft::Payload& bytes) {
                            if (bytes == nullptr || bytes->empty())
                              return done(Error{"its file cannot be read"});
                            done(Range{*bytes, total});
                          });
  }
  bool should_keep(std::chrono::microseconds idle) override { return idle < limits::kArchiveIdleMax; }

 private:
  raft_io::ArchiveAccess& access_;
  Id128 pin_;
  std::optional<raft::SnapshotMeta> snapshot_;
  std::optional<Error> error_;
  Guard guard_;
};

}  // namespace

std::unique_ptr<ServedSnapshot> serve_pinned_snapshot(Replica& replica, const Id128& pin, bool is_new) {
  return std::make_unique<PinnedSnapshot>(replica, pin, is_new);
}

}  // namespace ringhold
