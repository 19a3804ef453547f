// Whose end is told, and what a process says of its own certificate.
#include "common/tls/certificate_ends.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "common/tls/certificate.h"
#include "common/tls/certificate_flaws.h"
#include "tests/unit/net/test_certificates.h"

using namespace ringhold;
using namespace ringhold::test;

namespace {

constexpr long kDay = 86400;

// The certificates that matter now, the first to end first.
std::string told(const PemPair& identity, const std::string& ca_pem) {
  std::vector<std::string> told;
  for (const CertificateEnd& end : ends_that_matter(make_context(identity, ca_pem)->ends(), time(nullptr)))
    told.push_back(end.file + " " + end.subject);
  return fmt::format("{}", fmt::join(told, ", "));
}

// What a node says of its certificate at its start.
std::vector<std::string> refusals(const PemPair& identity, const std::string& ca_pem) {
  std::vector<std::string> texts;
  for (const CertificateFlaw& flaw :
       find_flaws(*make_context(identity, ca_pem), "server.crt", {.serves = true, .host = "::1"}))
    texts.push_back(flaw.text);
  return texts;
}

}  // namespace

TEST_CASE("certificate ends: a CA that has expired hides nothing, and is told only by those who rest on it") {
  const TestAuthority root("root", nullptr, 900 * kDay);
  const TestAuthority old("old root", nullptr, -5 * kDay);
  const TestAuthority soon("other root", nullptr, 5 * kDay);
  const PemPair server = root.issue({.common_name = "server", .ends_in = 10 * kDay});
  CHECK(told(server, old.pem() + root.pem()) == "test.crt CN=server, ca.crt CN=root");
  CHECK(told(server, soon.pem() + root.pem()) == "ca.crt CN=other root, test.crt CN=server, ca.crt CN=root");
  CHECK(told(old.issue({.common_name = "server"}), old.pem() + root.pem()) ==
        "ca.crt CN=old root, test.crt CN=server, ca.crt CN=root");
}

TEST_CASE("certificate ends: intermediate CAs count") {
  const TestAuthority root("root", nullptr, 900 * kDay);
  for (const long ends_in : {5 * kDay, -5 * kDay}) {
    const TestAuthority intermediate("intermediate", &root, ends_in);
    PemPair server = intermediate.issue({.common_name = "server"});
    server.cert += intermediate.pem();
    CHECK(told(server, root.pem()) == "test.crt CN=intermediate, test.crt CN=server, ca.crt CN=root");
  }
}

TEST_CASE("own certificate: what other servers will refuse is known at the start") {
  const TestAuthority root("root");
  const TestAuthority expired("intermediate", &root, -5 * kDay);
  const auto says = [&](const CertificateSpec& spec) { return refusals(root.issue(spec), root.pem()); };
  using Lines = std::vector<std::string>;
  CHECK(says({}).empty());
  CHECK(says({.extended_use = "serverAuth,clientAuth"}).empty());
  CHECK(says({.common_name = "web", .extended_use = "serverAuth"}) ==
        Lines{"other servers will refuse this one as their client: the certificate in server.crt (CN=web) is "
              "not valid for this use (extendedKeyUsage lacks clientAuth)"});
  CHECK(says({.common_name = "app", .extended_use = "clientAuth"}) ==
        Lines{"other servers will not connect to this one: the certificate in server.crt (CN=app) is not "
              "valid for this use (extendedKeyUsage lacks serverAuth)"});
  CHECK(
      refusals(TestAuthority("foreign").issue({.common_name = "web"}), root.pem()) ==
      Lines{"other servers will not connect to this one: the certificate in server.crt (CN=web) is signed by "
            "a CA that --ca does not list (CN=foreign); append the intermediate CAs to the certificate, or "
            "add its CA to --ca"});
  PemPair chained = expired.issue({.common_name = "web"});
  chained.cert += expired.pem();
  const std::string end = utc_time_text(not_after(parse_certificates(expired.pem(), "")->front().get()));
  CHECK(
      refusals(chained, root.pem()) ==
      Lines{"other servers will not connect to this one: the certificate in server.crt (CN=web) depends on a "
            "CA whose certificate (CN=intermediate) has expired (on " +
            end + "); renew it"});
}

TEST_CASE("certificate times: they are given to the second, with their zone") {
  CHECK(utc_time_text(1769851805) == "2026-01-31 09:30:05 UTC");
}
