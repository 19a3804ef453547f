// Writes log lines to stderr: one line per event, "time level text". Not for the data path.
//
// Main sets the level once. The simulator disables logging, so log lines never affect a run.
#pragma once

#include <fmt/format.h>

#include <string_view>

namespace ringhold::log {

enum class Level { kDebug, kInfo, kWarn, kError, kOff };

// Accepts debug, info, warn, error, off; false on anything else.
bool set_level(std::string_view name);
void set_level(Level level);
bool enabled(Level level);
// Escapes control characters, so that no text from outside can begin a line of its own.
void write(Level level, std::string_view text);

template <typename... Args>
void debug(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kDebug)) write(Level::kDebug, fmt::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void info(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kInfo)) write(Level::kInfo, fmt::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void warn(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kWarn)) write(Level::kWarn, fmt::format(format, std::forward<Args>(args)...));
}
template <typename... Args>
void error(fmt::format_string<Args...> format, Args&&... args) {
  if (enabled(Level::kError)) write(Level::kError, fmt::format(format, std::forward<Args>(args)...));
}

}  // namespace ringhold::log
