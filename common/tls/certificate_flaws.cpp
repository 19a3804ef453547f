#include "common/tls/certificate_flaws.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/base/text.h"
#include "common/tls/certificate.h"
#include "common/tls/tls_session.h"

namespace ringhold {

namespace {

using FlawKind = CertificateFlaw::Kind;

// Connects the context to itself in memory. Returns the reason why the handshake fails, or an empty string if
// it succeeds. This finds problems that verifying the chain cannot, such as a curve that TLS 1.3 does not
// support.
std::string why_handshake_fails(const TlsContext& context, const std::string& host) {
  using Status = TlsSession::Status;
  // TLS 1.3 needs two round trips, and one more if the server asks for another key share.
  constexpr int kRoundsMax = 4;
  const auto client = TlsSession::connect(context, {.host = host});
  const auto server = TlsSession::accept(context);
  ByteBuffer to_client;
  for (int round = 0; round < kRoundsMax; ++round) {
    ByteBuffer to_server;
    client->feed(to_client.view());
    if (client->handshake(to_server) == Status::kFailed) return client->failure().message;
    to_client.consume(to_client.view().size());
    server->feed(to_server.view());
    const Status status = server->handshake(to_client);
    if (status == Status::kFailed) return server->failure().message;
    if (status == Status::kOk) break;
  }
  return {};
}

std::string_view consequence_of(FlawKind kind, const CertificateNeeds& needs) {
  if (!needs.serves) {
    return kind == FlawKind::kIssuer ? "servers with the same --ca will refuse this client"
                                     : "servers will refuse this client";
  }
  if (kind == FlawKind::kHost) return "whoever connects to this server's address will refuse it";
  if (kind == FlawKind::kClientUse) return "other servers will refuse this one as their client";
  return "other servers will not connect to this one";
}

// Returns true for flaws that affect only connections between servers. Clients may still work, for example
// because they trust other CAs.
bool concerns_only_servers(FlawKind kind) {
  return kind == FlawKind::kIssuer || kind == FlawKind::kClientUse || kind == FlawKind::kRole;
}

}  // namespace

std::vector<CertificateFlaw> find_flaws(const TlsContext& context, const std::string& file,
                                        const CertificateNeeds& needs) {
  X509* certificate = SSL_CTX_get0_certificate(context.client());
  if (certificate == nullptr) return {};
  std::vector<CertificateFlaw> flaws = check_own_chain(context.client(), file).flaws;
  const bool is_chain_good = flaws.empty();
  if (!needs.serves)
    std::erase_if(flaws, [](const CertificateFlaw& flaw) { return flaw.kind == FlawKind::kServerUse; });
  const std::string whose = fmt::format("the certificate in {} ({})", file, subject_text(certificate));
  if (context.role() < needs.role) {
    flaws.push_back({FlawKind::kRole, fmt::format("{0} has the role {1}, but needs the role {2} (OU={2})",
                                                  whose, role_name(context.role()), role_name(needs.role))});
  }
  if (!needs.host.empty() && !is_valid_for_host(certificate, needs.host)) {
    flaws.push_back(
        {FlawKind::kHost, fmt::format("{} is not valid for {}; add that to its subjectAltName, or "
                                      "give --advertise a name that it has",
                                      whose, printable(needs.host))});
  } else if (is_chain_good && !needs.host.empty()) {
    if (const std::string why = why_handshake_fails(context, needs.host); !why.empty()) {
      flaws.push_back(
          {FlawKind::kOther, fmt::format("{} does not work in a handshake ({}); use a key of the type "
                                         "P-256, P-384, Ed25519 or RSA",
                                         whose, why)});
    }
  }
  for (CertificateFlaw& flaw : flaws)
    flaw.text = fmt::format("{}: {}", consequence_of(flaw.kind, needs), flaw.text);
  return flaws;
}

const CertificateFlaw* reason_to_keep(const CertificateChange& change, const CertificateNeeds& needs) {
  // No peer accepts the current certificate, so switching cannot make things worse.
  if (has_flaw(change.present, FlawKind::kDates)) return nullptr;
  const bool serves_only_clients = needs.serves && std::any_of(change.present.begin(), change.present.end(),
                                                               [](const CertificateFlaw& flaw) {
                                                                 return concerns_only_servers(flaw.kind);
                                                               });
  for (const CertificateFlaw& flaw : change.next) {
    if (has_flaw(change.present, flaw.kind) || (serves_only_clients && concerns_only_servers(flaw.kind)))
      continue;
    // A CA that was removed from --ca may have been stolen, so its removal must not wait.
    if (change.is_same_certificate && flaw.kind == FlawKind::kIssuer) continue;
    return &flaw;
  }
  return nullptr;
}

}  // namespace ringhold
