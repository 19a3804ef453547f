#include "common/base/text_file.h"

#include <doctest/doctest.h>

#include <string>

namespace ringhold {
namespace {

using namespace std::string_literals;

// U+00FC and U+1F511 need two and four bytes in UTF-8, one and two units in UTF-16.
const std::string kText = "a = \"\xC3\xBC\xF0\x9F\x94\x91\"\nb\n";
const std::string kUnitsLe = "a\0 \0=\0 \0\"\0\xFC\0\x3D\xD8\x11\xDD\"\0\n\0b\0\n\0"s;
const std::string kUnitsBe = "\0a\0 \0=\0 \0\"\0\xFC\xD8\x3D\xDD\x11\0\"\0\n\0b\0\n"s;

std::string text_of(std::string_view bytes) {
  const auto file = read_text(bytes);
  REQUIRE_MESSAGE(file.ok(), file.error().message);
  return file->text;
}

std::string error_of(std::string_view bytes) {
  const auto file = read_text(bytes);
  REQUIRE_FALSE(file.ok());
  return file.error().message;
}

TEST_CASE("text file: the byte-order mark selects the encoding") {
  CHECK(text_of(kText) == kText);
  CHECK(text_of("\xEF\xBB\xBF" + kText) == kText);
  CHECK(text_of("\xFF\xFE" + kUnitsLe) == kText);
  CHECK(text_of("\xFE\xFF" + kUnitsBe) == kText);
  CHECK(text_of("").empty());
  CHECK(text_of("\xEF\xBB\xBF").empty());
  CHECK(text_of("\xFF\xFE").empty());
  CHECK(text_of("x") == "x");
}

TEST_CASE("text file: UTF-16 without a mark is an error that names the cause") {
  for (const std::string& bytes : {kUnitsLe, kUnitsBe})
    CHECK(error_of(bytes).starts_with(
        "line 1: there is a zero byte: this is UTF-16 without a byte-order mark"));
}

TEST_CASE("text file: a decoder changes nothing that lacks a mark") {
  for (const std::string& bytes : {kUnitsLe, kUnitsBe, "\xFF"s, "\xEF\xBB"s, "\xEF\xBBx"s, "\xFE\xFE"s}) {
    TextDecoder decoder;
    std::string text;
    for (const char byte : bytes) REQUIRE(decoder.decode({&byte, 1}, text).ok());
    REQUIRE(decoder.finish(text).ok());
    CHECK(text == bytes);
  }
}

TEST_CASE("text file: every line end is one") {
  CHECK(text_of("a\r\nb\r\n\r\nc") == "a\nb\n\nc");
  CHECK(text_of("a\rb\r\rc\r") == "a\nb\n\nc\n");
  CHECK(text_of("a\r\r\nb\nc\rd") == "a\nb\nc\nd");
  CHECK(text_of("\r\n") == "\n");
  CHECK(text_of("\r") == "\n");
}

TEST_CASE("text file: files that were put together have marks within") {
  CHECK(text_of("a\n\xEF\xBB\xBF\xEF\xBB\xBF"
                "b\nc \xEF\xBB\xBF\n") == "a\nb\nc \xEF\xBB\xBF\n");
}

TEST_CASE("text file: what is no text, or damaged, is an error with its line") {
  CHECK(error_of("a\nb\0c"s).find("line 2: there is a zero byte") == 0);
  CHECK(error_of("a\nb\n" + kUnitsLe).find("line 3: there is a zero byte") == 0);
  CHECK(error_of("\xFF\xFE\0\0a\0\0\0"s).find("line 1: there is a zero byte") == 0);  // UTF-32
  CHECK(error_of("\xFF\xFE"
                 "a\0\n\0b"s)
            .find("line 2: the text is in UTF-16 and ends within") == 0);
  CHECK(error_of("\xFF\xFE"
                 "a\0\n\0\x3D\xD8x\0"s)
            .find("line 2: the text looks like UTF-16, but") == 0);
  CHECK(error_of("\xFF\xFE\x11\xDD"s).find("line 1: the text looks like UTF-16, but") == 0);
  CHECK(error_of("\xFF\xFE\x3D\xD8"s).find("line 1: the text is in UTF-16 and ends within") == 0);
}

TEST_CASE("text file: what is written again has the same form") {
  const std::string windows = "a = \"\xC3\xBC\xF0\x9F\x94\x91\"\r\nb\r\n";
  for (const std::string& bytes :
       {kText, "\xEF\xBB\xBF" + kText, "\xFF\xFE" + kUnitsLe, "\xFE\xFF" + kUnitsBe, windows,
        "\xEF\xBB\xBF" + windows, "a\rb\r"s, ""s}) {
    const auto file = read_text(bytes);
    REQUIRE(file.ok());
    CHECK(write_text(file->text, file->form) == bytes);
  }
}

TEST_CASE("text file: a decoder takes any pieces") {
  for (const std::string& bytes :
       {"\xEF\xBB\xBF" + kText, kText, "\xFF\xFE" + kUnitsLe, "\xFE\xFF" + kUnitsBe}) {
    for (const std::size_t piece : {std::size_t{1}, std::size_t{2}, std::size_t{3}, std::size_t{7}}) {
      TextDecoder decoder;
      std::string text;
      for (std::size_t at = 0; at < bytes.size(); at += piece)
        REQUIRE(decoder.decode(std::string_view(bytes).substr(at, piece), text).ok());
      REQUIRE(decoder.finish(text).ok());
      CHECK(text == kText);
    }
  }
}

TEST_CASE("text file: a code page is an error with line and word, and advice") {
  CHECK(check_utf8(kText).ok());
  CHECK(check_utf8("a\nname = \"M\xFCller\", x\n").error().message ==
        "line 2: 'M\\xfcller' is not UTF-8, and its code page is unknown; save the file as UTF-8");
  CHECK(check_utf8("\xFC", 7).error().message.find("line 7: '\\xfc' is") == 0);
}

TEST_CASE("text file: characters that look like others are told") {
  CHECK(describe_lookalike("\xE2\x80\x9Cx").find("typographic") != std::string_view::npos);
  CHECK(describe_lookalike("\xC2\xA0").find("no-break") != std::string_view::npos);
  CHECK(describe_lookalike("\xEF\xBC\x9A").find("full-width") != std::string_view::npos);
  for (const char* plain : {"", "x", "\"", "\xC3\xBC", "\xEF\xBD\xA1", "\xEF\xBC"})
    CHECK(describe_lookalike(plain).empty());
}

}  // namespace
}  // namespace ringhold
