#include "common/tls/pem_text.h"

#include <doctest/doctest.h>

#include <sstream>
#include <string>

#include "common/base/text_file.h"
#include "common/tls/certificate.h"
#include "tests/unit/net/test_certificates.h"

namespace ringhold::test {
namespace {

std::string indented(const std::string& pem) {
  std::istringstream lines(pem);
  std::string out;
  for (std::string line; std::getline(lines, line);) out += "    " + line + "\n";
  return out;
}

TEST_CASE("PEM: certificate, key and CA load however they were saved") {
  const TestAuthority authority;
  const PemPair pair = authority.issue({});
  const TempDir folder;
  const TlsOptions options{folder.path("x.crt"), folder.path("x.key"), folder.path("ca.crt"),
                           ClientAuth::kRequired};
  const auto loads = [&](const auto& saved) {
    folder.write("x.crt", saved(pair.cert));
    folder.write("x.key", saved(pair.key));
    folder.write("ca.crt", saved(authority.pem()));
    const auto context = TlsContext::load(options);
    REQUIRE_MESSAGE(context.ok(), context.error().message);
    CHECK((*context)->role() == Role::kClient);
  };
  for (const TextEncoding encoding : {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    for (const char* line_end : {"\n", "\r\n", "\r"}) {
      loads([&](const std::string& pem) { return write_text(pem, {encoding, true, line_end}); });
    }
  }
  loads(indented);
  loads([](const std::string& pem) { return "subject=CN = M\xFCller\n" + pem + "\nthe end\n"; });
}

// OpenSSL reads over a certificate with anything in front of its first line.
TEST_CASE("PEM: none is left out of a file that was put together from several") {
  const std::string pem = TestAuthority("first").pem() + "\xEF\xBB\xBF" + TestAuthority("second").pem() +
                          indented(TestAuthority("third").pem());
  const auto certificates = parse_certificates(*as_plain_pem(pem, "ca.crt"), "ca.crt");
  REQUIRE(certificates.ok());
  CHECK(certificates->size() == 3);
}

TEST_CASE("PEM: UTF-16 without a mark is refused with the file and the cause") {
  const TempDir folder;
  folder.write("ca.crt", write_text(TestAuthority().pem(), {.encoding = TextEncoding::kUtf16Le}));
  const auto context = TlsContext::load({"", "", folder.path("ca.crt"), ClientAuth::kRequired});
  REQUIRE_FALSE(context.ok());
  CHECK(context.error().message.starts_with(folder.path("ca.crt") +
                                            ": line 1: there is a zero byte: this is UTF-16 without"));
}

TEST_CASE("PEM: the binary form is refused with the way out of it") {
  const TempDir folder;
  folder.write("x.p12", std::string("\x30\x82\x01\x00\x02\x01\x03", 7));
  const auto context = TlsContext::load({"", "", folder.path("x.p12"), ClientAuth::kRequired});
  REQUIRE_FALSE(context.ok());
  CHECK(context.error().message.find(folder.path("x.p12") +
                                     " is in binary form (DER, .p12, .pfx); write it as PEM") == 0);
}

}  // namespace
}  // namespace ringhold::test
