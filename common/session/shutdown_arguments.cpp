#include "common/session/shutdown_arguments.h"

#include <fmt/format.h>

#include <charconv>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

Result<ShutdownOptions> parse_shutdown(std::span<const std::string_view> args) {
  ShutdownOptions options;
  for (const std::string_view arg : args.subspan(1)) {
    if (equals_ignore_case(arg, "save")) {
      options.save = true;
    } else if (equals_ignore_case(arg, "nosave")) {
      options.nosave = true;
    } else if (equals_ignore_case(arg, "force")) {
      options.force = true;
    } else if (equals_ignore_case(arg, "abort")) {
      options.abort = true;
    } else if (!equals_ignore_case(arg, "now")) {
      return Error{"ERR syntax error"};
    }
  }
  if ((options.save && options.nosave) || (options.abort && args.size() > 2))
    return Error{"ERR syntax error"};
  return options;
}

Error shutdown_refused(std::string_view why) {
  return Error{fmt::format("ERR Errors trying to SHUTDOWN. Check logs. The server goes on: {}", why)};
}

Result<std::chrono::microseconds> parse_sleep(std::span<const std::string_view> args) {
  const std::string_view text = args.back();
  double seconds = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (code != std::errc{} || end != text.data() + text.size() || !(seconds >= 0)) {
    return Error{"ERR value is not a valid float"};
  }
  const auto duration = std::chrono::duration<double>(seconds);
  if (duration > limits::kDebugSleepMax) {
    return Error{fmt::format("ERR DEBUG SLEEP takes at most {} seconds", limits::kDebugSleepMax.count())};
  }
  return std::chrono::duration_cast<std::chrono::microseconds>(duration);
}

}  // namespace ringhold
