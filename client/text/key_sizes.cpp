#include "client/text/key_sizes.h"

#include <fmt/core.h>

#include "client/text/format_redis_cli.h"
#include "client/text/status_fields.h"
#include "client/text/text_table.h"
#include "common/base/json_text.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

struct LengthCommand {
  std::string_view type;
  std::string_view command;
};
constexpr LengthCommand kLengthCommands[] = {{"string", "STRLEN"}, {"list", "LLEN"}, {"set", "SCARD"},
                                             {"zset", "ZCARD"},    {"hash", "HLEN"}, {"stream", "XLEN"}};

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

}  // namespace

void TypeSizes::add(const std::string& key, std::uint64_t its_length, std::uint64_t its_bytes) {
  if (keys == 0 || its_length > longest.size) longest = {key, its_length};
  if (keys == 0 || its_bytes > largest.size) largest = {key, its_bytes};
  ++keys;
  length += its_length;
  bytes += its_bytes;
}

std::string_view length_command(std::string_view type) {
  for (const LengthCommand& known : kLengthCommands) {
    if (known.type == type) return known.command;
  }
  return "";
}

std::string render_key_sizes(const KeySizes& sizes, Style style) {
  TextTable by_length(
      {{"type"}, {"keys", true}, {"length", true}, {"average", true}, {"longest", true}, {"its key"}});
  TextTable by_memory(
      {{"type"}, {"keys", true}, {"memory", true}, {"average", true}, {"largest", true}, {"its key"}});
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  for (const auto& [type, of] : sizes) {
    keys += of.keys;
    bytes += of.bytes;
    const std::string name = printable(type);
    if (!length_command(type).empty()) {
      by_length.add({{name},
                     {counted(of.keys)},
                     {counted(of.length)},
                     {average(of.length, of.keys)},
                     {counted(of.longest.size)},
                     {quoted(of.longest.key, style.unicode_values)}});
    }
    by_memory.add({{name},
                   {counted(of.keys)},
                   {bytes_text(static_cast<double>(of.bytes))},
                   {bytes_text(static_cast<double>(of.bytes) / static_cast<double>(of.keys))},
                   {bytes_text(static_cast<double>(of.largest.size))},
                   {quoted(of.largest.key, style.unicode_values)}});
  }
  std::string sum = fmt::format("{} key{}, {} of memory\n", counted(keys), keys == 1 ? "" : "s",
                                bytes_text(static_cast<double>(bytes)));
  if (keys == 0) return sum;
  return by_length.render(style.colours) + "\n" + by_memory.render(style.colours) + "\n" + sum;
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
