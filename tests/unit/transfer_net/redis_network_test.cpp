#include "transfer/net/redis_network.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <future>

#include "common/loop/descriptor.h"
#include "tests/unit/net/disk_fixture.h"
#include "tests/unit/net/test_world.h"
#include "tests/unit/transfer_net/socket_server.h"
#include "transfer/net/redis_stream.h"

namespace ringhold::test {
namespace {

using namespace std::chrono_literals;
using doctest::Contains;
using transfer::RedisTls;

void echo_all(ServedSocket& socket) {
  for (std::string part = socket.read(); !part.empty() && socket.write(part);) part = socket.read();
}

struct RedisCaller : TestWorld {
  RedisCaller() { dir.write("ca.pem", authority.pem()); }

  RedisTls trusting() const { return {dir.path("ca.pem"), {}, {}}; }
  SslContextPtr server_tls(bool is_used = true) const {
    return is_used ? make_server_tls(authority.issue({})) : nullptr;
  }
  void dial(const SocketServer& server, const std::optional<RedisTls>& tls,
            const std::string& host = "127.0.0.1") {
    network = std::move(*transfer::make_redis_network(reactor.loop(), tls));
    peer.stream = network->connect({host, server.port()}, Protocol::kRedis, peer);
  }
  void open(const SocketServer& server, bool with_tls) {
    dial(server, with_tls ? std::optional(trusting()) : std::nullopt);
    REQUIRE(run_until([&] { return peer.connected; }));
  }
  doctest::String end() {
    REQUIRE(run_until([&] { return peer.closed; }));
    run_for(10ms);
    CHECK(peer.closed_calls == 1);
    return peer.why.c_str();
  }

