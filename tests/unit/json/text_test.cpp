#include "common/json/text.h"

#include <doctest/doctest.h>

#include <string>

namespace ringhold::json {
namespace {

TEST_CASE("JSON text: escapes, brackets and commas are told apart at every place of a block") {
  const std::string nested = "[\"" + std::string(130, ']') + "\",[1,2],\"" + std::string(130, '\\') + "\",3]";
  for (const char* value : {R"("\"],")", R"("\\")", R"("\\\"[{")", R"({"a,":[1,{}],"}":2})", "[]", "1",
                            "\"ݢ\"", nested.c_str()}) {
    for (std::size_t padding = 0; padding < 140; ++padding) {
      const std::string array = "[\"" + std::string(padding, ',') + "\"," + value + ',' + value + ']';
      CAPTURE(array);
      REQUIRE(count_children(array) == 3);
      REQUIRE(count_children(array + ",[1,2]") == 3);
      REQUIRE(container_end("[0," + array + ",[1,2]]", 3) == 3 + array.size());
      REQUIRE(container_end(array.substr(0, array.size() - 1), 0) == array.size() - 1);
    }
  }
  CHECK(count_children("[]") == 0);
  CHECK(count_children("{}") == 0);
  CHECK(count_children("[0]") == 1);
}

}  // namespace
}  // namespace ringhold::json
