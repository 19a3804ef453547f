#include "tests/sim/transfer/backup_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "dataserver/replica/slot_moves.h"
#include "tests/sim/transfer/tool.h"

namespace ringhold::sim {

namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using transfer::Verb;

// Each ARCHIVE ACK may put a log's time a millisecond ahead, and a busy loop's clock is a little ahead, too.
constexpr UnixMs kArchiveTimeSlackMs = 5;
// Exempt by docs/backups.md: "and is accurate to within a second"
constexpr UnixMs kOtherClockSlackMs = 1000;
constexpr UnixMs kClockJumpMs = 2LL * 24 * 3600 * 1000;
// The archiver compares clocks once a second.
constexpr UnixMs kJumpNoticedMs = 2000;
// A shard that has come or gone unnoticed costs a new snapshot, and an upload.
// Exempt by docs/backups.md: "a resize may leave a gap of some seconds"
constexpr UnixMs kResizeGapMsMax = 7000;
constexpr std::size_t kCutsDrawn = 4;

struct Period {
  UnixMs from = 0;
  UnixMs to = 0;
};

class BackupDrill {
 public:
  BackupDrill(Site& site, Ledger& ledger, Bucket& bucket, std::int64_t skew_ms)
      : site_(site),
        plan_(site.plan()),
        ledger_(ledger),
        bucket_(bucket),
        rng_(plan_.seed, "backups"),
        slack_ms_(skew_ms + kArchiveTimeSlackMs),
        kills_(rng_.one_in(2)),
        strikes_(plan_.faults.total() > 0 && rng_.percent(70)),
        archiver_(site, bucket),
        clerk_(site, bucket),
        writers_(site) {}

  std::vector<Cut> run() {
    site_.insist({{"FUNCTION", "LOAD", "REPLACE", kDrillLibrary}});
    ledger_.start(site_, writers_);
    site_.run_for_ms(0, 500);
    site_.cluster().check_turn = [this](SimServer& server) { watch_hand_overs(server); };
    bucket_.delay_us_max = rng_.one_in(3) ? 100'000 : 3000;
    bucket_.failures_percent = kills_ && rng_.percent(70) ? rng_.below(15) : 0;
    if (kills_) bucket_.on_change = [this] { is_kill_due_ = is_kill_due_ || rng_.one_in(25); };
    site_.trouble({&archiver_.process(), &writers_.process()});
    end_ = site_.now() + plan_.duration_ms;
    plan_.replicas == 0 || rng_.one_in(3) ? take_backups() : follow();
    site_.cluster().check_turn = nullptr;
    clerk_.demand(archive_request(Verb::kBackupCheck));
    return std::move(cuts_);
  }

 private:
  bool is_troubled() const { return site_.going() && site_.now() < end_; }

  void watch_hand_overs(const SimServer& server) {
    const DataServer::ReplicaView view = server.program->replica();
    if (!view.is_handing_over || view.core == nullptr) return;
    const auto is_fenced = [&](const Folio& folio) {
      return !view.moves->served()[unit_of(folio.slot())] && site_.holder_of(folio.slot()) == server.shard;
    };
    if (std::any_of(ledger_.folios().begin(), ledger_.folios().end(), is_fenced))
      hand_overs_.push_back(view.log_time);
  }

  // Lets a moment pass, in which the archiver may be killed.
  void endure() {
    archiver_.run_until([this] { return is_kill_due_; }, milliseconds(rng_.between(1, 200)));
    if (strikes_ && rng_.one_in(15)) strike();
    // It takes many such moments until the archiver asks a leader that is about to be deposed.
    if (deposes_leaders(plan_.seed) && rng_.one_in(4)) strike(/*cuts_off=*/true);
    if (!std::exchange(is_kill_due_, false) && !(kills_ && rng_.one_in(60))) return;
    site_.world().run_for(std::chrono::microseconds(rng_.between(0, 3 * bucket_.delay_us_max)));
    archiver_.kill();
  }

  // Between two requests of the archiver.
  void strike(bool cuts_off = false) {
    const std::int64_t turns = archiver_.turns() + rng_.between(1, 3);
    archiver_.run_until([&] { return archiver_.turns() >= turns; }, milliseconds(1000));
    archiver_.process().pause();
    site_.run_for_ms(0, 20);
    cuts_off ? site_.cut_off_leader() : site_.strike();
    site_.run_for_ms(0, 200);
    archiver_.process().resume();
  }

  void calm() {
    site_.calm();
    bucket_.failures_percent = 0;
    bucket_.delay_us_max = 1000;
    bucket_.on_change = nullptr;
  }

  // Exempt by docs/backups.md: "The restore may then contain the second write without the first."
  CutBounds bounds_at(UnixMs time) const { return {time - slack_ms_, time + slack_ms_}; }

