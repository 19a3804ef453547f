#include "client/text/key_scan.h"

#include <utility>

namespace ringhold::client {

std::vector<std::string> KeyScan::command() const {
  std::vector<std::string> words = {"SCAN", cursor_, "COUNT", std::to_string(options_.count)};
  if (options_.pattern != "*") words.insert(words.end(), {"MATCH", options_.pattern});
  if (!options_.type.empty()) words.insert(words.end(), {"TYPE", options_.type});
  return words;
}

Result<std::vector<std::string>> KeyScan::take(ReplyValue reply) {
  if (reply.is_error()) return Error{"SCAN was refused: " + reply.text};
  if (reply.elements.size() != 2 || reply.elements[0].text.empty()) {
    return Error{"the reply to SCAN is not a cursor and keys"};
  }
  cursor_ = std::move(reply.elements[0].text);
  if (cursor_ == "0") cursor_.clear();
  std::vector<std::string> keys;
  keys.reserve(reply.elements[1].elements.size());
  for (ReplyValue& key : reply.elements[1].elements) keys.push_back(std::move(key.text));
  return keys;
}

}  // namespace ringhold::client
