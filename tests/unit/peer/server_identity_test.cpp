#include "cluster/peer/server_identity.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

bool is_server_for(const std::string& host, const WelcomeMessage& server) {
  return check_server({host, 9443}, server).ok();
}

TEST_CASE("server identity: a server is known by the address that it advertises") {
  const WelcomeMessage server{.leadership = {3, "db-2:9443"}, .address = "db-1:9443"};
  CHECK(is_server_for("db-1", server));
  CHECK_FALSE(is_server_for("db-2", server));
  CHECK_FALSE(is_server_for("10.0.0.1", server));
  CHECK_FALSE(check_server({"db-1", 9444}, server).ok());
  CHECK(may_be_alias({"10.0.0.1", 9443}, server));
  CHECK(may_be_alias({"db-1.example.org", 9443}, server));
  CHECK_FALSE(may_be_alias({"db-10", 9443}, server));
}

}  // namespace
}  // namespace ringhold
