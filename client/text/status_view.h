// Formats the reply to CLUSTER STATUS for `ringhold status`.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::client {

struct StatusStyle {
  bool colours = false;
  bool unicode = false;  // If true, bars use block characters instead of '#'.
  int columns = 0;       // The available width, or 0 for no limit.
};

// `document` is the JSON text of CLUSTER STATUS. Missing fields are shown as "-". The result ends with a
// newline.
Result<std::string> render_status(std::string_view document, const StatusStyle& style);

}  // namespace ringhold::client
