// SORT and SORT_RO.
#include <fmt/format.h>

#include <string>
#include <tuple>
#include <vector>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/key_reach.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/key_copies.h"
#include "dataserver/store/types/sort.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kTooMuch = "ERR the BY and GET patterns of SORT read too much data";

struct SortArguments {
  sorting::SortOptions options;
  std::vector<std::string_view> gets;  // patterns
  std::optional<std::string_view> destination;
};

// In a cluster, a pattern must lead to keys in the slot of the sorted one: it has the same hash tag, before
// the place of the element.
bool reply_if_denied(CommandContext& context, std::string_view option, std::string_view pattern) {
  if (!context.clustered || (context.store.level() >= kLevelOfKeyLocks && !pattern.contains('*')))
    return false;
  if (const KeyCopies* copies = copies_of(context)) {
    if (copies->has_all_keys()) return false;
    context.reply.error(
        fmt::format("ERR {} option of SORT denied together with keys of other slots.", option));
    return true;
  }
  const bool takes_tags = context.store.level() >= kLevelOfSortTags;
  if (takes_tags && stays_in_slot_of(context.args[1], pattern)) return false;
  context.reply.error(
      fmt::format("ERR {} option of SORT denied in Cluster mode{}.", option,
                  takes_tags ? " when keys formed by the pattern may be in different slots" : ""));
  return true;
}

bool take_limit(CommandContext& context, sorting::SortOptions& options, std::size_t i) {
  const auto limit = integer_pair(context, i + 1);
  if (limit) std::tie(options.offset, options.count) = *limit;
  return limit.has_value();
}

bool take_by(CommandContext& context, sorting::SortOptions& options, std::string_view pattern) {
  options.by = pattern;
  if (pattern.find('*') == std::string_view::npos) {
    options.keep_order = true;
    return true;
  }
  return !reply_if_denied(context, "BY", pattern);
}

// Takes the option at `i` with its values; false after replying with an error.
bool take_option(CommandContext& context, SortArguments& parsed, bool may_store, std::size_t& i) {
  const auto args = context.args;
  const std::string_view word = args[i];
  const std::size_t left = args.size() - i - 1;
  const auto is = [word](std::string_view name) { return equals_ignore_case(word, name); };
  if (is("asc") || is("desc")) {
    parsed.options.descending = is("desc");
  } else if (is("alpha")) {
    parsed.options.as_text = true;
  } else if (is("limit") && left >= 2) {
    if (!take_limit(context, parsed.options, i)) return false;
    i += 2;
  } else if (may_store && is("store") && left >= 1) {
    parsed.destination = args[++i];
    parsed.options.same_order = true;
  } else if (is("by") && left >= 1) {
    return take_by(context, parsed.options, args[++i]);
  } else if (is("get") && left >= 1) {
    parsed.gets.push_back(args[++i]);
    return parsed.gets.back() == "#" || !reply_if_denied(context, "GET", parsed.gets.back());
  } else {
    return fail(context, errors::kSyntax);
  }
  return true;
}

void reply_sorted(CommandContext& context, const SortArguments& parsed,
                  const std::vector<StringValue>& elements) {
  BoundedReply bounded(context.reply);
  const std::size_t each = parsed.gets.empty() ? 1 : parsed.gets.size();
  context.reply.array(elements.size() * each);
  sorting::Lookups lookups(context.store, context.now);
  for (const StringValue& element : elements) {
    if (bounded.is_over()) return;
    if (parsed.gets.empty()) reply_item(context, element);
    for (const std::string_view pattern : parsed.gets) {
      const auto value = lookups.value_of(pattern, element);
      value ? reply_item(context, *value) : context.reply.null();
    }
    if (lookups.are_too_much()) return bounded.refuse(kTooMuch);
  }
}

// In a stored list, a missing value is an empty one.
void store_sorted(CommandContext& context, CommandRoom& room, const SortArguments& parsed,
                  const std::vector<StringValue>& elements) {
  sorting::SortedItems items;
  sorting::Lookups lookups(context.store, context.now);
  for (const StringValue& element : elements) {
    if (parsed.gets.empty()) items.add(element, room);
    for (const std::string_view pattern : parsed.gets)
      items.add(lookups.value_of(pattern, element).value_or(StringValue::raw("")), room);
    if (room.refuses()) return;
    if (lookups.are_too_much()) return context.reply.error(kTooMuch);
  }
  if (room.refuses_value(items.bytes())) return;
  items.store_as_list(context.store, *parsed.destination, context.now);
  if (items.size() > 0) tell_key_event(context, "sortstore", KeyEventClass::kList, *parsed.destination);
  context.reply.integer(static_cast<std::int64_t>(items.size()));
}

void run(CommandContext& context, bool may_store) {
  SortArguments parsed;
  parsed.options.same_order = context.in_script;
  for (std::size_t i = 2; i < context.args.size(); ++i) {
    if (!take_option(context, parsed, may_store, i)) return;
  }
  CommandRoom room(context);
  const auto result = sorting::sort(context.store, context.args[1], parsed.options, context.now, room);
  if (result.status == sorting::Status::kNoRoom) return context.reply.error(kNoScratch);
  if (result.status == sorting::Status::kWrongType) return context.reply.error(errors::kWrongType);
  if (result.status == sorting::Status::kTooMany) {
    return context.reply.error(fmt::format("ERR SORT reads {} elements at most", limits::kSortElementsMax));
  }
  if (result.status == sorting::Status::kTooMuch) return context.reply.error(kTooMuch);
  if (result.status == sorting::Status::kNotANumber) {
    return context.reply.error("ERR One or more scores can't be converted into double");
  }
  if (parsed.gets.size() > 1 && result.elements.size() > limits::kSortItemsMax / parsed.gets.size()) {
    return context.reply.error("ERR the result of SORT has too many items: use LIMIT or fewer GET patterns");
  }
  if (parsed.destination) return store_sorted(context, room, parsed, result.elements);
  reply_sorted(context, parsed, result.elements);
}

}  // namespace

constinit const HandlerTable kSortHandlers = {
    {CommandId::kSort, with<run, /*may_store=*/true>},
    {CommandId::kSortRo, with<run, /*may_store=*/false>},
};

}  // namespace ringhold::handlers
