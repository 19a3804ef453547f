#include "tests/sim/everything/json_words.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace ringhold::sim {

namespace {

// The member whose value has the type that the command wants.
std::string_view member_for(SimRng& rng, const CommandRow& row) {
  const auto is_named = [&row](std::string_view part) { return row.name.find(part) != std::string::npos; };
  if (is_named(".arr")) return "list";
  if (is_named(".num")) return "count";
  if (is_named(".str")) return "text";
  if (is_named(".toggle")) return "flag";
  if (is_named(".obj") || is_named(".merge")) return "inner";
  return rng.pick(std::array<std::string_view, 6>{"list", "count", "text", "flag", "inner", "extra"});
}

}  // namespace

std::string draw_json_path(SimRng& rng, const CommandRow& row) {
  const bool makes_keys = row.id == CommandId::kJsonSet || row.id == CommandId::kJsonMset;
  if (rng.percent(makes_keys ? 55 : row.id == CommandId::kJsonMerge ? 30 : 5))
    return rng.one_in(4) ? "." : "$";
  if (rng.one_in(6)) {
    return std::string(rng.pick(std::array<std::string_view, 9>{
        "$.*", "$..list[0,-1]", "$.list[1:]", "$..list[?(@>1)]", "$..[?(@.count>=0&&@.flag)].text",
        ".list[0]", "$..*", "$.list[9]", "$.list["}));
  }
  const std::string_view member = member_for(rng, row);
  return std::string(rng.pick(std::array<std::string_view, 6>{"$.", "$..", "$..", "$.inner.", ".", ".."}))
      .append(member);
}

std::string draw_document(SimRng& rng, std::size_t filler_bytes) {
  const std::uint64_t count = rng.below(5);
  return fmt::format(R"({{"count":{0}, "text":"a\u00e9", "flag":true, "list":[1,2.5,[{0}]], "filler":"{1}",)"
                     R"( "inner":{{"count":1.0,"text":"","flag":false,"list":[],"inner":{{}}}}}})",
                     count, std::string(filler_bytes, 'f'));
}

std::string draw_json_value(SimRng& rng) {
  return std::string(rng.pick(std::array<std::string_view, 12>{
      "1", "2.5", "1", "true", "null", R"("b\n")", "[]", "[3, 4]", R"({"count":7})",
      R"({"text":null,"list":[0]})", R"({"inner":{"flag":true}})", "{"}));
}

}  // namespace ringhold::sim
