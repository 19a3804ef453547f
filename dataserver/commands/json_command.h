// JsonCommand: what the handlers of JSON commands share. It lives on the stack for one command, and replies
// with the errors of keys, paths and limits. An error replaces whatever has been replied before, and nothing
// changes before commit(). So a handler writes its reply as it goes.
#pragma once

#include <optional>
#include <string_view>

#include "common/json/canonical.h"
#include "common/json/selection.h"
#include "common/json/splices.h"
#include "common/json/text.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/store/documents.h"

namespace ringhold {

// Redis's words, which libraries and their tests look for.
inline constexpr std::string_view kNoDocument =
    "ERR could not perform this operation on a key that doesn't exist";

// The path at args[at]; the legacy root if the command ends before.
inline std::string_view path_argument(const CommandContext& context, std::size_t at = 2) {
  return at < context.args.size() ? context.args[at] : ".";
}

// Functions that return false or nullopt have replied with an error.
class JsonCommand {
 public:
  explicit JsonCommand(CommandContext& command_context)
      : context(command_context), bound_(context.reply), room_(context), budget_(room_.left()) {}

  CommandContext& context;
  json::Budget& budget() { return budget_; }

  bool fail(std::string_view error);
  // "ERR Path '.a' does not exist", and `more`.
  bool fail_at(std::string_view path, std::string_view more = {});
  // Whether the budget and the bound on the reply have held so far.
  bool is_within_limits();

  std::optional<json::Path> parse_path(std::string_view text);
  std::optional<json::Canonical> parse_value(std::string_view text);
  // Fails if the key has another type.
  std::optional<documents::Document> open(std::string_view key, Use use);

  // Whether a value may stand in so many arrays and objects.
  bool fits_at_depth(std::uint32_t depth, const json::Canonical& value);
  // Whether a document may go from one size to another.
  bool fits_size(std::uint64_t before, std::uint64_t after);
  bool has_room_for(std::uint64_t added_bytes);
  // Applies the splices, if all limits hold.
  bool commit(documents::Document& document, json::Splices& splices);

 private:
  BoundedReply bound_;
  CommandRoom room_;
  json::Budget budget_;
};

// A number as a reply of its own: an integer, or a double.
void reply_json_number(ReplyWriter& reply, std::string_view number);

}  // namespace ringhold
