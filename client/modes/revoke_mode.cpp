#include "client/modes/revoke_mode.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include "client/modes/batch_mode.h"
#include "client/modes/whole_input.h"
#include "common/tls/certificate.h"
#include "common/tls/pem_text.h"

namespace ringhold::client {

namespace {

Result<std::string> key_hash_of_file(const std::string& path) {
  const Result<std::string> bytes = read_whole_input(path);
  if (!bytes) return bytes.error();
  const Result<std::string> pem = as_plain_pem(*bytes, path);
  if (!pem) return pem.error();
  const auto certificates = parse_certificates(*pem, path);
  if (!certificates) return certificates.error();
  X509* first = certificates->front().get();
  if (certificate_role(first) == Role::kNode || X509_check_ca(first) != 0)
    return Error{
        fmt::format("{} is the certificate of a server or a CA; only a new CA shuts that out", path)};
  return certificate_key_hash(first);
}

}  // namespace

int run_revocation(const Session& session, const std::vector<std::string>& words) {
  if (words.size() != 2)
    return report(Error{fmt::format("write: ringhold [OPTIONS] {} FILE.crt, or sha256:HASH", words.front())});
  const Result<std::string> hash = words[1].starts_with("sha256:") ? words[1] : key_hash_of_file(words[1]);
  if (!hash) return report(hash.error());
  return run_one_shot(session, {"ACL", words.front(), *hash}, {});
}

}  // namespace ringhold::client
