// The JSON modules of Redis and Valkey pass their commands on as they came, and mean different things by
// some. This translates the forms whose effect is known, and no others. README.md lists them. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/release_level.h"
#include "transfer/base/json_flavour.h"

namespace ringhold::transfer {

struct JsonOrigin {
  JsonFlavour flavour = JsonFlavour::kRedisStack;
  ReleaseLevel level = kOwnLevel;  // of the store that will execute the commands
  // Before the write; empty if the key has none. Fewer forms are known without it.
  std::optional<std::string_view> document = {};
  bool has_huge_integers = false;  // in any document of the source; see has_huge_integer()
};

struct JsonTranslation {
  std::vector<std::vector<std::string>> commands;
  std::string rounding;  // as by describe_rounding()
  bool writes_huge_integer = false;
};

bool is_json_command(std::span<const std::string_view> words);
// One JSON.MSET for each of its keys; any other command as it is.
std::vector<std::vector<std::string_view>> split_json_write(std::span<const std::string_view> words);
// Nullopt if its effect is not known. Precondition: it comes from split_json_write().
std::optional<JsonTranslation> translate_json_write(std::span<const std::string_view> words,
                                                    const JsonOrigin& origin);
// Whether Redis 8 and Valkey are known to do to `document` what Redis Stack does. It leaves out that Redis 8
// deletes a document that JSON.DEL has emptied.
bool is_same_at_all_servers(std::span<const std::string_view> words, std::string_view document,
                            bool has_deadline);
// Whether it is a JSON.SET whose result does not depend on the document before it.
bool replaces_document(std::span<const std::string_view> words);

}  // namespace ringhold::transfer
