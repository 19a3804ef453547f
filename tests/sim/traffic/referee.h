// Referee judges what clients go through: errors, and how many commits they wait for their replies.
//
//   calm       nothing is wrong. Slow disks, delay, edits, snapshots and large values are no faults. No
//   client
//              gets an error or loses its connection, and each is answered within a number of commits
//   sheltered  one server at a time fails. No client of a proxy gets an error
//   otherwise  a client may get CLUSTERDOWN or UNCERTAIN, and no other error
//
// Owned by the scenario, which tells it about faults, commits and changes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/check/commit_clock.h"

namespace ringhold::sim {

// Commands that a client has sent without waiting in between.
struct Errand {
  std::string client;
  std::string what;
  MonoTime sent{};         // the last byte
  bool is_direct = false;  // at a data server
  // How often it may have to wait for its own earlier commands: for a limit of the session, or at a command
  // that is known to wait.
  std::size_t barriers = 0;
  std::size_t bytes = 0;          // of large values, in both directions
  std::size_t bytes_settled = 0;  // set by Referee::begin
};

class Referee {
 public:
  struct Rules {
    bool is_sheltered = false;
    std::size_t window_bytes = 0;  // what a link carries in a round trip
    std::function<void(const std::string&)> complain;
  };
  struct Stats {
    std::size_t errands = 0;
    std::size_t timed = 0;
    std::size_t errors = 0;
    std::size_t plain_commits_max = 0;  // of those without barriers, large values and changes
  };

  // `clock` outlives it. It begins with faults.
  Referee(const CommitClock& clock, Rules rules) : clock_(clock), rules_(std::move(rules)) {}

  // What is sent from `time` on meets no fault.
  void set_calm_from(MonoTime time) { calm_from_ = time; }
  // The topology or a leader has changed.
  void record_change(MonoTime now) { changes_.push_back(now); }

  // Each errand that begins ends by one of the next three.
  void begin(Errand& errand);
  void answered(const Errand& errand, MonoTime now);
  // `why`: the error reply; empty if the connection was lost.
  void failed(const Errand& errand, const std::string& why);
  // Nothing is promised about it.
  void excuse(const Errand& errand) { bytes_settled_ += errand.bytes; }

  void complain(const std::string& what) const { rules_.complain(what); }
  const Stats& stats() const { return stats_; }

 private:
  const CommitClock& clock_;
  Rules rules_;
  MonoTime calm_from_ = MonoTime::max();
  std::vector<MonoTime> changes_;
  std::size_t bytes_begun_ = 0;
  std::size_t bytes_settled_ = 0;
  Stats stats_;
};

}  // namespace ringhold::sim
