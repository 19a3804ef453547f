// A small load generator for what redis-benchmark does not speak: memcached's text protocol over TLS. In the
// rows with memcached all systems are loaded by it, the others in RESP, so that the two sides of each ratio
// are measured alike.
//
// Connections send DEPTH requests in one write and wait for all the replies before the next ones; with a
// RATE, also until their turn has come. Latencies then count from that moment, late or not; the longest
// reply time counts from the write. It ends early when a STOP_FILE appears. All keys exist and all values are
// the same, so each reply is known, and is compared with what arrives.

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr size_t kReadBytes = 64 * 1024;
constexpr size_t kWritesInMix = 20;  // per cent

struct Plan {
  bool memcached;
  size_t writes;  // per cent
  int port;
  size_t connections;
  size_t depth;
  size_t batches;  // in all
  size_t keys;
  size_t value_bytes;
  double rate;            // batches per second, of all connections; 0: as fast as they are answered
  const char* stop_file;  // may be null
};

[[noreturn]] void fail(const std::string& what) {
  std::fprintf(stderr, "load: %s\n", what.c_str());
  std::exit(1);
}

std::string bulk(const std::string& text) {
  return "$" + std::to_string(text.size()) + "\r\n" + text + "\r\n";
}

std::string key_name(size_t number) {
  char text[32];
  std::snprintf(text, sizeof text, "key:%012zu", number);
  return text;
}

std::string make_request(const Plan& plan, const std::string& key, bool writes) {
  const std::string value(writes ? plan.value_bytes : 0, 'x');
  if (plan.memcached) {
    return writes ? "set " + key + " 0 0 " + std::to_string(value.size()) + "\r\n" + value + "\r\n"
                  : "get " + key + "\r\n";
  }
  return writes ? "*3\r\n" + bulk("SET") + bulk(key) + bulk(value) : "*2\r\n" + bulk("GET") + bulk(key);
}

std::string expected_reply(const Plan& plan, const std::string& key, bool writes) {
  if (writes) {
    return plan.memcached ? "STORED\r\n" : "+OK\r\n";
  }
  const std::string value(plan.value_bytes, 'x');
  if (plan.memcached) {
    return "VALUE " + key + " 0 " + std::to_string(value.size()) + "\r\n" + value + "\r\nEND\r\n";
  }
  return bulk(value);
}

struct Connection {
  int descriptor = -1;
  SSL* ssl = nullptr;
  std::string expected;    // the replies to its batch
  size_t reply_bytes = 0;  // of those, so far
  Clock::time_point due;
  Clock::time_point sent;  // later than due if the batch before it was answered late
  bool is_resting = false;
};

class Load {
 public:
  Load(const Plan& plan, SSL_CTX* context) : plan_(plan), epoll_(epoll_create1(0)) {
    for (size_t i = 0; i < plan.connections; ++i) {
      connections_.push_back(connect(context));
    }
    latencies_.reserve(plan.batches);
  }

  void run() {
    const auto started = Clock::now();
    for (size_t i = 0; i < connections_.size(); ++i) {
      connections_[i]->due = started + interval() * i / connections_.size();
      rest_or_send(*connections_[i]);
    }
    epoll_event events[256];
    auto answered = started;
    while (latencies_.size() < plan_.batches && !is_stopped()) {
      const timespec rest = time_until_next();
      const int count = epoll_pwait2(epoll_, events, 256, &rest, nullptr);
      if (count > 0) {
        answered = Clock::now();
      } else if (Clock::now() - answered > std::chrono::seconds(30)) {
        fail("no reply within 30 s");
      }
      for (int i = 0; i < count; ++i) {
        receive(*static_cast<Connection*>(events[i].data.ptr));
      }
      for (auto& connection : connections_) {
        if (connection->is_resting) {
          rest_or_send(*connection);
        }
      }
    }
    report(std::chrono::duration<double>(Clock::now() - started).count());
  }

 private:
  bool is_stopped() {
    if (plan_.stop_file == nullptr || latencies_.empty() || Clock::now() < next_look_) {
      return false;
    }
    next_look_ = Clock::now() + std::chrono::milliseconds(50);
    return access(plan_.stop_file, F_OK) == 0;
  }

  // Between two batches of one connection.
  Clock::duration interval() const {
    const double seconds = plan_.rate > 0 ? static_cast<double>(plan_.connections) / plan_.rate : 0;
    return std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
  }

  timespec time_until_next() const {
    Clock::duration least = std::chrono::seconds(1);
    for (const auto& connection : connections_) {
      if (connection->is_resting) {
        least = std::min(least, connection->due - Clock::now());
      }
    }
    const auto ns = std::max<long>(0, std::chrono::nanoseconds(least).count());
    return {.tv_sec = ns / 1'000'000'000, .tv_nsec = ns % 1'000'000'000};
  }

  void rest_or_send(Connection& connection) {
    connection.is_resting = plan_.rate > 0 && Clock::now() < connection.due;
    if (!connection.is_resting) {
      send(connection);
    }
  }

