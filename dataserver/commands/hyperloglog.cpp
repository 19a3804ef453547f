// PFADD, PFCOUNT and PFMERGE. Unlike Redis's, a count is not written down in its key: a read changes nothing.
#include "dataserver/store/types/string/hyperloglog.h"

#include <memory>
#include <optional>
#include <string>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"

namespace ringhold::handlers {

namespace {

using hyperloglog::Mark;
using hyperloglog::Outcome;
using hyperloglog::Registers;

constexpr std::string_view kNotOne = "WRONGTYPE Key is not a valid HyperLogLog string value.";
constexpr std::string_view kCorrupt = "INVALIDOBJ Corrupted HLL object detected";

// The bytes at `place`, which is not empty; none after replying with an error.
std::optional<std::string_view> bytes_at(CommandContext& context, const Place& place, IntText& scratch) {
  if (place.entry->type() != ValueType::kString) return refuse(context, errors::kWrongType);
  const std::string_view bytes = place.entry->text(scratch);
  if (hyperloglog::is_one(bytes)) return bytes;
  return refuse(context, kNotOne);
}

void store(CommandContext& context, const HashedKey& key, Place& place, std::string& bytes) {
  hyperloglog::forget_count(bytes.data());
  char* const text = context.store.resize_string(key, place, bytes.size(), {0, bytes.size()}, context.now);
  bytes.copy(text, bytes.size());
}

// Where nothing has to move, the registers are changed in their place.
void add_dense(CommandContext& context, const HashedKey& key, Place& place, std::string_view bytes) {
  char* text = nullptr;
  for (const std::string_view element : context.args.subspan(2)) {
    const Mark mark = hyperloglog::mark_of(element);
    if (!hyperloglog::would_raise(bytes, mark)) continue;
    if (text == nullptr)
      text = context.store.resize_string(key, place, bytes.size(), {0, bytes.size()}, context.now);
    hyperloglog::raise_dense(text, mark);
    bytes = {text, bytes.size()};
  }
  if (text != nullptr) hyperloglog::forget_count(text);
  context.reply.integer(text != nullptr ? 1 : 0);
}

// Of all keys from args[first] on. False after replying with an error.
bool merge_keys(CommandContext& context, std::size_t first, Registers& registers, bool& has_dense) {
  for (const std::string_view key : context.args.subspan(first)) {
    const Place place = find(context, key, Use::kRead);
    if (!place) continue;
    IntText scratch;
    const auto bytes = bytes_at(context, place, scratch);
    if (!bytes) return false;
    has_dense = has_dense || hyperloglog::is_dense(*bytes);
    if (!hyperloglog::merge(*bytes, registers)) return fail(context, kCorrupt);
  }
  return true;
}

void pfadd(CommandContext& context) {
  const HashedKey key = context.store.hash(context.args[1]);
  Place place = context.store.find(key, context.now, Use::kWrite);
  std::string bytes;
  if (place) {
    IntText scratch;
    const auto had = bytes_at(context, place, scratch);
    if (!had) return;
    if (hyperloglog::is_dense(*had)) return add_dense(context, key, place, *had);
    // Whatever was appended to it is copied, too.
    if (CommandRoom(context).refuses(3 * had->size())) return;
    bytes = *had;
  } else {
    bytes = hyperloglog::make_empty();
  }
  bool has_changed = !place;
  for (const std::string_view element : context.args.subspan(2)) {
    const Outcome outcome = hyperloglog::raise(bytes, hyperloglog::mark_of(element));
    if (outcome == Outcome::kCorrupt) return context.reply.error(kCorrupt);
    has_changed = has_changed || outcome == Outcome::kChanged;
  }
  if (has_changed) store(context, key, place, bytes);
  context.reply.integer(has_changed ? 1 : 0);
}

void pfcount(CommandContext& context) {
  if (context.args.size() == 2) {
    const Place place = find(context, context.args[1], Use::kRead);
    if (!place) return context.reply.integer(0);
    IntText scratch;
    const auto bytes = bytes_at(context, place, scratch);
    if (!bytes) return;
    const auto count = context.store.count_cache().count(context.args[1], *bytes);
    return count ? context.reply.integer(static_cast<std::int64_t>(*count)) : context.reply.error(kCorrupt);
  }
  const auto registers = std::make_unique<Registers>();
  bool has_dense = false;
  if (merge_keys(context, 1, *registers, has_dense))
    context.reply.integer(static_cast<std::int64_t>(hyperloglog::count(*registers)));
}

void pfmerge(CommandContext& context) {
  const auto registers = std::make_unique<Registers>();
  bool has_dense = false;
  if (!merge_keys(context, 1, *registers, has_dense)) return;
  const HashedKey key = context.store.hash(context.args[1]);
  Place place = context.store.find(key, context.now, Use::kWrite);
  IntText scratch;
  std::string bytes(place ? place.entry->text(scratch) : std::string_view());
  if (!place) bytes = hyperloglog::make_empty();
  if (has_dense) hyperloglog::make_dense(bytes);
  hyperloglog::raise_all(bytes, *registers);
  store(context, key, place, bytes);
  context.reply.ok();
}

}  // namespace

constinit const HandlerTable kHyperloglogHandlers = {
    {CommandId::kPfadd, pfadd},
    {CommandId::kPfcount, pfcount},
    {CommandId::kPfmerge, pfmerge},
};

}  // namespace ringhold::handlers
