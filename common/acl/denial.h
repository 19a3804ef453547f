// Denial: why a user may not execute a command.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::acl {

struct Denial {
  // If several selectors refuse a command, the reason that comes last in this list is reported.
  enum class Reason : std::uint8_t { kNone, kDatabase, kCommand, kArguments, kKey, kSortPattern, kChannel };

  Reason reason = Reason::kNone;
  std::uint32_t position = 0;    // The index of the refused key or channel among the arguments.
  std::string_view object = {};  // The refused command name, key, channel or SORT option.

  explicit operator bool() const { return reason != Reason::kNone; }
  // Returns the reason as ACL LOG shows it.
  std::string_view reason_name() const;
  // Returns the message that Redis would give. It includes the key or channel only if `names_object` is true.
  std::string text(std::string_view user, bool names_object = false) const;
  // Returns text() preceded by its error code.
  std::string error(std::string_view user) const;
};

}  // namespace ringhold::acl
