// REST …: what HTTP requests for a key become, each one atomic step. See docs/rest.md.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/hash_replies.h"
#include "dataserver/commands/large_replies.h"
#include "dataserver/commands/list_replies.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/string/large_string.h"
#include "dataserver/store/types/string/strings.h"
#include "dataserver/store/types/string/value_tag.h"

namespace ringhold::handlers {

namespace {

// Bytes of a string, in HTTP's notation: "0-99", "100-" up to the end, "-50" for the last 50.
struct ByteRange {
  std::optional<std::uint64_t> first;
  std::optional<std::uint64_t> last;
};

std::optional<ByteRange> parse_byte_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const ByteRange range{parse_uint64(text.substr(0, dash)), parse_uint64(text.substr(dash + 1))};
  const bool has_first = dash > 0;
  const bool has_last = dash + 1 < text.size();
  if (has_first != range.first.has_value() || has_last != range.last.has_value()) return std::nullopt;
  if (!has_first && !has_last) return std::nullopt;
  return has_first && has_last && *range.last < *range.first ? std::nullopt : std::optional(range);
}

struct RestOptions {
  std::optional<std::string_view> match;    // tags, of which one must match
  std::optional<std::string_view> nomatch;  // tags, of which none may match
  std::optional<std::string_view> seconds;
  std::optional<std::string_view> range;    // of a string: this part of it
  std::optional<std::string_view> ifrange;  // ... if one of these tags matches, else the whole
  std::optional<std::string_view> hide;  // types that the client's user may not read; its session adds them
};

// The options that each command takes.
enum class Takes : std::uint8_t { kConditions, kTime, kRange };

struct Part {
  std::size_t first = 0;
  std::size_t size = 0;  // 0: the value has none of the bytes that were asked for
};

// What a condition is about: the value at a key.
struct Subject {
  Place place;
  std::string tag;  // of a string or a document, if somebody asks for it
  std::optional<Part> part = std::nullopt;
};

std::optional<std::string_view>* option_named(RestOptions& options, std::string_view word, Takes takes) {
  if (equals_ignore_case(word, "match")) return &options.match;
  if (equals_ignore_case(word, "nomatch")) return &options.nomatch;
  if (takes == Takes::kTime && equals_ignore_case(word, "ex")) return &options.seconds;
  if (takes == Takes::kRange && equals_ignore_case(word, "range")) return &options.range;
  if (takes == Takes::kRange && equals_ignore_case(word, "ifrange")) return &options.ifrange;
  return nullptr;
}

// "REST" is dropped, so that what follows stands where the other commands have it: the key is args[1].
std::optional<RestOptions> parse(CommandContext& context, std::size_t first, Takes takes,
                                 bool is_read = false) {
  context.args = context.args.subspan(1);
  RestOptions options;
  for (std::size_t i = first; i < context.args.size(); i += 2) {
    std::optional<std::string_view>* option = option_named(options, context.args[i], takes);
    if (is_read && context.args[i] == "hide") option = &options.hide;
    if (option == nullptr || option->has_value() || i + 1 == context.args.size())
      return refuse(context, errors::kSyntax);
    *option = context.args[i + 1];
  }
  for (const auto& tags : {options.match, options.nomatch, options.ifrange}) {
    if (tags && !is_tag_list(*tags))
      return refuse(context, "ERR tags are *, or 16 hexadecimal digits each, separated by commas");
  }
  if (options.range && !parse_byte_range(*options.range))
    return refuse(context, "ERR a range is FIRST-LAST, FIRST- or -COUNT, in bytes");
  return options;
}

bool is_string(const Place& place) {
  return place && place.entry->type() == ValueType::kString;
}

bool is_document(const Place& place) {
  return place && place.entry->type() == ValueType::kJson;
}

Subject subject_of(const Place& place, bool wants_tag) {
  Subject subject{place, wants_tag && is_document(place) ? value_tag(place.entry->packed()) : ""};
  if (!wants_tag || !is_string(place)) return subject;
  IntText scratch;
  subject.tag = place.entry->is_large_string()
                    ? static_cast<const LargeString&>(*place.entry->collection()).tag()
                    : value_tag(place.entry->text(scratch));
  return subject;
}

// "*", or digits separated by commas.
bool matches(const Subject& subject, std::string_view tags) {
  if (!subject.place) return false;
  if (tags == "*") return true;
  return !subject.tag.empty() && tags.find(subject.tag) != std::string_view::npos;
}

// Whether a write may go ahead; else an error has been replied.
bool may_write(CommandContext& context, const Subject& subject, const RestOptions& options) {
  if (options.match && !matches(subject, *options.match)) {
    return fail(context, subject.place ? "PRECONDITION the key holds another value"
                                       : "PRECONDITION there is no such key");
  }
  if (options.nomatch && matches(subject, *options.nomatch))
    return fail(context, "PRECONDITION the key exists, with a value that the condition excludes");
  return true;
}

// Empty: the whole is to be replied.
std::optional<Part> part_of(const Subject& subject, const RestOptions& options) {
  if (!options.range || !is_string(subject.place)) return std::nullopt;
  if (options.ifrange && !matches(subject, *options.ifrange)) return std::nullopt;
  const std::uint64_t size = subject.place.entry->text_size();
  const ByteRange range = *parse_byte_range(*options.range);
  if (!range.first) {
    // RFC 9110, 14.1.2: the last bytes of an empty value are there, and are all of it.
    if (size == 0 && *range.last > 0) return std::nullopt;
    const std::uint64_t count = std::min(*range.last, size);
    return Part{size - count, count};
  }
  if (*range.first >= size) return Part{};
  return Part{*range.first, std::min(range.last.value_or(size - 1), size - 1) - *range.first + 1};
}

bool has_condition(const RestOptions& options) {
  return options.match || options.nomatch;
}

// The types that rest_get and rest_head can answer with.
bool has_http_body(ValueType type) {
  switch (type) {
    case ValueType::kString:
    case ValueType::kList:
    case ValueType::kHash:
    case ValueType::kJson:
      return true;
    case ValueType::kSet:
    case ValueType::kZset:
    case ValueType::kStream:
      break;
  }
  return false;
}

// What REST GET and REST HEAD have in common: everything but the value. Empty: the reply is complete.
std::optional<Subject> reply_head(CommandContext& context, Takes takes) {
  const auto options = parse(context, 2, takes, /*is_read=*/true);
  if (!options) return std::nullopt;
  const Place place = find(context, context.args[1], Use::kRead);
  if (!place) {
    context.reply.null();
    return std::nullopt;
  }
  // Before the conditions: they do not count where there would be an error without them (RFC 9110, 13.2.1).
  const ValueType type = place.entry->type();
  if (!has_http_body(type)) return refuse(context, errors::kWrongType);
  if (options->hide && options->hide->find(type_row(type).name) != std::string_view::npos)
    return refuse(context, "NOPERM No permissions to read a value of this type");
  Subject subject = subject_of(place, true);
  if (options->match && !matches(subject, *options->match)) {
    may_write(context, subject, {.match = options->match});
    return std::nullopt;
  }
  const bool unchanged = options->nomatch && matches(subject, *options->nomatch);
  subject.part = part_of(subject, *options);
  // The proxy expects a document as one part with all of it.
  if (type == ValueType::kJson && takes == Takes::kRange)
    subject.part = Part{0, place.entry->packed().size()};
  context.reply.array(unchanged ? 3 : !subject.part ? 4 : subject.part->size == 0 ? 5 : 6);
  context.reply.bulk(type_row(type).name);
  subject.tag.empty() ? context.reply.null() : context.reply.bulk(subject.tag);
  const UnixMs deadline = place.entry->deadline();
  context.reply.integer(deadline == kNoDeadline ? -1 : deadline - context.now);
  return unchanged ? std::nullopt : std::optional<Subject>(subject);
}

void rest_get(CommandContext& context) {
  BoundedReply bound(context.reply);
  const auto subject = reply_head(context, Takes::kRange);
  if (!subject) return;
  const Entry& entry = *subject->place.entry;
  if (entry.type() == ValueType::kJson) {
    context.reply.integer(static_cast<std::int64_t>(entry.packed().size()));
    context.reply.integer(0);
    return context.reply.bulk(entry.packed());
  }
  if (entry.type() == ValueType::kHash) return reply_all(context, hashes::Fields(entry));
  if (entry.type() == ValueType::kList) {
    const lists::List list(context.store, context.args[1], context.now, Use::kLook);
    return reply_items(context, bound, list, 0, list.size(), ListEnd::kBack);
  }
  const Part part = subject->part.value_or(Part{0, entry.text_size()});
  if (subject->part) {
    context.reply.integer(static_cast<std::int64_t>(entry.text_size()));
    if (part.size == 0) return context.reply.null();
    context.reply.integer(static_cast<std::int64_t>(part.first));
  }
  if (reply_slowly(context, entry, part.first, part.size)) return;
  IntText scratch;
  context.reply.bulk(entry.text(scratch).substr(part.first, part.size));
}

void rest_head(CommandContext& context) {
  const auto subject = reply_head(context, Takes::kConditions);
  if (!subject) return;
  const Entry& entry = *subject->place.entry;
  std::size_t size = 0;
  if (entry.type() == ValueType::kString) {
    size = entry.text_size();
  } else if (entry.type() == ValueType::kJson) {
    size = entry.packed().size();
  } else if (entry.type() == ValueType::kHash) {
    size = hashes::Fields(entry).size();
  } else {
    size = lists::List(context.store, context.args[1], context.now, Use::kLook).size();
  }
  context.reply.integer(static_cast<std::int64_t>(size));
}

void rest_put(CommandContext& context) {
  const auto options = parse(context, 3, Takes::kTime);
  if (!options) return;
  const std::string_view value = context.args[2];
  UnixMs deadline = kNoDeadline;
  if (options->seconds) {
    const auto given =
        expire_deadline(context, {*options->seconds, TimeUnit::kSeconds, TimeBase::kNow}, "rest|put");
    if (!given) return;
    deadline = *given;
  }
  const Subject before = subject_of(find(context, context.args[1], Use::kWrite), has_condition(*options));
  if (!may_write(context, before, *options)) return;
  if (before.place && !is_string(before.place)) return context.reply.error(errors::kWrongType);
  const bool is_new = !before.place;
  const std::string tag = value_tag(value);  // while it is where it came
  const auto status = strings::set(context.store, context.args[1], value,
                                   {.deadline = deadline, .owner = context.owner}, context.now);
  if (status != strings::Status::kOk) return reply_error(context, status);
  context.reply.array(2);
  context.reply.integer(is_new ? 1 : 0);
  context.reply.bulk(tag);
}

void rest_delete(CommandContext& context) {
  const auto options = parse(context, 2, Takes::kConditions);
  if (!options) return;
  const HashedKey key = context.store.hash(context.args[1]);
  const Subject subject =
      subject_of(context.store.find(key, context.now, Use::kWrite), has_condition(*options));
  // RFC 9110, 13.2.1: what is not there is not there, whatever the conditions say.
  if (!subject.place) return context.reply.integer(0);
  if (!may_write(context, subject, *options)) return;
  context.store.erase(key, subject.place);
  context.reply.integer(1);
}

}  // namespace

constinit const HandlerTable kRestHandlers = {
    {CommandId::kRestDelete, rest_delete},
    {CommandId::kRestGet, rest_get},
    {CommandId::kRestHead, rest_head},
    {CommandId::kRestPut, rest_put},
};

}  // namespace ringhold::handlers
