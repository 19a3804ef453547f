#include "common/session/access.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

Access access_of(Role role, CommandId id) {
  ClientState client;
  client.role = role;
  return check_access(client, command_row(id));
}

TEST_CASE("access: a client without a role may only use the commands that need no authentication") {
  CHECK(access_of(Role::kNone, CommandId::kAuth) == Access::kAllowed);
  CHECK(access_of(Role::kNone, CommandId::kHello) == Access::kAllowed);
  CHECK(access_of(Role::kNone, CommandId::kGet) == Access::kNotAuthenticated);
  CHECK(access_of(Role::kNone, CommandId::kShutdown) == Access::kNotAuthenticated);
}

TEST_CASE("access: a command needs its row's role or a higher one") {
  CHECK(access_of(Role::kClient, CommandId::kGet) == Access::kAllowed);
  CHECK(access_of(Role::kClient, CommandId::kShutdown) == Access::kNotPermitted);
  CHECK(access_of(Role::kAdmin, CommandId::kGet) == Access::kAllowed);
  CHECK(access_of(Role::kAdmin, CommandId::kShutdown) == Access::kAllowed);
}

TEST_CASE("access: a row that names no role still needs authentication") {
  CommandRow row = command_row(CommandId::kGet);
  row.role = Role::kNone;
  CHECK(check_access(ClientState(), row) == Access::kNotAuthenticated);
}

}  // namespace
}  // namespace ringhold