  // --- single backups ---
  void take_backups() {
    const transfer::Request request = archive_request(Verb::kBackup);
    UnixMs began = 0;
    while (is_troubled() && cuts_.size() < kCutsDrawn - 1) {
      began = site_.now();
      archiver_.start(request);
      while (is_troubled() && archiver_.is_running()) endure();
      if (archiver_.is_running()) break;
      if (archiver_.has_succeeded()) add_backup(began);
      site_.run_for_ms(0, 1000);
    }
    calm();
    if (archiver_.is_running() && archiver_.wait()) add_backup(began);
    site_.settle();
    began = site_.now();
    if (archiver_.demand(request)) {
      add_backup(began);
      cuts_.back().to.clear();
    }
    ledger_.close(site_);
  }

  void add_backup(UnixMs began) {
    const UnixMs time = time_field(archiver_.fields(), "time");
    // Exempt by docs/backups.md: "each shard as it was at one instant during the backup, unless slots moved"
    CutBounds bounds = plan_.replicas > 0 ? bounds_at(time) : CutBounds();
    bounds = {std::max(bounds.has_before, began), std::min(bounds.lacks_after, site_.now()),
              plan_.replicas > 0 || plan_.edit_interval_ms == 0};
    cuts_.push_back({time_argument(time), bounds});
  }

  // --- backup --follow ---
  void follow() {
    following_ = archive_request(Verb::kBackup);
    following_.follow = true;
    if (rng_.percent(70))
      following_.snapshot_interval = rng_.one_in(2) ? milliseconds(rng_.between(1500, 6000)) : hours(30 * 24);
    if (rng_.one_in(following_.snapshot_interval > hours(1) ? 2 : 5)) following_.keep = hours(1);

    while (is_troubled()) {
      archiver_.start(following_);
      while (is_troubled() && archiver_.is_running()) endure();
      if (!archiver_.is_running()) site_.run_for_ms(0, 2000);
    }
    calm();
    // A shard that leaves waits for the archive.
    if (plan_.edit_interval_ms > 0) wait_until_covered(site_.now());
    site_.settle();
    if (following_.keep) let_days_pass();
    ledger_.close(site_);
    const UnixMs closed_at = site_.now();
    const UnixMs covered = wait_until_covered(closed_at + slack_ms_);
    end_following(covered);
    archiver_.stop();
    transfer::Request release = archive_request(Verb::kBackup);
    release.abort = true;
    clerk_.demand(release);
    const std::vector<Period> periods = list();
    check_gaps(periods);
    draw_cuts(periods, covered);
  }

  // For the archiver alone. What is covered from now on is within the time that is kept.
  void let_days_pass() {
    wait_until_covered(site_.now());
    jump_at_ = site_.now();
    archiver_.process().set_wall_skew(kClockJumpMs);
    if (rng_.one_in(2)) archiver_.start(following_);
    site_.run_for_ms(kJumpNoticedMs, 2 * kJumpNoticedMs);
  }

  // The true time of one that the archive names. The archiver's clock has skipped some; once retention has
  // deleted the marks from before the jump, the new clock names all.
  UnixMs true_time(UnixMs time) const {
    return time - kClockJumpMs / 2 < jump_at_ ? std::min(time, jump_at_) : time - kClockJumpMs;
  }
  UnixMs named_time(UnixMs time) const { return time < jump_at_ ? time : time + kClockJumpMs; }

  std::vector<Period> list() {
    std::vector<Period> periods;
    clerk_.process().set_wall_skew(archiver_.process().options().wall_skew_ms);
    if (!clerk_.run(archive_request(Verb::kBackupList))) return periods;
    for (const nlohmann::json& period : clerk_.fields().at("periods"))
      periods.push_back({time_field(period, "from"), time_field(period, "to")});
    return periods;
  }

  // Returns the newest covered time. The archiver may still fail once, from an earlier fault.
  UnixMs wait_until_covered(UnixMs time) {
    int restarts = 0;
    for (const UnixMs until = site_.now() + 30'000; site_.going() && site_.now() < until;) {
      if (!archiver_.is_running() && ++restarts > 2) break;
      if (!archiver_.is_running()) archiver_.start(following_);
      site_.run_for_ms(1000, 1500);
      const std::vector<Period> periods = list();
      if (!periods.empty() && true_time(periods.back().to) > time && archiver_.is_running())
        return true_time(periods.back().to);
    }
    site_.fail("the archive does not catch up, long after the last fault: " + archiver_.error());
    return time;
  }

  // Nobody writes any more, so each of these cuts has all steps.
  void end_following(UnixMs covered) {
    const CutBounds all{.has_before = kEndOfTime};
    const std::uint64_t roll = following_.keep ? 0 : rng_.below(4);
    if (roll < 2) return cuts_.push_back({"", all});
    site_.world().run_for(milliseconds(std::max<UnixMs>(covered + 2 * slack_ms_ - site_.now(), 0)));
    if (roll == 2) {
      const Folio& folio = rng_.pick(ledger_.folios());
      const bool flushes_all = rng_.one_in(2);
      site_.insist({folio.select(), {flushes_all ? "FLUSHALL" : "FLUSHDB"}});
      // The lock of a flush across shards lists every slot, which is more than a shrunk limit keeps of the log.
      // Exempt by docs/backups.md: "The archive then has a gap, and continues from new snapshots."
      const bool locks_all_keys = flushes_all || !folio.database.is_whole();
      if (!locks_all_keys || plan_.archive_log_bytes_max == limits::kArchiveLogBytesMax)
        cuts_.push_back({"before-flush", all, flushes_all ? std::nullopt : std::optional(folio.database)});
    } else {
      const UnixMs middle = load_slowly();
      // The load may be more than replicas keep for the archive, which then says that it has a gap.
      if (plan_.archive_log_bytes_max == limits::kArchiveLogBytesMax)
        cuts_.push_back({time_argument(middle), all, Database{}, /*is_in_load=*/true});
    }
    wait_until_covered(site_.now() + slack_ms_);
  }

