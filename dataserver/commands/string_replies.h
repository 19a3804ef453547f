// Error replies for the results of strings.h.
#pragma once

#include "dataserver/commands/handler.h"
#include "dataserver/store/types/string/strings.h"

namespace ringhold {

// Replies with the error for `status`. Precondition: it is an error.
void reply_error(CommandContext& context, strings::Status status);

}  // namespace ringhold
