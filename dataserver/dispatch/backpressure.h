// Backpressure: makes a connection wait, with its command and all later ones, while the shard cannot take
// that command: a script runs, or the disk, eviction, the log or a migration has to catch up. One per server.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "common/reactor/wait_report.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// Whether a script has paused, and the command cannot pass it.
inline bool waits_for_script(const LongWork& work, const CommandRow& row) {
  return work.is_busy() && row.is_for_shards() && !row.passes_scripts();
}

class Backpressure final : public ShardObserver {
 public:
  // `resume` lets all connections try again.
  Backpressure(LocalShard& shard, std::function<void()> resume) : shard_(shard), resume_(std::move(resume)) {}

  // After a script has run for too long, commands wait no longer: they are refused.
  bool must_wait(const CommandRow& row, Database database) {
    return record((waits_for_script(shard_.work(), row) && shard_.work().hold_up(database)) ||
                  (shard_.holds_writes() && row.is_write()) || shard_.stalls(row, database));
  }
  // Whether must_wait() can be true for any command. A cheap check before a command is decoded.
  bool is_possible() { return shard_.work().is_busy() || shard_.holds_writes() || shard_.may_stall(); }
  // Whether a write on all keys must wait because slots are being handed over.
  bool awaits_hand_over() { return record(shard_.placement().is_handing_over()); }

  // Resumes the sessions in a map by id. The first ones may use up the capacity, so the next round begins
  // after them, at `first`.
  template <typename Sessions>
  void resume_in_turn(const Sessions& sessions, std::uint64_t& first) {
    const auto resume = [this, &first](auto from, auto to) {
      for (; from != to; ++from) {
        if (!is_possible()) first = from->first + 1;
        from->second->resume();
      }
    };
    const auto middle = sessions.lower_bound(first);
    resume(middle, sessions.end());
    resume(sessions.begin(), middle);
  }

  void on_capacity() override {
    const LongWork& work = shard_.work();
    if (!somebody_waits_ || (work.is_busy() && !work.is_long()) || !shard_.has_caught_up()) return;
    somebody_waits_ = false;
    resume();
  }
  void on_log_capacity() override { resume(); }
  void on_leader_changed() override { resume(); }

  // Scripts and fences are reported by their owners.
  void report_waits(WaitReport& waits) const {
    const std::string_view why = somebody_waits_ ? shard_.why_stalled() : "";
    if (!why.empty())
      waits.add_ongoing(WaitName("back-pressure"), resumes_, "connections are not read: {}", why);
  }

 private:
  void resume() {
    ++resumes_;
    resume_();
  }
  bool record(bool waits) {
    if (waits) somebody_waits_ = true;
    return waits;
  }

  LocalShard& shard_;
  std::function<void()> resume_;
  std::uint64_t resumes_ = 0;
  bool somebody_waits_ = false;
};

}  // namespace ringhold
