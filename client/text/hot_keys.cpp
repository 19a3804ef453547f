#include "client/text/hot_keys.h"

#include <fmt/format.h>

#include <cstdlib>

#include "client/text/status_fields.h"
#include "client/text/text_table.h"
#include "common/base/json_text.h"

namespace ringhold::client {

namespace {

struct MethodWords {
  std::string_view name;   // The method's name in JSON.
  std::string_view score;  // The score's name in JSON.
  std::string_view column;
};

MethodWords words_of_method(HotKeysMethod method) {
  if (method == HotKeysMethod::kMonitor) return {"monitor", "uses", "uses"};
  if (method == HotKeysMethod::kIdleTime) return {"idletime", "idle_seconds", "idle seconds"};
  return {"freq", "counter", "counter"};
}

std::string hot_keys_json(const HotKeys& hot) {
  const MethodWords words = words_of_method(hot.method);
  std::string out = fmt::format(R"({{"method":"{}","complete":{},)", words.name, hot.is_complete);
  if (hot.method == HotKeysMethod::kMonitor) out += fmt::format(R"("seconds":{:.3f},)", hot.seconds);
  out += R"("keys":[)";
  for (const ScoredKey& key : hot.keys) {
    out += out.back() == '[' ? R"({"key":)" : R"(,{"key":)";
    append_json_bytes(out, key.key);
    out += fmt::format(R"(,"{}":{}}})", words.score, std::abs(key.score));
  }
  return out + "]}\n";
}

std::string hot_keys_table(const HotKeys& hot, Style style) {
  const bool has_rates = hot.method == HotKeysMethod::kMonitor;
  std::vector<Column> columns = {{std::string(words_of_method(hot.method).column), true}};
  if (has_rates) columns.insert(columns.end(), {{"per second", true}, {"share", true}});
  columns.push_back({"key"});
  TextTable table(std::move(columns));
  for (const ScoredKey& key : hot.keys) {
    const auto score = static_cast<double>(std::abs(key.score));
    std::vector<Cell> row = {{count_text(score)}};
    if (has_rates) {
      row.push_back({fmt::format("{:.1f}", score / hot.seconds)});
      row.push_back({fmt::format("{:.1f}%", 100 * score / static_cast<double>(hot.seen))});
    }
    row.push_back({quoted(key.key, style.unicode_values)});
    table.add(std::move(row));
  }
  return table.render(style.colours);
}

}  // namespace

std::string describe_hot_keys(const HotKeys& hot) {
  const std::string seen = count_text(static_cast<double>(hot.seen));
  std::string out;
  for (const std::string& note : hot.notes) out += note + "\n";
  if (hot.method == HotKeysMethod::kMonitor)
    return out + fmt::format("Method: MONITOR for {:.1f} s. Uses of keys: {}.\n", hot.seconds, seen);
  return out + fmt::format("Method: {}. Keys looked at: {}.\n",
                           hot.method == HotKeysMethod::kFrequency
                               ? "OBJECT FREQ, the logarithmic counter of the LFU policy"
                               : "OBJECT IDLETIME, which tells the last use, not how often",
                           seen);
}

std::string render_hot_keys(const HotKeys& hot, OutputStyle output) {
  if (output.format == OutputFormat::kJson) return hot_keys_json(hot);
  if (output.format != OutputFormat::kCsv)
    return describe_hot_keys(hot) + (hot.keys.empty() ? "" : "\n" + hot_keys_table(hot, output.style));
  std::string out;
  for (const ScoredKey& key : hot.keys)
    out += fmt::format("{},{}\n", client::quoted(key.key), std::abs(key.score));
  return out;
}

}  // namespace ringhold::client
