#include "common/acl/user_set.h"

#include <doctest/doctest.h>

#include "common/acl/users_file.h"

namespace ringhold::acl {
namespace {

const std::string kRevocation = "revoke sha256:" + std::string(64, 'a') + "\n";

UserSet file_of(const std::string& text) {
  return parse_users_file(text).value();
}

std::string mistake_in(const std::string& text) {
  const Result<UserSet> set = parse_users_file(text);
  return set ? "" : set.error().message;
}

TEST_CASE("users: the stored form of level 10 stays readable") {
  const UserSet set = UserSet::decode(
      "change 9\nrevision 4\n"
      "0 0 user default off sanitize-payload resetchannels -@all\n"
      "7 1 user shop on cert sanitize-payload ~shop:* resetchannels db=0,3 -@all +get\n"
      "deleted old\nrequest 81723\n" +
      kRevocation);
  CHECK_FALSE(set.is_partial);
  CHECK(set.change == 9);
  CHECK(set.revision == 4);
  CHECK(set.deleted == std::vector<std::string>{"old"});
  CHECK(set.requests == std::vector<std::uint64_t>{81723});
  CHECK(set.revoked.size() == 1);
  const UserSet::Entry* shop = set.find("shop");
  REQUIRE(shop != nullptr);
  CHECK(shop->created == 7);
  CHECK(shop->is_edited);
  CHECK(shop->user->may_read("shop:1", 3));
  CHECK_FALSE(shop->user->may_read("shop:1", 1));
  CHECK_FALSE(shop->user->may_read("other", 0));
}

TEST_CASE("users: one with a rule of a later release is off") {
  const UserSet set = UserSet::decode("change 1\n0 0 user default on nopass ~* +@all weekday=monday\n");
  CHECK(set.is_partial);
  CHECK_FALSE(set.find("default")->user->is_on());
  CHECK_FALSE(set.find("default")->user->may_read("k", 0));
}

TEST_CASE("users file: a mistake is named with its line, and never with a password") {
  CHECK(mistake_in("\nuser a +gett").starts_with("line 2: '+gett': Unknown command"));
  CHECK(mistake_in("user a\nuser a") == "line 2: Duplicate user 'a'");
  CHECK(mistake_in("user a >two words") == "line 1: rule 2: Syntax error");
  CHECK(mistake_in("user a on # why") == "line 1: a comment needs a line of its own");
  CHECK(mistake_in("user a (+get") == "line 1: '(+get': the selector has no closing parenthesis");
  CHECK(mistake_in("user a on cert").starts_with("user 'a' has the rule cert"));
  std::string many;
  for (int i = 0; i < 3000; ++i) many += "user u" + std::to_string(i) + " >secret\n";
  CHECK(mistake_in(many).ends_with("limited to 256 KB"));
}

TEST_CASE("users file: it undoes neither a command nor a revocation") {
  const UserSet basis = file_of("user default off\nuser a on\n");
  const UserSet edited = file_of("user default off\nuser a on\nuser b on\n");
  UserSet running = basis;
  CHECK(why_file_refused(running, edited, &basis).empty());
  CHECK(why_file_refused(running, file_of(""), &basis).starts_with("it has no line for the user 'default'"));
  REQUIRE(running.delete_user("a").value());
  CHECK(why_file_refused(running, edited, &basis)
            .starts_with("it would undo what was changed elsewhere in user 'a'"));
  CHECK(why_file_refused(running, edited, nullptr).empty());
  running.revoked = file_of(kRevocation).revoked;
  CHECK(why_file_refused(running, edited, nullptr).starts_with("it would undo a revocation"));
}

TEST_CASE("users file: only a higher revision changes users") {
  const UserSet running = file_of("# revision 5\nuser a on\n");
  const auto verdict = [&running](const std::string& revision) {
    return why_file_refused(running, file_of("# revision " + revision + "\nuser a off\n"), &running);
  };
  CHECK(verdict("4").starts_with("it has revision 4"));
  CHECK(verdict("5").ends_with("give it revision 6"));
  CHECK(verdict("6").empty());
}

}  // namespace
}  // namespace ringhold::acl
