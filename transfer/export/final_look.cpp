#include "transfer/export/final_look.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "common/base/text.h"
#include "common/tenants/database_name.h"
#include "transfer/base/report.h"
#include "transfer/base/times.h"

namespace ringhold::transfer {

Result<void> check_replicas_answer(RedisTarget& target, Progress& progress) {
  Tasks& tasks = target.tasks();
  const MonoTime began = tasks.now();
  Result<RedisStatus> status = target.status_at_open();
  for (bool is_first_look = true; status; status = target.status()) {
    std::vector<RedisStatus::Replica> silent = status->replicas();
    std::erase_if(silent, [](const auto& replica) {
      return !replica.is_online || replica.silence < limits::kExportReplicaSilence;
    });
    if (silent.empty()) return {};
    const RedisStatus::Replica& worst = *std::ranges::max_element(silent, {}, &RedisStatus::Replica::silence);
    // A healthy replica also seems silent just after its master was blocked, so each gets some time to answer.
    const auto waited = tasks.now() - began;
    if (waited > limits::kExportReplicaTimeout ||
        (waited > limits::kExportReplicaSilence && worst.silence > limits::kExportReplicaTimeout))
      return Error{
          fmt::format("the replica {} of {} has not answered for {} s, so it would not receive the keys; "
                      "nothing was changed: repair or stop that replica",
                      printable(worst.address), target.name(), worst.silence.count())};
    if (std::exchange(is_first_look, false)) progress.begin("waiting for the replicas");
    tasks.sleep(limits::kExportReplicaPollInterval);
  }
  return status.error();
}

Result<void> FinalLook::check_everything(DatabaseSet databases, const ExportedState& expected,
                                         const ExportClocks& clocks) {
  Result<void> whole = check_replicated();
  databases.for_each([&](Database database) {
    if (whole) whole = check_keys(database, expected.keys.at(database.number), clocks);
  });
  if (whole) whole = check_functions(expected.libraries);
  // A clock or an eviction explains missing keys, so these come first. Neither is harmless if the numbers are right:
  // keys may expire at the wrong time, and keys that have expired may hide others that were evicted.
  const Result<RedisStatus> status = target_.status();
  if (!status) return whole ? status.error() : whole;
  const UnixMs jump = std::abs(status->clock_difference(clocks.cluster_lead + clocks.shift));
  if (expected.has_deadlines && jump > 2 * limits::kExportClockToleranceMs)
    return Error{
        fmt::format("the clock of {} or of this machine has jumped by {} during the export, so keys would "
                    "expire at the wrong time",
                    target_.name(), format_period(std::chrono::milliseconds(jump)))};
  if (status->info.number("evicted_keys") > target_.status_at_open().info.number("evicted_keys"))
    return Error{target_.name() +
                 " has evicted keys during the export, because it was full: raise its maxmemory"};
  return whole;
}

Result<RedisStatus> FinalLook::status_of_master() {
  Result<RedisStatus> status = target_.status();
  if (!status) return status;
  if (Result<void> same = target_.check_no_failover(); !same) return same.error();
  const std::string run_id = status->info.text("run_id");
  if (std::exchange(run_id_, run_id).value_or(run_id) != run_id)
    return Error{target_.name() + " has restarted at the end of the export"};
  if (status->is_replica())
    return Error{target_.name() + " has become a replica during the export: name its new master"};
  return status;
}

// A replica that has disappeared is waited for too. It may have been promoted, which its old master learns only some
// seconds later.
Result<void> FinalLook::check_replicated() {
  Tasks& tasks = target_.tasks();
  Result<RedisStatus> status = status_of_master();
  const std::uint64_t goal = status ? status->info.number("master_repl_offset") : 0;
  const MonoTime began = tasks.now();
  MonoTime progressed_at = began;
  std::uint64_t acknowledged = 0;
  for (bool is_first_look = true; status; status = status_of_master()) {
    std::vector<RedisStatus::Replica> behind = status->replicas();
    const std::size_t connected = behind.size();
    std::erase_if(behind,
                  [goal](const auto& replica) { return replica.is_online && replica.offset >= goal; });
    if (behind.empty() && connected >= replicas_) return {};
    if (!behind.empty()) {
      const RedisStatus::Replica& slowest =
          *std::ranges::min_element(behind, {}, &RedisStatus::Replica::offset);
      const bool may_go_on_loading =
          !slowest.is_online && tasks.now() - began < limits::kExportReplicaSyncTimeout;
      if (slowest.offset > acknowledged || may_go_on_loading) progressed_at = tasks.now();
      acknowledged = std::max(acknowledged, slowest.offset);
    }
    if (tasks.now() - progressed_at > limits::kExportReplicaTimeout) {
      if (!behind.empty())
        return Error{
            fmt::format("the replica {} of {} does not receive the keys, so a failover would lose them: "
                        "repair or stop that replica",
                        printable(behind.front().address), target_.name())};
      progress_.warn(fmt::format("{} has lost {} during the export", target_.name(),
                                 counted(replicas_ - connected, "replica")));
      replicas_ = connected;
      return {};
    }
    if (std::exchange(is_first_look, false)) {
      progress_.begin("waiting for the replicas");
      // WAIT only makes the replicas report at once. They do so every second anyway.
      static_cast<void>(target_.query({"WAIT", std::to_string(connected), "100"}));
    } else {
      tasks.sleep(limits::kExportReplicaPollInterval);
    }
  }
  return status.error();
}

Result<void> FinalLook::check_keys(Database database, const KeyTally& expected, const ExportClocks& clocks) {
  constexpr std::uint64_t kMarkers = 1;
  CommandList commands;
  target_.add_select(database, commands);
  commands.add({"DBSIZE"});
  const Result<std::vector<ReplyValue>> replies = target_.query(commands);
  const Result<RedisStatus> status = replies ? target_.status() : replies.error();
  if (!status) return status.error();
  const auto found = static_cast<std::uint64_t>(replies->back().integer);
  const std::uint64_t least = expected.alive_at(status->time - clocks.shift);
  // DBSIZE also counts expired keys that are not deleted yet. INFO, where it is exact, keeps those apart.
  const std::string line = "db" + name_of(database);
  const std::uint64_t listed = status->statistic(line, "keys");
  const bool lacks_lasting_keys =
      listed >= least + kMarkers &&
      listed < status->statistic(line, "expires") + expected.without_end() + kMarkers;
  if (found >= least + kMarkers && found <= expected.all() + kMarkers && !lacks_lasting_keys) return {};
  return Error{
      fmt::format("database {} of {} does not have exactly the {} that were sent: if another client writes "
                  "to it, stop that client",
                  database.number, target_.name(), counted(expected.all(), "key"))};
}

Result<void> FinalLook::check_functions(const std::vector<std::string>& expected) {
  if (expected.empty()) return {};
  const Result<std::vector<std::string>> present = target_.libraries();
  if (!present) return present.error();
  const auto is_present = [&present](const std::string& code) {
    return std::ranges::find(*present, code) != present->end();
  };
  if (std::ranges::all_of(expected, is_present)) return {};
  return Error{fmt::format(
      "another client has changed the libraries of {} during the export: stop that client", target_.name())};
}

}  // namespace ringhold::transfer
