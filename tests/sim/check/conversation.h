// Conversation follows the bytes of one RESP connection, as its server receives and sends them, and checks
// that each command is answered. It needs nothing from the client, so it judges every client of every
// scenario.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::sim {

class Conversation {
 public:
  // A server that owes a reply may be silent for so long, in addition to the timeout that a blocking command
  // has asked for. A leader may be busy for 30 s before it is replaced, and deadlines follow that.
  static constexpr std::chrono::seconds kSilenceMax{40};

  void on_request_bytes(std::string_view bytes);
  void on_reply_bytes(std::string_view bytes);
  // The server has been running for a further `time`. Returns the broken promise in words, or an empty text.
  std::string pass(std::chrono::milliseconds time);

 private:
  // Finds the ends of RESP values in a stream of bytes, without keeping their content.
  class Scanner {
   public:
    struct Value {
      char type = 0;
      std::vector<std::string> words;  // the beginnings of its first few strings and of its last one
    };
    // Consumes bytes up to the end of the next value. Returns nothing if they end before it.
    std::optional<Value> next(std::string_view& bytes);

   private:
    void take_line();
    void add_word(std::string_view word);

    Value value_;
    std::string line_;
    std::int64_t missing_ = 1;     // elements of the present value
    std::uint64_t bulk_left_ = 0;  // bytes, with the end of the line
    std::uint64_t word_left_ = 0;  // how many of them belong into the last word
  };
  struct Command {
    std::string name;
    std::size_t confirmations = 1;                     // that SUBSCRIBE or a similar command still expects
    std::optional<std::chrono::milliseconds> timeout;  // none: it has asked to wait for ever
  };

  void take_request(const Scanner::Value& request);
  void take_reply(const Scanner::Value& reply);

  Scanner requests_;
  Scanner replies_;
  std::deque<Command> unanswered_;
  std::chrono::milliseconds silence_{0};
  bool has_subscribed_ = false;
};

}  // namespace ringhold::sim
