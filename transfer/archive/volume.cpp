#include "transfer/archive/volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"

namespace ringhold::transfer {

namespace {

constexpr std::uint8_t kIndexFormat = 1;
constexpr std::size_t kClusterDigits = 32;
constexpr std::size_t kTimeDigits = 13;
constexpr std::size_t kTokenDigits = 16;
// The maximum number of UnitChanges in one index. A change takes only a few bytes in an index, but 2 KB in
// memory. An archiver begins a new volume long before it reaches this limit.
constexpr std::size_t kChangesMax = std::size_t{64} * 1024;

void write_time(WireWriter& out, UnixMs time) {
  out.varint(static_cast<std::uint64_t>(time));
}

constexpr std::uint8_t kAsRuns = 1;
constexpr std::uint8_t kHasTenants = 2;

// Encodes a set of slots and databases with run-length encoding, or as a bitmap if they are scattered. Tenant
// databases are omitted if with_unplaced() can reconstruct them, so that earlier releases can read the index.
void write_units(WireWriter& out, SlotSet units) {
  const bool has_tenants = units != with_unplaced(units);
  if (!has_tenants) units &= shared_units();
  ByteBuffer runs;
  WireWriter lengths(runs);
  std::uint32_t begin = 0;
  for (std::uint32_t unit = 0; unit <= kUnitCount; ++unit) {
    const bool is_in = unit < kUnitCount && units[unit];
    if (is_in != (unit > 0 && units[unit - 1])) lengths.varint(unit - std::exchange(begin, unit));
  }
  const bool as_runs = runs.size() < sizeof(SlotSet);
  out.u8(static_cast<std::uint8_t>((as_runs ? kAsRuns : 0) | (has_tenants ? kHasTenants : 0)));
  as_runs ? out.bytes(runs.view()) : write_slots(out, units);
}

void write_changes(WireWriter& out, const std::vector<UnitChange>& changes) {
  out.varint(changes.size());
  for (const UnitChange& change : changes) {
    out.varint(change.index);
    write_time(out, change.time);
    write_version(out, change.version);
    out.u8(static_cast<std::uint8_t>(change.state));
    out.id(change.new_owner);
    write_units(out, change.units);
  }
}

void write_position_and_objects(WireWriter& out, const raft::Position& position, const ObjectRun& objects) {
  out.varint(position.index.value);
  out.varint(position.term.value);
  out.varint(objects.number);
  out.varint(objects.count);
  out.varint(objects.bytes);
}

class IndexReader {
 public:
  explicit IndexReader(std::string_view bytes) : in_(bytes) {}

  std::optional<Volume> read() {
    if (in_.u8() != kIndexFormat) return std::nullopt;
    Volume volume;
    volume.cluster = in_.id();
    volume.written_at = time();
    volume.is_finished = in_.u8() != 0;
    repeat([&] { read(volume.snapshots.emplace_back()); });
    repeat([&] { read(volume.logs.emplace_back()); });
    repeat([&] { volume.marks.push_back({time(), time()}); });
    if (in_.left() > 0) volume.took_over_at = time();
    if (in_.left() > 0) volume.archive_id = in_.u64();
    return in_.ok() && is_valid_ ? std::optional(std::move(volume)) : std::nullopt;
  }

 private:
  template <typename Read>
  void repeat(Read read) {
    for (std::uint64_t left = in_.varint(); left > 0 && in_.ok() && is_valid_; --left) read();
  }

  UnixMs time() {
    const std::uint64_t value = in_.varint();
    is_valid_ = is_valid_ && value < (std::uint64_t{1} << 62U);
    return static_cast<UnixMs>(value);
  }

  SlotSet units() {
    const std::uint8_t form = in_.u8();
    const SlotSet units = (form & kAsRuns) != 0 ? runs() : read_slots(in_);
    return (form & kHasTenants) != 0 ? units : with_unplaced(units);
  }

  SlotSet runs() {
    SlotSet units;
    std::uint32_t unit = 0;
    bool is_in = false;
    for (WireReader lengths(in_.bytes()); lengths.left() > 0; is_in = !is_in) {
      const auto end =
          static_cast<std::uint32_t>(unit + std::min<std::uint64_t>(lengths.varint(), kUnitCount - unit));
      for (; unit < end; ++unit) units[unit] = is_in;
    }
    return units;
  }

  void read(std::vector<UnitChange>& changes) {
    repeat([&] {
      // The elements of a braced list are evaluated in order, so the fields are read in the right order.
      changes.push_back({in_.varint(), time(), read_version(in_), static_cast<UnitChange::State>(in_.u8()),
                         in_.id(), units()});
      is_valid_ = is_valid_ && changes.back().state <= UnitChange::State::kGone && ++changes_ <= kChangesMax;
    });
  }

