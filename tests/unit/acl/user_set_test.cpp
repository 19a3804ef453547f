#include "common/acl/user_set.h"

#include <doctest/doctest.h>

#include "common/acl/limits.h"
#include "common/acl/users_file.h"
#include "common/base/sha256.h"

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

std::string users_with_passwords(int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "user u" + std::to_string(i) + " on >secret ~app:* &* +@all\n";
  return text;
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

TEST_CASE("users: a change parses only the users that differ") {
  UserSet before = file_of(users_with_passwords(20));
  before.change = 1;
  UserSet next = before;
  const std::string_view off[] = {"off"};
  REQUIRE(next.set_user("u12", off));
  REQUIRE(next.set_user("u13", {}));
  REQUIRE(next.set_user("u14b", off));
  REQUIRE(next.delete_user("u15"));
  const UserSet arrived = UserSet::decode(next.encode(), &before);
  CHECK(arrived.encode() == next.encode());
  CHECK_FALSE(arrived.find("u12")->user->is_on());
  for (const auto& [name, entry] : arrived.users) {
    const UserSet::Entry* old = before.find(name);
    CHECK((old != nullptr && old->user == entry.user) == (name != "u12" && name != "u14b"));
  }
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
  CHECK(mistake_in("escaped user a ~\\x4").starts_with("line 1: in an escaped line, a backslash"));
  CHECK(mistake_in("escaped user a\\x0ab").starts_with("line 1: Usernames can't contain"));
  CHECK(mistake_in(users_with_passwords(10'000)).starts_with("all users together are limited to 256 KB"));
}

TEST_CASE("users: when they have filled their space, rights can only be taken away") {
  const UserSet full = file_of(users_with_passwords(2400));
  const auto fits = [&full](std::string_view name, std::string_view rules) {
    UserSet next = full;
    REQUIRE(next.set_user(name, words_of(rules)).ok());
    return next.check_change_from(full).ok();
  };
  CHECK_FALSE(fits("new", "on"));
  for (const std::string_view rules :
       {"~other:*", "resetkeys ~ap* ~app:1:*", "(+get ~*)", ">another", "-flushall ~more"})
    CHECK_MESSAGE(!fits("u1", rules), rules);
  for (const std::string_view rules :
       {"off", "-@dangerous -keys", "db=0,1", "resetkeys %R~app:eu:* ~app:1", "resetchannels &a &b",
        "resetpass >another", "-@all +get +set +select|1", "-hotkeys"})
    CHECK_MESSAGE(fits("u1", rules), rules);
  CHECK(fits("default", "off"));
  CHECK(fits("default", ">password"));
  CHECK(file_of(users_with_passwords(2401)).check_change_from(full).error().message.ends_with("256 KB"));

  UserSet revoking = full;
  for (std::size_t i = 0; i < limits::kRevocationsMax; ++i)
    revoking.revoked.insert("sha256:" + sha256_hex(std::to_string(i)));
  CHECK(revoking.check_change_from(full).ok());
  CHECK(revoking.encode().size() <= limits::kEncodedUsersBytesMax);
}

TEST_CASE("users: a rule for a command that only others have is kept, in a form that older releases take") {
  const UserSet set = file_of("user a +@all -HOTKEYS +hotkeys|get -@array (+json.get -cluster|slot-stats)\n");
  const User& user = *set.find("a")->user;
  CHECK(user.text().ends_with(
      "+@all -hotkeys +hotkeys|get -@array (resetchannels -@all +json.get -cluster|slot-stats)"));
  CHECK(user.caller_text().starts_with("a resetchannels +@all +metrics|-hotkeys +metrics|+hotkeys/get"));
  CHECK(user.caller_text().find("+metrics|+json.get") != std::string::npos);
  CHECK(UserSet::decode(set.encode()).find("a")->user->text() == user.text());
  // As a release that has gained the command reads it, and one that has never heard of the name.
  const UserSet later = UserSet::decode("change 1\n0 0 user a ~* +@all +metrics|-get +metrics|-unheard\n");
  const std::string_view get[] = {"get", "key"};
  CHECK(later.find("a")->user->check({command_row(CommandId::kGet), get}));
  CHECK(later.find("a")->user->text().ends_with("+@all -get +metrics|-unheard"));
  for (const std::string typo : {"-hotkey", "-@arrays", "-cluster|slotstats", "-jsno.get", "-config|gett"})
    CHECK_MESSAGE(mistake_in("user a " + typo).find("Unknown command or category") != std::string::npos,
                  typo);
}

TEST_CASE("users: the time of the first change that a process has missed") {
  constexpr UnixMs kStart = 1'700'000'000'000;
  UserSet set;
  for (UnixMs i = 1; i <= 200; ++i)
    set.record_request(UINT64_MAX - static_cast<std::uint64_t>(i), kStart + i);
  set = UserSet::decode(set.encode());
  CHECK(set.time_of_change_after(200) == std::nullopt);
  CHECK(set.time_of_change_after(197) == kStart + 198);
  CHECK(set.time_of_change_after(0) == kStart + 73);
  // An older release records no time.
  ++set.change;
  set.requests.push_back(UINT64_MAX);
  CHECK(set.time_of_change_after(200) == std::nullopt);
  CHECK(set.time_of_change_after(199) == kStart + 200);
}

TEST_CASE("users file: it undoes neither a command nor a revocation") {
  const UserSet basis = file_of("user default off\nuser a on\n");
  const UserSet edited = file_of("user default off\nuser a on\nuser b on\n");
  UserSet running = basis;
  CHECK(why_file_refused(running, edited, &basis).empty());
  CHECK(why_file_refused(running, file_of(""), &basis).starts_with("it has no line for the user 'default'"));
  CHECK(!why_file_refused(running, file_of(""), nullptr).empty());
  REQUIRE(running.delete_user("a").value());
  CHECK(why_file_refused(running, edited, &basis)
            .starts_with("it would undo what was changed elsewhere in user 'a'"));
  CHECK(why_file_refused(running, edited, nullptr).empty());
  running.revoked = file_of(kRevocation).revoked;
  CHECK(why_file_refused(running, edited, nullptr).starts_with("it would undo a revocation"));
}

TEST_CASE("users: the names of users that are gone stay retired") {
  const auto is_known = [](std::string_view name) { return name == "shop"; };
  UserSet set = file_of("user default off\nuser shop on\nuser billing on cert\nuser ops on cert\n");
  const auto change = [&](const auto& edit) {
    UserSet next = set;
    edit(next);
    next.retire_names_of(set, is_known);
    set = UserSet::decode(next.encode());
    REQUIRE(!set.is_partial);
  };
  change([](UserSet& next) { REQUIRE(next.delete_user("shop").value()); });
  change([](UserSet& next) { replace_by_file(next, file_of("user default off\nuser ops on\n")); });
  CHECK(!set.has_edits());
  CHECK(set.retired == std::vector<std::string>{"shop", "billing"});
  CHECK(set.retired_certificates == std::vector<std::string>{"billing", "ops"});
  CHECK(file_of(format_users_file(set, 0)).retired_certificates == set.retired_certificates);

  SUBCASE("until they are defined again") {
    change([](UserSet& next) {
      replace_by_file(next, file_of("user default off\nuser shop\nuser ops cert\n"));
    });
    CHECK(set.retired == std::vector<std::string>{"billing"});
    CHECK(set.retired_certificates == std::vector<std::string>{"billing"});
  }
  SUBCASE("however many other users come and go") {
    change([](UserSet& next) {
      for (int i = 0; i < 1000; ++i)
        REQUIRE(next.delete_user(std::string(200, 'x') + std::to_string(i)).ok());
    });
    CHECK(set.encode().size() < limits::kRetiredNamesBytesMax + 1000);
    CHECK(set.is_retired("shop"));
    CHECK(!set.is_retired("billing"));
    CHECK(set.is_retired_certificate("billing"));
  }
}

TEST_CASE("users file: a start gives nothing back that was taken away") {
  const std::string text = "# revision 2\nuser default off\nuser a on ~*\nuser b on\nuser c on >old\n";
  UserSet kept = file_of(text);
  CHECK(!users_at_start(kept, file_of("")));
  CHECK(!users_at_start(kept, file_of("# revision 1\nuser default off\n")));
  const std::string_view rotate[] = {"resetpass", ">new"};
  const std::string_view widen[] = {"+get"};
  REQUIRE((kept.set_user("c", rotate) && kept.set_user("a", widen) && kept.set_user("d", {}) &&
           kept.delete_user("b")));
  const UserSet started = *users_at_start(kept, file_of(text + "user e on\n"));
  CHECK(describe_difference(started, kept) == "user 'a', user 'd', user 'e'");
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
