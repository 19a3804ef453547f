#include "common/acl/denial.h"

#include <fmt/format.h>

namespace ringhold::acl {

std::string_view Denial::reason_name() const {
  if (reason == Reason::kDatabase) return "database";
  if (reason == Reason::kCommand) return "command";
  return reason == Reason::kChannel ? "channel" : "key";
}

std::string Denial::text(std::string_view user, bool names_object) const {
  switch (reason) {
    case Reason::kDatabase:
      return "No permissions to access database";
    case Reason::kCommand:
      return fmt::format("User {} has no permissions to run the '{}' command", user, object);
    case Reason::kArguments:
      return fmt::format("syntax error: the arguments of '{}' do not say which keys it uses", object);
    case Reason::kSortPattern:
      return fmt::format("{} option of SORT denied due to insufficient ACL permissions.", object);
    case Reason::kKey:
    case Reason::kChannel:
      if (!names_object) return fmt::format("No permissions to access a {}", reason_name());
      return fmt::format("User {} has no permissions to access the '{}' {}", user, object, reason_name());
    case Reason::kNone:
      break;
  }
  return {};
}

std::string Denial::error(std::string_view user) const {
  return (reason == Reason::kArguments || reason == Reason::kSortPattern ? "ERR " : "NOPERM ") + text(user);
}

}  // namespace ringhold::acl
