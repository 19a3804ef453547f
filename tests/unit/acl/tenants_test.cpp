#include <doctest/doctest.h>

#include "common/acl/users_file.h"

namespace ringhold::acl {

namespace {

// As a cluster applies it.
UserSet after_file(UserSet running, std::string_view text) {
  const Result<UserSet> file = parse_users_file(text);
  REQUIRE(file.ok());
  ++running.change;
  replace_by_file(running, *file);
  running.tenants.assign(running.change);
  const UserSet decoded = UserSet::decode(running.encode());
  CHECK((!decoded.is_partial && decoded.tenants == running.tenants));
  return running;
}

TEST_CASE("tenants: no file takes a database away, or empties one") {
  const UserSet first = after_file({}, "tenant shop databases=0,3\n");
  const UserSet second = after_file(first, "tenant blog\n");
  CHECK(second.tenants.find("shop")->is_removed);
  CHECK(format_users_file(second, 0).find("shop") == std::string::npos);
  const UserSet third = after_file(second, "tenant shop\ntenant blog\n");
  CHECK(third.tenants.find("shop")->databases == first.tenants.find("shop")->databases);
  CHECK(third.tenants.find("shop")->id == first.tenants.find("shop")->id);
  CHECK_FALSE(third.tenants.cleared_since(first.tenants).any());
}

TEST_CASE("tenants: a database is emptied when it loses its owner") {
  const UserSet first = after_file({}, "tenant shop\n");
  UserSet next = after_file(first, "");
  CHECK(*next.drop_tenant("shop"));
  next = after_file(next, "tenant shop\n");
  CHECK(next.tenants.cleared_since(first.tenants) == first.tenants.find("shop")->all_databases());
  CHECK(after_file({}, "tenant blog\n").tenants.cleared_since(first.tenants).any());
  CHECK(TenantTable().cleared_since(first.tenants).any());
  CHECK_FALSE(after_file({.change = 7}, "tenant shop\n").tenants.cleared_since(first.tenants).any());
  CHECK(next.tenants.find("shop")->id != first.tenants.find("shop")->id);
  CHECK(next.tenants.find("shop")->home().number == 18);
}

TEST_CASE("tenants: an older file does not undo a command") {
  const UserSet file = *parse_users_file("tenant shop eviction=allkeys-lru\n");
  UserSet running = after_file({}, format_users_file(file, 0));
  SUBCASE("a setting") {
    CHECK(running.set_tenant("shop", words_of("eviction=noeviction")).ok());
  }
  SUBCASE("a removal") {
    CHECK(*running.remove_tenant("shop"));
  }
  CHECK(why_file_refused(running, file, &file).find("tenant 'shop'") != std::string::npos);
}

TEST_CASE("tenants: mistakes are named") {
  const std::pair<const char*, const char*> mistakes[] = {{"\ntenant a memory=lots", "line 2: 'memory=lots'"},
                                                          {"tenant a databases=0,16", "0 to 15"},
                                                          {"tenant a rate", "rate="},
                                                          {"tenant a eviction=lru", "allkeys-lru"},
                                                          {"tenant a rate=-1", "whole number"},
                                                          {"tenant a/b", "name"},
                                                          {"tenant a\ntenant a", "Duplicate"},
                                                          {"user u tenant=", "name"},
                                                          {"user u tenant=a", "not defined"}};
  for (const auto& mistake : mistakes) {
    const Result<UserSet> file = parse_users_file(mistake.first);
    REQUIRE_FALSE(file.ok());
    CHECK_MESSAGE(file.error().message.find(mistake.second) != std::string::npos, file.error().message);
  }
}

TEST_CASE("tenants: a setting of a later release takes no database away") {
  const UserSet set = UserSet::decode("tenant shop 7 0 0 17 memory=1kb colour=red\nchange 1\n");
  CHECK(set.is_partial);
  CHECK(set.tenants.id_of(Database{17}) == 7);
}

}  // namespace

}  // namespace ringhold::acl
