// Determines whether a transaction or a script may publish a Pub/Sub message.
#pragma once

#include "cluster/upstream/request.h"

namespace ringhold {

class ScriptTexts;

// A script is assumed to publish if its text or one of its arguments contains the word "publish". The same is
// assumed if its text is unknown to this process, which is always the case for a function. `scripts` may be
// null.
bool may_publish(const UpstreamRequest& request, ScriptTexts* scripts);

}  // namespace ringhold
