#include "proxy/servers_file_keeper.h"

#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

namespace {

std::string basis_path_of(const std::string& path) {
  const std::size_t name = path.rfind('/') + 1;
  return path.substr(0, name) + "." + path.substr(name) + ".seen";
}

}  // namespace

ServersFileKeeper::ServersFileKeeper(World world, std::string path, OnFile on_file)
    : world_(world),
      path_(std::move(path)),
      basis_path_(basis_path_of(path_)),
      watch_(
          world_, path_,
          [this, on_file = std::move(on_file)](const Result<ServersFile>& file, const std::string& /*text*/) {
            on_file(file, std::exchange(origin_, control::Origin::kSaved));
          }),
      basis_saver_(world_.disk) {
  Result<std::string> stored =
      world_.disk.read_file(basis_path_, limits::kFileBasisListsMax * limits::kServersFileBytesMax);
  if (stored) basis_ = std::move(*stored);
}

void ServersFileKeeper::read(control::Origin origin) {
  origin_ = origin;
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
  if (basis.empty() || basis == basis_) return;
  basis_ = std::move(basis);
  if (!is_saving_basis_) save_basis();
}

void ServersFileKeeper::save_basis() {
  is_saving_basis_ = true;
  basis_saver_.save(basis_path_, basis_, [this, saving = basis_](const Result<void>& saved) {
    is_saving_basis_ = false;
    if (!saved) log::debug("{}", saved.error().message);
    if (saving != basis_) save_basis();
  });
}

}  // namespace ringhold