  void read(raft::Position& position, ObjectRun& objects) {
    position = {{in_.varint()}, {in_.varint()}};
    objects = {static_cast<std::uint32_t>(in_.varint()), static_cast<std::uint32_t>(in_.varint()),
               in_.varint()};
  }

  void read(SnapshotRecord& snapshot) {
    snapshot.history = in_.u64();
    snapshot.shard = in_.id();
    snapshot.shard_name = in_.bytes();
    snapshot.is_cache = in_.u8() != 0;
    snapshot.precision = in_.u8();
    snapshot.time = time();
    snapshot.version = read_version(in_);
    read(snapshot.position, snapshot.objects);
    read(snapshot.units);
  }

  void read(LogRecord& log) {
    log.history = in_.u64();
    log.first = in_.varint();
    log.last_time = time();
    log.state = static_cast<std::uint32_t>(in_.varint());
    read(log.last, log.objects);
    read(log.changes);
    repeat([&] { log.flushes.push_back({time(), DatabaseSet(in_.varint())}); });
  }

  WireReader in_;
  bool is_valid_ = true;
  std::size_t changes_ = 0;
};

}  // namespace

std::string Volume::object_name(const ObjectRun& run, std::uint32_t place) const {
  return fmt::format("{}/{:04}-{:07}", folder(), run.number, place);
}

std::string Volume::state_name(const ObjectRun& run, std::uint32_t place) const {
  return object_name(run, place) + ".state";
}

std::string Volume::index_name(std::uint64_t number) const {
  return fmt::format("index/{}.{}", name, number);
}

std::uint64_t Volume::bytes() const {
  std::uint64_t bytes = 0;
  for (const SnapshotRecord& snapshot : snapshots) bytes += snapshot.objects.bytes;
  for (const LogRecord& log : logs) bytes += log.objects.bytes;
  return bytes;
}

std::string make_volume_name(const Id128& cluster, UnixMs now, std::uint64_t token) {
  return fmt::format("{}-{:013}-{:016x}", cluster.hex(), now, token);
}

std::optional<UnixMs> time_of_volume(std::string_view name) {
  constexpr std::size_t kTimeAt = kClusterDigits + 1;
  if (name.size() != kTimeAt + kTimeDigits + 1 + kTokenDigits || name[kClusterDigits] != '-' ||
      name.find_first_not_of("0123456789abcdef-") != std::string_view::npos ||
      name.find_first_not_of("0123456789", kTimeAt) != kTimeAt + kTimeDigits)
    return std::nullopt;
  UnixMs time = 0;
  for (const char digit : name.substr(kTimeAt, kTimeDigits)) time = time * 10 + (digit - '0');
  return time;
}

std::string encode_index(const Volume& volume) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.u8(kIndexFormat);
  out.id(volume.cluster);
  write_time(out, volume.written_at);
  out.u8(volume.is_finished ? 1 : 0);
  out.varint(volume.snapshots.size());
  for (const SnapshotRecord& snapshot : volume.snapshots) {
    out.u64(snapshot.history);
    out.id(snapshot.shard);
    out.bytes(snapshot.shard_name);
    out.u8(snapshot.is_cache ? 1 : 0);
    out.u8(snapshot.precision);
    write_time(out, snapshot.time);
    write_version(out, snapshot.version);
    write_position_and_objects(out, snapshot.position, snapshot.objects);
    write_changes(out, snapshot.units);
  }
  out.varint(volume.logs.size());
  for (const LogRecord& log : volume.logs) {
    out.u64(log.history);
    out.varint(log.first);
    write_time(out, log.last_time);
    out.varint(log.state);
    write_position_and_objects(out, log.last, log.objects);
    write_changes(out, log.changes);
    out.varint(log.flushes.size());
    for (const Flush& flush : log.flushes) {
      write_time(out, flush.time);
      out.varint(flush.databases.bits());
    }
  }
  out.varint(volume.marks.size());
  for (const ClockMark& mark : volume.marks) {
    write_time(out, mark.clock);
    write_time(out, mark.time);
  }
  if (volume.took_over_at != 0 || volume.archive_id != 0) write_time(out, volume.took_over_at);
  if (volume.archive_id != 0) out.u64(volume.archive_id);
  return std::string(bytes.view());
}

std::optional<Volume> decode_index(std::string_view bytes) {
  return IndexReader(bytes).read();
}

SlotSet with_unplaced(SlotSet units, std::uint32_t placed) {
  for (std::uint32_t unit = std::max(placed, kSharedUnits); unit < kUnitCount; ++unit)
    units[unit] = units[unit_of(kOneRedis)];
  return units;
}

}  // namespace ringhold::transfer
