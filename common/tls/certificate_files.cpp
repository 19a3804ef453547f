#include "common/tls/certificate_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <limits>
#include <utility>
#include <vector>

#include "common/base/log.h"
#include "common/tls/certificate.h"

namespace ringhold {

CertificateFiles::CertificateFiles(Options options) : options_(std::move(options)) {
  if (!options_.warn) options_.warn = [](const std::string& text) { log::warn("{}", text); };
}

void CertificateFiles::warn(const std::string& text) {
  options_.holds_warnings ? held_warnings_.push_back(text) : options_.warn(text);
}

void CertificateFiles::release_warnings() {
  options_.holds_warnings = false;
  for (const std::string& text : std::exchange(held_warnings_, {})) warn(text);
}

Result<void> CertificateFiles::load() {
  Result<TlsMaterial> material = TlsContext::read_material(options_.files);
  if (!material) return material.error();
  if (context_ != nullptr && *material == context_->material()) return {};
  // Use the system clock, because OpenSSL checks validity dates against it.
  const std::int64_t now_s = std::time(nullptr);
  if (refusal_ && refusal_->material == *material && refusal_->from_s <= now_s && now_s < refusal_->until_s)
    return refusal_->why;
  refusal_.reset();
  Result<void> taken = build_context(*material);
  if (!taken) refusal_ = Refusal{*material, taken.error(), now_s, next_validity_change(*material, now_s)};
  return taken;
}

Result<void> CertificateFiles::build_context(const TlsMaterial& material) {
  const Result<TlsContextPtr> next = TlsContext::make(options_.files, material);
  if (!next) return next.error();
  if (Result<void> usable = options_.check ? options_.check(**next) : Result<void>(); !usable) return usable;
  const std::string& file = options_.files.cert_file;
  const std::vector<CertificateFlaw> flaws = find_flaws(**next, file, options_.needs);
  if (context_ != nullptr && !flaws.empty()) {
    const std::vector<CertificateFlaw> present = find_flaws(*context_, file, options_.needs);
    const CertificateChange change{
        .present = present, .next = flaws, .is_same_certificate = material.cert == context_->material().cert};
    if (const CertificateFlaw* flaw = reason_to_keep(change, options_.needs)) return Error{flaw->text};
  }
  for (const CertificateFlaw& flaw : flaws) warn(flaw.text);
  if (context_ != nullptr && options_.needs.serves) warn_of_lost_hosts(**next);
  context_ = *next;
  return {};
}

// Warns of host names that the new certificate lacks. Clients and servers.json may use any name of the
// previous certificate, and this process cannot know which.
void CertificateFiles::warn_of_lost_hosts(const TlsContext& next) {
  X509* certificate = SSL_CTX_get0_certificate(next.client());
  if (certificate == nullptr) return;
  std::vector<std::string> lost = certificate_hosts(SSL_CTX_get0_certificate(context_->client()));
  std::erase_if(lost,
                [certificate](const std::string& host) { return is_valid_for_host(certificate, host); });
  if (lost.empty()) return;
  warn(fmt::format(
      "the certificate in {} is no longer valid for {}: whoever connects to such a name will refuse it",
      options_.files.cert_file, fmt::join(lost, ", ")));
}

// Returns the next time at which a refused certificate, or a certificate in use, becomes valid or expires.
std::int64_t CertificateFiles::next_validity_change(const TlsMaterial& material, std::int64_t now_s) const {
  std::int64_t next_s = std::numeric_limits<std::int64_t>::max();
  const auto consider = [&next_s, now_s](std::int64_t date_s) {
    // A certificate's last second counts as valid in some versions of OpenSSL, and as expired in others.
    if (date_s >= now_s) next_s = std::min(next_s, std::max(date_s, now_s + 1));
  };
  for (const std::string* pem : {&material.cert, &material.ca}) {
    const auto certificates = parse_certificates(*pem, /*path=*/"");
    if (!certificates) continue;
    for (const X509Ptr& certificate : *certificates) {
      consider(not_before(certificate.get()));
      consider(not_after(certificate.get()));
    }
  }
  if (context_ != nullptr) {
    for (const CertificateEnd& end : context_->ends()) consider(end.at);
  }
  return next_s;
}

}  // namespace ringhold
