#include "dataserver/store/types/string/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <memory>

#include "common/base/checksum.h"
#include "dataserver/store/types/string/vector_loops.h"

namespace ringhold::hyperloglog {

namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr std::size_t kEncodingAt = 4;
constexpr std::size_t kCountAt = 8;
constexpr std::size_t kStaleAt = 15;
constexpr std::size_t kHeadBytes = 16;
constexpr char kDense = 0;
constexpr char kSparse = 1;
constexpr unsigned kRegisterBits = 6;
constexpr std::size_t kDenseBytes = kHeadBytes + kRegisters * kRegisterBits / 8;
constexpr unsigned kIndexBits = 14;
constexpr unsigned kRankBits = 64 - kIndexBits;
// Redis's hll-sparse-max-bytes.
constexpr std::size_t kSparseBytesMax = 3000;

unsigned byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<unsigned char>(bytes[at]);
}

// MurmurHash64A with Redis's seed.
std::uint64_t hash_of(std::string_view element) {
  constexpr std::uint64_t kMultiplier = 0xc6a4a7935bd1e995;
  constexpr std::uint64_t kSeed = 0xadc83b19;
  constexpr unsigned kShift = 47;
  std::uint64_t hash = kSeed ^ (element.size() * kMultiplier);
  while (element.size() >= sizeof(std::uint64_t)) {
    std::uint64_t word = 0;
    std::memcpy(&word, element.data(), sizeof word);
    word *= kMultiplier;
    word ^= word >> kShift;
    hash = (hash ^ (word * kMultiplier)) * kMultiplier;
    element.remove_prefix(sizeof word);
  }
  if (!element.empty()) {
    std::uint64_t rest = 0;
    std::memcpy(&rest, element.data(), element.size());
    hash = (hash ^ rest) * kMultiplier;
  }
  hash = (hash ^ (hash >> kShift)) * kMultiplier;
  return hash ^ (hash >> kShift);
}

// --- sparse: a row of runs ---

struct Run {
  unsigned value = 0;
  std::size_t length = 0;
  std::size_t bytes = 1;
};
constexpr std::size_t kShortZerosMax = 64;
constexpr std::size_t kValuesMax = 4;  // in one run
constexpr unsigned kSparseValueMax = 32;

// Length 0: the bytes end within it.
Run run_at(std::string_view bytes, std::size_t at) {
  const unsigned head = byte_at(bytes, at);
  if ((head & 0x80U) != 0) return {((head >> 2U) & 0x1fU) + 1, (head & 3U) + 1, 1};
  if ((head & 0x40U) == 0) return {0, (head & 0x3fU) + 1, 1};
  if (at + 1 >= bytes.size()) return {0, 0, 1};
  return {0, ((head & 0x3fU) << 8U | byte_at(bytes, at + 1)) + 1, 2};
}

void add_run(std::string& out, unsigned value, std::size_t length) {
  if (length == 0) return;
  const auto count = static_cast<unsigned>(length - 1);
  if (value > 0) {
    out += static_cast<char>(0x80U | (value - 1) << 2U | count);
  } else if (length <= kShortZerosMax) {
    out += static_cast<char>(count);
  } else {
    out += static_cast<char>(0x40U | count >> 8U);
    out += static_cast<char>(count & 0xffU);
  }
}

// Joins runs of one value around a change that begins behind `at`, as Redis does: it looks at five of them.
void join_runs(std::string& bytes, std::size_t at) {
  for (int looks = 5; looks > 0 && at < bytes.size(); --looks) {
    const Run run = run_at(bytes, at);
    if (run.value > 0 && at + 1 < bytes.size()) {
      const Run next = run_at(bytes, at + 1);
      if (next.value == run.value && run.length + next.length <= kValuesMax) {
        std::string joined;
        add_run(joined, run.value, run.length + next.length);
        bytes.replace(at, 2, joined);
        continue;
      }
    }
    at += run.bytes;
  }
}

Outcome promote(std::string& bytes, const Mark& mark) {
  if (!make_dense(bytes)) return Outcome::kCorrupt;
  return raise_dense(bytes.data(), mark) ? Outcome::kChanged : Outcome::kSame;
}

