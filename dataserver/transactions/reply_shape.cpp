#include "dataserver/transactions/reply_shape.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/resp/reply_parser.h"
#include "common/wire/codec.h"

namespace ringhold {
namespace {

// These values are written to the log, so do not renumber them.
enum class ShapePiece : std::uint8_t { kText = 0, kReply = 1, kArray = 2, kSum = 3, kAllOk = 4 };

ShapePiece piece_for(Gather how) {
  if (how == Gather::kInOrder) return ShapePiece::kArray;
  if (how == Gather::kSum) return ShapePiece::kSum;
  return how == Gather::kAllOk ? ShapePiece::kAllOk : ShapePiece::kReply;
}

// Each element of `replies` is the reply for a single key.
void append_merged(std::string& out, ShapePiece piece, std::span<const std::string_view> replies) {
  constexpr std::string_view kArrayOfOne = "*1\r\n";
  const auto error = std::ranges::find_if(replies, [](std::string_view one) { return one.starts_with('-'); });
  if (error != replies.end() || piece == ShapePiece::kReply || piece == ShapePiece::kAllOk) {
    out += error != replies.end() ? *error : replies.front();
  } else if (piece == ShapePiece::kArray) {
    out += fmt::format("*{}\r\n", replies.size());
    for (const std::string_view one : replies) out += one.substr(std::min(one.size(), kArrayOfOne.size()));
  } else {
    std::int64_t sum = 0;
    for (const std::string_view one : replies)
      sum += parse_int64(one.substr(1, one.find('\r') - 1)).value_or(0);
    out += fmt::format(":{}\r\n", sum);
  }
}

}  // namespace

void add_text_to_shape(std::string& shape, std::string_view text) {
  ByteBuffer head;
  WireWriter out(head);
  out.u8(static_cast<std::uint8_t>(ShapePiece::kText));
  out.varint(text.size());
  shape.append(head.view()).append(text);
}

void add_replies_to_shape(std::string& shape, Gather how, std::span<const std::size_t> parts) {
  ByteBuffer piece;
  WireWriter out(piece);
  out.u8(static_cast<std::uint8_t>(piece_for(how)));
  out.varint(parts.size());
  for (const std::size_t part : parts) out.varint(part);
  shape += piece.view();
}

std::optional<std::string> fill_shape(std::string_view shape, std::span<const std::string> replies) {
  std::vector<std::vector<std::string_view>> elements(replies.size());
  for (std::size_t part = 0; part < replies.size(); ++part) {
    if (replies[part].empty()) continue;
    if (auto split = split_aggregate(replies[part])) elements[part] = std::move(*split);
  }
  std::vector<std::size_t> used(replies.size());
  std::string whole;
  std::vector<std::string_view> merged;
  for (WireReader in(shape); in.left() > 0;) {
    const auto piece = static_cast<ShapePiece>(in.u8());
    if (piece == ShapePiece::kText) {
      whole += in.bytes();
      continue;
    }
    merged.clear();
    for (std::uint64_t left = in.varint(); left > 0; --left) {
      const std::uint64_t part = in.varint();
      if (part >= elements.size() || used[part] >= elements[part].size()) return std::nullopt;
      merged.push_back(elements[part][used[part]++]);
    }
    if (merged.empty()) return std::nullopt;
    append_merged(whole, piece, merged);
  }
  return whole;
}

}  // namespace ringhold
