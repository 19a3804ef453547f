#include "proxy/dashboard.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "common/types/value_type.h"

namespace ringhold {
namespace {

// The bytes of each file below a folder of the sources, by its name.
std::map<std::string, std::string> files_below(const char* folder) {
  const auto root = std::filesystem::path(RINGHOLD_SOURCE_DIR) / folder;
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
    if (!entry.is_regular_file()) continue;
    std::ifstream file(entry.path(), std::ios::binary);
    files[entry.path().lexically_relative(root)] = {std::istreambuf_iterator<char>(file), {}};
  }
  REQUIRE(files.size() > 10);
  return files;
}

TEST_CASE("the dashboard lists exactly the value types of the table") {
  std::string list = files_below("proxy/dashboard").at("keys/facts.js");
  list.erase(0, list.find("KEY_TYPES = {"));
  list.erase(list.find("\n};"));
  std::erase(list, '\'');
  CHECK(static_cast<std::size_t>(std::ranges::count(list, '\n')) == kValueTypes);
  for (const ValueTypeRow& row : kValueTypeRows) {
    const std::size_t at = list.find("\n  " + std::string(row.name) + ": {");
    REQUIRE_MESSAGE(at != std::string::npos, std::string(row.name));
    CHECK(list.find("length: " + std::string(row.length_command), at) < list.find('}', at));
  }
}

TEST_CASE("the dashboard in the program is its folder, byte for byte") {
  for (const auto& file : files_below("proxy/dashboard")) {
    CAPTURE(file.first);
    const bool is_for_developers = file.first == "README.md" || file.first == "jsconfig.json";
    CHECK((dashboard_file(file.first) == (is_for_developers ? "" : file.second)));
  }
}

TEST_CASE("the dashboard asks nobody for anything but its proxy, and never takes text for markup") {
  for (const auto& file : files_below("proxy/dashboard")) {
    CAPTURE(file.first);
    for (const char* word : {"src=\"http", "href=\"http", "from 'http", "//cdn", "@import", "url(http",
                             "innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "href=\"/",
                             "src=\"/", "href: '/", "src: '/", "wss:", "eval(", "new Function"}) {
      CAPTURE(word);
      CHECK(file.second.find(word) == std::string::npos);
    }
  }
}

TEST_CASE("the manual in the program is the folder docs, with a list of its pages") {
  for (const auto& file : files_below("docs")) {
    CAPTURE(file.first);
    CHECK((manual_file(file.first) == file.second));
  }
  CHECK(manual_file("index.md").find("- [Metrics](metrics.md)\n") != std::string_view::npos);
  CHECK(manual_file("metrics").empty());
}

}  // namespace
}  // namespace ringhold
