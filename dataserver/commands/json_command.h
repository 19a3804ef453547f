// JsonCommand holds the logic that the handlers of JSON commands share. It lives on the stack for one
// command, and writes the error replies for bad keys, bad paths and exceeded limits. An error replaces any
// reply that was written before it, and no document changes before commit(). So a handler can write its reply
// as it goes.
#pragma once

#include <optional>
#include <string_view>

#include "common/json/canonical.h"
#include "common/json/selection.h"
#include "common/json/splices.h"
#include "common/json/text.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/store/types/documents.h"

namespace ringhold {

// This is the wording of Redis, which client libraries and their tests look for.
inline constexpr std::string_view kNoDocument =
    "ERR could not perform this operation on a key that doesn't exist";

// Returns the path at args[at], or the legacy root path "." if the command has no such argument.
inline std::string_view path_argument(const CommandContext& context, std::size_t at = 2) {
  return at < context.args.size() ? context.args[at] : ".";
}

// A method that returns false or nullopt has already replied with an error.
class JsonCommand {
 public:
  explicit JsonCommand(CommandContext& command_context)
      : context(command_context),
        bounded_reply_(context.reply),
        memory_budget_(context),
        budget_(memory_budget_.left()) {}

  CommandContext& context;
  json::Budget& budget() { return budget_; }

  bool fail(std::string_view error);
  // Fails with "ERR Path '<path>' does not exist", followed by `more`.
  bool fail_at(std::string_view path, std::string_view more = {});
  // Returns true if the command has exceeded neither its budget of work and memory nor the limit on its
  // reply.
  bool is_within_limits();

  std::optional<json::Path> parse_path(std::string_view text);
  std::optional<json::Canonical> parse_value(std::string_view text);
  // Opens the document at `key`. Fails if the key has another type.
  std::optional<documents::Document> open(std::string_view key, Use use);

  // Returns true if the value stays within the depth limit when it is nested in `depth` arrays and objects.
  bool fits_at_depth(std::uint32_t depth, const json::Canonical& value);
  // Returns true if a document may change its size from `before` to `after` bytes.
  bool fits_size(std::uint64_t before, std::uint64_t after);
  bool has_room_for(std::uint64_t added_bytes);
  // Applies the text replacements in `splices` to the document, unless a limit would be exceeded.
  bool commit(documents::Document& document, json::Splices& splices);

 private:
  BoundedReply bounded_reply_;
  CommandRoom memory_budget_;
  json::Budget budget_;
};

// Writes a JSON number as a RESP integer or double.
void reply_json_number(ReplyWriter& reply, std::string_view number);

}  // namespace ringhold
