#include "transfer/redis/source_state.h"

#include <fmt/format.h>

#include <cstdlib>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/times.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

constexpr std::uint64_t kMicrosPerMs = 1000;
constexpr std::uint64_t kMsPerSecond = 1000;

std::string describe_lead(UnixMs lead) {
  return fmt::format("{} {}", format_period(std::chrono::milliseconds(std::abs(lead))),
                     lead > 0 ? "ahead of" : "behind");
}

}  // namespace

std::optional<ClockOffset> read_clock(Tasks& tasks, RedisNode& node, const RedisInfo& info, UnixMs asked) {
  std::uint64_t shown = info.number("server_time_usec") / kMicrosPerMs;
  if (shown == 0 && info.has_deadlines([](SourceDatabase /*database*/) { return true; })) {
    asked = tasks.wall_ms();
    const Result<ReplyValue> reply = node.try_call({"TIME"});
    if (reply && reply->elements.size() == 2)
      shown = parse_uint64(reply->elements[0].text).value_or(0) * kMsPerSecond +
              parse_uint64(reply->elements[1].text).value_or(0) / kMicrosPerMs;
  }
  if (shown == 0) return std::nullopt;
  return ClockOffset::of(static_cast<UnixMs>(shown), asked, tasks.wall_ms());
}

Result<SourceState> SourceState::read(Tasks& tasks, RedisSource& source) {
  SourceState state;
  state.nodes_.assign(source.masters(), {{}, RedisInfo(""), {}});
  const Result<void> asked_all =
      tasks.run_all(source.masters(), limits::kShardsAtOnce, [&](std::size_t master) -> Result<void> {
        Result<RedisNode> node = source.connect(Address(source.address(master)));
        const UnixMs asked = tasks.wall_ms();
        const Result<RedisInfo> info = node ? node->info() : node.error();
        if (!info) return info.error();
        state.nodes_[master] = {node->address(), *info, read_clock(tasks, *node, *info, asked)};
        return {};
      });
  if (!asked_all) return asked_all.error();
  return state;
}

Result<void> SourceState::check_nothing_is_left_behind(const Selection& selection) const {
  const std::optional<SourceDatabase> chosen = selection.database_of_url();
  if (!chosen) return {};
  const auto refusal = [&chosen](const std::string& rest) {
    return Error{fmt::format(
        "the URL ends with /{0}, but the source also has {1}. To import everything, leave out the /{0}; to "
        "import only that database, say --database {0}",
        *chosen, rest)};
  };
  for (const Node& node : nodes_) {
    for (const auto& [database, keys] : node.info.databases()) {
      if (keys > 0 && !selection.takes(database))
        return refusal(fmt::format("{} in database {}", counted(keys, "key"), database));
    }
    const bool could_take_functions = selection.target_tenant().empty() && !selection.has_match();
    if (could_take_functions && node.info.number("number_of_libraries") > 0) return refusal("functions");
  }
  return {};
}

Result<void> SourceState::check_is_current() const {
  for (const Node& node : nodes_) {
    if (node.info.text("master_link_status") == "down")
      return Error{fmt::format(
          "{} is a replica without a link to its master, so it may lack keys: name the master, or send it "
          "REPLICAOF NO ONE",
          node.address.text())};
  }
  return {};
}

Result<void> SourceState::check_is_still(const SourceState& before, bool scans) const {
  for (std::size_t master = 0; master < nodes_.size(); ++master) {
    const Node& node = nodes_[master];
    const auto has_changed = [&](std::string_view field) {
      return node.info.text(field) != before.nodes_[master].info.text(field);
    };
    const char* event =
        node.address != before.nodes_[master].address ? "has taken over as a master"
        : has_changed("run_id")                       ? "has restarted"
        : scans && node.info.text("role") != "master" && (has_changed("role") || has_changed("master_replid"))
            ? "has got a new master"
            : nullptr;
    if (event != nullptr)
      return Error{
          fmt::format("{} {} while the source was read; nothing was changed. Check that the source "
                      "has its keys, and repeat the command",
                      node.address.text(), event)};
  }
  return scans ? check_is_current() : Result<void>();
}

Result<std::optional<ClockOffset>> SourceState::clock(const Selection& selection) const {
  const Node* first = nullptr;
  std::optional<ClockOffset> clock;
  for (const Node& node : nodes_) {
    if (!node.clock || !node.info.has_deadlines([&](SourceDatabase one) { return selection.takes(one); }))
      continue;
    if (!clock) {
      first = &node;
      clock = node.clock;
    } else if (const UnixMs lead = node.clock->ahead_of(*clock); lead != 0) {
      return Error{
          fmt::format("the clock of {} is {} that of {}, and keys expire by both: correct the clocks",
                      node.address.text(), describe_lead(lead), first->address.text())};
    }
  }
  return clock;
}

Result<void> SourceState::check_can_be_followed(const Selection& selection, const Target& target) const {
  if (Result<void> whole = check_nothing_is_left_behind(selection); !whole) return whole;
  const Result<std::optional<ClockOffset>> found = clock(selection);
  if (!found) return found.error();
  const std::optional<ClockOffset>& own = *found;
  for (const TargetShard& shard : target.shards) {
    if (const UnixMs lead = own ? own->ahead_of(shard.clock) : 0; lead != 0)
      return Error{fmt::format(
          "the source's clock is {} that of shard '{}', so keys would expire at the wrong time. Correct the "
          "clocks, or import without --follow, which keeps each key's time to live",
          describe_lead(lead), shard.name.name)};
  }
  return {};
}

}  // namespace ringhold::transfer