  TempDir dir;
  std::unique_ptr<Network> network;
  TestPeer peer;
};

struct RedisCallerBothWays : RedisCaller {
  RedisCallerBothWays() {
    SUBCASE("plaintext") {}
    SUBCASE("TLS") {
      with_tls = true;
    }
  }
  bool with_tls = false;
};

TEST_CASE_FIXTURE(RedisCallerBothWays, "redis network: bytes arrive whole and in order, both ways") {
  const SocketServer server(echo_all, server_tls(with_tls));
  dial(server, with_tls ? std::optional(trusting()) : std::nullopt);
  const std::string bytes = pattern(16 * limits::kMiB);
  peer.send(bytes);  // before it is connected
  REQUIRE(run_until([&] { return peer.received.size() >= bytes.size(); }));
  CHECK((peer.received == bytes));
  CHECK(peer.drained == 1);
  CHECK(peer.stream->unsent() == 0);
}

TEST_CASE_FIXTURE(RedisCallerBothWays, "redis network: close() sends all to a slow reader first") {
  std::promise<void> may_read;
  std::promise<std::string> got;
  const SocketServer server(
      [&](ServedSocket& socket) {
        may_read.get_future().wait_for(10s);
        got.set_value(socket.read_all());
      },
      server_tls(with_tls));
  open(server, with_tls);
  const std::string bytes = pattern(32 * limits::kMiB);
  peer.send(bytes);
  run_for(50ms);
  CHECK(peer.stream->unsent() > limits::kOutputHighBytes);
  CHECK(peer.drained == 0);
  peer.stream->close();
  may_read.set_value();
  CHECK(end() == "closed by this side");
  CHECK((got.get_future().get() == bytes));
}

TEST_CASE_FIXTURE(RedisCallerBothWays, "redis network: a paused stream holds little, and loses nothing") {
  const std::string bytes = pattern(16 * limits::kMiB);
  const SocketServer server([&](ServedSocket& socket) { socket.write(socket.read() + bytes); },
                            server_tls(with_tls));
  open(server, with_tls);
  peer.stream->pause_reading();
  peer.send("x");
  REQUIRE(run_until([&] { return peer.stream->input().size() >= peer.stream->input_room(); }));
  run_for(50ms);
  CHECK(peer.input_calls == 0);
  CHECK(peer.stream->input().size() <= 3 * limits::kReadChunkBytes);
  peer.stream->resume_reading();
  CHECK(end() == "closed by the peer");
  CHECK((peer.received == "x" + bytes));
}

TEST_CASE_FIXTURE(RedisCallerBothWays, "redis network: on_closed waits until reading is resumed") {
  const SocketServer server([](ServedSocket& socket) { socket.write(socket.read()); }, server_tls(with_tls));
  open(server, with_tls);
  peer.stream->pause_reading();
  peer.send("last words");
  REQUIRE(run_until([&] { return !peer.stream->input().empty(); }));
  run_for(50ms);
  CHECK_FALSE(peer.closed);
  peer.stream->resume_reading();
  CHECK(peer.stream->input().view() == "last words");
  CHECK(end() == "closed by the peer");
}

TEST_CASE_FIXTURE(RedisCallerBothWays, "redis network: abort() is reported later, destruction never") {
  const SocketServer server(echo_all, server_tls(with_tls));
  dial(server, with_tls ? std::optional(trusting()) : std::nullopt, "localhost");
  SUBCASE("while it connects") {}
  SUBCASE("while it writes") {
    peer.send(pattern(16 * limits::kMiB));
    REQUIRE(run_until([&] { return peer.input_calls > 0; }));
  }
  TestPeer other;
  other.stream = network->connect({"127.0.0.1", server.port()}, Protocol::kRedis, other);
  other.stream->abort();
  other.stream.reset();
  peer.stream->abort();
  peer.stream->close();
  CHECK_FALSE(peer.closed);
  CHECK(end() == "closed by this side");
  CHECK_FALSE(other.closed);
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: a name is sent by SNI, an address is not") {
  const SocketServer server(
      [](ServedSocket& socket) {
        const char* name = SSL_get_servername(socket.ssl.get(), TLSEXT_NAMETYPE_host_name);
        socket.write(name == nullptr ? "none" : name);
      },
      server_tls());
  std::string host = "localhost";
  SUBCASE("name") {}
  SUBCASE("address") {
    host = "127.0.0.1";
  }
  dial(server, trusting(), host);
  end();
  CHECK(peer.received == (host == "localhost" ? host : "none"));
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: a certificate that does not fit is refused") {
  CertificateSpec spec;
  RedisTls tls = trusting();
  std::string host = "127.0.0.1";
  const char* expected = "";
  SUBCASE("another address") {
    spec.alt_names = "DNS:localhost,IP:127.0.0.2";
    tls.names = {"redis.example"};
    expected = "not valid for 127.0.0.1";
  }
  SUBCASE("the name of the URL, but expired") {
    spec.alt_names = "DNS:redis.example";
    spec.ends_in = -60;
    tls.names = {"redis.example"};
    expected = "expired";
  }
  SUBCASE("another name") {
    spec.alt_names = "DNS:redis.example,IP:127.0.0.1";
    host = "localhost";
    expected = "not valid for localhost";
  }
  SUBCASE("not one of the system's CAs") {
    tls.ca_file.clear();
    expected = "unknown CA";
  }
  SUBCASE("expired") {
    spec.ends_in = -60;
    expected = "expired";
  }
  const SocketServer server(echo_all, make_server_tls(authority.issue(spec)));
  dial(server, tls, host);
  CHECK(end() == Contains(expected));
  CHECK_FALSE(peer.connected);
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: a node may have a certificate for the name of the URL") {
  CertificateSpec spec;
  spec.alt_names = "DNS:*.redis.example";
  const SocketServer server(echo_all, make_server_tls(authority.issue(spec)));
  RedisTls tls = trusting();
  tls.names = {"other.example", "shop.redis.example"};
  dial(server, tls);
  CHECK(run_until([&] { return peer.connected; }));
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: client certificates") {
  const SocketServer server(echo_all, make_server_tls(authority.issue({}), authority.pem()));
  const PemPair own = authority.issue({});
  dir.write("cert.pem", own.cert);
  dir.write("key.pem", own.key);
  RedisTls tls{dir.path("ca.pem"), dir.path("cert.pem"), dir.path("key.pem")};
  const auto refusal = [&] {
    return doctest::String(transfer::make_redis_network(reactor.loop(), tls).error().message.c_str());
  };
  SUBCASE("shown") {
    dial(server, tls);
    peer.send("hello");
    CHECK(run_until([&] { return peer.received == "hello"; }));
  }
  SUBCASE("not shown") {
    dial(server, trusting());
    CHECK(end() == Contains("requires a certificate"));
  }
  SUBCASE("bad files") {
    dir.write("key.pem", authority.issue({}).key);
    CHECK(refusal() == Contains("key.pem does not belong"));
    CHECK(refusal() != Contains("make-certs"));
    tls.ca_file = dir.path("missing.pem");
    CHECK(refusal() == Contains("missing.pem does not exist"));
    tls.key_file.clear();
    CHECK(refusal() == Contains("give both files"));
  }
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: a port without TLS") {
  SUBCASE("answers") {
    const SocketServer server([](ServedSocket& socket) { socket.write("-ERR unknown command\r\n"); });
    dial(server, trusting());
    CHECK(end() == Contains("did not speak TLS"));
  }
  SUBCASE("is silent") {
    const SocketServer server([](ServedSocket& socket) { socket.read_all(); });
    Resolver resolver(reactor.loop());
    const auto context = make_foreign_context({.ca_file = trusting().ca_file});
    const transfer::RedisStream stream(resolver, {"127.0.0.1", server.port()}, context->get(), peer, 300ms);
    CHECK(end() == Contains("no answer within 300 ms to the TLS handshake"));
  }
}

TEST_CASE_FIXTURE(RedisCaller, "redis network: the addresses of a name are tried in turn") {
  const SocketServer server([](ServedSocket& socket) { socket.write("found"); });
  const auto dial_any = [&](const std::vector<const char*>& hosts) {
    Resolver::Addresses addresses;
    for (const char* host : hosts)
      uv_ip4_addr(host, 0, reinterpret_cast<sockaddr_in*>(&addresses.emplace_back()));
    Resolver resolver(reactor.loop(), [addresses](const std::string&) { return addresses; });
    const transfer::RedisStream stream(resolver, {"redis.test", server.port()}, nullptr, peer);
    peer.after_input = [] {};
    return end();
  };
  SUBCASE("the second answers") {
    CHECK(dial_any({"127.0.0.2", "127.0.0.1"}) == "closed by the peer");
    CHECK(peer.connected);
  }
  SUBCASE("the first is silent") {
    // The kernel ignores a connection for a listener whose queue is full.
    sockaddr_in silent{};
    uv_ip4_addr("127.0.0.2", server.port(), &silent);
    const Descriptor listener(::socket(AF_INET, SOCK_STREAM, 0));
    const Descriptor queued(::socket(AF_INET, SOCK_STREAM, 0));
    REQUIRE(::bind(listener.get(), reinterpret_cast<sockaddr*>(&silent), sizeof silent) == 0);
    REQUIRE(::listen(listener.get(), 0) == 0);
    REQUIRE(::connect(queued.get(), reinterpret_cast<sockaddr*>(&silent), sizeof silent) == 0);
    const MonoTime began = world.clock.now();
    CHECK(dial_any({"127.0.0.2", "127.0.0.3", "127.0.0.1"}) == "closed by the peer");
    CHECK(server.connections() == 1);
    // Servers use the same connector, and allow no more than this.
    CHECK(world.clock.now() - began < limits::kConnectTimeout);
  }
  SUBCASE("none answers") {
    CHECK(dial_any({"127.0.0.2", "127.0.0.3"}) ==
          Contains(fmt::format("redis.test:{}: connection refused", server.port()).c_str()));
  }
  SUBCASE("there is none") {
    CHECK(dial_any({}) == Contains("no such host"));
  }
}

}  // namespace
}  // namespace ringhold::test
