#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/formats/aof_manifest.h"
#include "common/formats/aof_reader.h"

namespace ringhold {
namespace {

// Each command with its offset, and then the error or what is left.
std::string read_aof_in_pieces(std::string_view bytes, std::size_t piece_bytes) {
  aof::Reader reader(100, {.word_bytes_max = 20, .command_bytes_max = 60});
  std::string seen;
  for (std::size_t at = 0; at < bytes.size(); at += piece_bytes) {
    reader.feed(bytes.substr(at, piece_bytes));
    Result<bool> next = reader.next();
    for (; next && *next; next = reader.next()) {
      seen += std::to_string(reader.offset());
      for (const std::string_view word : reader.words()) seen.append(" [").append(word).append("]");
      seen += "; ";
    }
    if (!next) return seen + next.error().message;
  }
  return seen + std::to_string(reader.unfinished_bytes()) + " left at " + std::to_string(reader.offset());
}

std::string read_aof(std::string_view bytes) {
  std::string whole = read_aof_in_pieces(bytes, bytes.size());
  for (std::size_t piece = 1; piece < 12; ++piece) CHECK(read_aof_in_pieces(bytes, piece) == whole);
  return whole;
}

std::string manifest_names(std::string_view text) {
  const auto names = aof::read_manifest(text);
  if (!names) return names.error().message;
  std::string all;
  for (const std::string& name : *names) all += name + ";";
  return all;
}

TEST_CASE("AOF: commands are read in any pieces, and annotations are skipped") {
  CHECK(read_aof("#TS:17\r\n*2\r\n$3\r\nDEL\r\n$4\r\na\r\nb\r\n#TS:18\r\n*1\r\n$0\r\n\r\n") ==
        "108 [DEL] [a\r\nb]; 139 []; 0 left at 149");
}

TEST_CASE("AOF: a command that is cut off anywhere is unfinished, not wrong") {
  const std::string command = "*2\r\n$3\r\nDEL\r\n$10\r\n0123456789\r\n";
  for (std::size_t size = 1; size < command.size(); ++size)
    CHECK(read_aof(command.substr(0, size)) == std::to_string(size) + " left at 100");
}

TEST_CASE("AOF: damage is named with its offset") {
  CHECK(read_aof("*1\r\n$1\r\na\r\nx") == "100 [a]; at byte 111: a command must begin with '*', not 'x'");
  CHECK(read_aof("*1\r\n+OK\r\n") == "at byte 104: a word must begin with '$', not '+'");
  CHECK(read_aof("*0\r\n") == "at byte 100: a command has no words");
  CHECK(read_aof("*-1\r\n") == "at byte 100: the length of a command is no number");
  CHECK(read_aof("*1\n$1\na\n") == "at byte 102: a line ends with LF, not with CR LF");
  CHECK(read_aof("*1\r\n$1\r\nabc\r\n") == "at byte 109: a word does not end after its 1 bytes");
  CHECK(read_aof("*1\r\n$99999999999999999999\r\n") == "at byte 104: the length of a word is no number");
  CHECK(read_aof("*1\r\n$21\r\n") == "at byte 104: a word claims 21 bytes; the limit is 20");
  const std::string word = "$20\r\n" + std::string(20, 'x') + "\r\n";
  CHECK(read_aof("*999999999999\r\n" + word + word) == "at byte 100: a command is longer than 60 bytes");
  CHECK(read_aof(std::string(2000, '#')) == "at byte 100: an annotation has no end");
}

TEST_CASE("AOF: a manifest gives its base first, also as an editor has saved it") {
  const std::string text =
      "\xEF\xBB\xBF# a note\r\nfile one seq 1 type i\r\n\r\nfile old seq 1 type h\r\nseq 7 type b file "
      "base\r\n"
      "file \"t w\\x6f\" seq 2 type i startoffset 9";
  CHECK(aof::is_manifest(text));
  CHECK(manifest_names(text) == "base;one;t wo;");
  CHECK_FALSE(aof::is_manifest("port 6379\nlogfile x\n"));
}

TEST_CASE("AOF: a wrong manifest is refused with its line") {
  CHECK(manifest_names("file a seq 1 type b\nfile b seq 2 type b\n") == "line 2: there is a base already");
  CHECK(manifest_names("file a seq 2 type i\nfile b seq 2 type i\n") ==
        "line 2: its seq is not above the last");
  CHECK(manifest_names("file ../a seq 1 type b\n") == "line 1: '../a' is a path, not the name of a file");
  CHECK(manifest_names("file a seq 1 type x\n") == "line 1: the type 'x' is not b, i or h");
  CHECK(manifest_names("file a seq 1\n") == "line 1: it needs a file, a seq from 1 on, and a type");
  CHECK(manifest_names("file a seq 1 type h\n") == "it names no file to be loaded");
}

}  // namespace
}  // namespace ringhold
