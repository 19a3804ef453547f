#include "common/reactor/file_saver.h"

#include <utility>

#include "common/base/check.h"
#include "common/reactor/file_replacement.h"

namespace ringhold {

void FileSaver::save(const std::string& path, std::string content, DiskDone done) {
  is_unchanged_ = nullptr;
  write(path, std::move(content), std::move(done));
}

void FileSaver::replace(const std::string& path, std::string content, std::function<bool()> is_unchanged,
                        DiskDone done) {
  is_unchanged_ = std::move(is_unchanged);
  write(path, std::move(content), std::move(done));
}

void FileSaver::write(const std::string& path, std::string content, DiskDone done) {
  INVARIANT(!done_);
  done_ = std::move(done);
  const FileReplacement replacement(disk_, path);
  const auto alive = [life = guard_.watch()] { return !life.expired(); };
  const auto written = [this, alive, replacement, path](const Result<void>& outcome) {
    if (!alive()) return;
    file_.reset();
    if (!outcome.ok()) return end(outcome);
    if (is_unchanged_ && !is_unchanged_()) {
      return disk_.remove_file(replacement.temporary_path(),
                               [this, alive, path](const Result<void>& /*removed*/) {
                                 if (alive()) end(Error{path + " has been changed meanwhile; try again"});
                               });
    }
    replacement.commit([this, alive](const Result<void>& renamed) {
      if (alive()) end(renamed);
    });
  };
  disk_.create_file(replacement.temporary_path(), [this, alive, written, content = std::move(content)](
                                                      Result<std::unique_ptr<WritableFile>> file) {
    if (!alive()) return;
    if (!file.ok()) return end(file.error());
    file_ = std::move(*file);
    file_->write_synced(0, SharedBytes(content), written);
  });
}

void FileSaver::end(const Result<void>& outcome) {
  std::exchange(done_, nullptr)(outcome);
}

}  // namespace ringhold
