#include "client/text/reply_pairs.h"

#include <algorithm>
#include <utility>

#include "common/base/text.h"

namespace ringhold::client {

void ReplyPairs::apply(std::span<const std::string> args, ReplyValue& reply) {
  if (reply.kind == ReplyValue::Kind::kSimple && reply.text == "QUEUED") {
    queued_locations_.push_back(pairs_location_of(args));
  } else if (equals_ignore_case(args[0], "multi")) {
    if (!reply.is_error()) queued_locations_.clear();
  } else if (equals_ignore_case(args[0], "exec") && reply.elements.size() == queued_locations_.size()) {
    for (std::size_t i = 0; i < queued_locations_.size(); ++i)
      make_map(queued_locations_[i], reply.elements[i]);
  } else {
    make_map(pairs_location_of(args), reply);
  }
}

ReplyPairs::PairsLocation ReplyPairs::pairs_location_of(std::span<const std::string> args) {
  const auto is_at = [args](std::size_t at, std::string_view word) {
    return at < args.size() && equals_ignore_case(args[at], word);
  };
  if (is_at(0, "hgetall") || (is_at(0, "hrandfield") && is_at(3, "withvalues")) ||
      (is_at(0, "config") && is_at(1, "get")))
    return PairsLocation::kWholeReply;
  if (!is_at(0, "hscan")) return PairsLocation::kNowhere;
  // Every other option is followed by a value.
  for (std::size_t at = 3; at < args.size(); at += 2) {
    if (is_at(at, "novalues")) return PairsLocation::kNowhere;
  }
  return PairsLocation::kAfterCursor;
}

void ReplyPairs::make_map(PairsLocation location, ReplyValue& reply) {
  if (location == PairsLocation::kNowhere || reply.kind != ReplyValue::Kind::kArray) return;
  if (location == PairsLocation::kAfterCursor) {
    if (reply.elements.size() == 2) make_map(PairsLocation::kWholeReply, reply.elements[1]);
    return;
  }
  // In RESP3, HRANDFIELD sends a list of pairs.
  const auto is_pair = [](const ReplyValue& element) { return element.elements.size() == 2; };
  if (std::all_of(reply.elements.begin(), reply.elements.end(), is_pair)) {
    for (ReplyValue& pair : std::exchange(reply.elements, {})) {
      for (ReplyValue& half : pair.elements) reply.elements.push_back(std::move(half));
    }
  }
  if (reply.elements.size() % 2 == 0) reply.kind = ReplyValue::Kind::kMap;
}

}  // namespace ringhold::client
