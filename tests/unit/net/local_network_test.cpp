#include "common/reactor/local_network.h"

#include <doctest/doctest.h>

#include <thread>

#include "common/reactor/buffer_memory.h"
#include "tests/unit/net/test_world.h"

namespace ringhold::test {
namespace {

using std::chrono::milliseconds;

struct LocalLink {
  LocalLink() {
    client.stream = local.connect(server.address(), Protocol::kPeer, client);
    client.stream->set_carries_commands();
    REQUIRE(test.run_until([this] { return client.connected; }));
  }
  TestPeer& accepted() { return *server.peers.front(); }

  TestWorld test;
  LocalNetwork local{test.world};
  TestServer server{local.world()};
  TestPeer client;
};

TEST_CASE("local network: only links to its own listeners avoid TLS") {
  LocalLink link;
  const auto handshakes = [&link] { return link.local.figures().handshakes_full; };
  CHECK(link.accepted().stream->peer().role == Role::kNode);
  link.local.add_alias({"db.invalid", 1}, link.server.address());
  TestPeer by_alias;
  by_alias.stream = link.local.connect_at({"db.invalid", 1}, "127.0.0.1", Protocol::kPeer, by_alias);
  REQUIRE(link.test.run_until([&] { return by_alias.connected; }));
  CHECK(handshakes() == 0);

  TestPeer as_client;
  as_client.stream = link.local.connect(link.server.address(), Protocol::kRedis, as_client);
  CHECK(link.test.run_until([&] { return handshakes() == 1; }));
}

TEST_CASE("local network: a listener that has gone accepts nothing") {
  LocalLink link;
  TestPeer late;
  late.stream = link.local.connect(link.server.address(), Protocol::kPeer, late);
  link.server.listening->reset();
  REQUIRE(link.test.run_until([&] { return late.closed; }));
  CHECK_FALSE(late.connected);
  CHECK(link.server.peers.size() == 1);
}

TEST_CASE("local network: a paused reader holds the writer back, within --buffer-memory") {
  LocalLink link;
  std::string bytes(3 * limits::kMiB, 'x');
  for (std::size_t i = 0; i < bytes.size(); i += 4099) bytes[i] = static_cast<char>(i);
  Stream& reader = *link.accepted().stream;
  reader.pause_reading();
  link.client.send(bytes);
  link.test.run_for(milliseconds(5));
  CHECK(link.accepted().input_calls == 0);
  CHECK(reader.input().size() == limits::kReadChunkBytes);
  CHECK(link.client.stream->unsent() == bytes.size() - limits::kReadChunkBytes);
  CHECK(link.test.world.network.memory().common_bytes() >= link.client.stream->unsent());

  reader.resume_reading();
  REQUIRE(link.test.run_until([&] { return link.client.drained == 1; }));
  REQUIRE(link.test.run_until([&] { return link.accepted().received.size() == bytes.size(); }));
  CHECK((link.accepted().received == bytes));
  link.client.send("ping");
  CHECK(link.test.run_until([&] { return link.test.world.network.memory().used() == 0; }));
}

TEST_CASE("local network: an endless exchange does not hold the loop") {
  LocalLink link;
  int rounds = 0;
  for (TestPeer* peer : {&link.client, &link.accepted()}) {
    peer->after_input = [peer, &rounds] {
      peer->stream->input().clear();
      if (++rounds < 100'000) peer->send("again");
    };
  }
  link.client.send("begin");
  link.test.reactor.loop().run_once();
  CHECK(rounds > 1);
  CHECK(rounds < 100);
}

TEST_CASE("local network: the end of a link") {
  LocalLink link;
  SUBCASE("close() delivers the output first") {
    link.client.send(std::string(2 * limits::kMiB, 'x'));
    link.client.stream->close();
    REQUIRE(link.test.run_until([&] { return link.client.closed && link.accepted().closed; }));
    CHECK(link.accepted().received.size() == 2 * limits::kMiB);
  }
  SUBCASE("a paused reader keeps its input until it resumes") {
    link.accepted().stream->pause_reading();
    link.client.send("last words");
    link.client.stream->close();
    REQUIRE(link.test.run_until([&] { return link.client.closed; }));
    link.test.run_for(milliseconds(5));
    CHECK_FALSE(link.accepted().closed);
    CHECK(link.accepted().stream->input().view() == "last words");
    link.accepted().stream->resume_reading();
  }
  SUBCASE("the reader's handler destroys the writer") {
    link.accepted().after_input = [&] { link.client.stream.reset(); };
    link.client.send(std::string(limits::kMiB, 'x'));
  }
  REQUIRE(link.test.run_until([&] { return link.accepted().closed; }));
  CHECK(link.accepted().closed_calls == 1);
}

TEST_CASE("local network: the busy signal comes before a deadline that has passed in a long turn") {
  LocalLink link;
  link.accepted().stream->set_busy_signal("busy");
  std::optional<std::string> at_deadline;
  const auto deadline = link.test.world.scheduler.make_timer([&] { at_deadline = link.client.received; });
  link.test.world.scheduler.post([&] {
    CHECK(link.client.received.empty());
    deadline->start(milliseconds(0));
    std::this_thread::sleep_for(limits::kBusyAfter + milliseconds(5));
  });
  REQUIRE(link.test.run_until([&] { return at_deadline.has_value(); }));
  CHECK(at_deadline == "busy");
}

}  // namespace
}  // namespace ringhold::test
