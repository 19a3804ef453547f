// Clang and GCC give fmt's formatting function different symbols, and Debian's library has GCC's. This use of
// it makes Clang's, once for all sources.
#include <fmt/format.h>

#include <iterator>
#include <string>

namespace ringhold {

void instantiate_formatting(std::string& out, fmt::string_view format, fmt::format_args arguments) {
  fmt::vformat_to(std::back_inserter(out), format, arguments);
}

}  // namespace ringhold
