// CertificateFiles: the files of --cert, --key and --ca of a program that runs for long, and the TlsContext
// that was last made from them. The start and every reload go through load(), so they check the same things.
//
// A certificate that peers will refuse is loaded at the start with a warning, because it may still serve
// clients. Later it does not replace a better one: see reason_to_keep. Used by one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/tls/certificate_flaws.h"
#include "common/tls/tls_context.h"

namespace ringhold {

class CertificateFiles {
 public:
  struct Options {
    TlsOptions files;
    CertificateNeeds needs = {};
    // What the program cannot run with. Its error ends the start, and refuses a reload. May be null.
    std::function<Result<void>(const TlsContext&)> check = nullptr;
    // Gets the warnings about files that are loaded all the same. Null: they go to the log.
    std::function<void(const std::string&)> warn = nullptr;
    // Warnings wait for release_warnings(), so that a start that fails for another reason says only that.
    bool holds_warnings = false;
  };

  explicit CertificateFiles(Options options);

  // Reads the files, and replaces context() if their content is new. After an error, context() is unchanged.
  // A call that finds the same content as the call before costs little more than reading it.
  Result<void> load();
  void release_warnings();
  // Null until load() has succeeded.
  const TlsContextPtr& context() const { return context_; }
  const TlsOptions& files() const { return options_.files; }

 private:
  // The verdict on some content holds until one of the certificates becomes valid or expires.
  struct Refusal {
    TlsMaterial material;
    Error why;
    std::int64_t from_s = 0;  // Unix time
    std::int64_t until_s = 0;
  };

  Result<void> take(const TlsMaterial& material);
  void warn(const std::string& text);
  void warn_of_lost_hosts(const TlsContext& next);
  std::int64_t next_date(const TlsMaterial& material, std::int64_t now_s) const;

  Options options_;
  TlsContextPtr context_;
  std::optional<Refusal> refusal_;
  std::vector<std::string> held_warnings_;
};

}  // namespace ringhold
