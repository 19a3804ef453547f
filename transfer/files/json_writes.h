// Pure functions that translate the JSON writes of Redis and Valkey into Ringhold commands. Their JSON
// modules replicate commands verbatim, and some commands have a different effect in each module. Only the
// forms with a known effect are translated. README.md lists those forms.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "transfer/base/json_flavour.h"

namespace ringhold::transfer {

struct JsonOrigin {
  JsonFlavour flavour = JsonFlavour::kRedisStack;
  // The document before the write, or an empty string if the key has none. If this is unset, fewer forms can
  // be translated.
  std::optional<std::string_view> document = {};
  bool has_huge_integers = false;  // True if has_huge_integer() holds for any document of the source.
};

struct JsonTranslation {
  std::vector<std::vector<std::string>> commands;
  std::string rounding;  // The result of describe_rounding() for the written values.
  bool writes_huge_integer = false;
};

bool is_json_command(std::span<const std::string_view> words);
// Splits a JSON.MSET into one JSON.MSET for each key. Any other command is returned unchanged.
std::vector<std::vector<std::string_view>> split_json_write(std::span<const std::string_view> words);
// Returns nullopt if the command's effect is unknown. Precondition: `words` comes from split_json_write().
std::optional<JsonTranslation> translate_json_write(std::span<const std::string_view> words,
                                                    const JsonOrigin& origin);
// True if Redis 8 and Valkey are known to have the same effect on `document` as Redis Stack. This ignores
// that Redis 8 deletes a document that JSON.DEL has emptied.
bool is_same_at_all_servers(std::span<const std::string_view> words, std::string_view document,
                            bool has_deadline);
// True for a JSON.SET whose result does not depend on the previous document.
bool replaces_document(std::span<const std::string_view> words);

}  // namespace ringhold::transfer
