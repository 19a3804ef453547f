#include "cluster/peer/server_identity.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

bool is_server_for(const std::string& host, const WelcomeMessage& server,
                   const Topology* topology = nullptr) {
  return check_server({host, 9443}, server, topology).ok();
}

TEST_CASE("server identity: a server is known by the address that it advertises") {
  WelcomeMessage server{.leadership = {3, "db-2:9443"}, .address = "db-1:9443"};
  SUBCASE("a replica") {}
  SUBCASE("a cache of the first release") {
    server = {.leadership = {0, "db-1:9443"}, .level = kOldestPeerLevel};
  }
  CHECK(is_server_for("db-1", server));
  CHECK_FALSE(is_server_for("db-2", server));
  CHECK_FALSE(is_server_for("10.0.0.1", server));
  CHECK_FALSE(check_server({"db-1", 9444}, server, nullptr).ok());
  CHECK(may_be_alias({"10.0.0.1", 9443}, server));
  CHECK(may_be_alias({"db-1.example.org", 9443}, server));
  CHECK_FALSE(may_be_alias({"db-10", 9443}, server));
}

TEST_CASE("server identity: a replica that tells no address is known by its shard") {
  Topology topology;
  topology.shards.resize(1);
  topology.shards[0].id = {1, 1};
  topology.shards[0].replicas = {{"db-1", 9443}, {"10.0.0.1", 9443}};
  WelcomeMessage server{.version = topology.version, .leadership = {3, "", {1, 1}}, .level = 14};
  // Such a release would have sent a host name.
  CHECK_FALSE(is_server_for("db-1", server, &topology));
  CHECK(is_server_for("10.0.0.1", server, &topology));
  server.leadership.shard = {2, 2};
  CHECK_FALSE(is_server_for("10.0.0.1", server, &topology));
  ++topology.version.generation;  // the server has yet to learn that it is listed here
  CHECK(is_server_for("10.0.0.1", server, &topology));
}

}  // namespace
}  // namespace ringhold