Outcome raise_sparse(std::string& bytes, const Mark& mark) {
  if (mark.value > kSparseValueMax) return promote(bytes, mark);
  std::size_t at = kHeadBytes;
  std::size_t before = kHeadBytes;  // the run before it
  std::size_t first = 0;
  Run run;
  for (;;) {
    if (at >= bytes.size()) return Outcome::kCorrupt;
    run = run_at(bytes, at);
    if (run.length == 0) return Outcome::kCorrupt;
    if (mark.index < first + run.length) break;
    before = at;
    first += run.length;
    at += run.bytes;
  }
  if (run.value >= mark.value) return Outcome::kSame;
  std::string parts;
  add_run(parts, run.value, mark.index - first);
  add_run(parts, mark.value, 1);
  add_run(parts, run.value, first + run.length - 1 - mark.index);
  if (parts.size() > run.bytes && bytes.size() + parts.size() - run.bytes > kSparseBytesMax)
    return promote(bytes, mark);
  bytes.replace(at, run.bytes, parts);
  join_runs(bytes, before);
  return Outcome::kChanged;
}

// --- dense ---

// Where a register begins: perhaps in the middle of a byte, and ends in the next.
struct Bits {
  std::size_t at;
  unsigned shift;
};
Bits bits_of(std::size_t index) {
  const std::size_t bit = index * kRegisterBits;
  return {kHeadBytes + bit / 8, static_cast<unsigned>(bit % 8)};
}

unsigned dense_value(std::string_view bytes, std::size_t index) {
  const Bits bits = bits_of(index);
  const unsigned next = bits.at + 1 < bytes.size() ? byte_at(bytes, bits.at + 1) : 0;
  return ((byte_at(bytes, bits.at) | next << 8U) >> bits.shift) & 0x3fU;
}

// Overwrites all registers. Eight of them are squeezed into six bytes at a time.
void pack_dense(const Registers& registers, std::string& bytes) {
  static_assert(std::endian::native == std::endian::little);
  char* out = bytes.data() + kHeadBytes;
  for (std::size_t i = 0; i < kRegisters; i += 8, out += kRegisterBits) {
    std::uint64_t word = 0;
    std::memcpy(&word, &registers[i], sizeof word);
    word = (word & 0x003F003F003F003FU) | (word & 0x3F003F003F003F00U) >> 2U;
    word = (word & 0x00000FFF00000FFFU) | (word & 0x0FFF00000FFF0000U) >> 4U;
    const auto low = static_cast<std::uint32_t>(word | word >> 32U << 24U);
    const auto high = static_cast<std::uint16_t>(word >> 40U);
    std::memcpy(out, &low, sizeof low);
    std::memcpy(out + sizeof low, &high, sizeof high);
  }
}

// --- the estimate: Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" ---

double sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double y = 1;
  double z = x;
  for (double before = -1; before != z;) {
    x *= x;
    before = z;
    z += x * y;
    y += y;
  }
  return z;
}

double tau(double x) {
  if (x == 0 || x == 1) return 0;
  double y = 1;
  double z = 1 - x;
  for (double before = -1; before != z;) {
    x = std::sqrt(x);
    before = z;
    y *= 0.5;
    z -= (1 - x) * (1 - x) * y;
  }
  return z / 3;
}

std::optional<std::uint64_t> count_anew(std::string_view bytes) {
  const auto registers = std::make_unique<Registers>();
  return merge(bytes, *registers) ? std::optional(count(*registers)) : std::nullopt;
}

}  // namespace

bool is_one(std::string_view bytes) {
  if (bytes.size() < kHeadBytes || !bytes.starts_with(kMagic)) return false;
  return bytes[kEncodingAt] == kSparse || is_dense(bytes);
}

bool is_dense(std::string_view bytes) {
  return bytes[kEncodingAt] == kDense && bytes.size() == kDenseBytes;
}

std::string make_empty() {
  std::string bytes(kHeadBytes, '\0');
  bytes.replace(0, kMagic.size(), kMagic);
  bytes[kEncodingAt] = kSparse;
  add_run(bytes, 0, kRegisters);
  return bytes;
}

Mark mark_of(std::string_view element) {
  const std::uint64_t hash = hash_of(element);
  const std::uint64_t rest = hash >> kIndexBits | std::uint64_t{1} << kRankBits;
  return {hash % kRegisters, static_cast<std::uint8_t>(std::countr_zero(rest) + 1)};
}

