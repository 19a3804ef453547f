#include "common/reactor/redis_url.h"

#include <doctest/doctest.h>

namespace ringhold {

TEST_CASE("a URL gives the host, the database, the user and the password") {
  const Result<RedisUrl> url = parse_redis_url("rediss://ann:p%40ss/w@rd@[::1]/3");
  REQUIRE(url.ok());
  CHECK(url->text == "rediss://[::1]/3");
  CHECK(url->with_tls);
  CHECK(url->addresses == std::vector<Address>{{"::1", 6379}});
  CHECK(url->database == 3);
  CHECK(url->user == "ann");
  CHECK(url->password == "p@ss/w@rd");
  CHECK(parse_redis_url("redis://s%3Acret@old")->password == "s:cret");
  CHECK(parse_redis_url("redis://secret@old")->user.empty());
  CHECK(!parse_redis_url("redis://@old")->password);
  CHECK(!parse_redis_url("redis://old/")->database);
}

TEST_CASE("a URL names sentinels and their master") {
  const Result<RedisUrl> url = parse_redis_url("redis+sentinel://a,b:5000/shop/2");
  REQUIRE(url.ok());
  CHECK(url->addresses == std::vector<Address>{{"a", 26379}, {"b", 5000}});
  CHECK(url->sentinel_name == "shop");
  CHECK(url->database == 2);
}

TEST_CASE("a wrong URL is refused without its password") {
  for (const char* text : {"redis://", "redis://:secret", "redis://:secret@", "redis://:secret%2@old",
                           "redis://:secret@a,b", "redis://old?password=secret", "redis://:secret@old/x",
                           "redis://:secret@old:0", "redis+sentinel://:secret@old", "http://:secret@old"}) {
    CAPTURE(text);
    const Result<RedisUrl> url = parse_redis_url(text);
    REQUIRE(!url.ok());
    CHECK(url.error().message.find("secret") == std::string::npos);
  }
  CHECK(!is_redis_url("redis.rdb"));
}

TEST_CASE("the URL of a Ringhold server may leave out the host or the port, and cannot name sentinels") {
  const Address defaults{"usual", 9443};
  const auto address_in = [&](const char* text) { return parse_server_url(text, defaults)->addresses.at(0); };
  CHECK(address_in("rediss://") == defaults);
  CHECK(address_in("rediss://secret@/3") == defaults);
  CHECK(address_in("redis://DB") == Address{"db", 9443});
  CHECK(address_in("valkeys://:7") == Address{"usual", 7});
  CHECK(address_in("rediss://[::1]:7/") == Address{"::1", 7});
  CHECK(!parse_server_url("rediss://:@db", defaults)->password);
  for (const char* text :
       {"redis+sentinel://a/shop", "rediss://a,b", "rediss://a:0", "rediss://a/4294967295"}) {
    CAPTURE(text);
    CHECK(!parse_server_url(text, defaults).ok());
  }
}

}  // namespace ringhold
