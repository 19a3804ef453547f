// may_publish(): tells whether a transaction or a script may send a message.
#pragma once

#include "cluster/upstream/request.h"

namespace ringhold {

class ScriptTexts;

// A script may if its text or one of its arguments has the word "publish", or if its text is unknown here, as
// that of a function is. `scripts` may be null.
bool may_publish(const UpstreamRequest& request, ScriptTexts* scripts);

}  // namespace ringhold
