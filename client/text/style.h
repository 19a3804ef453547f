// Decides whether output uses colours and non-ASCII characters.
#pragma once

#include <cstdint>

namespace ringhold::client {

enum class ColourChoice : std::uint8_t { kAuto, kAlways, kNever };

struct Style {
  bool colours = false;
  bool unicode = false;  // Use Unicode in graphics such as bars.
  // Use Unicode in quoted values. If false, values are escaped as by redis-cli, which scripts expect.
  bool unicode_values = false;
};

// Returns the style for stdout. kAuto uses colours on a terminal that supports them, unless NO_COLOR is set.
Style style_of_stdout(ColourChoice choice);
// Applies the same rule for colours to stderr.
bool colours_on_stderr(ColourChoice choice);

// Sets up the locale so that character widths follow Unicode, whatever locale the user has. main() calls it
// once.
void set_up_characters();

}  // namespace ringhold::client
