// Report: the outcome of a command, both as lines of text and as the fields of a JSON object.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"

namespace ringhold::transfer {

class JsonObject {
 public:
  JsonObject& text(std::string_view name, std::string_view value);
  JsonObject& number(std::string_view name, std::uint64_t value);
  JsonObject& flag(std::string_view name, bool value);
  // Adds a time in the format of format_time(). The time 0 is written as null.
  JsonObject& time(std::string_view name, UnixMs value);
  JsonObject& list(std::string_view name, const std::vector<JsonObject>& values);
  JsonObject& texts(std::string_view name, const std::vector<std::string>& values);
  std::string encode() const { return "{" + fields_ + "}"; }

 private:
  JsonObject& raw(std::string_view name, std::string_view json);

  std::string fields_;
};

struct Report {
  std::vector<std::string> lines;
  JsonObject fields;
  // If not empty, the command has failed for this reason, although it has a report. An example is `verify`
  // when it finds differences.
  std::string failure;
};

// Formats a count with its noun, such as "1 key" or "2,000,000 keys".
std::string counted(std::uint64_t count, std::string_view noun);

}  // namespace ringhold::transfer
