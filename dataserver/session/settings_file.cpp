#include "dataserver/session/settings_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/log.h"

namespace ringhold {

namespace {

std::string with_checksum_line(std::string_view text) {
  return fmt::format("checksum {:016x}\n{}", checksum(text), text);
}

}  // namespace

Result<ClusterSettings> SettingsFile::read() const {
  if (path_.empty() || !disk_.file_exists(path_)) return ClusterSettings();
  const Result<std::string> bytes = disk_.read_file(path_, kSettingsBytesMax);
  if (!bytes) return bytes.error();
  const std::string text = bytes->substr(std::min(with_checksum_line("").size(), bytes->size()));
  Result<ClusterSettings> settings = ClusterSettings::decode(text);
  if (settings && with_checksum_line(text) == *bytes) return settings;
  return Error{fmt::format(
      "{} is damaged; it has the values of CONFIG SET: delete it, and check that --max-memory and "
      "--eviction are what you want",
      path_)};
}

void SettingsFile::save(const ClusterSettings& settings) {
  if (path_.empty()) return;
  next_ = with_checksum_line(settings.encode());
  if (!std::exchange(is_saving_, true)) write_next();
}

void SettingsFile::write_next() {
  saver_.save(path_, *std::exchange(next_, std::nullopt), [this](const Result<void>& saved) {
    if (next_) return write_next();
    is_saving_ = false;
    failure_ = saved ? "" : saved.error().message;
    if (!saved) log::warn("{}; after a restart, this server has its earlier settings", failure_);
    on_saved_();
  });
}

}  // namespace ringhold
