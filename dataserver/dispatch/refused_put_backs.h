// RefusedPutBacks keeps an export from finishing without an element that is on its way back to its key.
//
// A closed database refuses the script that puts popped elements back, and its sender repeats that script every
// limits::kClosedPutBackPause. Meanwhile the leader refuses to record that the export has finished. This state
// is not replicated, because a new leader gets the next repetition.
//
// Owned by the Dispatcher.
#pragma once

#include <string_view>

#include "common/reactor/clock.h"
#include "dataserver/load/shard_loader.h"
#include "dataserver/shard/call.h"

namespace ringhold {

class RefusedPutBacks {
 public:
  // Must see each command while `loader` restricts commands. Returns the error with which the command is
  // refused, or an empty string.
  std::string_view check(const Call& call, const ShardLoader& loader, MonoTime now);

 private:
  DatabaseSet databases_;  // The databases that have refused a put-back. Valid before `until_`.
  MonoTime until_{};
};

}  // namespace ringhold
