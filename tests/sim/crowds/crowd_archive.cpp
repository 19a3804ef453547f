#include "tests/sim/crowds/crowd_archive.h"

#include <fmt/format.h>

#include "tests/sim/transfer/tool.h"

namespace ringhold::sim {

namespace {

constexpr int kCrowdCuts = 4;
// A log's time may be a little ahead of its server's clock, and lag behind it by a turn.
constexpr std::chrono::milliseconds kCrowdCutSlack{50};

void wait_for_archive(Site& site, Tool& clerk) {
  constexpr int kLooksMax = 30;
  const UnixMs time = site.now();
  for (int look = 0; look < kLooksMax && site.going(); ++look) {
    site.run_for_ms(500, 1000);
    if (!clerk.run(archive_request(transfer::Verb::kBackupList))) continue;
    const nlohmann::json& periods = clerk.fields().at("periods");
    if (!periods.empty() && time_field(periods.back(), "to") > time) return;
  }
  site.fail("the archive does not catch up");
}

// Shortly before a reply, its transaction is decided, and only some of its shards have executed it.
MonoTime draw_cut_time(SimRng& rng, const CrowdHistory& history, MonoTime start) {
  std::vector<MonoTime> replies = {start};
  for (const CrowdCall& call : history) {
    const bool has_several_keys = call.appends.size() + call.counters.size() > 1 || !call.destination.empty();
    if (call.end == CrowdCall::End::kDone && call.began_at > start && has_several_keys)
      replies.push_back(call.ended_at);
  }
  const MonoTime reply = rng.pick(replies);
  return std::max(start, reply - std::chrono::milliseconds(rng.between(2, 20)));
}

}  // namespace

void drill_crowd_cuts(Site& site, Burst& burst, const std::function<void()>& run) {
  Bucket bucket(site.plan().seed);
  Tool archiver(site, bucket);
  Tool clerk(site, bucket);
  transfer::Request follow = archive_request(transfer::Verb::kBackup);
  follow.follow = true;
  archiver.start(follow);
  wait_for_archive(site, clerk);
  const MonoTime start = site.world().now();
  run();
  wait_for_archive(site, clerk);
  archiver.stop();
  const CrowdState last = burst.audit();

  transfer::Request restore = archive_request(transfer::Verb::kRestore);
  restore.load.existing = transfer::Existing::kReplace;
  restore.load.again = true;
  for (int i = 0; i < kCrowdCuts && site.going(); ++i) {
    const MonoTime time = draw_cut_time(site.rng(), burst.history(), start);
    restore.to = time_argument(true_wall_ms(time));
    if (!clerk.demand(restore)) return;
    const std::string wrong =
        check_crowd_cut(burst.history(), last, {burst.read_state(), time, kCrowdCutSlack});
    if (!wrong.empty()) site.fail(fmt::format("in the cut at {:.3f} s, {}", seconds_of(time), wrong));
  }
}

}  // namespace ringhold::sim
