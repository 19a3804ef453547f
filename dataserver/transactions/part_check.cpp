#include "dataserver/transactions/part_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/trial.h"
#include "dataserver/store/types/stream/stream_value.h"
#include "dataserver/transactions/element_move.h"

namespace ringhold {
namespace {

// What a bulk string takes in a reply beside its bytes, at most.
constexpr std::size_t kFramingBytes = 16;

// What the commands so far have written to one key.
struct Added {
  std::size_t bytes = 0;
  std::size_t largest_element = 0;

  void add(const CommandRow& row, CommandArguments args) {
    for (const std::string_view arg : args.subspan(2)) {
      bytes += arg.size() + kFramingBytes;
      largest_element =
          row.id == CommandId::kAppend ? bytes : std::max(largest_element, arg.size() + kFramingBytes);
    }
  }
  std::size_t returned_by(const CommandRow& row, CommandArguments args) const {
    const std::size_t elements = elements_returned_by(row, args);
    return elements == 0 ? bytes : std::min(bytes, elements * largest_element);
  }
};

std::string encode_check(const BareTransaction& part, std::size_t reply_shares) {
  std::deque<std::string> numbers;
  const auto text_of = [&numbers](std::size_t number) -> std::string_view {
    return numbers.emplace_back(std::to_string(number));
  };
  std::vector<std::string_view> words = {kPartCheck, text_of(reply_shares)};
  std::map<std::string_view, Added> added;
  for_each_command(command_row(CommandId::kTransact), part.arguments(),
                   [&](const CommandRow& row, CommandArguments args) {
                     Added& own = added[args[1]];
                     if (may_reach_limit(row, args)) {
                       words.insert(words.end(), {text_of(own.returned_by(row, args)), text_of(args.size())});
                       words.insert(words.end(), args.begin(), args.end());
                     }
                     if (row.is_write() && effects_of(row, args).growth.adds) own.add(row, args);
                   });
  ByteBuffer encoded;
  encode_arguments(encoded, words);
  return std::string(encoded.view());
}

class PartCheck {
 public:
  explicit PartCheck(CommandContext& context) : context_(context), left_(context) {}

  // Returns the error of the limit that the command would reach, or an empty string.
  std::string_view check(const CommandRow& row, std::size_t added) {
    const std::string_view reply = try_command(row);
    if (const std::string_view error = own_limit_in(reply, context_); !error.empty()) return error;
    const Entry* entry = context_.store.peek(context_.store.hash(context_.args[1]));
    if (row.id == CommandId::kAppend) return is_too_long(entry, added) ? errors::kTooLong : "";
    // Some writes change their key before they reply with one element.
    std::size_t bytes =
        reply.empty() && (row.keys.flags & kKeyAccess) != 0 ? element_bytes(entry) : reply.size();
    if ((row.keys.flags & kKeyDelete) != 0) bytes = without_repeats(entry, bytes);
    bytes += added;
    std::size_t& left = left_.left_for(row);
    if (bytes > std::max(left, limits::kSmallReplyBytes)) return kTooLargeToReply;
    left -= std::min(left, bytes);
    bytes_ += bytes;
    return bytes_ > left_.whole ? kTooLargeToReply : "";
  }
  std::size_t bytes() const { return bytes_; }

 private:
  // Returns what the command has replied before its first change.
  std::string_view try_command(const CommandRow& row) {
    ReplyWriter& reply = context_.reply;
    reply.out().clear();
    reply.set_end_max(std::max(left_.left_for(row), limits::kSmallReplyBytes));
    // The trial always fails, so that it leaves no statistics and no keyspace notifications.
    context_.store.try_without_change([&] {
      run_handler(row, context_);
      return false;
    });
    if (reply.is_beyond_end()) replace_large_reply(row, reply, 0);
    return reply.out().view();
  }

  bool is_too_long(const Entry* entry, std::size_t added) const {
    const Store& store = context_.store;
    return has_own_string_limit(store) && entry != nullptr && entry->type() == ValueType::kString &&
           entry->text_size() + added + context_.args[2].size() > store.options().value_bytes_max;
  }

  static std::size_t element_bytes(const Entry* entry) {
    if (entry == nullptr) return 0;
    const bool has_elements = entry->payload() == Payload::kTable && entry->type() != ValueType::kString;
    return expanded_bytes(*entry) / std::max<std::size_t>(has_elements ? entry->collection()->size() : 1, 1);
  }

  // On trial, every pop of a key sees the same elements. But all together cannot return more than the key has.
  std::size_t without_repeats(const Entry* entry, std::size_t bytes) {
    if (entry == nullptr) return bytes;
    const std::size_t elements =
        entry->payload() == Payload::kTable ? entry->collection()->size() : entry->bytes();
    const std::size_t most = expanded_bytes(*entry) + 2 * kFramingBytes * elements;
    std::size_t& popped = popped_bytes_[entry];
    const std::size_t own = popped == 0 ? bytes : std::min(bytes, most - std::min(most, popped));
    popped += own;
    return own;
  }

  CommandContext& context_;
  TransactionReplyBounds left_;
  std::size_t bytes_ = 0;
  std::map<const Entry*, std::size_t> popped_bytes_;
};

}  // namespace

std::vector<std::string> plan_part_checks(const TransactionPlan& plan) {
  std::vector<std::string> checks(plan.shares.size());
  if (!is_transaction(*plan.row) || plan.row->is_read_only()) return checks;
  for (std::size_t share = 0; share < checks.size(); ++share) {
    const BareTransaction& part = plan.shares[share].commands;
    if (may_stop_halfway(command_row(CommandId::kTransact), part.arguments()))
      checks[share] = encode_check(part, plan.reply_shares());
  }
  return checks;
}

std::string run_part_check(CommandContext& context) {
  constexpr const char* kMalformed = "-ERR malformed step of a transaction\r\n";
  const auto number = [](std::string_view text) { return parse_uint64(text).value_or(0); };
  const std::size_t whole_bytes_max = TransactionReplyBounds(context).whole;
  context.bounds.logged_reply_bytes_max = share_of_reply_bound(context, number(context.args[1]));
  CommandArguments rest = context.args.subspan(2);
  PartCheck part(context);
  while (!rest.empty()) {
    const std::size_t count = rest.size() > 2 ? number(rest[1]) : 0;
    if (count < 2 || count > rest.size() - 2) return kMalformed;
    context.args = rest.subspan(2, count);
    const CommandRow* row = find_command(context.args).row;
    if (row == nullptr || row->has(kInternal) || is_script(*row) || !may_call_on_trial(*row) ||
        store_handler(row->id) == nullptr)
      return kMalformed;
    if (const std::string_view error = part.check(*row, number(rest[0])); !error.empty())
      return fmt::format("!{}", error);
    rest = rest.subspan(2 + count);
  }
  return fmt::format("+{} {}", part.bytes(), whole_bytes_max);
}

std::string_view refusal_by_part_checks(std::span<const std::string_view> replies,
                                        std::size_t bytes_at_home) {
  std::uint64_t bytes = bytes_at_home;
  std::uint64_t bytes_max = UINT64_MAX;
  for (const std::string_view reply : replies) {
    if (reply.starts_with('!')) return reply.substr(1);
    if (!reply.starts_with('+')) continue;
    std::string_view numbers = reply.substr(1);
    bytes += parse_uint64(take_up_to(numbers, ' ')).value_or(0);
    bytes_max = std::min(bytes_max, parse_uint64(numbers).value_or(UINT64_MAX));
  }
  return bytes > bytes_max ? kTooLargeToReply : "";
}

}  // namespace ringhold
