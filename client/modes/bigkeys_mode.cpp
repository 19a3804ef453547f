// Each page of keys takes two round trips: one for the types and the memory of its keys, and for the next
// page's names; one for the lengths, since each type has a command of its own for that.
//
// The server has one page's commands at a time, and serves its other clients between them. Asking for a
// length is a use of the key, by which an LRU cache is misled; CLIENT NO-TOUCH prevents that on servers that
// heed it, which Redis does from 7.2 on, and Ringhold does not.
#include "client/modes/bigkeys_mode.h"

#include <fmt/format.h>
#include <poll.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/modes/interrupt.h"
#include "client/modes/scan_progress.h"
#include "client/text/key_sizes.h"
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
    std::vector<std::string> page;  // empty before the first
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

  // About how many keys there are.
  Result<std::uint64_t> begin() {
    const auto untouched = connection_.call(std::vector<std::string>{"CLIENT", "NO-TOUCH", "ON"});
    if (!untouched) return untouched.error();
    return count_keys(connection_);
  }

  // The next reply; that of a key which became another type is none.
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

  // Without those that are gone by now.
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

}  // namespace

int run_bigkeys(const Session& session, const BigKeysOptions& options) {
  catch_interrupts();
  ConnectionOptions to = session.connection;
  to.interrupt = &interrupted();
  const auto connection = Connection::open(session.tls, to);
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
  return printed ? kExitOk : kExitFailed;
}

}  // namespace ringhold::client
