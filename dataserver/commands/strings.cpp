// Commands on whole string values.
#include "dataserver/store/types/string/strings.h"

#include "common/command/command_table.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/large_replies.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/keyspace/keys_ahead.h"
#include "dataserver/store/types/string/value_tag.h"

namespace ringhold::handlers {

namespace {

using strings::Condition;
using strings::Status;

// False if it is too much for one reply, after replying so.
bool reply_text(CommandContext& context, const Entry& string) {
  if (string.is_large_string()) [[unlikely]] {
    if (reply_slowly(context, string, 0, string.text_size())) return true;
    if (string.text_size() > reply_bytes_left(context)) return fail(context, kTooLargeToReply);
  }
  BoundedReply bound(context.reply);
  IntText scratch;
  context.reply.bulk(string.text(scratch));
  return !bound.is_over();
}

// Replies with the value at args[1], or null. False after replying with an error.
bool reply_value(CommandContext& context) {
  const Place place = find(context, context.args[1], Use::kRead);
  if (!place) {
    context.reply.null();
    return true;
  }
  if (place.entry->type() == ValueType::kString) return reply_text(context, *place.entry);
  reply_error(context, Status::kWrongType);
  return false;
}

Condition condition_of(const StringOptions& options) {
  return options.only_new        ? Condition::kIfAbsent
         : options.only_existing ? Condition::kIfPresent
                                 : Condition::kAlways;
}

// SETEX and PSETEX: key, time, value.
void set_with_time(CommandContext& context, TimeUnit unit, std::string_view command) {
  const auto deadline = expire_deadline(context, {context.args[2], unit, TimeBase::kNow}, command);
  if (!deadline) return;
  const Status status = strings::set(context.store, context.args[1], context.args[3],
                                     {.deadline = *deadline, .owner = context.owner}, context.now);
  if (status != Status::kOk) return reply_error(context, status);
  tell_key_event(context, "expire", KeyEventClass::kGeneric, context.args[1]);
  context.reply.ok();
}

// Redis counts arguments here, not in its table. Precondition: there are some.
bool has_pairs(CommandContext& context, std::string_view error) {
  if (context.args.size() % 2 == 1) return true;
  return fail(context, error);
}

// The first value that is too long, if any, is found before anything is stored.
bool values_fit(CommandContext& context) {
  for (std::size_t i = 2; i < context.args.size(); i += 2) {
    if (context.args[i].size() <= context.store.options().value_bytes_max) continue;
    reply_error(context, Status::kTooLong);
    return false;
  }
  return true;
}

void set_pairs(CommandContext& context) {
  KeysAhead ahead(context.store, ArgumentKeys(context.args.subspan(1), 2));
  for (std::size_t i = 1; i + 1 < context.args.size(); i += 2) {
    ahead.step();
    static_cast<void>(strings::set(context.store, context.args[i], context.args[i + 1], {}, context.now));
  }
}

// A missing key equals nothing. Empty after replying with an error.
std::optional<bool> is_met(CommandContext& context, const Place& place, const Comparison& comparison,
                           std::string_view word) {
  if (!place) return !comparison.wants_equal;
  if (place.entry->type() != ValueType::kString) return refuse(context, errors::kWrongType);
  IntText scratch;
  const std::string_view text = place.entry->text(scratch);
  if (!comparison.by_digest) return (text == word) == comparison.wants_equal;
  const std::string tag = value_tag(text);
  if (word.size() != tag.size()) return refuse(context, "ERR must be exactly 16 hexadecimal characters");
  return equals_ignore_case(word, tag) == comparison.wants_equal;
}

// Compares with the command's last word.
void delete_if(CommandContext& context, const HashedKey& key, const Place& place,
               const Comparison& comparison) {
  const std::optional<bool> met = is_met(context, place, comparison, context.args.back());
  if (!met) return;
  if (*met) context.store.erase(key, place);
  context.reply.integer(*met ? 1 : 0);
}

void delex(CommandContext& context) {
  const auto args = context.args;
  if (args.size() != 2 && args.size() != 4)
    return context.reply.error("ERR wrong number of arguments for 'delex' command");
  const HashedKey key = context.store.hash(args[1]);
  const Place place = context.store.find(key, context.now, Use::kWrite);
  if (!place) return context.reply.integer(0);
  if (args.size() == 2) {
    context.store.erase(key, place);
    return context.reply.integer(1);
  }
  if (place.entry->type() != ValueType::kString)
    return context.reply.error("ERR Key should be of string type if conditions are specified");
  const auto comparison = comparison_named(args[2]);
  if (!comparison) return context.reply.error("ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
  delete_if(context, key, place, *comparison);
}

void delifeq(CommandContext& context) {
  const HashedKey key = context.store.hash(context.args[1]);
  delete_if(context, key, context.store.find(key, context.now, Use::kWrite), {});
}

void digest_of_string(CommandContext& context) {
  IntText scratch;
  const auto found = strings::get(context.store, context.args[1], context.now, scratch);
  if (found.status == Status::kWrongType) return reply_error(context, found.status);
  found.status == Status::kOk ? context.reply.bulk(value_tag(found.value)) : context.reply.null();
}

void get(CommandContext& context) {
  reply_value(context);
}

void getdel(CommandContext& context) {
  if (!reply_value(context)) return;
  const HashedKey key = context.store.hash(context.args[1]);
  if (const Place place = context.store.find(key, context.now, Use::kWrite)) context.store.erase(key, place);
}

void getex(CommandContext& context) {
  const auto options = parse_getex_options(context.args.subspan(2));
  if (!options) return context.reply.error(errors::kSyntax);
  const HashedKey key = context.store.hash(context.args[1]);
  Place place = context.store.find(key, context.now, Use::kRead);
  if (!place) return context.reply.null();
  if (place.entry->type() != ValueType::kString) return context.reply.error(errors::kWrongType);
  std::optional<UnixMs> deadline;
  if (options->expire) {
    deadline = expire_deadline(context, *options->expire, "getex");
    if (!deadline) return;
  } else if (options->persist) {
    deadline = kNoDeadline;
  }
  if (!reply_text(context, *place.entry) || !deadline) return;
  if (*deadline != kNoDeadline && context.store.is_over(*deadline, context.store.database(), context.now)) {
    return context.store.erase(key, place);
  }
  if (options->expire || place.entry->has_deadline()) {
    tell_key_event(context, options->expire ? "expire" : "persist", KeyEventClass::kGeneric, key.bytes);
  } else if (context.store.level() >= kLevelOfSameResults) {
    return;
  }
  context.store.set_deadline(key, place, *deadline);
}

void getset(CommandContext& context) {
  if (context.args[2].size() > context.store.options().value_bytes_max) {
    return reply_error(context, Status::kTooLong);
  }
  if (!reply_value(context)) return;
  static_cast<void>(
      strings::set(context.store, context.args[1], context.args[2], {.owner = context.owner}, context.now));
}

void mget(CommandContext& context) {
  BoundedReply bound(context.reply);
  context.reply.array(context.args.size() - 1);
  KeysAhead ahead(context.store, ArgumentKeys(context.args.subspan(1)));
  for (const std::string_view key : context.args.subspan(1)) {
    ahead.step();
    if (bound.is_over()) return;
    IntText scratch;
    const auto result = strings::get(context.store, key, context.now, scratch);
    if (result.status == Status::kOk) {
      context.reply.bulk(result.value);
    } else {
      context.reply.null();
    }
  }
}

void mset(CommandContext& context) {
  if (!has_pairs(context, "ERR wrong number of arguments for 'mset' command") || !values_fit(context)) return;
  set_pairs(context);
  context.reply.ok();
}

// numkeys key value [key value ...], and the options of SET for all of them.
void msetex(CommandContext& context) {
  const auto args = context.args;
  std::vector<std::uint32_t> keys;
  if (const Result<void> found = key_positions(command_row(CommandId::kMsetex), args, keys); !found)
    return context.reply.error(found.error().message);
  const auto options = parse_set_options(args.subspan(keys.back() + 2), context.store.level());
  if (!options || options->reads_value()) return context.reply.error(errors::kSyntax);
  strings::SetOptions how{.keep_deadline = options->keep_deadline};
  if (options->expire) {
    const auto deadline = expire_deadline(context, *options->expire, "msetex");
    if (!deadline) return;
    how.deadline = *deadline;
  }
  for (const std::uint32_t at : keys) {
    if (args[at + 1].size() > context.store.options().value_bytes_max)
      return reply_error(context, Status::kTooLong);
    const bool exists = static_cast<bool>(find(context, args[at], Use::kWrite));
    if (exists ? options->only_new : options->only_existing) return context.reply.integer(0);
  }
  for (const std::uint32_t at : keys)
    static_cast<void>(strings::set(context.store, args[at], args[at + 1], how, context.now));
  context.reply.integer(1);
}

void msetnx(CommandContext& context) {
  if (!has_pairs(context, "ERR wrong number of arguments for 'msetnx' command") || !values_fit(context))
    return;
  KeysAhead ahead(context.store, ArgumentKeys(context.args.subspan(1), 2));
  for (std::size_t i = 1; i < context.args.size(); i += 2) {
    ahead.step();
    if (find(context, context.args[i], Use::kWrite)) return context.reply.integer(0);
  }
  set_pairs(context);
  context.reply.integer(1);
}

void psetex(CommandContext& context) {
  set_with_time(context, TimeUnit::kMilliseconds, "psetex");
}

// Does what GET and a comparison ask for. False if the value is not to be stored; then there is a reply.
bool read_before_set(CommandContext& context, const StringOptions& options) {
  // The old value may be the reply, so whatever could refuse the new one comes first.
  if (context.args[2].size() > context.store.options().value_bytes_max)
    return fail(context, errors::kTooLong);
  std::optional<bool> met = true;
  if (options.comparison)
    met = is_met(context, find(context, context.args[1], Use::kWrite), *options.comparison, options.compared);
  if (!met) return false;
  if (options.get) return reply_value(context) && *met;
  if (!*met) context.reply.null();
  return *met;
}

void reply_stored(CommandContext& context, Status status) {
  if (status == Status::kOk) return context.reply.ok();
  status == Status::kNotStored ? context.reply.null() : reply_error(context, status);
}

void set_with_options(CommandContext& context) {
  const auto options = parse_set_options(context.args.subspan(3), context.store.level());
  if (!options) return context.reply.error(errors::kSyntax);
  strings::SetOptions how{
      .condition = condition_of(*options), .keep_deadline = options->keep_deadline, .owner = context.owner};
  if (options->expire) {
    const auto deadline = expire_deadline(context, *options->expire, "set");
    if (!deadline) return;
    how.deadline = *deadline;
  }
  if (options->reads_value() && !read_before_set(context, *options)) return;
  const Status status = strings::set(context.store, context.args[1], context.args[2], how, context.now);
  if (status == Status::kOk && options->expire)
    tell_key_event(context, "expire", KeyEventClass::kGeneric, context.args[1]);
  if (!options->get) reply_stored(context, status);
}

void set(CommandContext& context) {
  const auto args = context.args;
  if (args.size() > 3) return set_with_options(context);
  reply_stored(context, strings::set(context.store, args[1], args[2], {.owner = context.owner}, context.now));
}

void setex(CommandContext& context) {
  set_with_time(context, TimeUnit::kSeconds, "setex");
}

void setnx(CommandContext& context) {
  const Status status =
      strings::set(context.store, context.args[1], context.args[2],
                   {.condition = Condition::kIfAbsent, .owner = context.owner}, context.now);
  if (status == Status::kTooLong) return reply_error(context, status);
  context.reply.integer(status == Status::kOk ? 1 : 0);
}

}  // namespace

constinit const HandlerTable kStringsHandlers = {
    {CommandId::kDelex, delex},   {CommandId::kDelifeq, delifeq}, {CommandId::kDigest, digest_of_string},
    {CommandId::kGet, get},       {CommandId::kGetdel, getdel},   {CommandId::kGetex, getex},
    {CommandId::kGetset, getset}, {CommandId::kMget, mget},       {CommandId::kMset, mset},
    {CommandId::kMsetex, msetex}, {CommandId::kMsetnx, msetnx},   {CommandId::kPsetex, psetex},
    {CommandId::kSet, set},       {CommandId::kSetex, setex},     {CommandId::kSetnx, setnx},
};

}  // namespace ringhold::handlers
