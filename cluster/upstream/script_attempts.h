// ScriptAttempts: what has happened to a script at the leaders that it was sent to, and whether the next one
// gets it. A script that stalls or crashes a leader would otherwise do so to each replica in turn.
//
// Nobody reports why a leader was lost, and most scripts that are under way then have nothing to do with it.
// So a script is held back on one of two signs: it was still unanswered when its leader said that it was busy
// with a script, or it was at limits::kScriptLeadersMax leaders when they were lost. Leaders are told apart
// by their terms: a connection that breaks and is made again loses none, and a cache has no next one.
//
// Part of an UpstreamRequest. Pure.
#pragma once

#include <cstdint>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

class ScriptAttempts {
 public:
  void on_sent(std::uint64_t term) {
    if (std::exchange(term_, term) != term && std::exchange(was_lost_, false)) ++leaders_lost_;
  }
  // Its leader is busy with a script, and has had this one for limits::kScriptLongAfter.
  void on_long() { was_long_ = true; }
  // Its connection has ended without a reply.
  void on_lost() { was_lost_ = true; }

  // Why the leader of `term` must not get it; null: it may.
  const char* why_held_back(std::uint64_t term) const {
    if (term == term_) return nullptr;
    if (was_long_) return "its leader was lost while it was busy with a long script";
    if (was_lost_ && leaders_lost_ + 1 >= limits::kScriptLeadersMax)
      return "one leader after another was lost while it had the script";
    return nullptr;
  }

 private:
  std::uint64_t term_ = 0;  // of the leader that it was last sent to
  int leaders_lost_ = 0;    // before that one
  bool was_long_ = false;
  bool was_lost_ = false;  // in term_
};

}  // namespace ringhold
