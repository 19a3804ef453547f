// The backup of a cache, streamed to an archiver instead of a disk. The scan of the keys advances as the
// archiver reads. Writes never wait for it: if the archiver is so slow that too many old values pile up, the
// backup is abandoned.
#include <algorithm>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "dataserver/archive/served_snapshot.h"
#include "dataserver/shard/cache_backups.h"

namespace ringhold {

namespace {

class CacheStream final : public ServedSnapshot {
 public:
  CacheStream(const World& world, LocalShard& shard) : scheduler_(world.scheduler) {
    BackupJob::Options options;
    options.path = "for an archive";
    options.about = [&shard] { return cache_backup_header(shard); };
    options.log_time = [&shard] { return shard.log_time(); };
    options.walk_after_flush = true;
    options.is_settled = [&shard] { return !shard.work().is_busy(); };
    options.open_stream = [this] { return std::make_unique<StreamFile>(*this); };
    job_ = std::make_unique<BackupJob>(world, shard.store(), std::move(options));
    job_->start(BackupJob::Pace::kHurry, [this](const Result<void>& /*outcome*/) { is_written_ = true; });
  }

  void read(std::uint64_t offset, const Done& done) override {
    if (offset < offset_ || offset > offset_ + bytes_.size()) return done(Error{"that range is gone"});
    bytes_.consume(offset - offset_);
    offset_ = offset;
    make_room();
    done(Range{bytes_.view().substr(0, limits::archive_read_bytes),
               is_written_ ? offset_ + bytes_.size() : 0});
  }
  bool should_keep(std::chrono::microseconds idle) override {
    return idle < limits::kArchiveStreamIdleMax && !job_->writes_must_wait();
  }

 private:
  // An in-memory buffer that takes the place of the backup file. The backup only ever appends to it.
  class StreamFile final : public WritableFile {
   public:
    explicit StreamFile(CacheStream& stream) : stream_(stream) {}
    void append(std::string bytes, DiskDone done) override {
      stream_.bytes_.append(bytes);
      stream_.appended_ = std::move(done);
      stream_.make_room();
    }
    void write_synced(std::uint64_t /*offset*/, SharedBytes /*bytes*/, DiskDone /*done*/) override {
      INVARIANT(false);
    }
    void allocate(std::uint64_t /*size*/, Zeros /*zeros*/, DiskDone /*done*/) override { INVARIANT(false); }
    void truncate(std::uint64_t /*size*/, DiskDone /*done*/) override { INVARIANT(false); }
    void sync(DiskDone /*done*/) override { INVARIANT(false); }

   private:
    CacheStream& stream_;
  };

  // Completes the pending append if the buffer has room. So the next bytes of the backup are produced while
  // the previous bytes are being read.
  void make_room() {
    if (appended_ && bytes_.size() <= limits::kBackupAppendBytes)
      scheduler_.post([done = std::exchange(appended_, nullptr)] { done({}); });
  }

  Scheduler& scheduler_;
  ByteBuffer bytes_;
  std::uint64_t offset_ = 0;  // The offset of `bytes_` in the backup file.
  DiskDone appended_;
  bool is_written_ = false;
  std::unique_ptr<BackupJob> job_;
};

}  // namespace

std::unique_ptr<ServedSnapshot> serve_cache_stream(const World& world, LocalShard& shard) {
  return std::make_unique<CacheStream>(world, shard);
}

}  // namespace ringhold
