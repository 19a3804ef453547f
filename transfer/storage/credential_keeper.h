// CredentialKeeper: holds the current credentials of one S3Store. It renews a role's credentials before they
// expire, with one fetch for all tasks. When the service rejects the credentials, it looks for new ones. It
// may be used only from tasks.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "transfer/storage/s3_thread.h"

namespace ringhold::limits {

// A role's credentials are renewed this long before they expire, or after half of their lifetime if that is
// later.
inline constexpr auto kCredentialRenewalLead = std::chrono::minutes(5);
// The maximum size of a token, and of a reply with credentials. Real ones have a few kilobytes.
inline constexpr std::size_t kCredentialBytesMax = 64 * kKiB;
// The timeout of a credential_process. It is long, because the process may itself wait for a service.
inline constexpr auto kCredentialProcessTime = std::chrono::seconds(60);

}  // namespace ringhold::limits

namespace ringhold::transfer {

class CredentialKeeper {
 public:
  struct Options {
    CredentialSource source;
    std::function<Result<CredentialSource>()> find_again;
    S3Request blank_request;          // The template for requests, with the region, the CAs and the timeout.
    std::chrono::milliseconds pause;  // The minimum time between two fetches.
    std::string sts_url = {};         // The STS endpoint for roles that do not name one.
  };
  CredentialKeeper(Tasks& tasks, S3Thread& thread, Options options);

  Result<S3Credentials> current();
  // True if the last error of current() may go away on a retry.
  bool is_failure_temporary() const { return is_failure_temporary_; }
  // Looks for new credentials after the service has rejected `refused`. Returns true if current() now returns
  // different credentials.
  bool replace(const S3Credentials& refused);

 private:
  bool is_valid() const;
  void fetch();
  Result<S3Credentials> fetch_source_credentials();
  Result<S3Credentials> assume(const AssumedRole& role, const S3Credentials& source);
  Result<std::string> read_token(const S3Role& role) const;
  Result<std::string> ask(S3Request request, const S3Credentials& hidden);
  S3Request sts_request(const std::string& address, std::string form) const;
  Result<S3Credentials> ask_sts(const S3Role& role);
  Result<S3Credentials> ask_container(const S3Role& role);
  Result<S3Credentials> ask_process(const S3Role& role);

  Tasks& tasks_;
  S3Thread& thread_;
  Options options_;
  S3Credentials credentials_;
  std::optional<Error> last_fetch_error_;  // The error of the last fetch.
  bool is_failure_temporary_ = false;
  bool is_fetching_ = false;
  MonoTime fetch_due_at_ = MonoTime::min();
  MonoTime fetch_allowed_at_ = MonoTime::min();
};

}  // namespace ringhold::transfer
