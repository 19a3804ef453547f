#include "cluster/raft_io/sector.h"

#include <algorithm>
#include <cstring>

#include "cluster/raft_io/little_endian.h"
#include "common/base/check.h"
#include "common/base/checksum.h"

namespace ringhold::raft_io {

namespace {

constexpr std::uint8_t kSectorVersion = 1;
constexpr std::uint8_t kFirstOfWrite = 1;
constexpr std::uint8_t kLastOfWrite = 2;

// `body`: all behind the checksum.
std::uint64_t checksum_of(std::string_view body, std::uint32_t segment, std::uint32_t sector) {
  return checksum(body, std::uint64_t{segment} << 32U | sector);
}

class PieceReader {
 public:
  explicit PieceReader(const std::vector<std::string_view>& pieces) : next_(pieces.begin()) {}

  // Precondition: there are so many bytes.
  void copy(char* out, std::size_t bytes) {
    while (bytes > 0) {
      if (piece_.empty()) piece_ = *next_++;
      const std::size_t taken = std::min(bytes, piece_.size());
      std::memcpy(out, piece_.data(), taken);
      piece_.remove_prefix(taken);
      out += taken;
      bytes -= taken;
    }
  }

 private:
  std::vector<std::string_view>::const_iterator next_;
  std::string_view piece_;
};

}  // namespace

std::optional<SectorHead> read_sector(std::string_view bytes, std::uint32_t segment, std::uint32_t sector) {
  INVARIANT(bytes.size() == kSectorBytes);
  SectorHead head;
  head.checksum = load_fixed<std::uint64_t>(bytes, 0);
  if (head.checksum != checksum_of(bytes.substr(8), segment, sector)) return std::nullopt;
  head.before = load_fixed<std::uint64_t>(bytes, 8);
  head.synced = load_fixed<std::uint32_t>(bytes, 16);
  head.used = load_fixed<std::uint16_t>(bytes, 20);
  const auto flags = load_fixed<std::uint8_t>(bytes, 22);
  head.first_of_write = (flags & kFirstOfWrite) != 0;
  head.last_of_write = (flags & kLastOfWrite) != 0;
  if (head.used == 0 || head.used > kSectorRoomBytes) return std::nullopt;
  if (load_fixed<std::uint8_t>(bytes, 23) != kSectorVersion) return std::nullopt;
  return head;
}

bool is_blank(std::string_view bytes) {
  // Each byte equals the next, and the first is zero: memcmp is many times as fast as a loop.
  return bytes.empty() || (bytes.front() == '\0' && bytes.substr(1) == bytes.substr(0, bytes.size() - 1));
}

void pack_write(const std::vector<std::string_view>& pieces, WritePlace& place, char* out) {
  std::size_t left = 0;
  for (const std::string_view piece : pieces) left += piece.size();
  INVARIANT(left > 0);
  PieceReader reader(pieces);
  for (bool is_first = true; left > 0; is_first = false, out += kSectorBytes) {
    const std::size_t used = std::min(left, kSectorRoomBytes);
    left -= used;
    store_fixed(out + 8, place.checksum);
    store_fixed(out + 16, place.synced);
    store_fixed(out + 20, static_cast<std::uint16_t>(used));
    out[22] = static_cast<char>((is_first ? kFirstOfWrite : 0) | (left == 0 ? kLastOfWrite : 0));
    out[23] = kSectorVersion;
    reader.copy(out + kSectorHeadBytes, used);
    std::memset(out + kSectorHeadBytes + used, 0, kSectorRoomBytes - used);
    place.checksum = checksum_of({out + 8, kSectorBytes - 8}, place.segment, place.sector);
    store_fixed(out, place.checksum);
    ++place.sector;
  }
}

}  // namespace ringhold::raft_io
