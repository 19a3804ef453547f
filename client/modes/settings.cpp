#include "client/modes/settings.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "client/text/environment.h"
#include "common/reactor/address.h"
#include "common/reactor/redis_url.h"

namespace ringhold::client {

namespace {

bool exists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

std::string own_config_file() {
  const std::string config = environment("XDG_CONFIG_HOME");
  const std::string home = environment("HOME");
  if (!config.empty()) return config + "/ringhold.toml";
  return home.empty() ? "" : home + "/.config/ringhold.toml";
}

// Returns the folder in which cluster/up has created certificates for a program in ROOT/bin, ROOT/build/bin
// or ROOT/build/PRESET/bin, or an empty string. The folder must belong to the current user or to the
// program's owner, because anybody can create one in /tmp.
std::string local_certs_of(const std::string& program) {
  constexpr int kLevels = 3;
  struct stat own {};
  if (::stat(program.c_str(), &own) != 0) return "";
  std::filesystem::path root = std::filesystem::path(program).parent_path();
  for (int level = 0; level < kLevels; ++level) {
    root = root.parent_path();
    if (!exists((root / "cluster" / "up").string())) continue;
    const std::string certs = (root / "certs").string();
    struct stat folder {};
    const bool is_trusted =
        ::lstat(certs.c_str(), &folder) == 0 && (folder.st_uid == own.st_uid || folder.st_uid == ::geteuid());
    return is_trusted && exists(certs + "/ca.crt") ? certs : "";
  }
  return "";
}

void read_environment(Settings& settings) {
  if (const std::string address = environment("RINGHOLD_ADDR"); !address.empty()) {
    if (is_server_url(address)) {  // The error below would print a URL's password.
      settings.error_message = "RINGHOLD_ADDR is HOST:PORT; a URL goes after -u";
    } else if (const auto parsed = parse_address(address); !parsed) {
      settings.error_message = "RINGHOLD_ADDR: " + parsed.error().message;
    } else {
      settings.arguments.push_back("--addr=" + address);
    }
  }
  if (const std::string certs = environment("RINGHOLD_CERTS"); !certs.empty()) {
    settings.named_certs = certs;
    settings.arguments.push_back("--ca=" + certs + "/ca.crt");
    settings.arguments.push_back("--cert=" + certs + "/client.crt");
    settings.arguments.push_back("--key=" + certs + "/client.key");
  }
  if (std::string password = environment(kPasswordVariable); !password.empty())
    settings.password = std::move(password);
}

}  // namespace

std::string this_program() {
  std::error_code failed;
  return std::filesystem::read_symlink("/proc/self/exe", failed).string();
}

std::string installed_folder(const std::string& program) {
  const std::filesystem::path prefix = std::filesystem::path(program).parent_path().parent_path();
  // A program in /usr has its settings in /etc.
  return ((prefix.filename() == "usr" ? prefix.parent_path() : prefix) / "etc" / "ringhold").string();
}

Settings find_settings() {
  Settings settings;
  const std::string installed = installed_folder(this_program());
  for (const std::string& file : {own_config_file(), installed + "/client.toml"}) {
    if (settings.config_file.empty() && !file.empty() && exists(file)) settings.config_file = file;
  }
  const std::string local = local_certs_of(this_program());
  if (!local.empty() && !exists(settings.ca_file()) && !exists(settings.cert_file())) {
    settings.certs = local;
    settings.local_certs = true;
  }
  // If the working directory is the installed folder, its certs/ counts as installed too.
  std::error_code other;
  const bool within = std::filesystem::equivalent(settings.certs, installed + "/certs", other);
  if (within || (!exists(settings.ca_file()) && exists(installed))) {
    settings.certs = installed + "/certs";
    settings.installed_certs = true;
  }
  read_environment(settings);
  return settings;
}

std::string describe_unusable(const Settings& settings) {
  if (!settings.installed_certs) return "";
  if (!exists(settings.cert_file())) {
    return fmt::format(
        "{} does not exist; for a new cluster ringhold-make-certs makes it; from one that runs, copy ca.crt, "
        "client.crt and client.key to {}",
        settings.cert_file(), settings.certs);
  }
  if (access(settings.key_file().c_str(), R_OK) != 0 && errno == EACCES) {
    return fmt::format(
        "{} is for root and the group ringhold-client; use sudo, or join the group: "
        "sudo adduser {} ringhold-client, and log in again",
        settings.key_file(), environment("USER").empty() ? "NAME" : environment("USER"));
  }
  return "";
}

Result<void> prefer_admin_certificate(const Settings& settings, std::string& cert_file,
                                      std::string& key_file) {
  const std::string& folder = settings.named_certs.empty() ? settings.certs : settings.named_certs;
  const std::string admin_key = folder + "/admin.key";
  if (cert_file != folder + "/client.crt" || key_file != folder + "/client.key" || !exists(admin_key))
    return {};
  if (access(admin_key.c_str(), R_OK) != 0) {
    return Error{fmt::format(
        "this needs the role admin, and {} cannot be read; use sudo, or give --cert and --key, or --user",
        admin_key)};
  }
  cert_file = folder + "/admin.crt";
  key_file = admin_key;
  return {};
}

}  // namespace ringhold::client
