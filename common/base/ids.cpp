#include "common/base/ids.h"

#include "common/base/text.h"

namespace ringhold {

std::string Id128::hex() const {
  return hex_of_bytes(bytes);
}

const char* role_name(Role role) {
  switch (role) {
    case Role::kNone:
      return "none";
    case Role::kClient:
      return "client";
    case Role::kAdmin:
      return "admin";
    case Role::kNode:
      return "node";
  }
  return "none";
}

}  // namespace ringhold
