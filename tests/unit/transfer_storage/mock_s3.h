// An HTTP server that gives the replies that a test has listed, in order, and records the requests.
#pragma once

#include <fmt/format.h>

#include <deque>
#include <mutex>

#include "common/base/text.h"
#include "tests/unit/transfer_net/socket_server.h"

namespace ringhold::test {

inline std::string http_reply(int status, const std::string& body = {}, const std::string& headers = {}) {
  return fmt::format("HTTP/1.1 {} X\r\n{}Content-Length: {}\r\n\r\n{}", status, headers, body.size(), body);
}

inline std::string s3_error(int status, const std::string& code, const std::string& more = {}) {
  return http_reply(status,
                    fmt::format("<?xml version=\"1.0\"?><Error><Code>{}</Code>{}</Error>", code, more));
}

class MockS3 {
 public:
  static constexpr const char* kSilence = "silence";
  // After a reply that ends with this, the connection is closed.
  static constexpr std::string_view kHangUp = "<hang up>";

  explicit MockS3(SslContextPtr tls = nullptr)
      : server_([this](ServedSocket& socket) { serve(socket); }, std::move(tls)) {}

  // The last one is repeated.
  void will_reply(std::deque<std::string> replies) {
    const std::scoped_lock lock(mutex_);
    replies_ = std::move(replies);
    requests_.clear();
  }
  std::vector<std::string> requests() {
    const std::scoped_lock lock(mutex_);
    return requests_;
  }
  const SocketServer& server() const { return server_; }
  int abandoned() const { return abandoned_; }

 private:
  // Empty at the end of the connection.
  static std::string read_request(ServedSocket& socket) {
    std::string request;
    std::size_t size = std::string::npos;
    while (request.size() < size) {
      const std::string part = socket.read();
      if (part.empty()) return {};
      request += part;
      const std::size_t end = request.find("\r\n\r\n");
      if (size != std::string::npos || end == std::string::npos) continue;
      const std::string head = to_lower(request.substr(0, end));
      const std::size_t length = head.find("content-length:");
      size = end + 4 + (length == std::string::npos ? 0 : std::stoul(head.substr(length + 15)));
      if (head.find("100-continue") != std::string::npos) socket.write("HTTP/1.1 100 Continue\r\n\r\n");
    }
    return request;
  }

  std::string reply_to(std::string request) {
    const std::scoped_lock lock(mutex_);
    requests_.push_back(std::move(request));
    std::string reply = replies_.front();
    if (replies_.size() > 1) replies_.pop_front();
    return reply;
  }

  void serve(ServedSocket& socket) {
    for (std::string request = read_request(socket); !request.empty(); request = read_request(socket)) {
      const std::string reply = reply_to(request);
      if (reply == kSilence) {
        socket.read_all();
        ++abandoned_;
        return;
      }
      socket.write(reply.substr(0, reply.find(kHangUp)));
      if (reply.ends_with(kHangUp)) return;
    }
  }

  std::mutex mutex_;
  std::deque<std::string> replies_{kSilence};
  std::vector<std::string> requests_;
  std::atomic<int> abandoned_ = 0;
  SocketServer server_;
};

}  // namespace ringhold::test
