#include "cluster/upstream/read_only_functions.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

namespace {

// Returns the value of a field in one of the maps of FUNCTION LIST, or nil.
const ReplyValue& listed_field(const ReplyValue& map, std::string_view name) {
  static const ReplyValue missing;
  for (std::size_t i = 0; i + 1 < map.elements.size(); i += 2) {
    if (map.elements[i].text == name) return map.elements[i + 1];
  }
  return missing;
}

}  // namespace

bool ReadOnlyFunctions::contains(std::string_view name, std::uint64_t command) {
  if (std::exchange(asked_for_, command) != command) {
    names_.clear();
    const std::string_view args[] = {"function", "list"};
    pipeline_.submit({command_row(CommandId::kFunctionList), args}, *this, command);
  }
  return names_.contains(to_lower(name));
}

void ReadOnlyFunctions::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  const Result<ReplyValue> libraries = decode_reply(reply.bytes);
  if (tag != asked_for_ || !libraries) return;
  for (const ReplyValue& library : libraries->elements) {
    for (const ReplyValue& function : listed_field(library, "functions").elements) {
      if (std::ranges::contains(listed_field(function, "flags").elements, "no-writes", &ReplyValue::text))
        names_.insert(to_lower(listed_field(function, "name").text));
    }
  }
  if (!names_.empty()) on_known_();
}

}  // namespace ringhold
