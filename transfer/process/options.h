// Parses the command line of ringhold-transfer, which the client passes on as `VERB [OPTIONS] PLACE...`.
#pragma once

#include <string>
#include <variant>

#include "common/tls/tls_context.h"
#include "transfer/commands/request.h"
#include "transfer/net/redis_network.h"
#include "transfer/storage/open_store.h"

namespace ringhold::transfer {

struct Options {
  // True if the command connects to a Ringhold cluster, and therefore needs a certificate.
  bool needs_cluster() const;
  bool needs_work_dir() const;

  Request request;      // `request.work_dir` is not set.
  std::string program;  // The command's name for messages, such as "ringhold backup".
  bool json = false;
  std::string work_root;
  TlsOptions tls;
  RedisTls source_tls;
  S3Options s3;
  std::string encryption_key_file;  // If empty, archives are not encrypted.
};

// Returns the options, or an exit code if the program should end now. In the latter case, the help or the
// error has been printed. A password in a URL is overwritten in `argv`, so that process listings do not show
// it.
std::variant<Options, int> parse_options(int argc, char** argv);

}  // namespace ringhold::transfer
