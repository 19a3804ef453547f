#include "common/session/shutdown_arguments.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

namespace ringhold {
namespace {

std::string why_not(std::vector<std::string_view> args) {
  args.insert(args.begin(), "shutdown");
  const Result<ShutdownOptions> checked = parse_shutdown(args);
  return checked ? "" : checked.error().message;
}

TEST_CASE("SHUTDOWN takes the words that Redis takes together") {
  CHECK(why_not({}).empty());
  CHECK(why_not({"NOSAVE", "now", "Force"}).empty());
  CHECK(why_not({"save", "nosave"}) == "ERR syntax error");
  CHECK(why_not({"soon"}) == "ERR syntax error");
  CHECK(why_not({"now", "abort"}) == "ERR syntax error");
  CHECK(why_not({"abort"}).empty());
}

}  // namespace
}  // namespace ringhold
