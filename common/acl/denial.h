// Denial: why a user may not execute a command.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold::acl {

struct Denial {
  // Where several selectors refuse a command, the one that came furthest in this order gives the reason.
  enum class Reason : std::uint8_t { kNone, kDatabase, kCommand, kArguments, kKey, kSortPattern, kChannel };

  Reason reason = Reason::kNone;
  std::uint32_t position = 0;    // of the key or channel among the arguments
  std::string_view object = {};  // the command's name, the key, the channel, or the option of SORT

  explicit operator bool() const { return reason != Reason::kNone; }
  // The reason as ACL LOG names it.
  std::string_view reason_name() const;
  // A sentence in Redis's words. Only one that `names_object` has the key or the channel.
  std::string text(std::string_view user, bool names_object = false) const;
  // The same with its error code.
  std::string error(std::string_view user) const;
};

}  // namespace ringhold::acl
