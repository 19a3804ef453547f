#include "transfer/base/report.h"

#include <fmt/format.h>

#include "common/base/json_text.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

JsonObject& JsonObject::raw(std::string_view name, std::string_view json) {
  fields_ += fmt::format("{}\"{}\":{}", fields_.empty() ? "" : ",", name, json);
  return *this;
}

JsonObject& JsonObject::text(std::string_view name, std::string_view value) {
  std::string json;
  append_json_bytes(json, value);
  return raw(name, json);
}

JsonObject& JsonObject::number(std::string_view name, std::uint64_t value) {
  return raw(name, std::to_string(value));
}

JsonObject& JsonObject::flag(std::string_view name, bool value) {
  return raw(name, value ? "true" : "false");
}

JsonObject& JsonObject::time(std::string_view name, UnixMs value) {
  return value == 0 ? raw(name, "null") : text(name, format_time(value));
}

JsonObject& JsonObject::list(std::string_view name, const std::vector<JsonObject>& values) {
  std::string json;
  for (const JsonObject& value : values) json.append(json.empty() ? "" : ",").append(value.encode());
  return raw(name, "[" + json + "]");
}

JsonObject& JsonObject::texts(std::string_view name, const std::vector<std::string>& values) {
  std::string json;
  for (const std::string& value : values) append_json_bytes(json.append(json.empty() ? "" : ","), value);
  return raw(name, "[" + json + "]");
}

std::string counted(std::uint64_t count, std::string_view noun) {
  const std::string digits = fmt::format("{}", fmt::group_digits(count));
  if (count != 1 && noun.ends_with("ry"))
    return fmt::format("{} {}ies", digits, noun.substr(0, noun.size() - 1));
  return fmt::format("{} {}{}", digits, noun, count == 1 ? "" : "s");
}

}  // namespace ringhold::transfer
