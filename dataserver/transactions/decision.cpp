#include "dataserver/transactions/decision.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "common/base/text.h"
#include "common/command/wait_time.h"
#include "common/resp/reply_parser.h"
#include "common/session/outcome.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/transactions/part_check.h"
#include "dataserver/transactions/reply_shape.h"

namespace ringhold {
namespace {

constexpr const char* kMalformedGrant = "ERR a shard has sent an invalid reply to a step of this command";

constexpr const char* kPartBeyondBuffers =
    "ERR a command on keys of several slots writes more to one shard than its --buffer-memory lets through, "
    "and has written nothing; give its keys one hash tag, or use a database from 1 to 15";
// The maximum size of an UNLOCK request, not counting the commands that it carries.
constexpr std::size_t kUnlockHeadBytesMax = 16 * limits::kKiB;

// Returns the reply of an LMOVE or SMOVE. The checks are made in the same order as in Redis.
Result<std::string> move_by_probes(const TransactionPlan& plan, std::span<const std::string_view> replies,
                                   RespVersion resp, std::span<ShareWrites> writes) {
  constexpr std::string_view kZero = ":0\r\n";
  const std::string_view source = replies[0];
  const std::string_view target = replies[1];
  if (is_nothing(source)) return std::string(resp == RespVersion::k3 ? "_\r\n" : "$-1\r\n");
  if (source.starts_with('-') || source == kZero) return std::string(source);
  if (target.starts_with('-')) return std::string(target);
  const std::string_view reply = plan.row->id == CommandId::kSmove ? replies[2] : source;
  const Result<ReplyValue> element = decode_reply(reply);
  if (!element) return Error{kMalformedGrant};
  if (reply == kZero) return std::string(reply);
  for (const std::vector<std::string_view>& half :
       split_move(*plan.row, plan.commands.front().args, element->text)) {
    ShareWrites& own = writes[plan.share_of(half[1])];
    own.writer.add_command(half);
    own.needs.add(*find_command_row(half), half);
  }
  return std::string(reply);
}

// Decides an LMPOP or ZMPOP. `lengths` has a reply for each key.
Result<TransactionDecision> decide_pop(const TransactionPlan& plan, LockGrants grants,
                                       std::span<const std::string_view> lengths, RespVersion resp,
                                       Rng& rng) {
  TransactionDecision decision{.work = std::vector<std::string>(grants.size()),
                               .needs = std::vector<ShareNeeds>(grants.size())};
  const auto found =
      std::ranges::find_if(lengths, [](std::string_view length) { return length != ":0\r\n"; });
  if (found == lengths.end() || found->starts_with('-')) {
    add_text_to_shape(decision.reply_shape, found == lengths.end() ? timeout_reply(resp) : *found);
    return decision;
  }
  const CommandArguments args = plan.commands.front().args;
  const std::string_view key = plan.pop->keys[static_cast<std::size_t>(found - lengths.begin())];
  std::vector<std::string_view> pop = {args.front(), "1", key};
  std::ranges::copy(args.subspan(2 + plan.pop->keys.size()), std::back_inserter(pop));
  BareTransaction part;
  part.add(pop);
  const std::size_t share = plan.share_of(key);
  decision.needs[share].add(*plan.row, pop);
  // The pop runs at the time of the probe, so that its key cannot expire in between.
  decision.work[share] = TransactionPartWriter().encode(part, resp, rng.next());
  if (const Result<void> fits =
          check_part(*plan.row, decision.needs[share], decision.work[share].size(), *grants[share]);
      !fits)
    return fits.error();
  add_replies_to_shape(decision.reply_shape, Gather::kNone, {&share, 1});
  decision.popped_key = key;
  return decision;
}

// Builds the template for the client's reply. `at_home` is an array of the replies of the commands that the
// coordinator ran on copies.
Result<std::string> shape_of(const TransactionPlan& plan, std::string_view at_home) {
  const Result<std::vector<std::string_view>> replies = split_aggregate(at_home);
  if (!replies) return Error{kMalformedGrant};
  std::string shape;
  if (is_transaction(*plan.row)) add_text_to_shape(shape, fmt::format("*{}\r\n", plan.commands.size()));
  auto next = replies->begin();
  for (const TransactionPlan::Command& command : plan.commands) {
    if (command.runs_at_home && next == replies->end()) return Error{kMalformedGrant};
    command.runs_at_home ? add_text_to_shape(shape, *next++) : void(shape += command.reply_shape);
  }
  return shape;
}

}  // namespace

std::size_t TransactionDecision::bytes() const {
  std::size_t sum = reply_shape.size() + (messages.empty() ? 0 : messages.back().bytes_so_far);
  for (const std::string& part : work) sum += part.size();
  return sum;
}

bool TransactionDecision::has_work() const {
  return std::ranges::any_of(work, [](const std::string& part) { return !part.empty(); });
}

Result<void> check_part(const CommandRow& row, const ShareNeeds& needs, std::size_t command_bytes,
                        const StepAnswer& grant) {
  if (needs.level > grant.level) return Error{std::string(kReplicasTooOld)};
  if ((needs.needs_room && grant.is_full) || needs.bytes + needs.largest_extra_bytes > grant.room_bytes)
    return Error{std::string(no_room_error(row))};
  // An UNLOCK that is too large to be received would leave the slots locked forever.
  if (command_bytes + kUnlockHeadBytesMax > grant.step_bytes_max) return Error{kPartBeyondBuffers};
  return {};
}

std::string too_many_writes_error(const TransactionPlan& plan) {
  return fmt::format(
      "ERR a command on keys of several slots writes at most {}, and has written nothing; give its keys one "
      "hash tag, or use a database from 1 to 15",
      format_bytes(plan.outcome_bytes_max() - limits::kMiB));
}

std::string too_many_copies_error(std::string_view key, std::size_t bytes_max) {
  return fmt::format(
      "ERR a command on keys of several slots copies at most {} MB of them{}{}; it has written nothing; "
      "give its keys one hash tag, or use a database from 1 to 15",
      bytes_max / limits::kMiB, bytes_max < limits::kCopyBytesMax ? " with this --buffer-memory" : "",
      key.empty() ? "" : fmt::format(", and '{}' is the largest", key));
}

std::string unreadable_copies_error(const Error& why) {
  return "ERR a shard has sent copies that cannot be read: " + why.message;
}

Result<TransactionDecision> decide_transaction(const TransactionPlan& plan, LockGrants grants,
                                               std::span<const std::string_view> probe_replies,
                                               RespVersion resp, const CopyRun::Environment& environment,
                                               KeyCopies*& running) {
  if (plan.pop) return decide_pop(plan, grants, probe_replies, resp, environment.rng);
  const ReleaseLevel level = std::ranges::min(grants, {}, &StepAnswer::level)->level;
  if (plan.locks_all_keys() && level < kLevelOfKeyLocks) return Error{std::string(kReplicasTooOld)};
  TransactionDecision decision;
  std::vector<ShareWrites> writes(plan.shares.size());
  for (std::size_t share = 0; share < writes.size(); ++share) writes[share].needs = plan.shares[share].needs;
  Result<std::string> at_home = std::string("*0\r\n");
  if (plan.move) {
    at_home = move_by_probes(plan, probe_replies, resp, writes);
    if (at_home) at_home->insert(0, "*1\r\n");
  } else if (plan.runs_at_home()) {
    CopyRun run(environment, plan, grants, writes);
    running = &run;
    at_home = run.execute(resp, decision.messages);
    running = nullptr;
  }
  if (!at_home) return at_home.error();
  if (const std::string_view why = plan.move ? "" : refusal_by_part_checks(probe_replies, at_home->size());
      !why.empty())
    return Error{fmt::format("EXECABORT Transaction discarded because of: {}", why)};
  Result<std::string> shape = shape_of(plan, *at_home);
  if (!shape) return shape.error();
  decision.reply_shape = std::move(*shape);
  const std::size_t reply_shares = plan.reply_shares();
  std::size_t bytes = 0;
  for (std::size_t share = 0; share < writes.size(); ++share) {
    const LockGrant& grant = *grants[share];
    const auto growth = static_cast<std::uint64_t>(writes[share].peak_growth);
    writes[share].needs.bytes += growth - std::min(growth, grant.freed_bytes);
    const std::string& work = decision.work.emplace_back(writes[share].writer.encode(
        plan.shares[share].commands, resp, environment.rng.next(), reply_shares, grant.runs_after_ms));
    if (const Result<void> fits = check_part(*plan.row, writes[share].needs, work.size(), grant); !fits)
      return fits.error();
    decision.needs.push_back(writes[share].needs);
    bytes += work.size();
  }
  if (bytes > 0) bytes += decision.reply_shape.size();
  if (bytes > plan.outcome_bytes_max()) return Error{too_many_writes_error(plan)};
  if (bytes > limits::ordinary_command_bytes_max + limits::kMiB && level < kLevelOfLargeCommands)
    return Error{std::string(kReplicasTooOld)};
  return decision;
}

}  // namespace ringhold
