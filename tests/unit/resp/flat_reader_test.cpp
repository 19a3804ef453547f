#include <doctest/doctest.h>

#include <cstddef>
#include <string_view>
#include <vector>

#include "common/resp/flat_reader.h"

namespace ringhold {
namespace {

TEST_CASE("flat reader: it reads a whole reply, and no part of one") {
  const std::string_view reply = "*2\r\n$4\r\na\r\nb\r\n:9007199254740991\r\n";
  for (std::size_t size = 0; size <= reply.size(); ++size) {
    // A sanitizer notices a read behind the end of this copy.
    const std::vector<char> part(reply.begin(), reply.begin() + size);
    FlatReader reader({part.data(), size});
    const bool is_read = reader.array() == 2U &&
                         reader.bulk().value_or(FlatReader::Bulk()).raw == "$4\r\na\r\nb\r\n" &&
                         reader.integer() == 9007199254740991U && reader.at_end();
    CHECK(is_read == (size == reply.size()));
  }
  CHECK(FlatReader("$1\r\nx\r\n").bulk().value_or(FlatReader::Bulk()).text == "x");
}

TEST_CASE("flat reader: it refuses everything else") {
  for (const std::string_view bad : {"$-1\r\n", "$\r\n\r\n", "$1\r\nab\r\n", "$1\n\na\r\n", ":1\r\na\r\n",
                                     "$999999999999999999\r\n", "$18446744073709551617\r\na\r\n"}) {
    CAPTURE(bad);
    CHECK_FALSE(FlatReader(bad).bulk().has_value());
  }
}

}  // namespace
}  // namespace ringhold
