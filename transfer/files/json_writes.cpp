#include "transfer/files/json_writes.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/json/canonical.h"
#include "common/json/number.h"
#include "common/json/text.h"
#include "transfer/files/json_exactness.h"
#include "transfer/files/json_paths.h"

namespace ringhold::transfer {

namespace {

// Translates one JSON write of the source. The member functions that translate a command return false if its
// effect is unknown.
class JsonTranslator {
 public:
  using Write = std::vector<std::string_view>;  // A command whose third word is the path.

  explicit JsonTranslator(const JsonOrigin& origin) : origin_(origin) {}

  JsonTranslation take_result() { return std::move(result_); }

  bool translate(CommandId id, Write write) {
    if (id == CommandId::kJsonMset) return mset(write);
    if (id == CommandId::kJsonForget) id = CommandId::kJsonDel;
    if (write.size() == (id == CommandId::kJsonStrappend ? 3U : 2U)) write.insert(write.begin() + 2, ".");
    return write[2].find("[?(") == std::string_view::npos ? plain(id, std::move(write))
                                                          : filtered(id, std::move(write));
  }

 private:
  bool is_valkey() const { return origin_.flavour == JsonFlavour::kValkey; }
  // Returns true if the source's module updates every match of a path. Before Redis 8.4, a match is skipped
  // if its path begins like that of another match, as [10] begins like [1].
  bool replaces_all_matches() const { return is_valkey() || origin_.flavour == JsonFlavour::kRedis84; }

  bool add(const Write& write) {
    result_.commands.emplace_back(write.begin(), write.end());
    return true;
  }

  // Validates the values. Rounding is reported only for Valkey, which keeps the text of long numbers. Redis
  // rounds them too.
  bool check_values(std::span<const std::string_view> texts) {
    return std::ranges::all_of(texts, [this](std::string_view text) {
      const Result<json::Canonical> value = json::Canonical::of(text);
      if (value && is_valkey() && result_.rounding.empty() && value->text() != text)
        result_.rounding = describe_rounding(text);
      if (value && has_huge_integer(text)) result_.writes_huge_integer = true;
      return value.ok();
    });
  }

  // True if `test` holds for every match. Returns false if the document is unknown.
  template <typename Test>
  bool all_matches(const json::Path& path, Test&& test) const {
    if (!origin_.document) return false;
    const std::string_view document = *origin_.document;
    const std::optional<json::Matches> found = matches_in(document, path);
    return found &&
           std::ranges::all_of(*found, [&](const json::Match& one) { return test(one.in(document)); });
  }

  bool filtered(CommandId id, Write write) {
    if (!origin_.document || id == CommandId::kJsonMerge || origin_.flavour == JsonFlavour::kLaterRedis)
      return false;
    const auto paths = resolve_filter(write[2], *origin_.document, origin_.flavour);
    // Redis replicates a write only if it had a match, so an empty result means that its filter differs.
    if (!paths || (paths->empty() && !is_valkey())) return false;
    const bool replaces =
        id == CommandId::kJsonSet || id == CommandId::kJsonDel || id == CommandId::kJsonClear;
    if (replaces && paths->size() > 1 && !replaces_all_matches()) return false;
    if (id == CommandId::kJsonSet && !is_valkey() && write.size() == 4) write.emplace_back("XX");
    return std::ranges::all_of(*paths, [&](const std::string& path) {
      write[2] = path;
      return plain(id, write);
    });
  }

  bool has_known_matches(CommandId id, const json::Path& path) const {
    if (path.is_root()) return true;
    if (origin_.flavour == JsonFlavour::kLaterRedis) return false;
    const bool edits_scalars = id == CommandId::kJsonNumincrby || id == CommandId::kJsonNummultby ||
                               id == CommandId::kJsonToggle || id == CommandId::kJsonStrappend;
    if (path.selectors.back().descends && !edits_scalars) return false;
    if (!has_negative_index(path)) return true;
    // For an index before the first element, Valkey fails in the cases that are excluded here, and otherwise
    // matches nothing.
    return !is_valkey() || (path.is_definite() && id != CommandId::kJsonToggle);
  }

