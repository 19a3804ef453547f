// admit(): decides what becomes of a command that this server may answer: it leads, or may read as a
// follower, and it serves the keys. The same rules apply to direct clients and to those of proxies.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "dataserver/shard/call.h"

namespace ringhold {

inline constexpr std::string_view kNoStamps =
    "ERR this shard is not durable, so it cannot deduplicate commands: send the command without a stamp";

inline constexpr std::string_view kTooManyWords =
    "ERR not all replicas of this shard accept so many words yet: upgrade the others first";

enum class Action : std::uint8_t {
  kRun,        // execute it now
  kRunScript,  // execute it now, in slices
  kLog,        // submit it to the log
  kWait,       // hold it until an element, a message or a replica's acknowledgement arrives
  kRefuse,
};

struct Verdict {
  Action action = Action::kRun;
  std::string error;  // for kRefuse
};

// The shard's state, as far as it concerns one command.
struct AdmissionFacts {
  bool is_busy = false;       // a script has been running for too long, and the command cannot pass it
  bool deduplicates = false;  // see LocalShard
  bool needs_log = false;     // likewise; the facts below matter only if this is true
  ReleaseLevel level = kOwnLevel;
  bool has_room = true;  // in memory; or it needs none, because it was executed before
};

// Whether a replica of that level could not decode the command from the log.
inline bool has_too_many_words(const Call& call, ReleaseLevel level) {
  constexpr std::size_t kWordsOfWakeup = 2;  // in front of a command that has waited
  return level < kLevelOfBounds &&
         call.args.size() + (call.row->has(kBlocking) ? kWordsOfWakeup : 0) > limits::kArgumentsMax;
}

// A pure function. Precondition: `call.encoded` is set if the command needs the log.
Verdict admit(const Call& call, const AdmissionFacts& facts);

}  // namespace ringhold
