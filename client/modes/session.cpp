#include "client/modes/session.h"

#include <fmt/format.h>

#include <cstdio>

namespace ringhold::client {

int report(const Error& why) {
  fmt::print(stderr, "ringhold: {}\n", why.message);
  return kExitFailed;
}

}  // namespace ringhold::client
