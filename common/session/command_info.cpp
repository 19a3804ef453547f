// COMMAND, COMMAND COUNT, COMMAND INFO and COMMAND LIST: the command table as clients read it.
#include <string>
#include <vector>

#include "common/base/compatibility.h"
#include "common/base/glob.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"
#include "common/command/command_traits.h"
#include "common/session/connection_handlers.h"

namespace ringhold {
namespace {

// Flags are simple strings in Redis, as their number is small and fixed.
void write_flags(ReplyWriter& reply, const Names& names) {
  reply.set(names.size());
  for (const std::string_view name : names) reply.simple(name);
}

// Begins one half of a key specification, "begin_search" or "find_keys". Its `pairs` fields follow.
void begin_half(ReplyWriter& reply, std::string_view half, std::string_view type, std::size_t pairs) {
  reply.bulk(half);
  reply.map(2);
  reply.bulk("type");
  reply.bulk(type);
  reply.bulk("spec");
  reply.map(pairs);
}

// Begins a key specification. Its two halves follow.
void begin_key_spec(ReplyWriter& reply, std::uint16_t flags, std::string_view notes = {}) {
  reply.map(notes.empty() ? 3 : 4);
  if (!notes.empty()) {
    reply.bulk("notes");
    reply.bulk(notes);
  }
  reply.bulk("flags");
  write_flags(reply, key_flag_names(flags));
}

struct FoundKeys {
  std::string_view type;
  std::string_view names[3];
  std::int64_t values[3];
};

void write_found_keys(ReplyWriter& reply, const FoundKeys& found) {
  begin_half(reply, "find_keys", found.type, 3);
  for (std::size_t i = 0; i < 3; ++i) {
    reply.bulk(found.names[i]);
    reply.integer(found.values[i]);
  }
}

void write_key_spec(ReplyWriter& reply, std::uint16_t flags, std::int64_t index, const FoundKeys& found,
                    std::string_view notes = {}) {
  begin_key_spec(reply, flags, notes);
  begin_half(reply, "begin_search", "index", 1);
  reply.bulk("index");
  reply.integer(index);
  write_found_keys(reply, found);
}

// `last_key` is relative to the first key where it is not negative.
FoundKeys key_range(std::int64_t last_key, std::int64_t step) {
  return {"range", {"lastkey", "keystep", "limit"}, {last_key, step, 0}};
}

// Keys of which nobody can say beforehand where they are, and why.
void write_unknown_keys(ReplyWriter& reply, std::uint16_t flags, std::string_view notes) {
  begin_key_spec(reply, flags, notes);
  begin_half(reply, "begin_search", "unknown", 0);
  begin_half(reply, "find_keys", "unknown", 0);
}

// The first half of what follows the word STREAMS.
void write_streams_spec(ReplyWriter& reply, const KeySpec& keys) {
  reply.set(1);
  begin_key_spec(reply, keys.flags);
  begin_half(reply, "begin_search", "keyword", 2);
  reply.bulk("keyword");
  reply.bulk("STREAMS");
  reply.bulk("startfrom");
  reply.integer(keys.streams_from);
  write_found_keys(reply, {"range", {"lastkey", "keystep", "limit"}, {-1, 1, 2}});
}

void write_key_specs(ReplyWriter& reply, const KeySpec& keys) {
  const bool counted = keys.numkeys_at > 0;
  const bool split = keys.second_flags != 0 && !counted;
  const std::size_t ranges = keys.first == 0 ? 0 : split ? 2 : 1;
  if (keys.streams_from > 0) return write_streams_spec(reply, keys);
  reply.set(ranges + (counted ? 1 : 0) + (keys.patterns ? 1 : 0) + (keys.store_flags != 0 ? 1 : 0));
  if (split) {
    write_key_spec(reply, keys.flags, keys.first, key_range(0, 1));
    const int last = keys.last < 0 ? keys.last : keys.last - keys.first - 1;
    write_key_spec(reply, keys.second_flags, keys.first + 1, key_range(last, 1));
  } else if (keys.first > 0) {
    write_key_spec(reply, keys.flags, keys.first,
                   key_range(keys.last < 0 ? keys.last : keys.last - keys.first, keys.step), keys.notes);
  }
  if (counted) {
    write_key_spec(reply, ranges > 0 ? keys.second_flags : keys.flags, keys.numkeys_at,
                   {"keynum", {"keynumidx", "firstkey", "keystep"}, {0, 1, keys.numkeys_step}}, keys.notes);
  }
  if (keys.patterns) {
    write_unknown_keys(reply, kKeyRo | kKeyAccess, "The keys that BY and GET read depend on what is sorted");
  }
  if (keys.store_flags != 0) {
    write_unknown_keys(reply, keys.store_flags, "The word STORE may appear anywhere among the options");
  }
}

void write_command_info(ReplyWriter& reply, const CommandRow& row) {
  reply.array(10);
  reply.bulk(row.name);
  reply.integer(row.arity);
  write_flags(reply, command_flag_names(row));
  reply.integer(row.keys.first);
  reply.integer(row.keys.last);
  reply.integer(row.keys.step);
  write_flags(reply, acl_categories(row));
  const Names tips = command_tips(row);
  reply.set(tips.size());
  for (const std::string_view tip : tips) reply.bulk(tip);
  write_key_specs(reply, row.keys);
  const std::span<const CommandRow> subcommands = subcommands_of(row);
  if (subcommands.empty()) return reply.set(0);
  reply.array(subcommands.size());
  for (const CommandRow& subcommand : subcommands) write_command_info(reply, subcommand);
}

// Short forms that share the name of a full command are not listed.
bool is_listed(const CommandRow& row) {
  return find_row(row.name) == &row && !row.has(kInternal);
}

template <typename Filter>
void write_names(ReplyWriter& reply, const Filter& takes) {
  std::vector<std::string_view> names;
  for (const CommandRow& row : command_rows()) {
    if (is_listed(row) && takes(row)) names.push_back(row.name);
  }
  reply.array(names.size());
  for (const std::string_view name : names) reply.bulk(name);
}

}  // namespace

const std::vector<const CommandRow*>& listed_commands() {
  static const std::vector<const CommandRow*> rows = [] {
    std::vector<const CommandRow*> listed;
    for (const CommandRow& row : command_rows()) {
      if (!row.is_subcommand() && is_listed(row)) listed.push_back(&row);
    }
    return listed;
  }();
  return rows;
}

void handle_command(ConnectionContext& context) {
  const std::vector<const CommandRow*>& listed = listed_commands();
  context.reply.array(listed.size());
  for (const CommandRow* row : listed) write_command_info(context.reply, *row);
}

void handle_command_info(ConnectionContext& context) {
  if (context.args.size() == 2) return handle_command(context);
  const std::span<const std::string_view> names = context.args.subspan(2);
  context.reply.array(names.size());
  for (const std::string_view name : names) {
    if (context.reply.is_beyond_end()) return;
    const CommandRow* row = find_row(name);
    if (row == nullptr) {
      context.reply.null();
    } else {
      write_command_info(context.reply, *row);
    }
  }
}

// COMMAND LIST [FILTERBY <MODULE name | ACLCAT category | PATTERN pattern>].
void handle_command_list(ConnectionContext& context) {
  const std::span<const std::string_view> args = context.args;
  ReplyWriter& reply = context.reply;
  if (args.size() == 2) return write_names(reply, [](const CommandRow& /*row*/) { return true; });
  if (args.size() != 5 || !equals_ignore_case(args[2], "FILTERBY")) return reply.error(kSyntaxError);
  if (equals_ignore_case(args[3], "MODULE")) {
    return write_names(reply, [is_json = args[4] == kJsonModuleName](const CommandRow& row) {
      return is_json && row.group == CommandGroup::kJson;
    });
  }
  if (equals_ignore_case(args[3], "ACLCAT")) {
    return write_names(reply, [category = '@' + to_lower(args[4])](const CommandRow& row) {
      const Names categories = acl_categories(row);
      return contains(categories, category);
    });
  }
  if (!equals_ignore_case(args[3], "PATTERN")) return reply.error(kSyntaxError);
  const Result<Glob> pattern = Glob::parse(args[4], GlobCase::kIgnore);
  if (!pattern) return reply.error(pattern.error().message);
  write_names(reply, [&pattern](const CommandRow& row) { return pattern->matches(row.name); });
}

}  // namespace ringhold
