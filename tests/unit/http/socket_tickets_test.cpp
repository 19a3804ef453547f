#include "common/http/socket_tickets.h"

#include <doctest/doctest.h>

#include "common/base/limits.h"
#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

TEST_CASE("socket tickets: a ticket works once, for a short time, and with its certificate") {
  FakeWorld fake;
  SocketTickets tickets;
  const std::string ticket = tickets.issue({"key", "Basic x"}, fake.rng, {});
  CHECK(SocketTickets::has_password(ticket));
  CHECK_FALSE(tickets.redeem(ticket, "other key", {}));
  CHECK(tickets.redeem(ticket, "key", {}) == "Basic x");
  CHECK_FALSE(tickets.redeem(ticket, "key", {}));
  const std::string late = tickets.issue({"key", ""}, fake.rng, {});
  CHECK_FALSE(SocketTickets::has_password(late));
  CHECK_FALSE(tickets.redeem(late, "key", MonoTime() + limits::kSocketTicketLifetime));
}

TEST_CASE("socket tickets: their number is bounded, and one login pushes out only its own") {
  FakeWorld fake;
  SocketTickets tickets;
  const auto issue = [&](const std::string& user) { return tickets.issue({"", user}, fake.rng, {}); };
  const std::string quiet = issue("quiet");
  const std::string busy = issue("busy");
  for (std::size_t i = 0; i < limits::kSocketTicketsMax; ++i) issue("busy");
  CHECK(tickets.redeem(quiet, "", {}) == "quiet");
  CHECK_FALSE(tickets.redeem(busy, "", {}));
  const std::string oldest = issue("quiet");
  for (std::size_t i = 0; i < limits::kSocketTicketsMax; ++i) issue(std::to_string(i));
  CHECK_FALSE(tickets.redeem(oldest, "", {}));
}

}  // namespace
}  // namespace ringhold