  bool plain(CommandId id, Write write) {
    const std::optional<json::Path> path = parse_plain_path(write[2]);
    if (!path || !has_known_matches(id, *path)) return false;
    const auto arguments = std::span(write).subspan(3);
    switch (id) {
      case CommandId::kJsonSet:
        return set(*path, std::move(write));
      case CommandId::kJsonMerge:
        return !is_valkey() && path->is_definite() && arguments.size() == 1 && check_values(arguments) &&
               add(write);
      case CommandId::kJsonDel:
      case CommandId::kJsonClear:
        return arguments.empty() && remove(id, *path, std::move(write));
      case CommandId::kJsonNumincrby:
      case CommandId::kJsonNummultby:
        return has_same_arithmetic(id, *path, write[3]) && add(write);
      case CommandId::kJsonStrappend:
        return arguments.size() == 1 && check_values(arguments) && appends_whole(*path, write[3]) &&
               add(write);
      case CommandId::kJsonArrappend:
        return check_values(arguments) && add(write);
      case CommandId::kJsonArrinsert:
        return check_values(arguments.subspan(1)) && insert(*path, std::move(write));
      case CommandId::kJsonArrtrim:
        return trim(std::move(write));
      case CommandId::kJsonArrpop:
        return (arguments.empty() || (arguments.size() == 1 && parse_int64(write[3]))) && add(write);
      case CommandId::kJsonToggle:
        return arguments.empty() && add(write);
      default:
        return false;
    }
  }

  bool set(const json::Path& path, Write write) {
    const bool only_updates = write.size() == 5 && equals_ignore_case(write[4], "xx");
    const bool only_adds = write.size() == 5 && equals_ignore_case(write[4], "nx");
    if ((write.size() > 4 && !only_updates && !only_adds) || !check_values({&write[3], 1})) return false;
    // Valkey creates a new key without an expiry time. An XX condition was met, or Valkey would not have
    // replicated the command.
    if (path.is_root() && is_valkey() && !only_adds)
      return add({"DEL", write[1]}) && add({write[0], write[1], write[2], write[3]});
    if (path.is_definite()) return add(write);
    const bool may_add =
        is_valkey() && !only_updates && path.selectors.back().kind == json::Selector::Kind::kName;
    if (only_adds || may_add || !replaces_all_matches()) return false;
    // XX prevents an error in Ringhold when nothing matches.
    if (!only_updates) write.emplace_back("XX");
    return add(write);
  }

  // Valkey applies the assignments one after the other. Redis first decides for each path whether it replaces
  // or adds a value.
  bool mset(const Write& write) {
    if (write.size() % 3 != 1) return false;
    for (std::size_t at = 2; at < write.size(); at += 3) {
      Write one = {"JSON.SET", write[1], write[at], write[at + 1]};
      std::optional<json::Path> path = parse_plain_path(write[at]);
      if (!path || !path->is_definite() || has_negative_index(*path)) return false;
      if (at > 2 && !is_valkey() && !path->is_root()) {
        if (!origin_.document || origin_.flavour == JsonFlavour::kLaterRedis) return false;
        const bool is_new = all_matches(*path, [](std::string_view) { return false; });
        path->selectors.pop_back();
        if (is_new && all_matches(*path, [](std::string_view) { return false; })) continue;
        one.emplace_back(is_new ? "NX" : "XX");
      }
      if (!plain(CommandId::kJsonSet, std::move(one))) return false;
    }
    return true;
  }

  bool remove(CommandId id, const json::Path& path, Write write) {
    if (id == CommandId::kJsonDel && path.is_root()) return add({"DEL", write[1]});
    if (id == CommandId::kJsonDel && origin_.flavour >= JsonFlavour::kRedis8) write.emplace_back("PRUNE");
    if (id == CommandId::kJsonClear && is_valkey()) write.emplace_back("SCALARS");
    const bool clears_packed = id == CommandId::kJsonClear && may_be_packed(path);
    return (path.is_definite() || replaces_all_matches()) && !clears_packed && add(write);
  }

  bool may_be_packed(const json::Path& path) const {
    return origin_.flavour >= JsonFlavour::kRedis84 && !path.is_root() &&
           path.selectors.back().kind != json::Selector::Kind::kName;
  }

