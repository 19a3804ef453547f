// Backpressure pauses a connection while the shard cannot accept the connection's next command. This happens
// while a script runs, or while the disk, eviction, the log or a slot migration has to catch up. Each server
// has one instance.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "common/reactor/wait_report.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

// Returns true if a script is running, and the command cannot be executed until the script has ended.
inline bool waits_for_script(const LongWork& work, const CommandRow& row) {
  return work.is_busy() && row.is_for_shards() && !row.passes_scripts();
}

class Backpressure final : public ShardObserver {
 public:
  // `resume` is called to let all paused connections try again.
  Backpressure(LocalShard& shard, std::function<void()> resume) : shard_(shard), resume_(std::move(resume)) {}

  // Returns true if the command must wait. Once a script has run for too long, commands stop waiting for the
  // script, and are refused instead.
  bool must_wait(const CommandRow& row, Database database) {
    return record_if_waiting((waits_for_script(shard_.work(), row) && shard_.work().hold_up(database)) ||
                             (shard_.holds_writes() && row.is_write()) || shard_.stalls(row, database));
  }
  // Returns false if must_wait() is false for every command. This check is cheap, and needs no decoded
  // command.
  bool may_pause_commands() { return shard_.work().is_busy() || shard_.holds_writes() || shard_.may_stall(); }
  // Returns true if a write on the whole keyspace must wait because slots are being handed over.
  bool awaits_hand_over() { return record_if_waiting(shard_.placement().is_handing_over()); }

  // Resumes all sessions of a map whose keys are session ids, starting at the id `first`. The first sessions
  // may use up the shard's capacity again. The function therefore advances `first`, so that the other
  // sessions go first in the next call.
  template <typename Sessions>
  void resume_in_turn(const Sessions& sessions, std::uint64_t& first) {
    const auto resume = [this, &first](auto from, auto to) {
      for (; from != to; ++from) {
        if (!may_pause_commands()) first = from->first + 1;
        from->second->resume();
      }
    };
    const auto middle = sessions.lower_bound(first);
    resume(middle, sessions.end());
    resume(sessions.begin(), middle);
  }

  void on_capacity() override {
    const LongWork& work = shard_.work();
    if (!has_paused_connection_ || (work.is_busy() && !work.is_long()) || !shard_.has_caught_up()) return;
    has_paused_connection_ = false;
    resume();
  }
  void on_log_capacity() override { resume(); }
  void on_leader_changed() override { resume(); }

  // Reports why connections are paused. Other classes report the time spent waiting for scripts and for slot
  // hand-overs.
  void report_waits(WaitReport& waits) const {
    const std::string_view why = has_paused_connection_ ? shard_.why_stalled() : "";
    if (!why.empty())
      waits.add_ongoing(WaitName("back-pressure"), resume_count_, "connections are not read: {}", why);
  }

 private:
  void resume() {
    ++resume_count_;
    resume_();
  }
  // Returns `waits`. If it is true, also records that a connection is paused and must be resumed later.
  bool record_if_waiting(bool waits) {
    if (waits) has_paused_connection_ = true;
    return waits;
  }

  LocalShard& shard_;
  std::function<void()> resume_;
  // The number of times that the paused connections have been resumed. It tells one pause from the next.
  std::uint64_t resume_count_ = 0;
  bool has_paused_connection_ = false;
};

}  // namespace ringhold
