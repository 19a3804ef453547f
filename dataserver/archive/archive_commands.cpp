#include "dataserver/archive/archive_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/raft_io/handshake.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/reactor/draw_id.h"
#include "dataserver/archive/archive_replies.h"

namespace ringhold {

namespace {

constexpr std::string_view kNotLeading = "TRYAGAIN the shard is changing its leader";
constexpr std::string_view kMalformedArchive = "ERR the arguments of ARCHIVE are malformed";
// Names of readers and snapshots are 32 hex digits.
constexpr std::size_t kArchiveNameBytesMax = 64;

// These replies are the same in both versions of RESP.
template <typename Write>
void reply_with(const ArchiveCommands::Done& done, Write write) {
  ByteBuffer out;
  ReplyWriter reply(out, RespVersion::k2);
  write(reply);
  done(out.view());
}

void reply_error(const ArchiveCommands::Done& done, std::string_view error) {
  reply_with(done, [error](ReplyWriter& reply) { reply.error(error); });
}

void reply_bytes(const ArchiveCommands::Done& done, std::string_view bytes) {
  reply_with(done, [bytes](ReplyWriter& reply) { reply.bulk(bytes); });
}

void reply_range(const ArchiveCommands::Done& done, std::string_view bytes, std::uint64_t total) {
  reply_with(done, [bytes, total](ReplyWriter& reply) {
    reply.array(2);
    reply.bulk(bytes);
    reply.integer(static_cast<std::int64_t>(total));
  });
}

void reply_ok(const ArchiveCommands::Done& done) {
  done("+OK\r\n");
}

}  // namespace

void ArchiveCommands::answer(const Call& call, const Done& done) {
  const bool is_for_any = is_about_flushes(*call.row) && call.args[kShardArgument] == kThisServer;
  if (shard_.serving_term() == 0 && !is_for_any) return reply_error(done, kNotLeading);
  switch (call.row->id) {
    case CommandId::kArchiveFlushes:
      return list_flushes(done);
    case CommandId::kArchiveFlushed:
      return read_flushed(call, done);
    case CommandId::kArchiveAck:
      return acknowledge(call.args[3], done);
    case CommandId::kArchiveLog:
      return read_log(call, done);
    case CommandId::kArchiveSnapshot:
      return begin_snapshot(call, done);
    case CommandId::kArchiveRead:
      return read_snapshot(call, done);
    default:
      return describe(done);
  }
}

void ArchiveCommands::describe(const Done& done) {
  ShardInfo info{.is_durable = durable_ != nullptr,
                 .level = shard_.state().level(),
                 .shard = shard_.served_shard(),
                 .life = durable_ != nullptr ? 0 : shard_.serving_term(),
                 .time = std::max(shard_.archive_time(), shard_.clock().fresh()),
                 .value_bytes_max = shard_.store().options().value_bytes_max,
                 .memory_bytes_max = shard_.memory().configured_bytes(),
                 .used_bytes = shard_.store().live_bytes(),
                 .precision = raft_io::kOwnPrecision};
  if (durable_ != nullptr) {
    info.level = replica()->coming_level();
    info.first_entry = replica()->core()->log().first_index();
    info.applied = replica()->core()->applied();
  }
  for (const auto& [archive, claim] : shard_.state().claims().all()) info.claims[archive] = claim.time;
  reply_bytes(done, encode_shard_info(info));
}

void ArchiveCommands::acknowledge(std::string_view encoded, const Done& done) {
  std::optional<ArchiveAck> ack = decode_archive_ack(encoded);
  if (!ack) return reply_error(done, kMalformedArchive);
  if (shard_.disk_room() == raft::DiskRoom::kNone)
    return reply_error(done, "TRYAGAIN the disk of this shard is full, and its reserve is used up");
  ack->time = std::max(ack->time, shard_.clock().fresh());
  const auto report = [&claims = shard_.state().claims(), ack = *ack, done](bool is_applied) {
    if (!is_applied) return reply_error(done, kNotLeading);
    if (ack.kind == ArchiveAck::Kind::kRelease || claims.has(ack.archive, ack.token)) return reply_ok(done);
    reply_error(done, fmt::format("{} another process has taken over this backup", kArchiveDisplaced));
  };
  if (durable_ != nullptr) return shard_.propose(encode_payload(*ack), /*is_barrier=*/false, report);
  shard_.state().claims().apply(*ack);
  report(true);
}

void ArchiveCommands::read_log(const Call& call, const Done& done) {
  const std::optional<std::uint64_t> index = parse_uint64(call.args[3]);
  const std::optional<std::uint64_t> term = parse_uint64(call.args[4]);
  if (!index || !term) return reply_error(done, kMalformedArchive);
  if (durable_ == nullptr) return reply_error(done, "ERR a cache has no log");
  const auto answer = [done,
                       applied = replica()->core()->applied()](raft_io::ArchiveAccess::Entries entries) {
    if (!entries)
      return reply_error(done, fmt::format("{} the log does not go on behind that entry", kArchiveGap));
    reply_bytes(done, encode_log_range({applied, std::move(*entries)}));
  };
  replica()->archive_access().read_applied({{*index}, {*term}}, limits::archive_read_bytes, answer);
}

void ArchiveCommands::begin_snapshot(const Call& call, const Done& done) {
  const std::string name(call.args[3]);
  const std::string_view snapshot = call.args[4];
  const std::string kind = to_lower(call.args[5]);
  if (name.size() + snapshot.size() > 2 * kArchiveNameBytesMax ||
      (kind != "new" && kind != "newest" && kind != "release"))
    return reply_error(done, kMalformedArchive);
  const auto old = readers_.find(name);
  const bool is_known = old != readers_.end() && old->second.snapshot == snapshot;
  if (is_known && kind == "release") readers_.erase(old);
  if (is_known || kind == "release") return reply_ok(done);
  readers_.erase(name);
  if (readers_.size() >= limits::kArchiveClaimsMax) {
    readers_.erase(std::min_element(readers_.begin(), readers_.end(), [](const auto& a, const auto& b) {
      return a.second.used_at < b.second.used_at;
    }));
  }
  readers_[name] = {std::string(snapshot),
                    durable_ != nullptr
                        ? serve_pinned_snapshot(*replica(), draw_id(world_.rng), kind == "new")
                        : serve_cache_stream(world_, shard_),
                    world_.clock.turn_time()};
  reply_ok(done);
}

void ArchiveCommands::read_snapshot(const Call& call, const Done& done) {
  const std::optional<std::uint64_t> offset = parse_uint64(call.args[5]);
  if (!offset) return reply_error(done, kMalformedArchive);
  const auto answer = [done](const Result<ServedSnapshot::Range>& range) {
    if (!range) return reply_error(done, fmt::format("{} {}", kArchiveNoSnapshot, range.error().message));
    reply_range(done, range->bytes, range->total);
  };
  const auto reader = readers_.find(call.args[3]);
  if (reader == readers_.end() || reader->second.snapshot != call.args[4])
    return answer(Error{"the shard has another leader, or could not wait for this backup"});
  reader->second.used_at = world_.clock.turn_time();
  reader->second.served->read(*offset, [&progress = reader->second.progress, offset = *offset,
                                        answer](const Result<ServedSnapshot::Range>& range) {
    if (range) progress = {offset + range->bytes.size(), range->total};
    answer(range);
  });
}

std::optional<CopyProgress> ArchiveCommands::progress() const {
  std::optional<CopyProgress> sum;
  bool knows_total = true;
  for (const auto& [name, reader] : readers_) {
    if (world_.clock.turn_time() - reader.used_at > limits::kLoadSilenceMax) continue;
    if (!sum) sum.emplace();
    sum->bytes += reader.progress.bytes;
    knows_total = knows_total && reader.progress.total_bytes != 0;
    sum->total_bytes = knows_total ? sum->total_bytes + reader.progress.total_bytes : 0;
  }
  return sum;
}

void ArchiveCommands::list_flushes(const Done& done) {
  raft_io::KeptList list;
  if (replica() != nullptr && replica()->core() != nullptr) {
    list = replica()->kept().list();
    for (const raft::Member& member : replica()->core()->membership().members())
      list.members.push_back(member.address);
  }
  reply_bytes(done, raft_io::encode_kept_list(list));
}

// Each replica divides its log into different segments, so a reader must not continue at a new leader.
void ArchiveCommands::read_flushed(const Call& call, const Done& done) {
  const std::optional<std::uint64_t> offset = parse_uint64(call.args[5]);
  if (!offset) return reply_error(done, kMalformedArchive);
  const std::string name(call.args[4]);
  const bool is_meant = replica() != nullptr && replica()->identity().replica.value.hex() == call.args[3];
  const std::optional<std::uint64_t> total = is_meant ? replica()->kept().bytes_of(name) : std::nullopt;
  if (!total)
    return reply_error(done, fmt::format("{} the shard has another leader, or no longer keeps that file",
                                         kArchiveNoSnapshot));
  replica()->on_kept_file_read();
  world_.disk.read_range(
      replica()->kept().path_of(name), std::min(*offset, *total), limits::archive_read_bytes,
      guard_.wrap([done, total = *total](const Result<std::string>& bytes) {
        bytes ? reply_range(done, *bytes, total)
              : reply_error(done, fmt::format("{} {}", kArchiveNoSnapshot, bytes.error().message));
      }));
}

void ArchiveCommands::tick() {
  std::erase_if(readers_, [now = world_.clock.turn_time()](const auto& reader) {
    return !reader.second.served->should_keep(now - reader.second.used_at);
  });
}

}  // namespace ringhold