  // True if Ringhold is certain to compute the same result as the source. The three implementations handle
  // 64-bit overflow differently. Valkey also multiplies integers as doubles, and Redis computes within the
  // width of a packed array. If the document is unknown, only small increments are accepted: an integer below
  // 2^62 would need 2^38 of them to overflow.
  bool has_same_arithmetic(CommandId id, const json::Path& path, std::string_view text) const {
    const auto magnitude = [](std::string_view number) {
      if (json::number_end(number, 0) != number.size()) return HUGE_VAL;
      const std::optional<json::Number> value = json::Number::parse(number);
      return value ? std::fabs(value->as_double()) : HUGE_VAL;
    };
    const bool adds = id == CommandId::kJsonNumincrby;
    const double operand = magnitude(text);
    if (may_be_packed(path) || operand == HUGE_VAL) return false;
    if (!origin_.document) return adds && operand <= 0x1p24 && !origin_.has_huge_integers;
    return all_matches(path, [&](std::string_view value) {
      if (json::kind_of(value) != json::Kind::kNumber) return true;
      return adds ? magnitude(value) + operand < 0x1.fp62 : magnitude(value) * operand < 0x1p53;
    });
  }

  // Valkey truncates both strings at their first zero byte.
  bool appends_whole(const json::Path& path, std::string_view text) const {
    const auto has_no_zero = [](std::string_view value) {
      return value.find("\\u0000") == std::string_view::npos;
    };
    return !is_valkey() || (has_no_zero(text) && all_matches(path, has_no_zero));
  }

  // In an empty array, Valkey treats any negative index as 0.
  bool insert(const json::Path& path, Write write) {
    const std::optional<std::int64_t> index = parse_int64(write[3]);
    if (!index) return false;
    if (!is_valkey() || *index >= 0 ||
        all_matches(path, [](std::string_view value) { return value != "[]"; }))
      return add(write);
    write[3] = "0";
    return all_matches(path, [](std::string_view value) { return value == "[]"; }) && add(write);
  }

  // Valkey does not count from the end: a negative start is 0, and a negative stop leaves nothing.
  bool trim(Write write) {
    if (!parse_int64(write[3]) || !parse_int64(write[4])) return false;
    if (is_valkey() && write[4].starts_with('-')) return add({write[0], write[1], write[2], "1", "0"});
    if (is_valkey() && write[3].starts_with('-')) write[3] = "0";
    return add(write);
  }

  const JsonOrigin& origin_;
  JsonTranslation result_;
};

}  // namespace

bool is_json_command(std::span<const std::string_view> words) {
  return words.size() > 1 && equals_ignore_case(words[0].substr(0, 5), "json.");
}

std::vector<std::vector<std::string_view>> split_json_write(std::span<const std::string_view> words) {
  std::vector<std::vector<std::string_view>> writes;
  if (!equals_ignore_case(words[0], "json.mset") || words.size() % 3 != 1) {
    writes.emplace_back(words.begin(), words.end());
    return writes;
  }
  std::map<std::string_view, std::size_t> places;
  for (std::size_t at = 1; at < words.size(); at += 3) {
    const auto [place, is_new] = places.try_emplace(words[at], writes.size());
    if (is_new) writes.push_back({words[0]});
    for (const std::string_view word : words.subspan(at, 3)) writes[place->second].push_back(word);
  }
  return writes;
}

std::optional<JsonTranslation> translate_json_write(std::span<const std::string_view> words,
                                                    const JsonOrigin& origin) {
  const CommandRow* row = find_command_row(words);
  JsonTranslator translator(origin);
  if (row == nullptr || !translator.translate(row->id, {words.begin(), words.end()})) return std::nullopt;
  return translator.take_result();
}

bool is_same_at_all_servers(std::span<const std::string_view> words, std::string_view document,
                            bool has_deadline) {
  const auto effect_at = [&](JsonFlavour flavour) -> std::optional<decltype(JsonTranslation::commands)> {
    std::optional<JsonTranslation> known =
        translate_json_write(words, {.flavour = flavour, .document = document});
    if (!known || !known->rounding.empty()) return std::nullopt;
    auto& commands = known->commands;
    // Valkey's DEL before a new root value only removes the expiry time, so it makes no difference for a key
    // without one.
    if (commands.size() > 1 && commands.front().front() == "DEL" && !has_deadline)
      commands.erase(commands.begin());
    for (std::vector<std::string>& command : commands) {
      if (command.size() == 4 && command.back() == "PRUNE") command.pop_back();
    }
    return std::move(commands);
  };
  const auto effect = effect_at(JsonFlavour::kRedisStack);
  return effect && effect == effect_at(JsonFlavour::kRedis84) && effect == effect_at(JsonFlavour::kValkey);
}

bool replaces_document(std::span<const std::string_view> words) {
  return words.size() == 4 && equals_ignore_case(words[0], "json.set") &&
         (words[2] == "$" || words[2] == ".");
}

}  // namespace ringhold::transfer
