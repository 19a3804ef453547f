#include <doctest/doctest.h>

#include <random>

#include "common/acl/user.h"

namespace ringhold::acl {

namespace {

TEST_CASE("selector: what is plainly allowed is allowed, for every row") {
  const std::vector<std::string_view> words = {"a", "ab", "b", "c",     "d?", "e1", "old",
                                               "",  "1",  "2", "store", "by", "x*", "streams"};
  const User user = *User::from_caller_text("u ~old* resetkeys ~a* %R~b* %W~c* ~d[x]* ~e db=0 +@all -append");
  const Selector& selector = user.selectors().front();
  std::mt19937 random(1);
  std::size_t allowed = 0;
  for (const CommandRow& row : command_rows()) {
    for (int i = 0; i < 500 && !row.has(kInternal); ++i) {
      std::vector<std::string_view> args(1 + random() % 9);
      for (std::string_view& word : args) word = words[random() % words.size()];
      const Request request{row, args, i % 4 / 3};
      if (!row.arity_ok(args.size()) || !selector.allows_by_fast_path(request)) continue;
      ++allowed;
      REQUIRE_MESSAGE(!selector.check(request, row.id), std::string(row.name));
    }
  }
  CHECK(allowed > 1000);
}

}  // namespace

}  // namespace ringhold::acl
