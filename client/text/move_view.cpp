#include "client/text/move_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <vector>

#include "client/text/text_table.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

std::string move_table_text(const Json& object) {
  TextTable table({{"from"}, {"to"}, {"slots", true}, {"about keys", true}, {"memory", true}});
  const std::vector<Json>& moves = list_of(object, "moves");
  if (moves.empty()) return "";
  std::string databases;
  for (const Json& move : moves) {
    for (const Json& name : list_of(move, "databases")) {
      if (name.is_string())
        databases += fmt::format("database {} goes from {} to {}\n", printable(name.get<std::string>()),
                                 text_of(move, "from"), text_of(move, "to"));
    }
    table.add({{dash_if_empty(text_of(move, "from"))},
               {dash_if_empty(text_of(move, "to"))},
               {count_text(number_of(move, "slots"))},
               {count_text(number_of(move, "keys"))},
               {bytes_text(number_of(move, "bytes"))}});
  }
  return table.render(/*colours=*/false) + databases;
}

// Returns a text such as "49.0 MB (77%)".
std::string shard_fill_text(const Json& shard, const char* name) {
  const std::optional<double> bytes = number_of(shard, name);
  const double room = number_of(shard, "room_bytes").value_or(0);
  return bytes_text(bytes) + (bytes && room > 0 ? fmt::format(" ({:.0f}%)", 100 * *bytes / room) : "");
}

std::string forecast_text(const Json& plan) {
  if (list_of(plan, "shards").empty()) return "";
  TextTable table({{"shard"}, {"weight", true}, {"limit", true}, {"memory now", true}, {"afterwards", true}});
  for (const Json& shard : list_of(plan, "shards")) {
    table.add({{dash_if_empty(text_of(shard, "name"))},
               {count_text(number_of(shard, "weight"))},
               {bytes_text(number_of(shard, "room_bytes"))},
               {shard_fill_text(shard, "bytes")},
               {shard_fill_text(shard, "bytes_after")}});
  }
  std::string text = "\n" + table.render(/*colours=*/false);
  for (const Json& warning : list_of(plan, "warnings")) {
    if (warning.is_string())
      text += "warning: " + printable(warning.get<std::string>(), kSentenceBytesMax) + "\n";
  }
  return text;
}

std::string replicas_text(const Json& shard) {
  std::vector<std::string> replicas;
  for (const Json& replica : list_of(shard, "replicas")) {
    if (replica.is_string()) replicas.push_back(printable(replica.get<std::string>()));
  }
  return fmt::format("{}", fmt::join(replicas, ", "));
}

}  // namespace

std::string moves_text(const Json& migration) {
  if (!migration.is_object()) return "";
  const double slots = number_of(migration, "slots").value_or(0);
  const Json& paused = field(migration, "paused");
  const bool is_paused = paused.is_boolean() && paused.get<bool>();
  std::string text;
  if (slots > 0) {
    text = fmt::format("{} slots have yet to move, with their keys{}\n{}", count_text(slots),
                       is_paused ? "; none does until `ringhold cluster resume`" : "",
                       move_table_text(migration));
  } else if (is_paused) {
    text = "slots do not move until `ringhold cluster resume`\n";
  }
  for (const Json& why : list_of(migration, "waits")) {
    if (why.is_string()) text += "waiting: " + printable(why.get<std::string>(), kSentenceBytesMax) + "\n";
  }
  return text;
}

std::string kept_flush_text(const Json& left_shard) {
  const auto until = number_of(left_shard, "keeps_flush_until_ms");
  if (!until) return "";
  return fmt::format(
      "shard {} still holds flushed keys, until {}: to undo that flush, name one of its servers or data "
      "directories to `ringhold undo-flush`\n",
      dash_if_empty(text_of(left_shard, "name")), time_text(*until));
}

std::string departed_shards_text(const Json& left, const Json& given_up) {
  std::string text;
  for (const Json& shard : items_of(left)) {
    text += fmt::format("shard {} has left, and is empty: {} may be stopped\n",
                        dash_if_empty(text_of(shard, "name")), replicas_text(shard));
    text += kept_flush_text(shard);
  }
  for (const Json& shard : items_of(given_up)) {
    const auto keys = number_of(shard, "keys");
    text += fmt::format("shard {} was given up with {}: {}\n", dash_if_empty(text_of(shard, "name")),
                        keys ? fmt::format("its {} keys", count_text(keys)) : "the keys that it had",
                        replicas_text(shard));
  }
  return text;
}

std::string plan_text(const Json& plan) {
  const double slots = number_of(plan, "slots").value_or(0);
  if (slots == 0) return "no slot would move\n" + forecast_text(plan);
  return fmt::format("{} slots would move, with their keys, in about {}\n{}", count_text(slots),
                     duration_text(number_of(plan, "seconds").value_or(0)),
                     move_table_text(plan) + forecast_text(plan));
}

}  // namespace ringhold::client
