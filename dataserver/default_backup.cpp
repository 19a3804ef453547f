#include "dataserver/default_backup.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

namespace ringhold {

namespace {

std::string default_backup_name(const DataServerFlags& flags) {
  // Containers that share a volume may all listen on the same wildcard address.
  const bool is_vague = flags.addr.is_wildcard() || flags.addr.port == 0;
  const Address address = is_vague ? flags.advertise.value_or(flags.addr) : flags.addr;
  // Port 0 does not tell servers apart. If they have no names either, the file's lock refuses the second one.
  const std::string name = address.port == 0 && !flags.name.empty() ? "-" + flags.name : "";
  return fmt::format("cache-{}-{}{}.rh", address.host, address.port, name);
}

// Permissions do not tell, for example on a read-only or full file system, so this creates a file.
std::error_code try_to_create_beside(const std::string& path) {
  std::string probe = path + ".XXXXXX";
  const int descriptor = mkstemp(probe.data());
  if (descriptor < 0) return {errno, std::generic_category()};
  close(descriptor);
  unlink(probe.c_str());
  return {};
}

}  // namespace

Result<std::string> default_backup_file(const DataServerFlags& flags) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment.
  const char* variable = std::getenv("STATE_DIRECTORY");
  const std::string listed = variable != nullptr ? variable : "";
  const std::filesystem::path folder = listed.substr(0, listed.find(':'));  // systemd may list several.
  const std::filesystem::path relative = folder / default_backup_name(flags);
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(relative, error);
  if (!error) error = try_to_create_beside(path);
  // A full disk must not keep a cache from serving the keys that it has saved.
  if (!error || (error == std::errc::no_space_on_device && access(path.c_str(), F_OK) == 0))
    return path.string();
  return Error{
      fmt::format("this cache cannot save its keys to {} ({}): name another file with --backup FILE, or say "
                  "--no-backup to "
                  "lose the keys at every stop",
                  (path.empty() ? relative : path).string(), error.message())};
}

}  // namespace ringhold
