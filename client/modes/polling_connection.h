// PollingConnection: the connection of a mode that repeats a request. It is opened by the first request, and
// again by the next request after a failure.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

class PollingConnection {
 public:
  explicit PollingConnection(Session session) : session_(std::move(session)) {}

  Result<ReplyValue> call(const std::vector<std::string>& args) {
    if (!connection_) {
      auto opened = session_.connect();
      if (!opened) return opened.error();
      connection_ = std::move(*opened);
    }
    Result<ReplyValue> reply = connection_->call(args);
    if (!reply) drop();
    return reply;
  }
  void drop() { connection_.reset(); }

 private:
  Session session_;
  std::unique_ptr<Connection> connection_;  // Null if not connected.
};

}  // namespace ringhold::client
