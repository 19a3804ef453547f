#include "dataserver/replica/archive_claims.h"

#include <algorithm>
#include <chrono>

#include "common/base/limits.h"

namespace ringhold {

namespace {

bool has_lapsed(const ArchiveAck& claim, UnixMs now) {
  const std::chrono::milliseconds silence(now - claim.time);
  return silence > (claim.follows ? limits::kArchiveFollowClaimTime : limits::kArchiveClaimTime);
}

}  // namespace

void ArchiveClaims::apply(const ArchiveAck& ack) {
  const bool is_forced = ack.kind == ArchiveAck::Kind::kRelease && ack.token == 0;
  if (ack.kind != ArchiveAck::Kind::kClaim && !is_forced && !has(ack.archive, ack.token)) return;
  // Discard a stored time that is in the future. Otherwise one wrong clock would hide for ever that backups
  // have stopped.
  if (ack.backup_at != 0)
    backup_at_ = backup_at_ > ack.time ? ack.backup_at : std::max(backup_at_, ack.backup_at);
  claims_.erase(ack.archive);
  std::erase_if(claims_, [&ack](const auto& claim) { return has_lapsed(claim.second, ack.time); });
  if (ack.kind == ArchiveAck::Kind::kRelease) return;
  if (claims_.size() >= limits::kArchiveClaimsMax) {
    claims_.erase(std::min_element(claims_.begin(), claims_.end(), [](const auto& a, const auto& b) {
      return a.second.time < b.second.time;
    }));
  }
  claims_[ack.archive] = ack;
}

bool ArchiveClaims::has(const Id128& archive, std::uint64_t token) const {
  const auto found = claims_.find(archive);
  return found != claims_.end() && found->second.token == token;
}

std::optional<std::uint64_t> ArchiveClaims::stored_by_all(UnixMs now) const {
  std::optional<std::uint64_t> least;
  for (const auto& [archive, claim] : claims_) {
    if (!has_lapsed(claim, now)) least = std::min(least.value_or(claim.stored), claim.stored);
  }
  return least;
}

std::optional<std::uint64_t> ArchiveClaims::stored_by_continuous_backups(UnixMs now) const {
  ArchiveClaims followers = *this;
  std::erase_if(followers.claims_, [](const auto& claim) { return !claim.second.follows; });
  return followers.stored_by_all(now);
}

ArchiveClaims::Coverage ArchiveClaims::coverage(UnixMs now) const {
  // An archiver renews its claim every minute while it copies a snapshot.
  constexpr std::chrono::minutes kCopySilenceMax{2};
  Coverage least{backup_at_};
  for (const auto& [archive, claim] : claims_) {
    if (!claim.follows) continue;
    const bool is_starting = claim.backup_at == 0;
    if (is_starting && backup_at_ != 0 && std::chrono::milliseconds(now - claim.time) < kCopySilenceMax)
      continue;
    least = {std::min({least.until, claim.time, is_starting ? backup_at_ : claim.backup_at}), true};
  }
  return least;
}

void ArchiveClaims::write(WireWriter& out) const {
  out.varint(static_cast<std::uint64_t>(backup_at_));
  out.varint(claims_.size());
  for (const auto& [archive, claim] : claims_) out.bytes(encode_payload(claim));
}

bool ArchiveClaims::read(WireReader& in) {
  claims_.clear();
  backup_at_ = static_cast<UnixMs>(in.varint());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::optional<ArchiveAck> claim = decode_archive_ack(in.bytes());
    if (!claim) return false;
    claims_[claim->archive] = *claim;
  }
  return in.ok();
}

}  // namespace ringhold
