#include "client/modes/key_completer.h"

#include <chrono>

#include "client/text/status_fields.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

// No further SCAN is sent after this time, so that Tab still feels responsive.
constexpr std::chrono::milliseconds kKeySearchTime{400};
// The timeout for a silent server. Ctrl-C cannot end this wait, because the editor reads it as a key.
constexpr std::chrono::milliseconds kKeySearchTimeout{2000};
// The COUNT of each SCAN. One such SCAN keeps a shard busy for about a millisecond.
constexpr std::uint32_t kKeysPerScan = 10'000;
// The search stops early after this many matches, because further names would only be discarded.
constexpr std::uint64_t kKeyMatchesMax = 20'000;

}  // namespace

EditedLine::Candidates KeyCompleter::complete(const Session& session, const PartialKey& begun) {
  if (!search_ || search_->prefix != begun.prefix || search_->scan.done()) {
    const KeyScan scan({.pattern = prefix_pattern(begun.prefix), .count = kKeysPerScan});
    search_ = Search{begun.prefix, scan, {}};
  }
  if (const auto searched = continue_search(session, *search_); !searched)
    return {.note = "Keys cannot be completed: " + printable(searched.error().message, kSentenceBytesMax)};
  return search_->matches.candidates(begun, search_->scan.done(), session.output.style.unicode_values);
}

Result<void> KeyCompleter::continue_search(const Session& session, Search& search) {
  ConnectionOptions options = session.connection;
  options.timeout = kKeySearchTimeout;
  const auto connection = Connection::open(session.tls, options);
  if (!connection) return connection.error();
  const auto end = std::chrono::steady_clock::now() + kKeySearchTime;
  do {
    auto reply = (*connection)->call(search.scan.command());
    auto names = reply ? search.scan.take(std::move(*reply)) : reply.error();
    if (!names) return names.error();
    for (std::string& name : *names) search.matches.add(std::move(name));
  } while (!search.scan.done() && search.matches.count() <= kKeyMatchesMax &&
           std::chrono::steady_clock::now() < end);
  return {};
}

}  // namespace ringhold::client
