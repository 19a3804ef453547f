// Encodes and decodes the PongMessage of messages.h. A sender may leave out empty fields at the end.
#include <algorithm>

#include "cluster/peer/messages.h"
#include "common/base/limits.h"
#include "common/wire/frame.h"

namespace ringhold {

namespace {

// This flag is stored in the top bit of a follower's lag.
constexpr std::uint64_t kNoVote = std::uint64_t{1} << 63U;
constexpr std::uint8_t kRefusesKeys = 1;
constexpr std::uint8_t kRefusesData = 2;
constexpr std::uint8_t kHasUndeclaredKeys = 4;
constexpr std::uint8_t kIsDraining = 1;
constexpr std::uint8_t kHasLostDirectory = 2;
constexpr std::uint8_t kHasLeaderZones = 4;
constexpr std::uint8_t kCannotLead = 8;

void write_job_texts(WireWriter& out, const JobStatus& job) {
  out.bytes(job.phase);
  out.bytes(job.title);
  out.bytes(job.error);
}

JobStatus read_job_texts(WireReader& in) {
  JobStatus job;
  job.phase = in.bytes();
  job.title = in.bytes();
  job.error = in.bytes();
  return job;
}

// The texts of the first job are repeated later in the pong, in the list of all jobs.
void write_transfers(WireWriter& out, const TransferFigures& transfers) {
  out.varint(static_cast<std::uint64_t>(transfers.backup_at));
  out.u8(transfers.is_followed ? 1 : 0);
  write_job_texts(out, transfers.jobs.empty() ? JobStatus() : transfers.jobs.front());
}

TransferFigures read_transfers(WireReader& in) {
  TransferFigures transfers;
  transfers.backup_at = std::max<UnixMs>(0, static_cast<UnixMs>(in.varint()));
  transfers.is_followed = in.u8() != 0;
  if (JobStatus job = read_job_texts(in); !job.phase.empty()) transfers.jobs.push_back(std::move(job));
  return transfers;
}

void write_open_jobs(WireWriter& out, const TransferFigures& transfers) {
  out.varint(transfers.jobs.size());
  for (const JobStatus& job : transfers.jobs) {
    write_job_texts(out, job);
    out.bytes(job.id);
    out.varint(static_cast<std::uint64_t>(job.silent_ms));
  }
  out.u8(static_cast<std::uint8_t>(transfers.left_out_users));
}

bool read_open_jobs(WireReader& in, TransferFigures& transfers) {
  const std::uint64_t count = in.varint();
  if (count > limits::kLoadJobsMax) return false;
  transfers.jobs.resize(count);
  for (JobStatus& job : transfers.jobs) {
    job = read_job_texts(in);
    job.id = in.bytes();
    job.silent_ms = static_cast<std::int64_t>(in.varint());
  }
  transfers.left_out_users = std::min(static_cast<LeftOutUsers>(in.u8()), LeftOutUsers::kUsers);
  return in.ok();
}

void write_flushes(WireWriter& out, const FlushStats& flushes) {
  for (const UnixMs time : {flushes.newest, flushes.kept_until, flushes.given_up})
    out.varint(static_cast<std::uint64_t>(time));
}

FlushStats read_flushes(WireReader& in) {
  FlushStats flushes;
  for (UnixMs* time : {&flushes.newest, &flushes.kept_until, &flushes.given_up})
    *time = std::max<UnixMs>(0, static_cast<UnixMs>(in.varint()));
  return flushes;
}

void write_usage(WireWriter& out, const ServerUsage& usage, const TransferFigures& transfers) {
  for (const std::uint64_t figure :
       {usage.cpu_millicores, usage.resident_bytes, usage.memory_limit_bytes, usage.machine_memory_bytes})
    out.varint(figure);
  for (const JobStatus& job : transfers.jobs) {
    out.varint(job.keys.value_or(0));
    out.varint(job.total_keys);
  }
  out.varint(usage.copied.bytes);
  out.bytes(usage.copied.name);
  out.u8(transfers.copy ? 1 : 0);
  if (transfers.copy) {
    out.varint(transfers.copy->bytes);
    out.varint(transfers.copy->total_bytes);
  }
  out.bytes(usage.backup_failure);
}

ServerUsage read_usage(WireReader& in, TransferFigures& transfers) {
  ServerUsage usage{in.varint(), in.varint(), in.varint(), in.varint()};
  for (JobStatus& job : transfers.jobs) {
    job.keys = in.varint();
    job.total_keys = in.varint();
  }
  usage.copied.bytes = in.varint();
  usage.copied.name = in.bytes();
  if (in.u8() != 0) transfers.copy = CopyProgress{in.varint(), in.varint()};
  if (in.left() > 0) usage.backup_failure = in.bytes();
  return usage;
}

void write_contents(WireWriter& out, const PongMessage& pong) {
  for (const std::uint64_t figure :
       {pong.figures.expired_fields, pong.libraries, pong.functions, pong.timed_hashes})
    out.varint(figure);
  for (const DatabaseFigures& one : pong.databases) out.varint(one.timed_hashes);
}

void read_contents(WireReader& in, PongMessage& pong) {
  for (std::uint64_t* figure :
       {&pong.figures.expired_fields, &pong.libraries, &pong.functions, &pong.timed_hashes})
    *figure = in.varint();
  for (DatabaseFigures& one : pong.databases) one.timed_hashes = in.varint();
}

void write_memory_sizes(WireWriter& out, const PongMessage& pong) {
  out.varint(pong.freeing_bytes);
  out.varint(pong.large_slots.size());
  for (const SlotSize& one : pong.large_slots) {
    for (const std::uint64_t figure : {std::uint64_t{one.slot}, one.keys, one.bytes}) out.varint(figure);
  }
}

bool read_memory_sizes(WireReader& in, PongMessage& pong) {
  pong.freeing_bytes = in.varint();
  const std::uint64_t count = in.varint();
  if (count > kLargeSlotsMax) return false;
  pong.large_slots.resize(count);
  for (SlotSize& one : pong.large_slots) {
    const std::uint64_t slot = in.varint();
    if (slot >= kSlotCount) return false;
    one = {static_cast<std::uint16_t>(slot), in.varint(), in.varint()};
  }
  return in.ok();
}

void write_site(WireWriter& out, const SiteFigures& site) {
  out.bytes(site.machine);
  out.bytes(site.zone);
  out.u8(static_cast<std::uint8_t>(
      (site.is_draining ? kIsDraining : 0) | (site.has_lost_directory ? kHasLostDirectory : 0) |
      (site.leader_zones.empty() ? 0 : kHasLeaderZones) | (site.cannot_lead ? kCannotLead : 0)));
  if (!site.leader_zones.empty()) out.bytes(site.leader_zones.text());
  for (const std::uint64_t figure : {site.disk_free_bytes, site.disk_size_bytes, site.unlisted_members})
    out.varint(figure);
  out.varint(site.sightings.size());
  for (const Sighting& sighting : site.sightings) {
    out.bytes(sighting.address);
    out.bytes(sighting.ip);
  }
}

bool read_site(WireReader& in, SiteFigures& site) {
  site.machine = in.bytes();
  site.zone = in.bytes();
  const std::uint8_t flags = in.u8();
  site.is_draining = (flags & kIsDraining) != 0;
  site.has_lost_directory = (flags & kHasLostDirectory) != 0;
  site.cannot_lead = (flags & kCannotLead) != 0;
  if ((flags & kHasLeaderZones) != 0) {
    const Result<LeaderZones> zones = LeaderZones::parse(in.bytes());
    if (!zones) return false;
    site.leader_zones = *zones;
  }
  for (std::uint64_t* figure : {&site.disk_free_bytes, &site.disk_size_bytes, &site.unlisted_members})
    *figure = in.varint();
  const std::uint64_t sightings = in.varint();
  if (sightings > limits::kReplicasMax) return false;
  site.sightings.resize(sightings);
  for (Sighting& sighting : site.sightings) {
    sighting.address = in.bytes();
    sighting.ip = in.bytes();
  }
  return in.ok();
}

void write_long_waits(WireWriter& out, const std::vector<LongWait>& waits) {
  out.varint(waits.size());
  for (const LongWait& wait : waits) {
    out.bytes(wait.name);
    out.varint(static_cast<std::uint64_t>(wait.waited.count()));
    out.bytes(wait.reason);
  }
}

bool read_long_waits(WireReader& in, std::vector<LongWait>& waits) {
  const std::uint64_t count = in.varint();
  if (count > limits::kLongWaitsMax) return false;
  waits.resize(count);
  for (LongWait& wait : waits) {
    wait.name = in.bytes();
    wait.waited = std::chrono::milliseconds(static_cast<std::int64_t>(in.varint()));
    wait.reason = in.bytes();
  }
  return in.ok();
}

void write_cache(WireWriter& out, const CacheFigures& cache) {
  out.u8(1);  // A server that is not a cache writes only a 0.
  out.u8(cache.has_backup_file ? 1 : 0);
  out.id(cache.shard);
  out.id(cache.cluster);
  write_version(out, cache.version);
  out.u8(cache.has_loaded_file ? 1 : 0);
  out.u8(cache.serves_alone ? 1 : 0);
}

std::optional<CacheFigures> read_cache(WireReader& in) {
  if (in.u8() != 1) return std::nullopt;
  return CacheFigures{in.u8() != 0, in.id(), in.id(), read_version(in), in.u8() != 0, in.u8() != 0};
}

void write_members(WireWriter& out, const std::vector<MemberFigures>& members) {
  out.varint(members.size());
  for (const MemberFigures& member : members) {
    out.id(member.replica);
    out.bytes(member.address);
    out.u8(member.is_voter ? 1 : 0);
  }
}

bool read_members(WireReader& in, std::vector<MemberFigures>& members) {
  const std::uint64_t count = in.varint();
  if (count > 2 * limits::kReplicasMax) return false;  // The members include both voters and learners.
  members.resize(count);
  for (MemberFigures& member : members) {
    member.replica = in.id();
    member.address = in.bytes();
    member.is_voter = in.u8() != 0;
  }
  return in.ok();
}

}  // namespace

void write_message(ByteBuffer& out, const PongMessage& message) {
  const FrameWriter frame(out, static_cast<std::uint8_t>(PeerMessage::kPong));
  WireWriter writer(out);
  write_version(writer, message.version);
  writer.varint(static_cast<std::uint64_t>(message.log_time));
  writer.varint(message.keys);
  writer.varint(message.bytes);
  writer.varint(message.ops);
  for (const std::uint64_t figure :
       {message.figures.hits, message.figures.misses, message.figures.expired, message.figures.evicted}) {
    writer.varint(figure);
  }
  writer.id(message.replica);
  writer.id(message.shard);
  writer.varint(message.applied);
  writer.varint(message.followers.size());
  for (const FollowerLag& follower : message.followers) {
    writer.id(follower.replica);
    writer.varint(follower.votes ? follower.bytes : follower.bytes | kNoVote);
  }
  writer.varint(message.expires);
  writer.varint(message.average_ttl_ms);
  writer.u8(message.log_level);
  writer.bytes(message.waits);
  writer.varint(message.databases.size());
  for (const DatabaseFigures& one : message.databases) {
    writer.u8(one.database.number);
    for (const std::uint64_t figure : {one.keys, one.expires, one.bytes}) writer.varint(figure);
  }
  writer.varint(message.max_memory);
  writer.bytes(message.eviction);
  const int refused = (message.refuses_keys ? kRefusesKeys : 0) | (message.refuses_data ? kRefusesData : 0) |
                      (message.has_undeclared_keys ? kHasUndeclaredKeys : 0);
  writer.u8(message.is_busy ? 1 : 0);
  writer.u8(static_cast<std::uint8_t>(refused));
  writer.u8(message.differs ? 1 : 0);
  for (const std::uint64_t figure : {message.differences, message.ping, message.resident_bytes})
    writer.varint(figure);
  write_transfers(writer, message.transfers);
  write_site(writer, message.site);
  write_long_waits(writer, message.long_waits);
  write_open_jobs(writer, message.transfers);
  write_flushes(writer, message.flushes);
  if (!message.usage) return;
  write_usage(writer, *message.usage, message.transfers);
  write_contents(writer, message);
  write_memory_sizes(writer, message);
  if (message.cache) write_cache(writer, *message.cache);
  if (message.members.empty() && message.usage->locking_script.empty()) return;
  if (!message.cache) writer.u8(0);
  write_members(writer, message.members);
  if (!message.usage->locking_script.empty()) writer.bytes(message.usage->locking_script);
}

bool read_message(std::string_view body, PongMessage& message) {
  WireReader in(body);
  message.version = read_version(in);
  message.log_time = static_cast<UnixMs>(in.varint());
  message.keys = in.varint();
  message.bytes = in.varint();
  message.ops = in.varint();
  for (std::uint64_t* figure :
       {&message.figures.hits, &message.figures.misses, &message.figures.expired, &message.figures.evicted}) {
    *figure = in.varint();
  }
  message.replica = in.id();
  message.shard = in.id();
  message.applied = in.varint();
  const std::uint64_t followers = in.varint();
  if (followers >= limits::kReplicasMax) return false;
  message.followers.resize(followers);
  for (FollowerLag& follower : message.followers) {
    follower.replica = in.id();
    const std::uint64_t bytes = in.varint();
    follower.bytes = bytes & ~kNoVote;
    follower.votes = (bytes & kNoVote) == 0;
  }
  if (!in.ok() || in.done()) return in.ok();
  message.expires = in.varint();
  message.average_ttl_ms = in.varint();
  message.log_level = in.left() > 0 ? in.u8() : kFirstLevel;
  if (in.left() > 0) message.waits = in.bytes();
  const std::uint64_t databases = in.left() > 0 ? in.varint() : 0;
  if (databases > kWholeDatabases) return false;
  message.databases.resize(databases);
  for (DatabaseFigures& one : message.databases) {
    one.database.number = in.u8();
    for (std::uint64_t* figure : {&one.keys, &one.expires, &one.bytes}) *figure = in.varint();
  }
  if (in.left() > 0) {
    message.max_memory = in.varint();
    message.eviction = in.bytes();
  }
  message.is_busy = in.left() > 0 && in.u8() != 0;
  const std::uint8_t refused = in.left() > 0 ? in.u8() : std::uint8_t{0};
  message.refuses_keys = (refused & kRefusesKeys) != 0;
  message.refuses_data = (refused & kRefusesData) != 0;
  message.has_undeclared_keys = (refused & kHasUndeclaredKeys) != 0;
  message.differs = in.left() > 0 && in.u8() != 0;
  for (std::uint64_t* figure : {&message.differences, &message.ping, &message.resident_bytes})
    *figure = in.left() > 0 ? in.varint() : 0;
  message.transfers = in.left() > 0 ? read_transfers(in) : TransferFigures{};
  message.site = {};
  message.long_waits.clear();
  if (in.left() > 0 && !read_site(in, message.site)) return false;
  if (in.left() > 0 && !read_long_waits(in, message.long_waits)) return false;
  if (in.left() > 0 && !read_open_jobs(in, message.transfers)) return false;
  message.flushes = in.left() > 0 ? read_flushes(in) : FlushStats{};
  message.usage.reset();
  if (in.left() > 0) message.usage = read_usage(in, message.transfers);
  if (in.left() > 0) read_contents(in, message);
  if (in.left() > 0 && !read_memory_sizes(in, message)) return false;
  message.cache = in.left() > 0 ? read_cache(in) : std::nullopt;
  message.members.clear();
  if (in.left() > 0 && !read_members(in, message.members)) return false;
  if (in.left() > 0 && message.usage) message.usage->locking_script = in.bytes();
  return in.ok();
}

}  // namespace ringhold
