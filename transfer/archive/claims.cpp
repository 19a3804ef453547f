#include "transfer/archive/claims.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <set>

#include "common/base/checksum.h"
#include "dataserver/archive/archive_replies.h"
#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

namespace {

// The timeout for messages whose loss does no harm.
constexpr auto kAckCallTimeout = std::chrono::seconds(2);
// The number of leading bytes of a claim's id that depend only on the archive's name.
constexpr std::size_t kNameBytesOfClaim = 8;

using ClaimTimes = std::map<Id128, UnixMs>;

// Returns the claims (requests to keep a log) of all archives with this name, each with the time of its
// latest renewal on any shard.
Result<ClaimTimes> claims_named(Cluster& cluster, const std::vector<ShardName>& shards,
                                const std::string& name) {
  const auto has_name = [&name](const Id128& claim, bool follows) {
    return std::memcmp(claim.bytes.data(), claim_id(name, 0, follows).bytes.data(), kNameBytesOfClaim) == 0;
  };
  ClaimTimes claims;
  const Result<void> asked =
      cluster.tasks().run_all(shards.size(), limits::kShardsAtOnce, [&](std::size_t at) -> Result<void> {
        const Result<ShardInfo> info = ShardLink(cluster, shards[at]).info();
        if (!info) return info.error();
        for (const auto& [claim, time] : info->claims) {
          if (has_name(claim, true) || has_name(claim, false)) claims[claim] = std::max(claims[claim], time);
        }
        return {};
      });
  if (!asked) return asked.error();
  return claims;
}

Result<void> release(Cluster& cluster, const std::vector<ShardName>& shards, const std::string& name,
                     const std::set<Id128>& claims) {
  std::vector<ArchiveAck> acks;
  acks.reserve(claims.size());
  for (const Id128& claim : claims) acks.push_back({.kind = ArchiveAck::Kind::kRelease, .archive = claim});
  return send_acks(cluster, shards, acks, encode_archive_note({name}));
}

Result<void> release_silent(Cluster& cluster, const std::vector<ShardName>& shards, const std::string& name,
                            Progress& progress) {
  const Result<ClaimTimes> before = claims_named(cluster, shards, name);
  if (!before) return before.error();
  if (!before->empty()) cluster.tasks().sleep(3 * limits::kArchivePullInterval);
  const Result<ClaimTimes> after = claims_named(cluster, shards, name);
  if (!after) return after.error();
  std::set<Id128> silent;
  for (const auto& [claim, time] : *after) {
    if (before->contains(claim) && before->at(claim) == time) {
      silent.insert(claim);
      continue;
    }
    progress.warn(fmt::format("a running backup writes to an archive named {}, and keeps its claim", name));
  }
  return release(cluster, shards, name, silent);
}

}  // namespace

Id128 id_of_text(const std::string& text) {
  const std::uint64_t halves[] = {checksum(text, 1), checksum(text, 2)};
  Id128 id;
  std::memcpy(id.bytes.data(), halves, sizeof halves);
  return id;
}

// With an `archive_id` of 0, the result equals the claim id that earlier releases use.
Id128 claim_id(const std::string& name, std::uint64_t archive_id, bool follows) {
  Id128 id = id_of_text(name + (follows ? "\nfollows" : "\nonce"));
  for (std::size_t at = kNameBytesOfClaim; at < id.bytes.size(); ++at, archive_id >>= 8U)
    id.bytes[at] ^= static_cast<std::uint8_t>(archive_id);
  return id;
}

Result<void> send_acks(Cluster& cluster, const std::vector<ShardName>& shards,
                       const std::vector<ArchiveAck>& acks, const std::string& note) {
  Result<void> outcome;
  static_cast<void>(cluster.tasks().run_all(shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
    ShardLink link(cluster, shards[at]);
    for (const ArchiveAck& ack : acks) {
      const std::string encoded = encode_payload(ack) + note;
      const std::string_view words[] = {"ARCHIVE", "ACK", shards[at].id, encoded};
      const Result<ReplyValue> reply = link.call(words, kAckCallTimeout);
      if (!reply || reply->is_error()) outcome = reply ? explain(*reply, shards[at]) : reply.error();
    }
    return Result<void>();
  }));
  return outcome;
}

Result<void> release_claims(Cluster& cluster, ObjectStore& store, Progress& progress, bool is_forced) {
  const Result<Layout> layout = cluster.layout();
  if (!layout) return layout.error();
  const std::string name = store.location();
  const Result<Catalog> catalog = read_catalog(cluster.tasks(), store);
  if (!catalog) progress.warn(catalog.error().message + "; going by the archive's name");
  if (!catalog || catalog->volumes.empty()) return release_silent(cluster, layout->shards, name, progress);
  std::set<Id128> own;
  for (const auto& volume : catalog->volumes)
    own.insert({claim_id(name, volume->archive_id, true), claim_id(name, volume->archive_id, false)});
  if (Result<void> released = release(cluster, layout->shards, name, own); !released) return released;
  if (is_forced) return release_silent(cluster, layout->shards, name, progress);
  if (const Result<ClaimTimes> others = claims_named(cluster, layout->shards, name);
      others && !others->empty())
    progress.warn(
        "the shards still keep their logs for another archive of that name, or one that was deleted there; "
        "--force gives that up too, unless a backup writes to it");
  return {};
}

}  // namespace ringhold::transfer
