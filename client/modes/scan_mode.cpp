#include "client/modes/scan_mode.h"

#include <poll.h>

#include <utility>

namespace ringhold::client {

int run_scan(const Session& session, KeyScan::Options options, std::chrono::milliseconds pause) {
  const auto connection = session.connect();
  if (!connection) return report(connection.error());
  OutputStyle output = session.output;
  if (output.format == OutputFormat::kCsv) output.format = OutputFormat::kRaw;  // redis-cli does the same.
  KeyScan scan(std::move(options));
  while (true) {
    auto reply = (*connection)->call(scan.command());
    if (!reply) return report(reply.error());
    auto keys = scan.take(std::move(*reply));
    if (!keys) return report(keys.error());
    std::string lines;
    for (std::string& key : *keys) {
      lines += render_reply({.kind = ReplyValue::Kind::kBulk, .text = std::move(key)}, {}, output);
    }
    if (!print(lines)) return kExitFailed;
    if (scan.done()) return kExitOk;
    if (pause.count() > 0) (void)::poll(nullptr, 0, static_cast<int>(pause.count()));
  }
}

}  // namespace ringhold::client
