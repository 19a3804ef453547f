// Where the client finds what its command line does not say.
//
//   command line ─▶ environment ─▶ file of options ─▶ defaults; the first that has an option decides
//
//   environment   RINGHOLD_ADDR (HOST:PORT), RINGHOLD_CERTS (a folder), RINGHOLD_PASSWORD
//   file          ~/.config/ringhold.toml ($XDG_CONFIG_HOME), else ETC/client.toml
//   certificates  certs/ in the working directory, else in the checkout or tarball of the client, else in ETC
//
// ETC is the folder of an installed client: /etc/ringhold for /usr/bin/ringhold, DIR/etc/ringhold for
// DIR/bin/ringhold. A client that runs where it was built has none.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace ringhold::client {

struct Settings {
  std::string config_file;  // empty: there is none
  std::string certs = "certs";
  bool installed_certs = false;  // `certs` is the one of ETC
  bool local_certs = false;      // `certs` is the one of the client's checkout or tarball
  std::string named_certs;       // RINGHOLD_CERTS
  std::optional<std::string> password;
  std::vector<std::string> arguments;  // what the environment says, as options
  std::string wrong;                   // which variable cannot be used, and why; empty: all can

  std::string ca_file() const { return certs + "/ca.crt"; }
  std::string cert_file() const { return certs + "/client.crt"; }
  std::string key_file() const { return certs + "/client.key"; }
};

// The path of the running program.
std::string this_program();

// ETC, for the program at this path; it need not exist.
std::string installed_folder(const std::string& program);

Settings find_settings();

// Why the installed certificates cannot be used by this user, and what to do; empty if they can.
std::string describe_unusable(const Settings& settings);

// For what needs the role admin: replaces the default certificate and key by admin.crt and admin.key of the
// same folder, if they are there. An error if this user may not read them.
Result<void> prefer_admin_certificate(const Settings& settings, std::string& cert_file,
                                      std::string& key_file);

}  // namespace ringhold::client
