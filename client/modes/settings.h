// Finds the client's settings that the command line does not give.
//
//   command line ─▶ environment ─▶ file of options ─▶ defaults; the first that has an option decides
//
//   environment   RINGHOLD_ADDR (HOST:PORT), RINGHOLD_CERTS (a folder), RINGHOLD_PASSWORD
//   file          ~/.config/ringhold.toml ($XDG_CONFIG_HOME), else ETC/client.toml
//   certificates  certs/ in the working directory, else in the checkout or tarball of the client, else in ETC
//
// ETC is the configuration folder of an installed client: /etc/ringhold for /usr/bin/ringhold, and
// DIR/etc/ringhold for DIR/bin/ringhold. A client that runs from its build tree has none.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace ringhold::client {

struct Settings {
  std::string config_file;  // Empty if there is no configuration file.
  std::string certs = "certs";
  bool installed_certs = false;  // True if `certs` is in the configuration folder of an installed client.
  bool local_certs = false;      // True if `certs` is in the client's checkout or tarball.
  std::string named_certs;       // The value of RINGHOLD_CERTS.
  std::optional<std::string> password;
  std::vector<std::string> arguments;  // The environment's settings, as command-line options.
  std::string error_message;           // An error message for an invalid variable, or empty.

  std::string ca_file() const { return certs + "/ca.crt"; }
  std::string cert_file() const { return certs + "/client.crt"; }
  std::string key_file() const { return certs + "/client.key"; }
};

// Returns the path of the running program.
std::string this_program();

// Returns the configuration folder of an installed client at this path, such as /etc/ringhold. The folder
// need not exist.
std::string installed_folder(const std::string& program);

Settings find_settings();

// If this user cannot use the installed certificates, returns the reason and what to do. Otherwise returns an
// empty string.
std::string describe_unusable(const Settings& settings);

// For operations that need the role admin, replaces the default certificate and key with admin.crt and
// admin.key from the same folder, if those exist. Fails if this user cannot read them.
Result<void> prefer_admin_certificate(const Settings& settings, std::string& cert_file,
                                      std::string& key_file);

}  // namespace ringhold::client
