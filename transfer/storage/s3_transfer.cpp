#include "transfer/storage/s3_transfer.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/json_text.h"

namespace ringhold::transfer {

namespace {

// With libcurl's defaults, an object would take thousands of system calls.
constexpr long kCurlBufferBytes = 256 * limits::kKiB;

// Empty if the system's policy forbids the algorithm.
std::vector<unsigned char> digest_of(std::string_view bytes, const EVP_MD* algorithm) {
  std::vector<unsigned char> digest(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, algorithm, nullptr) != 1) size = 0;
  digest.resize(size);
  return digest;
}

bool is_network_trouble(CURLcode code) {
  constexpr std::array kCodes = {CURLE_COULDNT_RESOLVE_PROXY,
                                 CURLE_COULDNT_RESOLVE_HOST,
                                 CURLE_COULDNT_CONNECT,
                                 CURLE_OPERATION_TIMEDOUT,
                                 CURLE_SSL_CONNECT_ERROR,
                                 CURLE_SEND_ERROR,
                                 CURLE_RECV_ERROR,
                                 CURLE_PARTIAL_FILE,
                                 CURLE_GOT_NOTHING,
                                 CURLE_SEND_FAIL_REWIND};
  return std::find(kCodes.begin(), kCodes.end(), code) != kCodes.end();
}

}  // namespace

template <typename Value>
void S3Transfer::set(CURLoption option, Value value) {
  if (setup_code_ == CURLE_OK) setup_code_ = curl_easy_setopt(handle_, option, value);
}

S3Transfer::S3Transfer(S3Request request) : request_(std::move(request)), handle_(curl_easy_init()) {
  INVARIANT(handle_ != nullptr);  // only for lack of memory
  set_up_connection();
  set_up_signature();
  set_up_download();
  if (request_.method == S3Method::kPut) set_up_upload();
  if (request_.method == S3Method::kDelete) set(CURLOPT_CUSTOMREQUEST, "DELETE");
  set(CURLOPT_HTTPHEADER, headers_);
}

S3Transfer::~S3Transfer() {
  curl_easy_cleanup(handle_);
  curl_slist_free_all(headers_);
}

void S3Transfer::add_header(const std::string& line) {
  headers_ = curl_slist_append(headers_, line.c_str());
  INVARIANT(headers_ != nullptr);
}

// Redirects are not followed, and certificates are verified: both are libcurl's defaults.
void S3Transfer::set_up_connection() {
  const long stall_seconds = request_.stall_timeout.count();
  set(CURLOPT_ERRORBUFFER, detail_.data());
  set(CURLOPT_URL, request_.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "ringhold");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // a cancellation does not wait for a name server
  set(CURLOPT_TCP_KEEPALIVE, 1L);
  set(CURLOPT_CONNECTTIMEOUT, stall_seconds);
  set(CURLOPT_LOW_SPEED_TIME, stall_seconds);
  set(CURLOPT_LOW_SPEED_LIMIT, limits::kS3BytesPerSecondMin);
  if (request_.ca_file.empty()) return;
  set(CURLOPT_CAINFO, request_.ca_file.c_str());
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
}

// libcurl signs the digest that the header gives.
void S3Transfer::set_up_signature() {
  const S3Credentials& credentials = request_.credentials;
  const std::string_view body = request_.body ? *request_.body : std::string_view();
  set(CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:s3", request_.region).c_str());
  set(CURLOPT_USERNAME, credentials.key_id.c_str());
  set(CURLOPT_PASSWORD, credentials.secret.c_str());
  add_header(fmt::format("x-amz-content-sha256: {:02x}", fmt::join(digest_of(body, EVP_sha256()), "")));
  if (!credentials.token.empty()) add_header("x-amz-security-token: " + credentials.token);
}

void S3Transfer::set_up_upload() {
  const curl_read_callback read = [](char* to, std::size_t size, std::size_t count, void* user) {
    auto& self = *static_cast<S3Transfer*>(user);
    const std::size_t copied = self.request_.body->copy(to, size * count, self.sent_);
    self.sent_ += copied;
    return copied;
  };
  // libcurl starts again if a reused connection was closed.
  const curl_seek_callback seek = [](void* user, curl_off_t offset, int origin) {
    if (origin != SEEK_SET || offset != 0) return CURL_SEEKFUNC_CANTSEEK;
    static_cast<S3Transfer*>(user)->sent_ = 0;
    return CURL_SEEKFUNC_OK;
  };
  set(CURLOPT_UPLOAD, 1L);
  set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request_.body->size()));
  set(CURLOPT_UPLOAD_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_READFUNCTION, read);
  set(CURLOPT_READDATA, this);
  set(CURLOPT_SEEKFUNCTION, seek);
  set(CURLOPT_SEEKDATA, this);
  // Not every service checks the SHA-256, and a bucket with Object Lock requires this.
  const std::vector<unsigned char> md5 = digest_of(*request_.body, EVP_md5());
  if (!md5.empty()) add_header("content-md5: " + base64(std::string(md5.begin(), md5.end())));
}

void S3Transfer::set_up_download() {
  const curl_write_callback write = [](char* bytes, std::size_t size, std::size_t count, void* user) {
    std::string& body = *static_cast<std::string*>(user);
    if (body.size() + size * count > limits::kObjectBytesMax) return std::size_t{0};
    body.append(bytes, size * count);
    return size * count;
  };
  set(CURLOPT_BUFFERSIZE, kCurlBufferBytes);
  set(CURLOPT_WRITEFUNCTION, write);
  set(CURLOPT_WRITEDATA, &reply_.body);
}

std::string S3Transfer::describe(CURLcode code) const {
  std::string detail = detail_[0] != '\0' ? detail_.data() : curl_easy_strerror(code);
  if (code == CURLE_WRITE_ERROR)
    return fmt::format("the reply is larger than {} bytes, the limit", limits::kObjectBytesMax);
  if (code == CURLE_PEER_FAILED_VERIFICATION) {
    return detail + "; check the endpoint's name, and give a private CA by AWS_CA_BUNDLE";
  }
  if (code == CURLE_SSL_CACERT_BADFILE)
    return detail + "; it must be a PEM file with the certificates of CAs";
  return detail + "; check the endpoint and the network";
}

S3Reply S3Transfer::finish(CURLcode code) {
  if (code != CURLE_OK) {
    S3Reply failed;
    failed.failure = describe(code);
    // These are OpenSSL's words for a port that speaks plain HTTP.
    const bool is_plain_port = failed.failure.find("wrong version number") != std::string::npos;
    if (is_plain_port) failed.failure = "the server does not speak TLS; check the endpoint's scheme and port";
    failed.is_failure_temporary = is_network_trouble(code) && !is_plain_port;
    return failed;
  }
  curl_easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &reply_.status);
  curl_header* header = nullptr;
  reply_.has_etag = curl_easy_header(handle_, "etag", 0, CURLH_HEADER, -1, &header) == CURLHE_OK;
  if (curl_easy_header(handle_, "x-amz-bucket-region", 0, CURLH_HEADER, -1, &header) == CURLHE_OK) {
    reply_.bucket_region = header->value;
  }
  return std::move(reply_);
}

}  // namespace ringhold::transfer
