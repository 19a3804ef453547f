#include "dataserver/dispatch/refused_put_backs.h"

#include <algorithm>

#include "cluster/upstream/limits.h"
#include "common/base/text.h"
#include "common/command/put_back_script.h"

namespace ringhold {

namespace {

constexpr auto kPutBackRememberedFor = 3 * limits::kClosedPutBackPause;

constexpr std::string_view kElementIsMissing =
    "ERR the export lacks an element that was popped for a client that has gone: open the cluster, wait five "
    "seconds for the element to return to its key, and export again";

// An element that was moved is in its target list, so an export has it.
bool puts_back_popped_elements(const Call& call) {
  return call.row->id == CommandId::kCallScript && call.args.size() > kPutBackKeyCountAt &&
         call.args[kPutBackTextAt] == kPutBackScript && call.args[kPutBackKeyCountAt] == "1";
}

}  // namespace

std::string_view RefusedPutBacks::check(const Call& call, const ShardLoader& loader, MonoTime now) {
  if (now >= until_) databases_ = {};
  if (puts_back_popped_elements(call) && !loader.refusal(*call.row, call.database).empty()) {
    databases_.add(call.database);
    until_ = now + kPutBackRememberedFor;
  }
  if (call.row->id != CommandId::kLoadFinish) return {};
  // Only an export finishes a job that has changed nothing.
  const auto lacks_element = [&, run = parse_uint64(call.args[3])](const LoadJob& job) {
    return job.spec.run == run && job.phase == LoadPhase::kBegun && job.spec.databases.meets(databases_);
  };
  return std::ranges::any_of(loader.jobs(), lacks_element) ? kElementIsMissing : std::string_view();
}

}  // namespace ringhold
