#include "cluster/raft_io/kept_list.h"

#include <utility>

#include "cluster/raft_io/file_names.h"
#include "common/base/checksum.h"
#include "common/wire/codec.h"

namespace ringhold::raft_io {

namespace {

constexpr std::string_view kKeptMagic = "RHKEPT01";
// At 16 MB per segment, this allows 16 TB of log for one point.
constexpr std::uint32_t kKeptSegmentsMax = 1U << 20U;

std::optional<KeptPoint> read_point(WireReader& in) {
  KeptPoint point;
  point.entry.index = {in.varint()};
  point.entry.term = {in.varint()};
  point.number = in.u32();
  point.note = in.bytes();
  point.state = static_cast<KeptPoint::State>(in.u8());
  point.snapshot = in.bytes();
  point.snapshot_index = {in.varint()};
  point.first_segment = in.u32();
  point.last_segment = in.u32();
  const bool is_valid = point.state <= KeptPoint::State::kKept &&
                        point.snapshot.find('/') == std::string::npos &&
                        point.last_segment - point.first_segment < kKeptSegmentsMax;
  return in.ok() && is_valid ? std::optional(std::move(point)) : std::nullopt;
}

}  // namespace

std::vector<std::string> KeptPoint::files() const {
  std::vector<std::string> names;
  if (!has_files()) return names;
  if (!snapshot.empty()) names.push_back(snapshot);
  for (std::uint32_t segment = first_segment; segment != 0 && segment <= last_segment; ++segment)
    names.push_back(segment_name(segment));
  return names;
}

std::string encode_kept_list(const KeptList& list) {
  ByteBuffer bytes;
  bytes.append(kKeptMagic);
  WireWriter out(bytes);
  for (const Id128& id : {list.cluster, list.shard, list.replica}) out.id(id);
  out.bytes(list.shard_name);
  out.varint(static_cast<std::uint64_t>(list.keep.count()));
  out.varint(list.points.size());
  for (const KeptPoint& point : list.points) {
    out.varint(point.entry.index.value);
    out.varint(point.entry.term.value);
    out.u32(point.number);
    out.bytes(point.note);
    out.u8(static_cast<std::uint8_t>(point.state));
    out.bytes(point.snapshot);
    out.varint(point.snapshot_index.value);
    out.u32(point.first_segment);
    out.u32(point.last_segment);
  }
  out.varint(list.members.size());
  for (const std::string& address : list.members) out.bytes(address);
  out.u64(checksum(bytes.view()));
  return std::string(bytes.view());
}

std::optional<KeptList> decode_kept_list(std::string_view bytes) {
  if (bytes.size() < kKeptMagic.size() + sizeof(std::uint64_t) || !bytes.starts_with(kKeptMagic))
    return std::nullopt;
  const std::string_view body = bytes.substr(0, bytes.size() - sizeof(std::uint64_t));
  if (WireReader(bytes.substr(body.size())).u64() != checksum(body)) return std::nullopt;
  WireReader in(body.substr(kKeptMagic.size()));
  KeptList list;
  for (Id128* id : {&list.cluster, &list.shard, &list.replica}) *id = in.id();
  list.shard_name = in.bytes();
  list.keep = std::chrono::milliseconds(static_cast<std::int64_t>(in.varint()));
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    std::optional<KeptPoint> point = read_point(in);
    if (!point) return std::nullopt;
    list.points.push_back(std::move(*point));
  }
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) list.members.emplace_back(in.bytes());
  return in.done() ? std::optional(std::move(list)) : std::nullopt;
}

}  // namespace ringhold::raft_io
