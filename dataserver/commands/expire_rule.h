// ExpireRule: the options NX, XX, GT and LT, under which a key or a field takes a new deadline.
#pragma once

#include <string_view>

#include "common/base/text.h"
#include "dataserver/store/entry.h"

namespace ringhold {

struct ExpireRule {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  // Null if the word is none of the four.
  bool* flag_of(std::string_view word) {
    return equals_ignore_case(word, "nx")   ? &nx
           : equals_ignore_case(word, "xx") ? &xx
           : equals_ignore_case(word, "gt") ? &gt
           : equals_ignore_case(word, "lt") ? &lt
                                            : nullptr;
  }
  bool any() const { return nx || xx || gt || lt; }

  bool allows(UnixMs old_deadline, UnixMs deadline) const {
    const bool never = old_deadline == kNoDeadline;
    if (nx && !never) return false;
    if (xx && never) return false;
    if (gt && (never || deadline <= old_deadline)) return false;
    return !lt || never || deadline < old_deadline;
  }
};

}  // namespace ringhold