Outcome raise(std::string& bytes, const Mark& mark) {
  if (!is_dense(bytes)) return raise_sparse(bytes, mark);
  return raise_dense(bytes.data(), mark) ? Outcome::kChanged : Outcome::kSame;
}

// The runs of a sparse one depend on the order of its changes, so they cannot be written in one pass.
void raise_all(std::string& bytes, const Registers& registers) {
  for (std::size_t i = 0; i < kRegisters; ++i) {
    if (registers[i] == 0) continue;
    if (is_dense(bytes)) return pack_dense(registers, bytes);
    raise_sparse(bytes, {i, registers[i]});
  }
}

bool would_raise(std::string_view bytes, const Mark& mark) {
  return dense_value(bytes, mark.index) < mark.value;
}

bool raise_dense(char* bytes, const Mark& mark) {
  const std::string_view view(bytes, kDenseBytes);
  if (!would_raise(view, mark)) return false;
  const Bits bits = bits_of(mark.index);
  const unsigned mask = 0x3fU << bits.shift;
  const unsigned value = static_cast<unsigned>(mark.value) << bits.shift;
  bytes[bits.at] = static_cast<char>((byte_at(view, bits.at) & ~mask) | (value & 0xffU));
  if (mask > 0xffU)
    bytes[bits.at + 1] = static_cast<char>((byte_at(view, bits.at + 1) & ~(mask >> 8U)) | value >> 8U);
  return true;
}

void forget_count(char* bytes) {
  bytes[kStaleAt] = static_cast<char>(static_cast<unsigned char>(bytes[kStaleAt]) | 0x80U);
}

bool make_dense(std::string& bytes) {
  if (is_dense(bytes)) return true;
  Registers registers{};
  if (!merge(bytes, registers)) return false;
  bytes.resize(kHeadBytes);
  bytes.resize(kDenseBytes);
  bytes[kEncodingAt] = kDense;
  pack_dense(registers, bytes);
  return true;
}

bool merge(std::string_view bytes, Registers& registers) {
  if (is_dense(bytes)) {
    fastest_loops().merge_registers(bytes.data() + kHeadBytes, registers);
    return true;
  }
  std::size_t next = 0;
  for (std::size_t at = kHeadBytes; at < bytes.size();) {
    const Run run = run_at(bytes, at);
    if (run.length == 0 || next + run.length > kRegisters) return false;
    for (std::size_t i = next; run.value > 0 && i < next + run.length; ++i)
      registers[i] = std::max(registers[i], static_cast<std::uint8_t>(run.value));
    next += run.length;
    at += run.bytes;
  }
  return next == kRegisters;
}

std::uint64_t count(const Registers& registers) {
  constexpr double kAlpha = 0.721347520444481703680;
  constexpr auto kAll = static_cast<double>(kRegisters);
  const VectorLoops::Histogram with_value = fastest_loops().histogram(registers);
  double z = kAll * tau((kAll - with_value[kRankBits + 1]) / kAll);
  for (std::size_t value = kRankBits; value > 0; --value) z = (z + with_value[value]) * 0.5;
  z += kAll * sigma(with_value[0] / kAll);
  return static_cast<std::uint64_t>(std::llround(kAlpha * kAll * kAll / z));
}

bool last_count(std::string_view bytes, std::uint64_t& count) {
  if ((byte_at(bytes, kStaleAt) & 0x80U) != 0) return false;
  std::memcpy(&count, bytes.data() + kCountAt, sizeof count);
  return true;
}

std::optional<std::uint64_t> CountCache::count(std::string_view key, std::string_view bytes) {
  if (std::uint64_t last = 0; last_count(bytes, last)) return last;
  places_.resize(kPlaces);
  Counted& place = places_[checksum(key) % kPlaces];
  if (std::string_view(place.bytes.data(), place.bytes.size()) == bytes) return place.count;
  const std::optional<std::uint64_t> counted = count_anew(bytes);
  if (counted && bytes.size() <= kDenseBytes) {
    place.bytes.assign(bytes.begin(), bytes.end());
    place.count = *counted;
  }
  return counted;
}

}  // namespace ringhold::hyperloglog
