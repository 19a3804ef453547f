#include "proxy/servers_file_keeper.h"

#include <utility>

namespace ringhold {

ServersFileKeeper::ServersFileKeeper(World world, std::string path, OnFile on_file)
    : world_(world),
      path_(std::move(path)),
      watch_(
          world_, path_,
          [this, on_file = std::move(on_file)](const Result<ServersFile>& file, const std::string& /*text*/) {
            on_file(file, std::exchange(next_origin_, control::Origin::kSaved));
          }),
      basis_(world_, path_, "seen") {}

void ServersFileKeeper::read(control::Origin origin) {
  next_origin_ = origin;
  watch_.read();
}

void ServersFileKeeper::save(const std::string& text, control::Origin origin, DiskDone done) {
  saver_ = std::make_unique<FileSaver>(world_.disk);
  saver_->replace(
      path_, watch_.in_form_of_file(text),
      [this, reports = watch_.reports()] { return watch_.is_as_reported(reports); },
      [this, origin, done = std::move(done)](const Result<void>& saved) {
        world_.scheduler.defer([saver = std::shared_ptr<FileSaver>(std::move(saver_))] {});
        if (saved.ok()) read(origin);  // The next edit starts from this content.
        done(saved);
      });
}

void ServersFileKeeper::store_basis(std::string basis) {
  if (!basis.empty()) basis_.store(std::move(basis));
}

}  // namespace ringhold
