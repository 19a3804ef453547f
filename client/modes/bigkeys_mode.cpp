// Each page of keys takes two round trips: one for the types and the memory of its keys, and for the next
// page's names; one for the lengths, since each type has a command of its own for that.
//
// The server has one page's commands at a time, and serves its other clients between them. Asking for a
// length is a use of the key, by which an LRU cache is misled; CLIENT NO-TOUCH prevents that on servers that
// heed it, which Redis does from 7.2 on, and Ringhold does not.
#include "client/modes/bigkeys_mode.h"

#include <fmt/core.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/modes/interrupt.h"
#include "client/text/key_scan.h"
#include "client/text/key_sizes.h"
#include "client/text/status_fields.h"

namespace ringhold::client {

namespace {

using Clock = std::chrono::steady_clock;

// Two commands for each, and the next SCAN, are not more than Ringhold takes in at once.
constexpr std::uint32_t kPageKeys = 500;

// One line on stderr, if that is a terminal, that is drawn over itself.
class ScanProgress {
 public:
  explicit ScanProgress(std::uint64_t total) : total_(total) {}
  ~ScanProgress() {
    if (shown_) fmt::print(stderr, "\r\x1b[K");
  }
  ScanProgress(const ScanProgress&) = delete;
  ScanProgress& operator=(const ScanProgress&) = delete;

  void update(std::uint64_t seen) {
    constexpr auto kRedrawAfter = std::chrono::milliseconds(200);
    if (!enabled_ || Clock::now() - drawn_ < kRedrawAfter) return;
    drawn_ = Clock::now();
    shown_ = true;
    fmt::print(stderr, "\r{} of about {} keys\x1b[K", count_text(static_cast<double>(seen)),
               count_text(static_cast<double>(std::max(total_, seen))));
    std::fflush(stderr);
  }

 private:
  bool enabled_ = isatty(STDERR_FILENO) == 1;
  std::uint64_t total_;
  bool shown_ = false;
  Clock::time_point drawn_ = Clock::now();
};

struct SizedKey {
  std::string name;
  std::string type;
  std::uint64_t bytes = 0;
};

class BigKeys {
 public:
  explicit BigKeys(Connection& connection) : connection_(connection) {}

  Result<void> run(std::chrono::milliseconds pause) {
    auto total = begin();
    if (!total) return total.error();
    ScanProgress progress(*total);
    std::vector<std::string> page;  // empty before the first
    while (true) {
      const bool more = !scan_.done();
      for (const std::string& name : page) {
        queue({"TYPE", name});
        queue({"MEMORY", "USAGE", name});
      }
      if (more) connection_.queue(scan_.command());
      auto keys = receive_types(std::exchange(page, {}));
      if (!keys) return keys.error();
      if (more) {
        auto next = receive_page();
        if (!next) return next.error();
        page = std::move(*next);
      }
      if (const auto measured = measure(*keys); !measured) return measured.error();
      progress.update(seen_);
      if (!more) return {};
      if (pause.count() > 0) (void)::poll(nullptr, 0, static_cast<int>(pause.count()));
    }
  }

  const KeySizes& sizes() const { return sizes_; }
  std::uint64_t seen() const { return seen_; }

 private:
  void queue(const std::vector<std::string>& args) { connection_.queue(args); }

  // About how many keys there are.
  Result<std::uint64_t> begin() {
    const auto untouched = connection_.call(std::vector<std::string>{"CLIENT", "NO-TOUCH", "ON"});
    if (!untouched) return untouched.error();
    const auto total = connection_.call(std::vector<std::string>{"DBSIZE"});
    if (!total) return total.error();
    return static_cast<std::uint64_t>(std::max<std::int64_t>(total->integer, 0));
  }

  // The next reply; that of a key which became another type is none.
  Result<ReplyValue> receive(std::string_view command) {
    auto reply = connection_.receive();
    if (!reply || !reply->is_error()) return reply;
    if (reply->text.starts_with("WRONGTYPE")) return ReplyValue{};
    return Error{fmt::format("{} was refused: {}", command, reply->text)};
  }

  Result<std::vector<std::string>> receive_page() {
    auto reply = connection_.receive();
    if (!reply) return reply.error();
    return scan_.take(std::move(*reply));
  }

  // Without those that are gone by now.
  Result<std::vector<SizedKey>> receive_types(std::vector<std::string> names) {
    if (const auto flushed = connection_.flush(); !flushed) return flushed.error();
    std::vector<SizedKey> keys;
    keys.reserve(names.size());
    for (std::string& name : names) {
      auto type = receive("TYPE");
      if (!type) return type.error();
      const auto bytes = receive("MEMORY USAGE");
      if (!bytes) return bytes.error();
      if (type->text == "none" || bytes->is_null()) continue;
      keys.push_back({std::move(name), std::move(type->text), static_cast<std::uint64_t>(bytes->integer)});
    }
    return keys;
  }

  Result<void> measure(const std::vector<SizedKey>& keys) {
    for (const SizedKey& key : keys) {
      if (const auto command = length_command(key.type); !command.empty())
        queue({std::string(command), key.name});
    }
    if (const auto flushed = connection_.flush(); !flushed) return flushed.error();
    for (const SizedKey& key : keys) {
      ReplyValue length{.kind = ReplyValue::Kind::kInteger};
      if (const auto command = length_command(key.type); !command.empty()) {
        auto reply = receive(command);
        if (!reply) return reply.error();
        length = std::move(*reply);
      }
      if (length.is_null()) continue;
      ++seen_;
      sizes_[key.type].add(key.name, static_cast<std::uint64_t>(length.integer), key.bytes);
    }
    return {};
  }

  Connection& connection_;
  KeyScan scan_{{.count = kPageKeys}};
  KeySizes sizes_;
  std::uint64_t seen_ = 0;
};

}  // namespace

int run_bigkeys(const Session& session, std::chrono::milliseconds pause) {
  catch_interrupts();
  ConnectionOptions options = session.connection;
  options.interrupt = &interrupted();
  const auto connection = Connection::open(session.tls, options);
  if (!connection) return report(connection.error());
  BigKeys big(**connection);
  const auto done = big.run(pause);
  if (!done && !interrupted()) return report(done.error());
  const bool json = session.output.format == OutputFormat::kJson;
  const bool printed = print(json ? render_key_sizes_json(big.sizes(), done.ok())
                                  : render_key_sizes(big.sizes(), session.output.style));
  if (!done) return report(Error{"interrupted: these are not all keys"});
  return printed ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
