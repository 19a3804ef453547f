// SCAN from its beginning to its end, a page of keys at a time. Pure: the caller sends the commands.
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
    std::string type;            // empty: all
    std::uint32_t count = 1000;  // of keys that the server looks at for one page
  };
  explicit KeyScan(Options options) : options_(std::move(options)) {}

  bool done() const { return cursor_.empty(); }
  // What to send for the next page. Precondition: not done().
  std::vector<std::string> command() const;
  // The keys of that page; perhaps none, though more follow. An error is what the server said.
  Result<std::vector<std::string>> take(ReplyValue reply);

 private:
  Options options_;
  std::string cursor_ = "0";  // empty: that was the last page
};

}  // namespace ringhold::client
