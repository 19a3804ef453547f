// INCREX increments a counter within bounds, and can set its expiry.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "common/base/long_double.h"
#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/types/string/strings.h"

namespace ringhold::handlers {

namespace {

// IntegerCounter and FloatCounter describe the two kinds of counters. `Wide` can hold the sum of two values.
struct IntegerCounter {
  __extension__ using Wide = __int128;
  using Limits = std::numeric_limits<std::int64_t>;
  static constexpr std::string_view kInvalid = "is not an integer or out of range";
  static constexpr std::string_view kEvent = "incrby";
  static constexpr std::string_view kOverflow = "ERR applied increment would overflow";

  static std::optional<Wide> parse(std::string_view text) { return parse_int64(text); }
  static bool is_finite(Wide /*number*/) { return true; }
  static StringValue stored(Wide number, strings::FloatText& /*scratch*/) {
    return StringValue::number(static_cast<std::int64_t>(number));
  }
  static void reply(ReplyWriter& out, Wide number) { out.integer(static_cast<std::int64_t>(number)); }
};

struct FloatCounter {
  using Wide = long double;
  using Limits = std::numeric_limits<long double>;
  static constexpr std::string_view kInvalid = "is not a valid float";
  static constexpr std::string_view kEvent = "incrbyfloat";
  static constexpr std::string_view kOverflow = "ERR applied increment would be Infinity";

  static std::optional<Wide> parse(std::string_view text) { return parse_long_double(text); }
  static bool is_finite(Wide number) { return std::isfinite(number); }
  static StringValue stored(Wide number, strings::FloatText& scratch) {
    return StringValue::raw(format_long_double(number, scratch.bytes));
  }
  static void reply(ReplyWriter& out, Wide number) {
    strings::FloatText scratch;
    const std::string_view text = format_long_double(number, scratch.bytes);
    out.version() == RespVersion::k3 ? out.raw(fmt::format(",{}\r\n", text)) : out.bulk(text);
  }
};

template <typename Counter>
class BoundedIncrement {
 public:
  using Wide = typename Counter::Wide;
  BoundedIncrement(CommandContext& context, const IncrementOptions& options)
      : context_(context), options_(options), key_(context.store.hash(context.args[1])) {}

  void run() {
    if (!read_arguments() || !read_value()) return;
    const Wide sum = value_ + by_;
    const bool is_within = sum >= lowest_ && sum <= highest_ && Counter::is_finite(sum);
    if (!is_within && !options_.saturates) return reply(value_, 0);
    const Wide result = std::clamp(sum, lowest_, highest_);
    const Wide applied = result - value_;
    if (!Counter::is_finite(result) || applied < Counter::Limits::lowest() ||
        applied > Counter::Limits::max())
      return context_.reply.error(Counter::kOverflow);
    store(result);
    reply(result, applied);
  }

 private:
  bool read_number(std::string_view name, const std::optional<std::string_view>& text, Wide& number) {
    const std::optional<Wide> given = text ? Counter::parse(*text) : number;
    number = given.value_or(0);
    return given || fail(context_, fmt::format("ERR {} {}", name, Counter::kInvalid));
  }

  bool read_arguments() {
    if (!read_number("Increment", options_.by, by_)) return false;
    if (!Counter::is_finite(by_)) return fail(context_, "ERR BYFLOAT increment cannot be Infinity");
    if (!read_number("LBOUND", options_.lowest, lowest_) ||
        !read_number("UBOUND", options_.highest, highest_))
      return false;
    if (lowest_ > highest_) return fail(context_, "ERR LBOUND can't be greater than UBOUND");
    if (!options_.expire)
      return !options_.keeps_deadline || fail(context_, "ERR ENX flag requires an expiration");
    deadline_ = expire_deadline(context_, *options_.expire, "increx");
    return deadline_.has_value();
  }

  bool read_value() {
    place_ = context_.store.find(key_, context_.now, Use::kWrite);
    if (!place_) return true;
    if (place_.entry->type() != ValueType::kString) return fail(context_, errors::kWrongType);
    IntText scratch;
    return read_number("value", place_.entry->text(scratch), value_) &&
           (Counter::is_finite(value_) || fail(context_, "ERR value cannot be Infinity"));
  }

  void store(Wide result) {
    Store& keys = context_.store;
    const UnixMs before = place_ ? place_.entry->deadline() : kNoDeadline;
    if (options_.keeps_deadline && before != kNoDeadline) deadline_.reset();
    if (deadline_ && keys.is_over(*deadline_, keys.database(), context_.now)) {
      if (place_) keys.erase(key_, place_);
      return;
    }
    strings::FloatText scratch;
    keys.set_string(key_, place_, Counter::stored(result, scratch),
                    deadline_.value_or(options_.persist ? kNoDeadline : before), context_.now);
    tell_key_event(context_, Counter::kEvent, KeyEventClass::kString, key_.bytes);
    if (deadline_ || (options_.persist && before != kNoDeadline))
      tell_key_event(context_, deadline_ ? "expire" : "persist", KeyEventClass::kGeneric, key_.bytes);
  }

  void reply(Wide value, Wide applied) {
    context_.reply.array(2);
    Counter::reply(context_.reply, value);
    Counter::reply(context_.reply, applied);
  }

  Wide by_ = 1;
  Wide lowest_ = Counter::Limits::lowest();
  Wide highest_ = Counter::Limits::max();
  Wide value_ = 0;
  CommandContext& context_;
  const IncrementOptions& options_;
  HashedKey key_;
  Place place_;
  std::optional<UnixMs> deadline_;
};

void increx(CommandContext& context) {
  const std::optional<IncrementOptions> options = parse_increx_options(context.args.subspan(2));
  if (!options) return context.reply.error(errors::kSyntax);
  options->is_float ? BoundedIncrement<FloatCounter>(context, *options).run()
                    : BoundedIncrement<IntegerCounter>(context, *options).run();
}

}  // namespace

constinit const HandlerTable kIncrexHandlers = {{CommandId::kIncrex, increx}};

}  // namespace ringhold::handlers
