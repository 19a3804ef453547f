#include "tests/sim/everything/reply_match.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "common/base/text.h"

namespace ringhold::sim {

namespace {

// By how much an integer in the reply may differ.
double slack_of(const CommandRow& row) {
  switch (row.id) {
    case CommandId::kHttl:
    case CommandId::kHexpiretime:
    case CommandId::kTtl:
    case CommandId::kExpiretime:
      return kTimeSlackMs / 1000.0;
    case CommandId::kHpttl:
    case CommandId::kHpexpiretime:
    case CommandId::kPttl:
    case CommandId::kPexpiretime:
    case CommandId::kXpending:
    case CommandId::kXinfoConsumers:
    case CommandId::kXinfoStream:
      return kTimeSlackMs;
    default:
      return 0;
  }
}

// Whether the reply depends on the layout in memory, or on other clients' keys.
bool has_only_a_shape(const Call& call) {
  // SORT … BY leaves elements of equal weight in the order in which a set has them.
  if (call.row->keys.patterns) return call.has_word("BY") && !call.has_word("STORE");
  // Exempt by docs/redis-compatibility.md: "to another slot gets a fresh encoding"
  return shows_layout(*call.row) && slack_of(*call.row) == 0;
}

bool are_equal(const ReplyValue& a, const ReplyValue& b, double slack, bool is_through_lua) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  if (a.kind != b.kind || a.elements.size() != b.elements.size()) return false;
  if (a.kind == ReplyValue::Kind::kInteger) {
    const auto expected = static_cast<double>(a.integer);
    // Lua has doubles; negative times say that there is none.
    if (is_through_lua && std::abs(expected) >= 0x1p53) return true;
    const bool are_times = slack > 0 && a.integer >= 0 && b.integer >= 0;
    return are_times ? std::abs(expected - static_cast<double>(b.integer)) <= slack : a.integer == b.integer;
  }
  return a.text == b.text && a.integer == b.integer &&
         std::equal(a.elements.begin(), a.elements.end(), b.elements.begin(),
                    [&](const auto& x, const auto& y) { return are_equal(x, y, slack, is_through_lua); });
}

ReplyValue with_sorted_elements(ReplyValue reply) {
  std::sort(reply.elements.begin(), reply.elements.end(),
            [](const ReplyValue& a, const ReplyValue& b) { return a.text < b.text; });
  return reply;
}

bool says_one_of(const ReplyValue& reply, std::initializer_list<std::string_view> parts) {
  return reply.is_error() && std::any_of(parts.begin(), parts.end(), [&reply](std::string_view part) {
           return reply.text.find(part) != std::string::npos;
         });
}

}  // namespace

bool replies_match(const Call& call, const ReplyValue& expected, const ReplyValue& got, bool is_through_lua) {
  if (!expected.is_error() && !expected.is_null() && has_only_a_shape(call))
    return expected.kind == got.kind && expected.elements.size() == got.elements.size();
  if (call.row->has(kRandomOrder))
    return are_equal(with_sorted_elements(expected), with_sorted_elements(got), 0, is_through_lua);
  return are_equal(expected, got, slack_of(*call.row), is_through_lua);
}

bool is_uncertain(const ReplyValue& reply) {
  return says_one_of(reply, {"UNCERTAIN"});
}

bool is_unavailable(const ReplyValue& reply) {
  return is_uncertain(reply) || says_one_of(reply, {"CLUSTERDOWN"});
}

bool claims_execution(const ReplyValue& reply) {
  return says_one_of(reply, {"was executed, but"});
}

bool claims_no_effect(const ReplyValue& reply) {
  return says_one_of(reply, {"CLUSTERDOWN", "BUSY ", "MOVED ", "TRYAGAIN", "NOSCRIPT", "EXECABORT",
                             "on keys of several slots", "not executed", "no effect"});
}

bool is_own_limit(const ReplyValue& reply) {
  return says_one_of(reply, {"reply is too large", "more memory than is left", "has exceeded", "too much",
                             "not enough memory", "too many steps"});
}

bool is_refusal(const ReplyValue& reply) {
  return claims_no_effect(reply) ||
         says_one_of(reply, {"OOM ", "too large", "too many", "has exceeded", "too much", "not enough memory",
                             "not all replicas", "killed by", "transient memory", "is limited to"});
}

std::string describe_reply(const ReplyValue& reply) {
  constexpr std::size_t kElementsShown = 12;
  constexpr std::size_t kBytesShown = 160;
  if (reply.is_null()) return "nil";
  if (reply.kind == ReplyValue::Kind::kInteger) return std::to_string(reply.integer);
  if (reply.elements.empty() && reply.kind != ReplyValue::Kind::kArray)
    return fmt::format("{}'{}'", reply.is_error() ? "error " : "",
                       printable(reply.text.substr(0, kBytesShown)));
  std::string text = fmt::format("{}:[", reply.elements.size());
  for (std::size_t i = 0; i < std::min(reply.elements.size(), kElementsShown); ++i)
    text += (i == 0 ? "" : " ") + describe_reply(reply.elements[i]);
  return text + "]";
}

}  // namespace ringhold::sim