  // Copies database 1 to 5. Returns a time in the middle of that.
  UnixMs load_slowly() {
    transfer::Request request = archive_request(Verb::kRestore);
    INVARIANT(request.load.selection.add_databases("1,1=5").ok());
    clerk_.start(request);
    const Slot slot = slot_of(ledger_.folios().back().tag, Database{5});
    if (!clerk_.run_until([&] { return !site_.holder_of(slot).empty(); }))
      site_.fail("a restore of one database does not begin: " + clerk_.error());
    clerk_.kill();
    const UnixMs middle = site_.now() + slack_ms_;
    site_.run_for_ms(2 * slack_ms_ + 1, 2 * slack_ms_ + 100);
    clerk_.demand(request);
    return middle;
  }

  // Replicas keep the log for an archiver that is away, unless they lack the room or leave the cluster.
  void check_gaps(const std::vector<Period>& periods) {
    if (following_.keep) {
      const bool has_all =
          !periods.empty() && true_time(periods.back().from) <= jump_at_ + kOtherClockSlackMs;
      if (!has_all && plan_.archive_log_bytes_max == limits::kArchiveLogBytesMax)
        site_.fail("retention has deleted what a kept time needs");
      return;
    }
    const bool keeps_log =
        plan_.archive_log_bytes_max == limits::kArchiveLogBytesMax && plan_.faults.full_disk == 0;
    const bool resizes = plan_.edit_interval_ms > 0;
    // Exempt by docs/backups.md: "The archive then has a gap, and continues from new snapshots."
    // Exempt by docs/backups.md: "A shard that comes and goes while --follow is stopped leaves a gap"
    if (!keeps_log || (resizes && (kills_ || plan_.faults.total() > 0 || plan_.faults.at_edits))) return;
    for (std::size_t i = 1; i < periods.size(); ++i) {
      const UnixMs gap = true_time(periods[i].from) - true_time(periods[i - 1].to);
      if (gap > (resizes ? kResizeGapMsMax : 1))
        site_.fail(fmt::format("the archive has a gap of {} ms", gap));
    }
  }

  // At the ends of periods, within them, and at hand-overs as one clock or another has seen them.
  void draw_cuts(const std::vector<Period>& periods, UnixMs until) {
    if (periods.empty()) return site_.fail("the archive covers nothing: " + clerk_.error());
    const std::size_t wanted = cuts_.size() + kCutsDrawn;
    for (int tries = 0; tries < 100 && cuts_.size() < wanted; ++tries) {
      const Period& period = rng_.pick(periods);
      UnixMs time = rng_.one_in(2) ? period.from : period.to;
      if (rng_.percent(70))
        time = named_time(rng_.between(following_.keep ? jump_at_ + kJumpNoticedMs : end_ - plan_.duration_ms,
                                       following_.keep ? until : end_));
      if (!hand_overs_.empty() && rng_.percent(70))
        time = named_time(rng_.pick(hand_overs_) +
                          (rng_.one_in(2) ? 0 : rng_.between(-slack_ms_, slack_ms_ / 4)));
      // Time 1 is no date: it stands for "from its first write".
      if (time <= 1 || time < period.from || time > period.to || true_time(time) > until) continue;
      CutBounds bounds = bounds_at(true_time(time));
      if (following_.keep)
        bounds = {bounds.has_before - kOtherClockSlackMs, bounds.lacks_after + kOtherClockSlackMs};
      cuts_.push_back({time_argument(time), bounds});
    }
  }

  Site& site_;
  const Plan& plan_;
  Ledger& ledger_;
  Bucket& bucket_;
  SimRng rng_;
  UnixMs slack_ms_;  // between an archive time and the true one
  bool kills_;       // the archiver is killed, and the bucket may fail
  bool strikes_;
  Tool archiver_;
  Tool clerk_;
  Visitors writers_;
  transfer::Request following_;
  UnixMs end_ = 0;               // of the faults
  UnixMs jump_at_ = kEndOfTime;  // of the archiver's clock
  bool is_kill_due_ = false;
  std::vector<UnixMs> hand_overs_;  // of folios, by the clock of the shard that they leave
  std::vector<Cut> cuts_;
};

}  // namespace

std::vector<Cut> drill_backups(Site& site, Ledger& ledger, Bucket& bucket, std::int64_t skew_ms) {
  return BackupDrill(site, ledger, bucket, skew_ms).run();
}

}  // namespace ringhold::sim
