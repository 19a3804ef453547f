// Commands as people save them, and as programs write them.
#include "client/text/line_reader.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "common/base/text_file.h"

namespace ringhold::client {
namespace {

// All lines of `bytes`, which come in pieces.
std::vector<std::string> lines_of(std::string_view bytes, std::size_t piece) {
  int ends[2];
  REQUIRE(pipe(ends) == 0);
  LineReader reader(ends[0]);
  std::vector<std::string> lines;
  for (bool more = true; more;) {
    const std::string_view now = bytes.substr(0, piece);
    bytes.remove_prefix(now.size());
    if (now.empty()) close(ends[1]);
    if (!now.empty()) REQUIRE(write(ends[1], now.data(), now.size()) == static_cast<ssize_t>(now.size()));
    const auto filled = reader.fill();
    REQUIRE_MESSAGE(filled.ok(), filled.error().message);
    more = *filled;
    for (std::string_view line; reader.next(line);) lines.emplace_back(line);
  }
  close(ends[0]);
  CHECK(reader.lines() == lines.size());
  return lines;
}

TEST_CASE("LineReader: the lines of a file are the same however it was saved") {
  const std::string text = "SET a \xC3\xBC\nGET a\nDEL a\n";
  const std::vector<std::string> wanted = {"SET a \xC3\xBC", "GET a", "DEL a"};
  for (const TextEncoding encoding : {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    for (const bool has_mark : {true, false}) {
      if (!has_mark && encoding != TextEncoding::kUtf8) continue;
      for (const char* line_end : {"\n", "\r\n", "\r"}) {
        for (const std::size_t piece : {std::size_t{1}, std::size_t{5}, std::size_t{100}}) {
          auto lines = lines_of(write_text(text, {encoding, has_mark, line_end}), piece);
          for (std::string& line : lines) std::erase(line, '\r');  // a blank at the end
          CHECK(lines == wanted);
        }
      }
    }
  }
}

TEST_CASE("LineReader: data stays as it is") {
  const std::string data = "SET a \"x\ry \\\" \rz\" 'it\\'s\r'\nSET b \xFC\xFF\n";
  CHECK(lines_of(data, 100) == std::vector<std::string>{data.substr(0, data.find('\n')), "SET b \xFC\xFF"});
  CHECK(lines_of("a\n\xEF\xBB\xBF"
                 "b\n",
                 100) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("LineReader: zero bytes are never taken for UTF-16") {
  const std::string little("G\0E\0T\0", 6);
  const std::string big("\0G\0E\0T", 6);
  CHECK(lines_of(little + "\nGET a\n", 1) == std::vector<std::string>{little, "GET a"});
  CHECK(lines_of(big + "\nGET a\n", 100) == std::vector<std::string>{big, "GET a"});
}

TEST_CASE("LineReader: damaged UTF-16 is an error with its line") {
  int ends[2];
  REQUIRE(pipe(ends) == 0);
  const std::string bytes("\xFF\xFEx\0\n\0\x11\xDD", 8);
  REQUIRE(write(ends[1], bytes.data(), bytes.size()) == 8);
  LineReader reader(ends[0]);
  CHECK(reader.fill().error().message.find("line 2 of the input: the text looks like UTF-16, but") == 0);
  close(ends[0]);
  close(ends[1]);
}

}  // namespace
}  // namespace ringhold::client
