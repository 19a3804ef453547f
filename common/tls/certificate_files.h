// CertificateFiles: the --cert, --key and --ca files of a long-running program, and the TlsContext that was
// last built from them. Start-up and every reload use load(), so they apply the same checks.
//
// At start-up, a certificate that peers will refuse is loaded with a warning, because it may still work for
// clients. On a reload, such a certificate does not replace a better one (see reason_to_keep()). The class is
// not thread-safe.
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
    // An optional check for conditions that the program requires. If it fails, start-up fails or the reload
    // is refused.
    std::function<Result<void>(const TlsContext&)> check = nullptr;
    // Receives warnings about files that are loaded despite a flaw. If it is null, warnings go to the log.
    std::function<void(const std::string&)> warn = nullptr;
    // If true, warnings are held back until release_warnings(), so that a start-up that fails for another
    // reason reports only that reason.
    bool holds_warnings = false;
  };

  explicit CertificateFiles(Options options);

  // Reads the files, and replaces context() if their content has changed. After an error, context() is
  // unchanged. If the content is the same as in the previous call, the call costs little more than reading
  // the files.
  Result<void> load();
  void release_warnings();
  // Returns null until load() has succeeded.
  const TlsContextPtr& context() const { return context_; }
  const TlsOptions& files() const { return options_.files; }

 private:
  // A cached refusal of some file content. It holds until one of the certificates becomes valid or expires.
  struct Refusal {
    TlsMaterial material;
    Error why;
    std::int64_t from_s = 0;  // `from_s` and `until_s` are Unix times.
    std::int64_t until_s = 0;
  };

  Result<void> build_context(const TlsMaterial& material);
  void warn(const std::string& text);
  void warn_of_lost_hosts(const TlsContext& next);
  std::int64_t next_validity_change(const TlsMaterial& material, std::int64_t now_s) const;

  Options options_;
  TlsContextPtr context_;
  std::optional<Refusal> refusal_;
  std::vector<std::string> held_warnings_;
};

}  // namespace ringhold
