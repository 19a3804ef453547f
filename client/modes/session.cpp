#include "client/modes/session.h"

#include <fmt/format.h>

#include "common/base/standard_streams.h"

namespace ringhold::client {

int report(const Error& why) {
  write_stderr(fmt::format("ringhold: {}\n", why.message));
  return kExitFailed;
}

}  // namespace ringhold::client
