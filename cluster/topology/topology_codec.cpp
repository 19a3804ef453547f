#include "cluster/topology/topology_codec.h"

#include <fmt/format.h>

#include <algorithm>
#include <cereal/archives/portable_binary.hpp>
#include <limits>
#include <sstream>

#include "cluster/topology/topology.h"
#include "common/base/checksum.h"
#include "common/base/limits.h"

namespace ringhold {

namespace {

constexpr std::string_view kMagic = "RHTP";
constexpr std::size_t kHeaderBytes = 16;
constexpr std::size_t kHostBytesMax = 255;
constexpr std::uint8_t kHasWanted = 1;
constexpr std::uint8_t kPaused = 2;
constexpr char kLittleEndian = 1;  // cereal's first byte; all hosts write this, so one value has one encoding

template <typename Number>
void append_little_endian(std::string& out, Number value) {
  for (std::size_t i = 0; i < sizeof value; ++i) out.push_back(static_cast<char>(value >> (8 * i)));
}

template <typename Number>
Number little_endian(std::string_view bytes) {
  Number value = 0;
  for (std::size_t i = 0; i < sizeof value; ++i) {
    value |= Number{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
  }
  return value;
}

// The pointer goes in as an rvalue: from an lvalue, cereal 1.3 takes the size of an element to be that of the
// pointer, and an archive of the other byte order is then swapped in groups of 8 bytes, beyond the end.
template <typename Number>
auto byte_run(Number* data, std::size_t count) {
  return cereal::binary_data(static_cast<Number*>(data), count * sizeof(Number));
}

class PayloadWriter {
 public:
  explicit PayloadWriter(std::uint32_t format) : format_(format) {}
  std::string take() && { return std::move(stream_).str(); }

  template <typename Number>
  void number(Number value) {
    archive_(value);
  }
  template <typename Number>
  void run(const Number* data, std::size_t count) {
    archive_(byte_run(data, count));
  }
  void text(std::string_view text) {
    INVARIANT(text.size() <= std::numeric_limits<std::uint16_t>::max());
    number(static_cast<std::uint16_t>(text.size()));
    run(text.data(), text.size());
  }
  void version(const TopologyVersion& version) {
    number(version.generation);
    number(version.epoch.value);
  }
  void shard(const Shard& shard) {
    text(shard.name);
    run(shard.id.bytes.data(), shard.id.bytes.size());
    number(shard.weight);
    number(static_cast<std::uint32_t>(shard.replicas.size()));
    for (const Address& address : shard.replicas) {
      text(address.host);
      number(address.port);
    }
    run(shard.founder.bytes.data(), shard.founder.bytes.size());
    if (format_ < 3) return;
    version(shard.settled);
    number(std::uint8_t{shard.leaves});
    if (format_ < 4) return;
    number(static_cast<std::uint8_t>(shard.databases.size()));
    run(shard.databases.data(), shard.databases.size());
    if (format_ < 6) return;
    number(static_cast<std::uint8_t>(shard.tenants.size()));
    for (const std::string& tenant : shard.tenants) text(tenant);
  }
  void topology(const Topology& topology) {
    run(topology.cluster.bytes.data(), topology.cluster.bytes.size());
    version(topology.version);
    text(topology.authority);
    number(static_cast<std::uint32_t>(topology.shards.size()));
    for (const Shard& one : topology.shards) shard(one);
    run(topology.slots.data(), topology.slots.size());
    if (format_ < 3) return;
    version(topology.edited);
    const std::uint8_t paused = topology.paused ? kPaused : 0;
    number(static_cast<std::uint8_t>(paused | (topology.wanted.empty() ? 0 : kHasWanted)));
    const std::size_t slots = std::min<std::size_t>(topology.wanted.size(), kSlotCount);
    run(topology.wanted.data(), slots);
    if (format_ < 4) return;
    if (format_ >= 6) number(static_cast<std::uint8_t>(topology.databases.size() - kSharedDatabases));
    run(topology.databases.data(), topology.databases.size());
    run(topology.wanted.data() + slots, topology.wanted.size() - slots);
    if (format_ >= 5) number(topology.revision);
    if (format_ < 6) return;
    number(static_cast<std::uint32_t>(topology.users.size()));
    run(topology.users.data(), topology.users.size());
    if (format_ < 7) return;
    const std::string settings = topology.settings.encode();
    number(static_cast<std::uint32_t>(settings.size()));
    run(settings.data(), settings.size());
  }

 private:
  std::uint32_t format_;
  std::ostringstream stream_;
  cereal::PortableBinaryOutputArchive archive_{stream_,
                                               cereal::PortableBinaryOutputArchive::Options::LittleEndian()};
};

// Throws cereal::Exception at the first thing that cannot be; decode_topology catches it.
class PayloadReader {
 public:
  PayloadReader(std::string_view payload, std::uint32_t format)
      : stream_(std::string(payload)), archive_(stream_), format_(format) {}

  template <typename Number>
  Number number() {
    Number value{};
    archive_(value);
    return value;
  }
  template <typename Number>
  void run(Number* data, std::size_t count) {
    archive_(byte_run(data, count));
  }
  std::string text(std::size_t bytes_max) {
    std::string text(bounded(number<std::uint16_t>(), bytes_max, "a text is too long"), '\0');
    run(text.data(), text.size());
    return text;
  }
  Shard shard() {
    Shard shard;
    shard.name = text(limits::kShardNameBytesMax);
    run(shard.id.bytes.data(), shard.id.bytes.size());
    shard.weight = number<std::uint32_t>();
    const std::size_t replicas = bounded(number<std::uint32_t>(), limits::kReplicasMax, "too many replicas");
    for (std::size_t i = 0; i < replicas; ++i) {
      Address address;
      address.host = text(kHostBytesMax);
      address.port = number<std::uint16_t>();
      shard.replicas.push_back(std::move(address));
    }
    if (format_ >= 2) run(shard.founder.bytes.data(), shard.founder.bytes.size());
    if (format_ >= 3) {
      shard.settled = version();
      shard.leaves = number<std::uint8_t>() != 0;
    }
    if (format_ >= 4) {
      shard.databases.resize(bounded(number<std::uint8_t>(), kSharedDatabases + 1, "too many databases"));
      run(shard.databases.data(), shard.databases.size());
    }
    if (format_ >= 6)
      shard.tenants.resize(bounded(number<std::uint8_t>(), kTenantDatabases, "too many tenants"));
    for (std::string& tenant : shard.tenants) tenant = text(kHostBytesMax);
    return shard;
  }
  TopologyVersion version() {
    const auto generation = number<std::uint64_t>();
    return {generation, Epoch{number<std::uint64_t>()}};
  }
  ClusterSettings settings() {
    std::string text(bounded(number<std::uint32_t>(), kSettingsBytesMax, "too many settings"), '\0');
    run(text.data(), text.size());
    Result<ClusterSettings> settings = ClusterSettings::decode(text);
    if (!settings) throw cereal::Exception(settings.error().message);
    return std::move(*settings);
  }
  Topology topology() {
    Topology topology;
    run(topology.cluster.bytes.data(), topology.cluster.bytes.size());
    topology.version = version();
    topology.authority = text(limits::kShardNameBytesMax);
    const std::size_t shards = bounded(number<std::uint32_t>(), limits::kShardsMax, "too many shards");
    for (std::size_t i = 0; i < shards; ++i) topology.shards.push_back(shard());
    run(topology.slots.data(), topology.slots.size());
    if (format_ >= 3) {
      topology.edited = version();
      const auto flags = number<std::uint8_t>();
      if ((flags & ~(kHasWanted | kPaused)) != 0) throw cereal::Exception("unknown flags");
      topology.paused = (flags & kPaused) != 0;
      if ((flags & kHasWanted) != 0) topology.wanted.resize(kSlotCount);
      run(topology.wanted.data(), topology.wanted.size());
    }
    if (format_ >= 4) {
      const std::size_t of_tenants = format_ >= 6 ? number<std::uint8_t>() : 0;
      topology.databases.resize(kSharedDatabases +
                                bounded(of_tenants, kTenantDatabases, "too many databases"));
      run(topology.databases.data(), topology.databases.size());
      if (!topology.wanted.empty()) {
        topology.wanted.resize(topology.units());
        run(topology.wanted.data() + kSlotCount, topology.databases.size());
      }
    }
    if (format_ >= 5) topology.revision = number<std::uint64_t>();
    if (format_ >= 6) {
      topology.users.resize(
          bounded(number<std::uint32_t>(), limits::kEncodedUsersBytesMax, "too many users"));
      run(topology.users.data(), topology.users.size());
    }
    if (format_ >= 7) topology.settings = settings();
    if (stream_.peek() != std::istringstream::traits_type::eof()) {
      throw cereal::Exception("bytes after the end");
    }
    return topology;
  }

 private:
  static std::size_t bounded(std::size_t value, std::size_t most, const char* what) {
    if (value > most) throw cereal::Exception(what);
    return value;
  }

  std::istringstream stream_;
  cereal::PortableBinaryInputArchive archive_;
  std::uint32_t format_;
};

// The payload, once the header has shown that it arrived as it was sent.
Result<std::string_view> open_sealed(std::string_view bytes) {
  if (bytes.size() > limits::kTopologyBytesMax) {
    return Error{
        fmt::format("a topology of {} bytes; the most is {}", bytes.size(), limits::kTopologyBytesMax)};
  }
  if (bytes.size() < kHeaderBytes || !bytes.starts_with(kMagic)) return Error{"this is not a topology"};
  const auto format = little_endian<std::uint32_t>(bytes.substr(4));
  if (format > kTopologyFormat) {
    return Error{
        fmt::format("the topology has format {}, but this version of Ringhold reads only up to {}; "
                    "update this server",
                    format, kTopologyFormat)};
  }
  if (format == 0) return Error{"this is not a topology"};
  const std::string_view payload = bytes.substr(kHeaderBytes);
  if (checksum(payload) != little_endian<std::uint64_t>(bytes.substr(8))) {
    return Error{"the topology is damaged: its checksum is wrong"};
  }
  if (!payload.starts_with(kLittleEndian)) return Error{"this is not a topology"};
  return payload;
}

}  // namespace

std::string seal_topology_payload(std::string_view payload, std::uint32_t format) {
  std::string bytes(kMagic);
  append_little_endian(bytes, format);
  append_little_endian(bytes, std::uint64_t{checksum(payload)});
  return bytes.append(payload);
}

bool needs_newest_format(const Topology& topology) {
  return !topology.settings.empty() || places_database_0(topology.shards);
}

std::string encode_topology(const Topology& topology) {
  const bool needs_users = !topology.users.empty() || names_tenants(topology.shards);
  const std::uint32_t format = needs_newest_format(topology) ? kTopologyFormat
                               : needs_users                 ? kTopologyFormatNoSettings
                               : topology.revision != 0      ? kTopologyFormatNoUsers
                               : !topology.databases.empty() ? kTopologyFormatNoRevision
                               : topology.is_at_rest()       ? kTopologyFormatAtRest
                                                             : kTopologyFormatOneDatabase;
  PayloadWriter writer(format);
  writer.topology(topology);
  return seal_topology_payload(std::move(writer).take(), format);
}

Result<Topology> decode_topology(std::string_view bytes) {
  const auto payload = open_sealed(bytes);
  if (!payload) return payload.error();
  try {
    Topology topology = PayloadReader(*payload, little_endian<std::uint32_t>(bytes.substr(4))).topology();
    if (auto good = check_topology(topology); !good) return good.error();
    return topology;
  } catch (const std::exception& error) {
    return Error{fmt::format("the topology cannot be read: {}", error.what())};
  }
}

}  // namespace ringhold
