// Append-only files: the bytes fed whole and fed in pieces must give the same commands, offsets and error,
// and each command must be read back as it is written. A manifest must name only files of its own directory.
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/formats/aof_manifest.h"
#include "common/formats/aof_reader.h"

namespace ringhold {
namespace {

struct Outcome {
  std::vector<std::pair<std::uint64_t, std::vector<std::string>>> commands;
  std::string error;
  std::uint64_t end = 0;
  bool operator==(const Outcome&) const = default;
};

// Small limits, so that the fuzzer reaches them.
constexpr aof::ReaderLimits kLimits{.word_bytes_max = 64, .command_bytes_max = 256};

Outcome read_in_pieces(std::string_view bytes, std::size_t piece_bytes) {
  aof::Reader reader(0, kLimits);
  Outcome outcome;
  for (std::size_t at = 0; at < bytes.size(); at += piece_bytes) {
    reader.feed(bytes.substr(at, piece_bytes));
    Result<bool> next = reader.next();
    for (; next && *next; next = reader.next()) {
      outcome.commands.emplace_back(reader.offset(),
                                    std::vector<std::string>(reader.words().begin(), reader.words().end()));
    }
    if (!next) {
      outcome.error = next.error().message;
      return outcome;
    }
  }
  INVARIANT(reader.offset() + reader.unfinished_bytes() == bytes.size());
  outcome.end = reader.offset();
  return outcome;
}

void check_written(const std::vector<std::string>& words) {
  ByteBuffer written;
  aof::append_command(written, std::vector<std::string_view>(words.begin(), words.end()));
  const Outcome again = read_in_pieces(written.view(), written.size());
  INVARIANT(again.commands.size() == 1 && again.commands.front().second == words);
}

}  // namespace
}  // namespace ringhold

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0 || size > 4096) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = ringhold::read_in_pieces(bytes, size);
  INVARIANT(whole == ringhold::read_in_pieces(bytes, 1));
  INVARIANT(whole == ringhold::read_in_pieces(bytes, 2 + size % 29));
  for (const auto& [offset, words] : whole.commands) ringhold::check_written(words);

  static_cast<void>(ringhold::aof::is_manifest(bytes));
  if (const auto names = ringhold::aof::read_manifest(bytes)) {
    INVARIANT(!names->empty());
    for (const std::string& name : *names) INVARIANT(!name.empty() && name.find('/') == std::string::npos);
  }
  return 0;
}
