// KeyScan: the state of a full SCAN, which yields one page of keys at a time. It does no I/O; the caller
// sends the commands.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/resp/reply_parser.h"

namespace ringhold::client {

class KeyScan {
 public:
  struct Options {
    std::string pattern = "*";
    std::string type;            // Empty means all types.
    std::uint32_t count = 1000;  // The number of keys that the server examines for one page.
  };
  explicit KeyScan(Options options) : options_(std::move(options)) {}

  bool done() const { return cursor_.empty(); }
  // Returns the command for the next page. Precondition: !done().
  std::vector<std::string> command() const;
  // Consumes the reply to command(), and returns the page's keys. A page may be empty although more pages
  // follow. An error contains the server's message.
  Result<std::vector<std::string>> take(ReplyValue reply);

 private:
  Options options_;
  std::string cursor_ = "0";  // Empty after the last page.
};

}  // namespace ringhold::client
