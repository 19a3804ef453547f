#include "client/text/style.h"

#include <langinfo.h>
#include <unistd.h>

#include <clocale>
#include <string_view>

#include "client/text/environment.h"

namespace ringhold::client {

namespace {

bool g_utf8_locale = false;  // Written once at start-up.

bool may_colour(ColourChoice choice, int descriptor) {
  if (choice != ColourChoice::kAuto) return choice == ColourChoice::kAlways;
  // Any non-empty value of NO_COLOR disables colours (https://no-color.org).
  return isatty(descriptor) == 1 && environment("NO_COLOR").empty() && !environment("TERM").empty() &&
         environment("TERM") != "dumb";
}

}  // namespace

Style style_of_stdout(ColourChoice choice) {
  return {.colours = may_colour(choice, STDOUT_FILENO),
          .unicode = g_utf8_locale,
          .unicode_values = g_utf8_locale && isatty(STDOUT_FILENO) == 1};
}

bool colours_on_stderr(ColourChoice choice) {
  return may_colour(choice, STDERR_FILENO);
}

void set_up_characters() {
  std::setlocale(LC_CTYPE, "");
  g_utf8_locale = std::string_view(nl_langinfo(CODESET)) == "UTF-8";
  if (g_utf8_locale) return;
  std::setlocale(LC_CTYPE, "C.UTF-8");
  // If no locale is set, as in a container or a bare ssh session, assume that the terminal supports UTF-8. A
  // user who explicitly chose "C" wants ASCII.
  g_utf8_locale =
      environment("LC_ALL").empty() && environment("LC_CTYPE").empty() && environment("LANG").empty();
}

}  // namespace ringhold::client
