// A load generator that sends prepared pipelines, so that any mix of commands can be timed. Its connections
// stay open between runs: a run may be short, and no handshake is part of it.
//
// Each line of the standard input asks for a run: "CLIENTS SECONDS WAITS FILE". The file has pipelines, each
// as a line "REPLIES BYTES" and these bytes. A client sends the next pipeline of the file when all replies to
// its last one have come, at least once and until the time is over. The answer is one line of JSON.
//
// If WAITS is 1, a client sends WAITAOF 1 1 0 after the replies to each pipeline, and checks that the primary
// and a replica have synced. That is part of the pipeline's latency, but does not count as a command. Sending
// it with the pipeline would be unfair: Redis 8.8 then sometimes stalls for up to a second.
//
// An error or a nil in any reply ends the program: a refusal or a miss must not pass for a fast success.

#include <openssl/ssl.h>
#include <sys/epoll.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "generator.h"

namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kReadBytes = 64 * 1024;
constexpr int kSilenceMsMax = 30'000;
constexpr std::string_view kWaitAof = "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n0\r\n";

struct Client {
  SSL* ssl = nullptr;
  std::string input;
  long values_due = 0;  // replies, and elements of the arrays that have begun
  long commands = 0;    // of its pipeline
  bool awaits_sync = false;
  Clock::time_point sent;

  // Consumes the complete RESP2 values of `input`.
  void parse() {
    size_t at = 0;
    for (size_t end = 0; (end = input.find("\r\n", at)) != std::string::npos;) {
      if (awaits_sync && values_due == 0) break;
      const char type = input[at];
      const long count = type == '$' || type == '*' ? std::atol(&input[at + 1]) : 0;
      if (type == '-' || count < 0 || values_due == 0) {
        fail("an unexpected reply: " + input.substr(at, std::min<size_t>(end - at, 200)));
      }
      const size_t next = end + 2 + (type == '$' ? static_cast<size_t>(count) + 2 : 0);
      if (next > input.size()) break;
      values_due += (type == '*' ? count : 0) - 1;
      at = next;
    }
    input.erase(0, at);
    if (awaits_sync && values_due == 0) parse_sync();
  }

  // Consumes the reply to WAITAOF if it is complete. One or both replicas must have synced.
  void parse_sync() {
    constexpr std::string_view kOne = "*2\r\n:1\r\n:1\r\n";
    constexpr std::string_view kBoth = "*2\r\n:1\r\n:2\r\n";
    if (!kOne.starts_with(input) && !kBoth.starts_with(input)) {
      std::erase(input, '\r');
      std::replace(input.begin(), input.end(), '\n', ' ');
      fail("an unexpected reply to WAITAOF: " + input.substr(0, 200));
    }
    if (input.size() < kOne.size()) return;
    input.clear();
    awaits_sync = false;
  }

  void write(std::string_view bytes) const {
    if (SSL_write(ssl, bytes.data(), static_cast<int>(bytes.size())) <= 0) {
      fail("the server closed a connection");
    }
  }
};

class Replay {
 public:
  Replay(int port, SSL_CTX* context) : port_(port), context_(context), epoll_(epoll_create1(0)) {}

  void run(size_t clients, double seconds, bool waits, const std::string& path) {
    while (clients_.size() < clients) connect();
    pipelines_ = read_pipelines(path);
    waits_ = waits;
    next_ = answered_ = 0;
    commands_ = timed_commands_ = 0;
    latencies_ms_.clear();
    const auto started = Clock::now();
    timed_until_ = started;
    end_ = started + std::chrono::duration_cast<Clock::duration>(std::chrono::duration<double>(seconds));
    for (size_t i = 0; i < clients; ++i) send(clients_[i]);
    epoll_event events[256];
    while (answered_ < next_) {
      const int count = epoll_wait(epoll_, events, 256, kSilenceMsMax);
      if (count == 0) fail("no reply within 30 s");
      for (int i = 0; i < count; ++i) receive(*static_cast<Client*>(events[i].data.ptr));
    }
    report(std::chrono::duration<double>(timed_until_ - started).count());
  }

 private:
  void connect() {
    const int descriptor = connect_to(port_, SOCK_STREAM);
    Client& client = clients_.emplace_back();
    client.ssl = SSL_new(context_);
    SSL_set_fd(client.ssl, descriptor);
    if (SSL_connect(client.ssl) != 1) fail("the TLS handshake failed");
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.ptr = &client;
    epoll_ctl(epoll_, EPOLL_CTL_ADD, descriptor, &event);
  }

  void send(Client& client) {
    const Pipeline& pipeline = pipelines_[next_++ % pipelines_.size()];
    commands_ += pipeline.replies;
    client.values_due = client.commands = pipeline.replies;
    client.awaits_sync = waits_;
    client.sent = Clock::now();
    client.write(pipeline.bytes);
  }

  void receive(Client& client) {
    do {
      const int bytes = SSL_read(client.ssl, buffer_, kReadBytes);
      if (bytes <= 0 && SSL_get_error(client.ssl, bytes) == SSL_ERROR_WANT_READ) return;  // a session ticket
      if (bytes <= 0) fail("the server closed a connection");
      client.input.append(buffer_, static_cast<size_t>(bytes));
    } while (SSL_pending(client.ssl) > 0);
    const bool had_replies = client.values_due == 0;
    client.parse();
    if (client.awaits_sync && client.values_due == 0 && !had_replies) client.write(kWaitAof);
    if (client.values_due > 0 || client.awaits_sync) return;
    ++answered_;
    // Once no client sends any more, Redis may take a second to answer the last WAITAOFs. The end of the run
    // causes that delay, so it is not timed.
    if (waits_ && timed_until_ > end_) return;
    const auto now = Clock::now();
    timed_until_ = now;
    timed_commands_ += client.commands;
    latencies_ms_.push_back(std::chrono::duration<double, std::milli>(now - client.sent).count());
    if (now < end_) send(client);
  }

  void report(double seconds) {
    std::sort(latencies_ms_.begin(), latencies_ms_.end());
    const size_t count = latencies_ms_.size();
    std::printf(R"({"pipelines": %zu, "commands": %ld, "ops_per_s": %.3f, "p50_ms": %.3f, "p99_ms": %.3f})"
                "\n",
                answered_, commands_, static_cast<double>(timed_commands_) / seconds,
                latencies_ms_[count / 2], latencies_ms_[count * 99 / 100]);
    std::fflush(stdout);
  }

  int port_;
  SSL_CTX* context_;
  int epoll_;
  std::deque<Client> clients_;  // epoll has their addresses
  std::vector<Pipeline> pipelines_;
  size_t next_ = 0;  // also how many were sent in this run
  size_t answered_ = 0;
  long commands_ = 0;
  long timed_commands_ = 0;
  bool waits_ = false;
  Clock::time_point timed_until_;
  Clock::time_point end_;
  std::vector<double> latencies_ms_;
  char buffer_[kReadBytes];
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) {
    std::fprintf(stderr, "usage: replay PORT CERT KEY CA\n");
    return 2;
  }
  Replay replay(std::atoi(argv[1]), client_context(argv[2], argv[3], argv[4]));
  size_t clients = 0;
  double seconds = 0;
  bool waits = false;
  std::string path;
  while (std::cin >> clients >> seconds >> waits >> std::ws && std::getline(std::cin, path)) {
    replay.run(std::max<size_t>(clients, 1), seconds, waits, path);
  }
}
