// An open-loop load generator: requests arrive at a set rate, whatever has been answered. A request is one
// pipeline of FILE (see replay.cpp). Its latency counts from when it was due, and errors are counted.
//
// Each line of the standard input asks for a phase, "RATE AT_ONCE SECONDS", and gets a line of JSON. RATE
// requests arrive each second, and as many more as it takes to keep AT_ONCE unfinished. Unfinished requests
// carry over into the next phase. A phase without arrivals ends early when none is left.
//
// With 0 CLIENTS, each request has a new connection. WORKERS repeat the pipelines of their own file, which
// wait for a job; a request is then finished when a worker has got one.

#include <openssl/err.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <deque>
#include <iostream>
#include <list>
#include <map>
#include <utility>

#include "generator.h"

namespace {

constexpr size_t kWriteBytes = 16 * 1024;
// Further new connections wait here, so that the generator has descriptors and time for the open ones.
constexpr size_t kNewConnectionsMax = 4000;
// Open connections come first. Otherwise the generator spends a surge on ClientHellos, while the server
// waits.
constexpr size_t kConnectsPerTurn = 4;
constexpr double kConnectSecondsMax = 30;

double now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

struct Request {
  double due;
  const Pipeline* pipeline;
};

struct Connection {
  std::list<Connection>::iterator place;
  SSL* ssl = nullptr;
  bool is_worker = false;
  std::deque<Request> requests;
  size_t written = 0;  // requests that have entered the output
  std::string output;
  std::string input;
  long values_due = 0;  // replies to the first request, and elements of the arrays that have begun
  std::string error;    // the first one among them

  bool is_alive_after(int result) const {
    const int why = SSL_get_error(ssl, result);
    return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE;
  }

  // These two go on until the socket would block. They return false if the connection has ended.
  bool write() {
    for (;; output.clear()) {
      if (output.empty()) {
        while (written < requests.size() && output.size() < kWriteBytes)
          output += requests[written++].pipeline->bytes;
      }
      if (output.empty()) return true;
      const int result = SSL_write(ssl, output.data(), static_cast<int>(output.size()));
      if (result <= 0) return is_alive_after(result);
    }
  }
  bool read() {
    for (char buffer[kWriteBytes];;) {
      const int result = SSL_read(ssl, buffer, sizeof buffer);
      if (result <= 0) return is_alive_after(result);
      input.append(buffer, static_cast<size_t>(result));
    }
  }

  // Moves `at` over RESP2 values of the input. Returns true when the first request has all its replies.
  bool parse(size_t& at) {
    for (size_t end = 0; (end = input.find("\r\n", at)) != std::string::npos;) {
      if (written == 0) fail("an unexpected reply: " + input.substr(at, 200));
      if (values_due == 0) values_due = requests.front().pipeline->replies;
      const char type = input[at];
      const long count = type == '$' || type == '*' ? std::atol(&input[at + 1]) : 0;
      const size_t next = end + 2 + (type == '$' && count >= 0 ? static_cast<size_t>(count) + 2 : 0);
      if (next > input.size()) break;
      if (error.empty() && count < 0) error = "NIL";
      if (error.empty() && type == '-')
        error = input.substr(at + 1, input.find_first_of("\"\\\r", at) - at - 1);
      values_due += (type == '*' ? std::max(count, 0L) : 0) - 1;
      at = next;
      if (values_due == 0) return true;
    }
    return false;
  }
};

class Surge {
 public:
  Surge(int port, SSL_CTX* context, const std::string& database, const std::string& path)
      : port_(port),
        context_(context),
        select_{1, "SELECT " + database + "\r\n"},
        pipelines_(read_pipelines(path)) {}

  void add_clients(size_t count) {
    while (clients_.size() < count) clients_.push_back(&connect_and_select());
    await_selects(0);
  }

  void add_workers(size_t count, const std::string& path) {
    waits_ = read_pipelines(path);
    for (size_t i = 0; i < count; ++i) connect_and_select().is_worker = true;
    await_selects(0);
  }

  void run(double rate, size_t at_once, double seconds) {
    const double started = now();
    size_t arrived = 0;
    const auto next_due = [&] { return started + static_cast<double>(arrived) / rate; };
    do {
      const double time = now();
      for (; rate > 0 && next_due() <= time; ++arrived) arrive(next_due());
      while (unfinished_ < at_once) arrive(time);
      take_turn();
    } while (now() < started + seconds && (rate > 0 || at_once > 0 || unfinished_ > 0));
    report(now() - started);
  }

 private:
  Connection& connect(Request first) {
    Connection& connection = connections_.emplace_front();
    connection.place = connections_.begin();
    connection.requests.push_back(first);
    connection.ssl = SSL_new(context_);
    SSL_set_fd(connection.ssl, connect_to(port_, SOCK_STREAM | SOCK_NONBLOCK));
    SSL_set_connect_state(connection.ssl);
    SSL_set_mode(connection.ssl, SSL_MODE_AUTO_RETRY);  // no new event comes for bytes after a ticket
    epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLET, .data = {.ptr = &connection}};
    epoll_ctl(epoll_, EPOLL_CTL_ADD, SSL_get_fd(connection.ssl), &event);
    return connection;
  }

  // Only a few at a time, since these handshakes are not what is measured.
  Connection& connect_and_select() {
    await_selects(32);
    ++selects_;
    return connect({0, &select_});
  }

