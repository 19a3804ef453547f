#include "common/tls/certificate.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "common/base/sha256.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

std::string text_of(const X509_NAME_ENTRY* entry) {
  unsigned char* utf8 = nullptr;
  const int length = ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(entry));
  if (length < 0) return {};
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(length));
  OPENSSL_free(utf8);
  return text;
}

std::string common_name(const X509_NAME* name) {
  const int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
  return at < 0 ? std::string() : text_of(X509_NAME_get_entry(name, at));
}

std::string text_of(const X509_NAME* name) {
  if (const std::string common = common_name(name); !common.empty()) return "CN=" + printable(common);
  const BioPtr bio(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(bio.get(), name, 0, XN_FLAG_RFC2253);
  char* text = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &text);
  return size > 0 ? printable({text, static_cast<std::size_t>(size)}) : "no name";
}

BioPtr memory_bio(std::string_view bytes) {
  return BioPtr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

std::int64_t unix_seconds(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return 0;
  return timegm(&parts);
}

// There is nobody to ask for a pass phrase; `used` remembers that one was wanted.
int refuse_pass_phrase(char* /*buffer*/, int /*size*/, int /*writing*/, void* used) {
  *static_cast<bool*>(used) = true;
  return -1;
}

}  // namespace

Role certificate_role(const X509* certificate) {
  const X509_NAME* subject = X509_get_subject_name(certificate);
  Role role = Role::kClient;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, at)) >= 0;) {
    const std::string unit = text_of(X509_NAME_get_entry(subject, at));
    if (unit == "admin") role = std::max(role, Role::kAdmin);
    if (unit == "node") role = std::max(role, Role::kNode);
  }
  return role;
}

std::string certificate_common_name(const X509* certificate) {
  return printable(certificate_exact_name(certificate));
}

std::string certificate_exact_name(const X509* certificate) {
  return common_name(X509_get_subject_name(certificate));
}

std::string certificate_key_hash(const X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der);
  INVARIANT(size > 0);
  std::string hash =
      "sha256:" + sha256_hex({reinterpret_cast<const char*>(der), static_cast<std::size_t>(size)});
  OPENSSL_free(der);
  return hash;
}

std::string subject_text(const X509* certificate) {
  return text_of(X509_get_subject_name(certificate));
}

std::string issuer_text(const X509* certificate) {
  return text_of(X509_get_issuer_name(certificate));
}

std::int64_t not_before(const X509* certificate) {
  return unix_seconds(X509_get0_notBefore(certificate));
}

std::int64_t not_after(const X509* certificate) {
  return unix_seconds(X509_get0_notAfter(certificate));
}

std::string date_text(std::int64_t unix_seconds) {
  const auto seconds = static_cast<std::time_t>(unix_seconds);
  std::tm date{};
  gmtime_r(&seconds, &date);
  return fmt::format("{:04}-{:02}-{:02}", date.tm_year + 1900, date.tm_mon + 1, date.tm_mday);
}

std::string utc_time_text(std::int64_t unix_seconds) {
  constexpr std::int64_t kDay = 86400;
  const std::int64_t of_day = (unix_seconds % kDay + kDay) % kDay;
  return fmt::format("{} {:02}:{:02}:{:02} UTC", date_text(unix_seconds), of_day / 3600, of_day / 60 % 60,
                     of_day % 60);
}

std::vector<std::string> certificate_hosts(const X509* certificate) {
  const std::unique_ptr<GENERAL_NAMES, OpenSslFree<GENERAL_NAMES_free>> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type);
    if (type != GEN_DNS && type != GEN_IPADD) continue;
    const unsigned char* bytes = ASN1_STRING_get0_data(static_cast<const ASN1_STRING*>(value));
    const auto size = static_cast<std::size_t>(ASN1_STRING_length(static_cast<const ASN1_STRING*>(value)));
    if (type == GEN_DNS) {
      hosts.push_back(printable({reinterpret_cast<const char*>(bytes), size}));
    } else if (size == sizeof(in_addr) || size == sizeof(in6_addr)) {
      std::array<char, INET6_ADDRSTRLEN> text{};
      hosts.emplace_back(
          inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, text.data(), text.size()));
    }
  }
  return hosts;
}

bool is_valid_for_host(X509* certificate, const std::string& host) {
  constexpr int kNoIpAddress = -2;
  int found = X509_check_ip_asc(certificate, host.c_str(), 0);
  if (found == kNoIpAddress) {
    found =
        X509_check_host(certificate, host.c_str(), host.size(),
                        X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr);
  }
  ERR_clear_error();
  return found == 1;
}

std::string invalid_now(const X509* certificate) {
  const ASN1_TIME* first = X509_get0_notBefore(certificate);
  const ASN1_TIME* last = X509_get0_notAfter(certificate);
  if (X509_cmp_current_time(last) <= 0)
    return fmt::format("expired on {}", utc_time_text(unix_seconds(last)));
  if (X509_cmp_current_time(first) >= 0) {
    return fmt::format("is not valid before {}", utc_time_text(unix_seconds(first)));
  }
  return {};
}

Result<std::vector<X509Ptr>> parse_certificates(std::string_view pem, const std::string& path) {
  const BioPtr bio = memory_bio(pem);
  std::vector<X509Ptr> certificates;
  while (X509* certificate = PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)) {
    certificates.emplace_back(certificate);
  }
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ERR_clear_error();
  if (!at_end) return Error{fmt::format("{} holds a damaged certificate", path)};
  if (certificates.empty()) {
    return Error{fmt::format("{} holds no certificate in PEM form (BEGIN CERTIFICATE)", path)};
  }
  return certificates;
}

Result<KeyPtr> parse_private_key(std::string_view pem, const std::string& path) {
  const BioPtr bio = memory_bio(pem);
  bool encrypted = false;
  KeyPtr key(PEM_read_bio_PrivateKey(bio.get(), nullptr, refuse_pass_phrase, &encrypted));
  const bool missing = pem.find("PRIVATE KEY-----") == std::string_view::npos;
  ERR_clear_error();
  if (key) return key;
  if (encrypted) {
    return Error{
        fmt::format("{} is encrypted with a pass phrase; store the key without one, mode 0600", path)};
  }
  if (missing) return Error{fmt::format("{} holds no private key in PEM form (BEGIN PRIVATE KEY)", path)};
  return Error{fmt::format("{} holds a damaged private key", path)};
}

}  // namespace ringhold
