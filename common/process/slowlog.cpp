#include "common/process/slowlog.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/base/channel_kind.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"

namespace ringhold {
namespace {

constexpr std::string_view kRedacted = "(redacted)";

std::string kept_argument(std::string_view argument) {
  constexpr std::size_t kBytesMax = limits::kSlowlogArgumentBytesMax;
  if (argument.size() <= kBytesMax) return std::string(argument);
  return fmt::format("{}... ({} more bytes)", argument.substr(0, kBytesMax), argument.size() - kBytesMax);
}

// A malformed HELLO may have its password anywhere: only the version, the options' names and the client's
// name are shown.
void redact_hello(std::vector<std::string_view>& args) {
  std::size_t at = args.size() > 1 && args[1].size() == 1 && parse_int64(args[1]) ? 2 : 1;
  while (at < args.size()) {
    std::size_t hidden = 1;
    if (equals_ignore_case(args[at], "SETNAME")) {
      at += 2;
      continue;
    }
    if (equals_ignore_case(args[at], "AUTH")) {
      ++at;
      hidden = 2;
    }
    for (; hidden > 0 && at < args.size(); --hidden) args[at++] = kRedacted;
  }
}

// After an unknown name, such as Redis's requirepass, nothing tells names from values.
void redact_config_set(std::vector<std::string_view>& args, const Slowlog::ParameterTest& is_parameter) {
  std::size_t at = 2;
  while (at < args.size() && is_parameter(args[at])) at += 2;
  // A name without a value may be the rest of a value.
  if (at + 1 < args.size()) ++at;
  for (; at < args.size(); ++at) args[at] = kRedacted;
}

std::vector<std::string> kept_arguments(std::span<const std::string_view> args) {
  const std::size_t kept = std::min(args.size(), limits::kSlowlogArgumentsMax);
  std::vector<std::string> result;
  result.reserve(kept);
  for (std::size_t i = 0; i < kept; ++i) {
    if (i == kept - 1 && kept < args.size()) {
      result.push_back(fmt::format("... ({} more arguments)", args.size() - kept + 1));
    } else {
      result.push_back(kept_argument(args[i]));
    }
  }
  return result;
}

}  // namespace

std::vector<std::string_view> as_said(std::span<const std::string_view> args) {
  const CommandRow* executed = find_row(args[0]);
  if (executed != nullptr && is_atomic(*executed) && executed->arity_ok(args.size())) {
    args = only_command_in(*executed, args);
    executed = find_row(args[0]);
  }
  std::vector<std::string_view> said(args.begin(), args.end());
  if (executed == nullptr || !executed->has(kInternal)) return said;
  if (!executed->arity_ok(args.size())) return said;
  if (executed->id == CommandId::kSendMessage) {
    const bool is_sharded = args[2].starts_with(static_cast<char>(ChannelKind::kShard));
    return {is_sharded ? "spublish" : "publish", args[1], args[3]};
  }
  if (is_marked_read(*executed)) {
    Envelope envelope(*executed, args);
    Envelope::Args command;
    if (envelope.counted_commands().empty() && envelope.next(command))
      said.assign(command.begin(), command.end());
    return said;
  }
  if (is_envelope(*executed) && !is_transaction(*executed) && executed->id != CommandId::kScriptWrites) {
    const auto command = only_command_in(*executed, args);
    return {command.begin(), command.end()};
  }
  for (const CommandRow& row : command_rows()) {
    if (row.twin == executed->id) said[0] = row.name;
  }
  return said;
}

void Slowlog::record(const CommandRow& row, std::span<const std::string_view> args, std::int64_t usec,
                     UnixMs now, const ClientState& client) {
  if (row.has(kSkipSlowlog) || length_max_ == 0) return;
  std::vector<std::string_view> said = as_said(args);
  if (row.id == CommandId::kAuth) std::fill(said.begin() + 1, said.end(), kRedacted);
  if ((row.id == CommandId::kAclSetuser || row.id == CommandId::kAclDryrun) && said.size() > 2)
    std::fill(said.begin() + 2, said.end(), kRedacted);
  if (row.id == CommandId::kHello) redact_hello(said);
  if (row.id == CommandId::kConfigSet) redact_config_set(said, is_parameter_);
  entries_.push_front({.id = next_id_,
                       .logged_at = now,
                       .usec = usec,
                       .args = kept_arguments(said),
                       .client_address = client.address.text(),
                       .client_name = client.name,
                       .tenant = client.tenant_id});
  next_id_ += stride_;
  if (entries_.size() > length_max_) entries_.pop_back();
}

void Slowlog::set_length_max(std::size_t value) {
  length_max_ = std::min(value, limits::kSlowlogEntriesMax);
  if (entries_.size() > length_max_) entries_.resize(length_max_);
}

std::vector<SlowlogEntry> merge_slowlogs(std::vector<SlowlogEntry> a, std::vector<SlowlogEntry> b,
                                         std::size_t length_max) {
  a.insert(a.end(), std::make_move_iterator(b.begin()), std::make_move_iterator(b.end()));
  // A sort, not a merge: the wall clock may have jumped, and then neither part is in order.
  std::stable_sort(a.begin(), a.end(), [](const SlowlogEntry& x, const SlowlogEntry& y) {
    return x.logged_at != y.logged_at ? x.logged_at > y.logged_at : x.id > y.id;
  });
  if (a.size() > length_max) a.resize(length_max);
  return a;
}

}  // namespace ringhold