  void await_selects(size_t left) {
    for (const double limit = now() + kConnectSecondsMax; selects_ > left; take_turn()) {
      if (now() > limit) fail("no reply to SELECT");
    }
  }

  // A client without work takes the request, as in a pool of connections. Else they take turns.
  void arrive(double due) {
    ++unfinished_;
    const Request request{due, &pipelines_[next_++ % pipelines_.size()]};
    if (!waits_.empty()) jobs_.push_back(due);
    if (clients_.empty()) return unconnected_.push_back(request);
    Connection* client = idle_.empty() ? clients_[next_ % clients_.size()] : idle_.back();
    if (!idle_.empty()) idle_.pop_back();
    enqueue(*client, request);
  }

  void enqueue(Connection& connection, Request request) {
    if (connection.written == connection.requests.size()) to_write_.push_back(&connection);
    connection.requests.push_back(request);
  }

  void take_turn() {
    for (size_t i = 0;
         i < kConnectsPerTurn && !unconnected_.empty() && connections_.size() < kNewConnectionsMax; ++i) {
      connect(unconnected_.front());
      unconnected_.pop_front();
    }
    for (Connection* connection : std::exchange(to_write_, {})) {
      if (!connection->write()) fail("the server closed a connection");
    }
    epoll_event events[1024];
    const int count = epoll_wait(epoll_, events, 1024, 1);
    for (int i = 0; i < count; ++i) serve(*static_cast<Connection*>(events[i].data.ptr));
  }

  void serve(Connection& connection) {
    const bool is_alive = connection.read() && connection.write();
    size_t at = 0;
    while (connection.parse(at)) on_answered(connection);
    connection.input.erase(0, at);
    if (!clients_.empty() && !is_alive) fail("the server closed a connection");
    if (!clients_.empty() || (is_alive && !connection.requests.empty())) return;
    if (!connection.requests.empty()) finish(0, "CLOSED");
    close(SSL_get_fd(connection.ssl));
    SSL_free(connection.ssl);
    ERR_clear_error();
    connections_.erase(connection.place);
  }

  void on_answered(Connection& connection) {
    const Request request = connection.requests.front();
    const std::string error = std::exchange(connection.error, {});
    connection.requests.pop_front();
    --connection.written;
    if (connection.is_worker) enqueue(connection, {0, &waits_[next_wait_++ % waits_.size()]});
    if (connection.requests.empty() && !clients_.empty()) idle_.push_back(&connection);
    const bool ends_job = connection.is_worker ? error.empty() : !error.empty();
    if (request.pipeline == &select_) {
      if (!error.empty()) fail("SELECT was refused: " + error);
      --selects_;
    } else if (waits_.empty()) {
      finish(request.due, error);
    } else if (ends_job && !jobs_.empty()) {
      finish(jobs_.front(), error);  // jobs are alike, so it counts as the oldest
      jobs_.pop_front();
    } else if (!error.empty()) {
      ++errors_[error];
    }
  }

  void finish(double due, const std::string& error) {
    --unfinished_;
    error.empty() ? latencies_.push_back(now() - due) : void(++errors_[error]);
  }

  double latency_ms(size_t percentile) {
    if (latencies_.empty()) return 0;
    const auto place = latencies_.begin() + static_cast<long>((latencies_.size() - 1) * percentile / 100);
    std::nth_element(latencies_.begin(), place, latencies_.end());
    return *place * 1000;
  }

  void report(double seconds) {
    std::cout << R"({"seconds": )" << seconds << R"(, "succeeded": )" << latencies_.size()
              << R"(, "unfinished": )" << unfinished_ << R"(, "p50_ms": )" << latency_ms(50)
              << R"(, "longest_ms": )" << latency_ms(100) << R"(, "errors": {)";
    const char* separator = "";
    for (const auto& [word, count] : std::exchange(errors_, {}))
      std::cout << std::exchange(separator, ", ") << '"' << word << "\": " << count;
    std::cout << "}}\n" << std::flush;
    latencies_.clear();
  }

  int port_;
  SSL_CTX* context_;
  int epoll_ = epoll_create1(0);
  Pipeline select_;
  std::vector<Pipeline> pipelines_;
  std::vector<Pipeline> waits_;  // the workers' pipelines
  std::list<Connection> connections_;
  std::vector<Connection*> clients_;
  std::vector<Connection*> idle_;
  std::vector<Connection*> to_write_;
  std::deque<Request> unconnected_;
  std::deque<double> jobs_;  // when they were due
  size_t next_ = 0;
  size_t next_wait_ = 0;
  size_t selects_ = 0;  // unanswered
  size_t unfinished_ = 0;
  std::vector<double> latencies_;
  std::map<std::string, size_t> errors_;  // by their text, up to a character that JSON would escape
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 8 && argc != 10) {
    std::fprintf(stderr, "usage: surge PORT CERT KEY CA DATABASE CLIENTS FILE [WORKERS FILE]\n");
    return 2;
  }
  std::signal(SIGPIPE, SIG_IGN);
  Surge surge(std::atoi(argv[1]), client_context(argv[2], argv[3], argv[4]), argv[5], argv[7]);
  surge.add_clients(std::strtoul(argv[6], nullptr, 10));
  if (argc == 10) surge.add_workers(std::strtoul(argv[8], nullptr, 10), argv[9]);
  double rate = 0;
  size_t at_once = 0;
  double seconds = 0;
  while (std::cin >> rate >> at_once >> seconds) surge.run(rate, at_once, seconds);
}
