#include "cluster/raft_io/check_messages.h"

#include <string>

#include "common/wire/codec.h"

namespace ringhold::raft_io {

namespace {

enum class CheckKind : std::uint8_t { kQuestion = 1, kAnswer = 2, kRequest = 3, kChunk = 4 };

struct CheckWriter {
  WireWriter out;

  void begin(CheckKind kind) { out.u8(static_cast<std::uint8_t>(kind)); }
  void write(const EntryRange& range) {
    out.varint(range.after.value);
    out.varint(range.last.value);
  }
  void operator()(const DigestQuestion& question) {
    begin(CheckKind::kQuestion);
    write(question.range);
  }
  void operator()(const DigestAnswer& answer) {
    begin(CheckKind::kAnswer);
    write(answer.range);
    out.u8(answer.digest ? 1 : 0);
    if (answer.digest) out.u64(*answer.digest);
    out.varint(answer.known_after.value);
    out.varint(answer.loaded_at.value);
  }
  void operator()(const RefillRequest& request) {
    begin(CheckKind::kRequest);
    out.varint(request.least.value);
    out.id(request.snapshot);
    out.varint(request.offset);
  }
  void operator()(const RefillChunk& chunk) {
    begin(CheckKind::kChunk);
    write_snapshot_meta(out, chunk.snapshot);
    out.varint(chunk.offset);
    out.bytes(chunk.data);
  }
};

EntryRange read_entry_range(WireReader& in) {
  return {{in.varint()}, {in.varint()}};
}

std::optional<CheckBody> read_refill_chunk(WireReader& in) {
  RefillChunk chunk;
  if (!read_snapshot_meta(in, chunk.snapshot)) return std::nullopt;
  chunk.offset = in.varint();
  chunk.data = in.bytes();
  const std::uint64_t bytes = chunk.snapshot.bytes;
  if (chunk.data.empty() || chunk.offset > bytes || chunk.data.size() > bytes - chunk.offset)
    return std::nullopt;
  return chunk;
}

std::optional<CheckBody> read_check(WireReader& in) {
  switch (static_cast<CheckKind>(in.u8())) {
    case CheckKind::kQuestion:
      return DigestQuestion{read_entry_range(in)};
    case CheckKind::kAnswer:
      return DigestAnswer{read_entry_range(in),
                          in.u8() != 0 ? std::optional(in.u64()) : std::nullopt,
                          {in.varint()},
                          {in.varint()}};
    case CheckKind::kRequest:
      return RefillRequest{{in.varint()}, in.id(), in.varint()};
    case CheckKind::kChunk:
      return read_refill_chunk(in);
  }
  return std::nullopt;
}

}  // namespace

raft::Payload encode_check(const CheckBody& body) {
  ByteBuffer out;
  std::visit(CheckWriter{WireWriter(out)}, body);
  return raft::make_payload(std::string(out.view()));
}

std::optional<CheckBody> decode_check(std::string_view bytes) {
  WireReader in(bytes);
  std::optional<CheckBody> body = read_check(in);
  if (!in.ok()) return std::nullopt;
  return body;
}

}  // namespace ringhold::raft_io
