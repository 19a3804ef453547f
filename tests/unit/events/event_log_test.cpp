#include "cluster/events/event_log.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

#include "cluster/events/event_codec.h"
#include "cluster/events/limits.h"
#include "cluster/events/server_watch.h"
#include "tests/unit/events/event_fixture.h"

namespace ringhold::events {
namespace {

TEST_CASE("events: frequent repeats are counted, until there is a pause or another host") {
  EventWorld w;
  EventLog log(w.world());
  for (int i = 0; i < 1000; ++i) {
    w.pass(1000);
    log.record(flush_by("app"));
  }
  REQUIRE(events_in(log).size() == limits::kEventsUnfoldedMax);
  CHECK(events_in(log).front().count == 1001 - limits::kEventsUnfoldedMax);
  CHECK(events_in(log).front().last == w.wall_ms());
  ClusterEvent next = flush_by("app");
  SUBCASE("a pause") {
    w.pass(61'000);
  }
  SUBCASE("another name") {
    next.by->name = "cleanup";
  }
  SUBCASE("another host") {
    next.by->address = "10.0.0.8:50123";
  }
  log.record(next);
  CHECK(events_in(log).size() == limits::kEventsUnfoldedMax + 1);
}

TEST_CASE("events: a flood pushes out only its own series, kind or tenant") {
  EventWorld w;
  EventLog log(w.world());
  log.record(flush_by("person"));
  log.record(flush_by("neighbour", 1));
  const std::vector<ClusterEvent> first = events_in(log);
  for (int i = 0; i < 300; ++i) {
    w.pass(120'000);
    log.record(flush_by("cron"));
    log.record(flush_by("user " + std::to_string(i), 2));
    log.record({.kind = EventKind::kUsers, .text = std::to_string(i) + std::string(1000, '.')});
  }
  const std::vector<ClusterEvent> all = events_in(log);
  CHECK(all.size() == 2 + limits::kEventsOfSeriesMax + limits::kEventsOfTenantMax + limits::kEventsOfKindMax);
  CHECK(std::equal(first.begin(), first.end(), all.end() - 2));
  for (const ClusterEvent& event : all) CHECK(event.text.size() <= limits::kEventTextBytesMax);
}

TEST_CASE("events: sets that get the same events in any order are equal, also at their limits") {
  std::mt19937_64 random(1);
  std::vector<ClusterEvent> all;
  for (std::uint64_t id = 1; id <= 3000; ++id) {
    const std::uint64_t series = random() % 8 == 0 ? id % 5 : random() % 700;
    const auto time = static_cast<UnixMs>(random() % 5000);
    all.push_back({.id = id, .series = series, .time = time, .last = time});
    all.back().tenant_id = static_cast<TenantId>(series % 5 == 0 ? 0 : series % 60);
    if (id % 7 != 0) continue;
    all.push_back(ClusterEvent(all.back()));
    all.back().count = 2;
    all.back().last += 900;
  }
  EventSet at_once;
  at_once.merge(all);
  CHECK(at_once.entries().size() == limits::kEventsOfKindMax + limits::kEventsOfTenantsMax);
  std::shuffle(all.begin(), all.end(), random);
  EventSet in_parts;
  for (std::size_t at = 0; at < all.size(); at += 100) {
    const auto part = std::span(all).subspan(at, std::min<std::size_t>(100, all.size() - at));
    in_parts.merge({part.begin(), part.end()});
  }
  CHECK(in_parts.digest() == at_once.digest());
}

TEST_CASE("events: the process that knows a client fills in who it was") {
  EventWorld w;
  EventLog server(w.world());
  EventLog proxy(w.world());
  const EventCaller caller{"app", "web", "10.0.0.7:50123"};
  proxy.callers().add(77, caller);
  server.record({.text = "FLUSHDB in a script", .client = 77});
  const std::vector<ClusterEvent> anonymous = events_in(server);
  proxy.merge(anonymous);
  server.merge(events_in(proxy));
  server.merge(anonymous);
  REQUIRE(events_in(server).size() == 1);
  CHECK(events_in(server).front().by == caller);
}

struct WatchingProxy {
  explicit WatchingProxy(EventWorld& world) : w(world) {}
  ServerWatch::Server server(bool is_up) const { return {{"db", 1}, "a", is_up, "refused", w.now()}; }
  void sees(bool is_up) { watch.on_change(server(is_up)); }
  void reviews(const ServerWatch::Server& one) { watch.review({&one, 1}); }

  EventWorld& w;
  EventLog log{w.world()};
  ServerWatch watch{w, log};
};

TEST_CASE("events: a server that several proxies lose is lost once, and back once") {
  EventWorld w;
  WatchingProxy one(w);
  WatchingProxy other(w);
  bool hears_first = false;
  SUBCASE("both notice it before they hear of each other") {}
  SUBCASE("one hears of it first") {
    hears_first = true;
  }
  for (const bool is_up : {true, false, true, false}) {
    w.pass(100);
    one.sees(is_up);
    if (hears_first) other.log.merge(events_in(one.log));
    w.pass(100);
    other.sees(is_up);
    one.log.merge(events_in(other.log));
    other.log.merge(events_in(one.log));
  }
  const std::string lost = "db:1 of shard 'a' was lost: refused";
  CHECK(texts_in(one.log) == std::vector<std::string>{lost, "db:1 of shard 'a' is back", lost});
  CHECK(events_in(one.log) == events_in(other.log));
}

TEST_CASE("events: a new proxy records what has changed while none was watching") {
  EventWorld w;
  WatchingProxy first(w);
  const ServerWatch::Server down = first.server(false);
  first.reviews(down);
  CHECK(events_in(first.log).empty());
  w.pass(6000);
  first.reviews(down);
  REQUIRE(events_in(first.log).size() == 1);

  WatchingProxy second(w);
  second.log.merge(events_in(first.log));
  const ServerWatch::Server silent = second.server(true);
  for (int i = 0; i < 3; ++i) {
    w.pass(500);
    second.reviews(silent);
  }
  CHECK(events_in(second.log).size() == 1);
  w.pass(500);
  second.reviews(second.server(true));
  CHECK(texts_in(second.log).front() == "db:1 of shard 'a' is back");
}

TEST_CASE("events: the client's name outlasts a copy from a release that drops it") {
  // A record begins with its length, so comparing the bytes would prefer either version.
  for (std::size_t length = 1; length < limits::kEventNameBytesMax; ++length) {
    const ClusterEvent nameless = flush_by(std::string(100, 'u'));
    ClusterEvent named = nameless;
    named.by->name.assign(length, 'n');
    EventSet set;
    set.merge(*decode_events(encode_event(nameless) + encode_event(named) + encode_event(nameless)),
              /*are_own=*/false);
    CHECK(set.newest_first().front()->by == named.by);
  }
}

}  // namespace
}  // namespace ringhold::events
