#include "proxy/hidden_file.h"

#include <fmt/format.h>

#include <utility>

#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

HiddenFile::HiddenFile(const World& world, const std::string& servers_file, std::string_view suffix)
    : saver_(world.disk) {
  const std::size_t name = servers_file.rfind('/') + 1;
  path_ = fmt::format("{}.{}.{}", servers_file.substr(0, name), servers_file.substr(name), suffix);
  Result<std::string> stored =
      world.disk.read_file(path_, limits::kFileBasisListsMax * limits::kServersFileBytesMax);
  if (stored) text_ = std::move(*stored);
}

void HiddenFile::store(std::string text) {
  if (text == text_) return;
  text_ = std::move(text);
  if (!is_saving_) save();
}

void HiddenFile::save() {
  is_saving_ = true;
  saver_.save(path_, text_, [this, saving = text_](const Result<void>& saved) {
    is_saving_ = false;
    if (!saved) log::debug("{}", saved.error().message);
    if (saving != text_) save();
  });
}

}  // namespace ringhold
