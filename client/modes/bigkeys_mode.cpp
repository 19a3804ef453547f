// Each page of keys takes two round trips. The first gets the keys' types and memory, and the next page's
// names. The second gets the lengths, because the command for the length depends on the type.
//
// Only one page's commands are in flight at a time, so the server serves its other clients in between. Asking
// for a length counts as an access to the key, which misleads LRU eviction. CLIENT NO-TOUCH prevents that.
#include "client/modes/bigkeys_mode.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <poll.h>

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/modes/interrupt.h"
#include "client/modes/scan_progress.h"
#include "client/text/key_sizes.h"
#include "common/base/text.h"
#include "common/resp/error_kinds.h"

namespace ringhold::client {

namespace {

struct TypedKey {
  std::string name;
  std::string type;
  std::uint64_t bytes = 0;
};

class BigKeys {
 public:
  BigKeys(Connection& connection, const BigKeysOptions& options)
      : connection_(connection), options_(options), scan_(options.scan), largest_(options.top) {}

  Result<void> run() {
    auto total = begin();
    if (!total) return total.error();
    ScanProgress progress(*total);
    std::vector<std::string> page;  // Empty before the first page.
    while (true) {
      const bool more = !scan_.done();
      for (const std::string& name : page) {
        queue({"TYPE", name});
        std::vector<std::string> usage = {"MEMORY", "USAGE", name};
        if (options_.samples) usage.insert(usage.end(), {"SAMPLES", std::to_string(*options_.samples)});
        queue(usage);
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
      if (options_.pause.count() > 0) (void)::poll(nullptr, 0, static_cast<int>(options_.pause.count()));
    }
  }

  const KeySizes& sizes() const { return sizes_; }
  const TopKeys& largest() const { return largest_; }

 private:
  void queue(const std::vector<std::string>& args) { connection_.queue(args); }

  // Prepares the connection, and returns the approximate number of keys.
  Result<std::uint64_t> begin() {
    const auto untouched = connection_.call(std::vector<std::string>{"CLIENT", "NO-TOUCH", "ON"});
    if (!untouched) return untouched.error();
    return count_keys(connection_);
  }

  // Returns the next reply. If the key has changed its type meanwhile, returns a null reply.
  Result<ReplyValue> receive(std::string_view command) {
    auto reply = connection_.receive();
    if (!reply || !reply->is_error()) return reply;
    if (has_code(*reply, "WRONGTYPE")) return ReplyValue{};
    return Error{fmt::format("{} was refused: {}", command, reply->text)};
  }

  Result<std::vector<std::string>> receive_page() {
    auto reply = connection_.receive();
    if (!reply) return reply.error();
    return scan_.take(std::move(*reply));
  }

  // Receives the replies about the types of these keys. Keys that no longer exist are left out.
  Result<std::vector<TypedKey>> receive_types(std::vector<std::string> names) {
    if (const auto flushed = connection_.flush(); !flushed) return flushed.error();
    std::vector<TypedKey> keys;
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

  std::string_view length_command_for(const TypedKey& key) const {
    return options_.only_memory ? "" : length_command(key.type);
  }

  Result<void> measure(const std::vector<TypedKey>& keys) {
    for (const TypedKey& key : keys) {
      if (const auto command = length_command_for(key); !command.empty())
        queue({std::string(command), key.name});
    }
    if (const auto flushed = connection_.flush(); !flushed) return flushed.error();
    for (const TypedKey& key : keys) {
      ReplyValue length{.kind = ReplyValue::Kind::kInteger};
      if (const auto command = length_command_for(key); !command.empty()) {
        auto reply = receive(command);
        if (!reply) return reply.error();
        length = std::move(*reply);
      }
      if (length.is_null()) continue;
      ++seen_;
      sizes_[key.type].add(key.name, static_cast<std::uint64_t>(length.integer), key.bytes);
      if (options_.only_memory) largest_.add({key.name, static_cast<std::int64_t>(key.bytes), key.type});
    }
    return {};
  }

  Connection& connection_;
  const BigKeysOptions& options_;
  KeyScan scan_;
  TopKeys largest_;
  KeySizes sizes_;
  std::uint64_t seen_ = 0;
};

// Names the other databases that have keys, because the key that fills a shard may be in one of them. It says
// nothing if the user may not run INFO.
void mention_other_databases(Connection& connection, std::uint32_t scanned) {
  const auto info = connection.call(std::vector<std::string>{"INFO", "keyspace"});
  if (!info || info->is_error()) return;
  std::vector<std::uint64_t> others;
  for (const std::string_view line : split_at(info->text, '\n')) {
    const auto number =
        line.starts_with("db") ? parse_uint64(line.substr(2, line.find(':') - 2)) : std::nullopt;
    if (number && *number != scanned) others.push_back(*number);
  }
  if (others.empty()) return;
  std::fflush(stdout);
  fmt::print(stderr,
             "ringhold: this is only database {}; there are also keys in database{} {}: repeat with -n {}\n",
             scanned, others.size() > 1 ? "s" : "", fmt::join(others, ", "), others.front());
}

}  // namespace

int run_bigkeys(const Session& session, const BigKeysOptions& options) {
  catch_interrupts();
  const auto connection = with_interrupt(session).connect();
  if (!connection) return report(connection.error());
  BigKeys big(**connection, options);
  const auto done = big.run();
  if (!done && !interrupted()) return report(done.error());
  const bool json = session.output.format == OutputFormat::kJson;
  const bool printed =
      print(options.only_memory ? render_key_memory(big.sizes(), big.largest(), done.ok(), session.output)
            : json              ? render_key_sizes_json(big.sizes(), done.ok())
                                : render_key_sizes(big.sizes(), session.output.style));
  if (!done) return report(Error{"interrupted: these are not all keys"});
  mention_other_databases(**connection, session.connection.database);
  return printed ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
