#include "client/text/key_sizes.h"

#include <fmt/format.h>

#include "client/text/format_redis_cli.h"
#include "client/text/status_fields.h"
#include "client/text/text_table.h"
#include "common/base/json_text.h"
#include "common/base/text.h"
#include "common/types/value_type.h"

namespace ringhold::client {

namespace {

std::string counted(std::uint64_t number) {
  return count_text(static_cast<double>(number));
}
std::string average(std::uint64_t sum, std::uint64_t count) {
  return fmt::format("{:.1f}", static_cast<double>(sum) / static_cast<double>(count));
}

void append_key(std::string& out, std::string_view name, std::string_view unit, const SizedKey& key) {
  out += fmt::format(R"("{}":{{"key":)", name);
  append_json_bytes(out, key.key);
  out += fmt::format(R"(,"{}":{}}})", unit, key.size);
}

// Returns the table of memory by type, and the total.
std::string render_memory_of_types(const KeySizes& sizes, Style style) {
  TextTable table(
      {{"type"}, {"keys", true}, {"memory", true}, {"average", true}, {"largest", true}, {"its key"}});
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  for (const auto& [type, of] : sizes) {
    keys += of.keys;
    bytes += of.bytes;
    table.add({{printable(type)},
               {counted(of.keys)},
               {bytes_text(static_cast<double>(of.bytes))},
               {bytes_text(static_cast<double>(of.bytes) / static_cast<double>(of.keys))},
               {bytes_text(static_cast<double>(of.largest.size))},
               {quoted(of.largest.key, style.unicode_values)}});
  }
  return (keys == 0 ? "" : table.render(style.colours) + "\n") +
         fmt::format("{} key{}, {} of memory\n", counted(keys), keys == 1 ? "" : "s",
                     bytes_text(static_cast<double>(bytes)));
}

std::string key_memory_json(const KeySizes& sizes, const TopKeys& largest, bool complete) {
  std::string out = fmt::format(R"({{"complete":{},"keys":[)", complete);
  for (const ScoredKey& key : largest.keys()) {
    out += out.back() == '[' ? R"({"key":)" : R"(,{"key":)";
    append_json_bytes(out, key.key);
    out += R"(,"type":)";
    append_json_bytes(out, key.type);
    out += fmt::format(R"(,"bytes":{}}})", key.score);
  }
  out += R"(],"types":{)";
  for (const auto& [type, of] : sizes) {
    if (out.back() != '{') out += ',';
    append_json_bytes(out, type);
    out += fmt::format(R"(:{{"keys":{},"bytes":{}}})", of.keys, of.bytes);
  }
  return out + "}}\n";
}

}  // namespace

void TypeSizes::add(const std::string& key, std::uint64_t its_length, std::uint64_t its_bytes) {
  if (keys == 0 || its_length > longest.size) longest = {key, its_length};
  if (keys == 0 || its_bytes > largest.size) largest = {key, its_bytes};
  ++keys;
  length += its_length;
  bytes += its_bytes;
}

std::string_view length_command(std::string_view type) {
  for (const ValueTypeRow& row : kValueTypeRows) {
    if (row.name == type) return row.length_command;
  }
  return "";
}

std::string render_key_sizes(const KeySizes& sizes, Style style) {
  TextTable by_length(
      {{"type"}, {"keys", true}, {"length", true}, {"average", true}, {"longest", true}, {"its key"}});
  for (const auto& [type, of] : sizes) {
    if (length_command(type).empty()) continue;
    by_length.add({{printable(type)},
                   {counted(of.keys)},
                   {counted(of.length)},
                   {average(of.length, of.keys)},
                   {counted(of.longest.size)},
                   {quoted(of.longest.key, style.unicode_values)}});
  }
  return (sizes.empty() ? "" : by_length.render(style.colours) + "\n") + render_memory_of_types(sizes, style);
}

std::string render_key_memory(const KeySizes& sizes, const TopKeys& largest, bool complete,
                              OutputStyle output) {
  if (output.format == OutputFormat::kJson) return key_memory_json(sizes, largest, complete);
  std::string csv;
  TextTable table({{"memory", true}, {"type"}, {"key"}});
  for (const ScoredKey& key : largest.keys()) {
    csv += fmt::format("{},{},{}\n", client::quoted(key.key), client::quoted(key.type), key.score);
    table.add({{bytes_text(static_cast<double>(key.score))},
               {printable(key.type)},
               {quoted(key.key, output.style.unicode_values)}});
  }
  if (output.format == OutputFormat::kCsv) return csv;
  return (sizes.empty() ? "" : table.render(output.style.colours) + "\n") +
         render_memory_of_types(sizes, output.style);
}

std::string render_key_sizes_json(const KeySizes& sizes, bool complete) {
  std::string out = fmt::format(R"({{"complete":{},"types":{{)", complete);
  for (const auto& [type, of] : sizes) {
    if (out.back() != '{') out += ',';
    append_json_bytes(out, type);
    out += fmt::format(R"(:{{"keys":{},"length":{},"bytes":{},)", of.keys, of.length, of.bytes);
    append_key(out, "longest", "length", of.longest);
    out += ',';
    append_key(out, "largest", "bytes", of.largest);
    out += '}';
  }
  return out + "}}\n";
}

}  // namespace ringhold::client