  std::unique_ptr<Connection> connect(SSL_CTX* context) const {
    auto connection = std::make_unique<Connection>();
    connection->descriptor = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(plan_.port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    const int on = 1;
    setsockopt(connection->descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (::connect(connection->descriptor, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
      fail("cannot connect to port " + std::to_string(plan_.port));
    }
    connection->ssl = SSL_new(context);
    SSL_set_fd(connection->ssl, connection->descriptor);
    if (SSL_connect(connection->ssl) != 1) {
      fail("the TLS handshake failed");
    }
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = connection.get();
    epoll_ctl(epoll_, EPOLL_CTL_ADD, connection->descriptor, &event);
    return connection;
  }

  void send(Connection& connection) {
    if (batches_sent_ == plan_.batches) {
      return;
    }
    ++batches_sent_;
    request_.clear();
    connection.expected.clear();
    for (size_t i = 0; i < plan_.depth; ++i) {
      const std::string key = key_name(random_() % plan_.keys);
      const bool writes = random_() % 100 < plan_.writes;
      request_ += make_request(plan_, key, writes);
      connection.expected += expected_reply(plan_, key, writes);
    }
    connection.sent = Clock::now();
    if (plan_.rate == 0) {
      connection.due = connection.sent;
    }
    connection.reply_bytes = 0;
    // The sockets block; a batch (64 values of 4 KB at most) fits into the socket's buffers, so nobody waits
    // for nobody.
    if (SSL_write(connection.ssl, request_.data(), static_cast<int>(request_.size())) <= 0) {
      fail("the server closed a connection");
    }
  }

  void receive(Connection& connection) {
    do {
      const int bytes = SSL_read(connection.ssl, buffer_, kReadBytes);
      if (bytes <= 0 && SSL_get_error(connection.ssl, bytes) == SSL_ERROR_WANT_READ) {
        return;  // a session ticket, which may come while nothing was asked
      }
      if (bytes <= 0) {
        fail("the server closed a connection");
      }
      // An error reply must not pass for a fast success.
      const std::string_view got(buffer_, static_cast<size_t>(bytes));
      if (connection.expected.compare(connection.reply_bytes, got.size(), got) != 0) {
        fail("an unexpected reply: " + std::string(got.substr(0, 100)));
      }
      connection.reply_bytes += got.size();
    } while (SSL_pending(connection.ssl) > 0);
    if (connection.reply_bytes == connection.expected.size()) {
      const auto now = Clock::now();
      latencies_.push_back(Milliseconds(now - connection.due).count());
      longest_reply_ = std::max<Milliseconds>(longest_reply_, now - connection.sent);
      connection.due += interval();
      rest_or_send(connection);
    }
  }

  void report(double seconds) {
    std::sort(latencies_.begin(), latencies_.end());
    const auto percentile = [this](double share) {
      return latencies_[std::min(latencies_.size() - 1,
                                 static_cast<size_t>(share * static_cast<double>(latencies_.size())))];
    };
    std::printf(
        "{\"rps\": %.1f, \"p50_ms\": %.3f, \"p99_ms\": %.3f, \"longest_ms\": %.3f, \"longest_reply_ms\": "
        "%.3f}\n",
        static_cast<double>(latencies_.size() * plan_.depth) / seconds, percentile(0.5), percentile(0.99),
        latencies_.back(), longest_reply_.count());
  }

  Plan plan_;
  int epoll_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<double> latencies_;
  Milliseconds longest_reply_{0};
  size_t batches_sent_ = 0;
  Clock::time_point next_look_;  // for the stop file
  std::string request_;
  std::minstd_rand random_{static_cast<unsigned>(plan_.port)};
  char buffer_[kReadBytes];
};

size_t writes_of(std::string_view command) {
  if (command == "mix") {
    return kWritesInMix;
  }
  return command == "set" ? 100 : 0;
}

SSL_CTX* make_context(const char* cert, const char* key, const char* ca) {
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
  if (SSL_CTX_use_certificate_chain_file(context, cert) != 1 ||
      SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_load_verify_locations(context, ca, nullptr) != 1) {
    fail("cannot use this certificate, key or CA");
  }
  return context;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 12 || argc > 14) {
    std::fprintf(
        stderr,
        "usage: load resp|memcached set|get|mix PORT CONNECTIONS DEPTH REQUESTS KEYS VALUE_BYTES CERT "
        "KEY CA [RATE [STOP_FILE]]\n");
    return 2;
  }
  const auto number = [argv](int index) { return std::strtoul(argv[index], nullptr, 10); };
  const size_t depth = std::max(1UL, number(5));
  const Plan plan{.memcached = std::string(argv[1]) == "memcached",
                  .writes = writes_of(argv[2]),
                  .port = std::atoi(argv[3]),
                  .connections = number(4),
                  .depth = depth,
                  .batches = std::max(1UL, number(6) / depth),
                  .keys = std::max(1UL, number(7)),
                  .value_bytes = number(8),
                  .rate = argc > 12 ? std::strtod(argv[12], nullptr) / static_cast<double>(depth) : 0,
                  .stop_file = argc > 13 ? argv[13] : nullptr};
  Load(plan, make_context(argv[9], argv[10], argv[11])).run();
}
