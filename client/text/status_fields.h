// Tolerant accessors for the JSON document of CLUSTER STATUS, which may come from another release. A field
// that is missing or has the wrong type is treated as absent.
#pragma once

#include <nlohmann/json.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold::client {

using Json = nlohmann::json;

// The maximum displayed length of a message from a server, which may be a few sentences long.
inline constexpr std::size_t kSentenceBytesMax = 500;

Json parse_document(std::string_view text);  // The result is not an object if the text is invalid JSON.

const Json& field(const Json& object, const char* name);  // Returns null if the field is absent.
// Returns the field escaped for printing, or an empty string.
std::string text_of(const Json& object, const char* name);
std::optional<double> number_of(const Json& object, const char* name);
const std::vector<Json>& items_of(const Json& list);  // Returns an empty list if `list` is not an array.
const std::vector<Json>& list_of(const Json& object, const char* name);

// A replica's state, such as "up", "down" or "connecting", and an optional reason, as in "down: connection
// refused".
struct ReplicaState {
  std::string word;
  std::string reason;
};
ReplicaState state_of(const Json& replica);
// Returns the shard's replicas, followed by the servers that are being removed from the shard.
std::vector<Json> servers_of(const Json& shard);

// These functions format numbers for display. A missing number is shown as "-".
std::string count_text(std::optional<double> number);  // 1,234,567
std::string bytes_text(std::optional<double> bytes);   // 1.5 KB
std::string duration_text(double seconds);             // 12 s, 3 min, 5 h, 2 days
std::string time_text(double unix_ms);                 // 2026-03-01 14:05:00 UTC
std::string dash_if_empty(const std::string& text);

}  // namespace ringhold::client
