#include "client/text/status_fields.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <ctime>
#include <string_view>

#include "common/base/text.h"

namespace ringhold::client {

Json parse_document(std::string_view text) {
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

const Json& field(const Json& object, const char* name) {
  static const Json nothing;
  if (!object.is_object()) return nothing;
  const auto found = object.find(name);
  return found == object.end() ? nothing : *found;
}
std::string text_of(const Json& object, const char* name) {
  const Json& value = field(object, name);
  return value.is_string() ? printable(value.get_ref<const std::string&>(), kSentenceBytesMax) : "";
}
std::optional<double> number_of(const Json& object, const char* name) {
  const Json& value = field(object, name);
  if (!value.is_number()) return std::nullopt;
  return value.get<double>();
}
const std::vector<Json>& items_of(const Json& list) {
  static const std::vector<Json> none;
  return list.is_array() ? list.get_ref<const Json::array_t&>() : none;
}
const std::vector<Json>& list_of(const Json& object, const char* name) {
  return items_of(field(object, name));
}

std::string count_text(std::optional<double> number) {
  if (!number || !std::isfinite(*number) || std::abs(*number) >= 1e18) return "-";
  std::string digits = fmt::format("{:.0f}", *number);
  for (int at = static_cast<int>(digits.size()) - 3; at > (digits[0] == '-' ? 1 : 0); at -= 3) {
    digits.insert(static_cast<std::size_t>(at), 1, ',');
  }
  return digits;
}

std::string bytes_text(std::optional<double> bytes) {
  if (!bytes || !(*bytes >= 0 && *bytes < 1e19)) return "-";
  return format_bytes(static_cast<std::uint64_t>(std::nearbyint(*bytes)));
}

std::string duration_text(double seconds) {
  struct Unit {
    double seconds;
    std::string_view name;
  };
  constexpr Unit kUnits[] = {{86400, "days"}, {3600, "h"}, {60, "min"}, {1, "s"}};
  for (const Unit& unit : kUnits) {
    if (seconds >= 2 * unit.seconds)
      return fmt::format("{:.0f} {}", std::floor(seconds / unit.seconds), unit.name);
  }
  return "a second";
}

ReplicaState state_of(const Json& replica) {
  const std::string state = text_of(replica, "state");
  const std::size_t colon = state.find(": ");
  if (colon == std::string::npos) return {state, ""};
  return {state.substr(0, colon), state.substr(colon + 2)};
}

std::vector<Json> servers_of(const Json& shard) {
  std::vector<Json> servers = list_of(shard, "replicas");
  for (const Json& leaving : list_of(shard, "leaving_replicas")) servers.push_back(leaving);
  return servers;
}

std::string time_text(double unix_ms) {
  constexpr double kLastMs = 253'402'300'799'000;  // The end of the year 9999.
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC",
                     fmt::gmtime(static_cast<std::time_t>(std::clamp(unix_ms, 0.0, kLastMs) / 1000)));
}

std::string dash_if_empty(const std::string& text) {
  return text.empty() ? "-" : text;
}

}  // namespace ringhold::client
