// RespClient: one connection that speaks RESP and keeps each reply as it came; for directed scenarios, and
// for what an administrator says.
#pragma once

#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

#include "common/reactor/stream.h"
#include "common/resp/reply_parser.h"

namespace ringhold::sim {

class RespClient final : public StreamHandler {
 public:
  void on_input() override {
    while (parser_.next(stream->input().view()) == ReplyParser::Status::kReply) {
      replies.emplace_back(stream->input().view().substr(0, parser_.consumed()));
      stream->input().consume(parser_.consumed());
    }
  }
  void on_closed(const Error& why) override { closed = why.message; }

  void send(const std::vector<std::string>& args) {
    std::string request = fmt::format("*{}\r\n", args.size());
    for (const std::string& arg : args) request += fmt::format("${}\r\n{}\r\n", arg.size(), arg);
    stream->output().append(request);
    stream->flush();
  }

  std::unique_ptr<Stream> stream;
  std::vector<std::string> replies;
  std::string closed;  // why; empty while it is open

 private:
  ReplyParser parser_;
};

}  // namespace ringhold::sim
