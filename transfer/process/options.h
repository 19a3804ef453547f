// The command line of ringhold-transfer: `VERB [OPTIONS] PLACE...`, as the client passes it on.
#pragma once

#include <string>
#include <variant>

#include "common/tls/tls_context.h"
#include "transfer/commands/request.h"
#include "transfer/net/redis_network.h"
#include "transfer/storage/open_store.h"

namespace ringhold::transfer {

struct Options {
  // Whether the command connects to a Ringhold, and so needs its certificate.
  bool needs_cluster() const;
  bool needs_work_dir() const;

  Request request;      // without its work_dir
  std::string program;  // for messages: "ringhold backup"
  bool json = false;
  std::string work_root;
  TlsOptions tls;
  RedisTls source_tls;
  S3Options s3;
  std::string encryption_key_file;  // empty: archives are not encrypted
};

// The exit code if the program should end now; all has been printed then. It overwrites a URL's password in
// `argv`, so that lists of processes do not show it.
std::variant<Options, int> parse_options(int argc, char** argv);

}  // namespace ringhold::transfer
