#include "dataserver/commands/json_command.h"

#include <fmt/format.h>

#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/error_text.h"
#include "common/command/lookup_error.h"

namespace ringhold {

bool JsonCommand::fail(std::string_view error) {
  bounded_reply_.refuse(error);
  return false;
}

bool JsonCommand::fail_at(std::string_view path, std::string_view more) {
  return fail(fmt::format("ERR Path '{}' does not exist{}", printable(path, 256), more));
}

bool JsonCommand::is_within_limits() {
  switch (budget_.shortage()) {
    case json::Budget::Shortage::kSteps:
      return fail("ERR the path takes too many steps in this document; make it narrower");
    case json::Budget::Shortage::kMatches:
      return fail(
          fmt::format("ERR the path has more than {} matches; make it narrower", limits::kPathMatchesMax));
    case json::Budget::Shortage::kMemory:
      return fail(kNoScratch);
    case json::Budget::Shortage::kNothing:
      break;
  }
  return !bounded_reply_.is_over();
}

std::optional<json::Path> JsonCommand::parse_path(std::string_view text) {
  Result<json::Path> path = json::Path::parse(text);
  if (path) {
    path->is_lenient = path->is_bounded = context.store.level() >= kLevelOfJsonFilters;
    return std::move(*path);
  }
  fail(fmt::format("ERR JSON path error: {}", path.error().message));
  return std::nullopt;
}

std::optional<json::Canonical> JsonCommand::parse_value(std::string_view text) {
  Result<json::Canonical> value = json::Canonical::of(text);
  if (value) return std::move(*value);
  fail(fmt::format("ERR invalid JSON: {}", value.error().message));
  return std::nullopt;
}

std::optional<documents::Document> JsonCommand::open(std::string_view key, Use use) {
  const documents::Document document(context.store, key, context.now, use);
  if (!document.is_wrong_type()) return document;
  fail(errors::kWrongType);
  return std::nullopt;
}

bool JsonCommand::fits_at_depth(std::uint32_t depth, const json::Canonical& value) {
  return depth + value.depth() <= limits::kDocumentDepthMax ||
         fail(fmt::format("ERR {}", limits::kBeyondDocumentLimits));
}

bool JsonCommand::fits_size(std::uint64_t before, std::uint64_t after) {
  if (after > limits::kDocumentBytesMax) return fail(fmt::format("ERR {}", limits::kBeyondDocumentLimits));
  return after <= before || after <= context.store.options().value_bytes_max ||
         fail("ERR document exceeds maximum allowed size (proto-max-bulk-len)");
}

// The memory check before the command has covered only the size of the arguments, so any growth beyond that
// size is checked here.
bool JsonCommand::has_room_for(std::uint64_t added_bytes) {
  if (!context.bounds.has_ceiling()) return true;
  std::uint64_t admitted = 0;
  for (const std::string_view word : context.args) admitted += limits::kGrowthPerByte * word.size();
  return added_bytes <= admitted || !exceeds_ceiling(context, added_bytes) || fail(kOutOfMemory);
}

bool JsonCommand::commit(documents::Document& document, json::Splices& splices) {
  if (!is_within_limits()) return false;
  if (splices.empty()) return true;
  const std::uint64_t before = document.text().size();
  const std::uint64_t after = splices.finish();
  if (!fits_size(before, after) || !has_room_for(after - std::min(after, before))) return false;
  const json::Replacement change = splices.replacement();
  if (!is_within_limits()) return false;
  document.replace(change.at, change.removed, change.added);
  return true;
}

void reply_json_number(ReplyWriter& reply, std::string_view number) {
  if (const std::optional<std::int64_t> integer = parse_int64(number)) return reply.integer(*integer);
  if (json::type_name(number) == "integer") return reply.big_number(number);
  if (number.ends_with(".0")) number.remove_suffix(2);
  reply.version() == RespVersion::k3 ? reply.raw(fmt::format(",{}\r\n", number)) : reply.bulk(number);
}

}  // namespace ringhold
