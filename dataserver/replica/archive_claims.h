// ArchiveClaims: which archives need a shard's log, and from where. A part of the shard's state, so all
// replicas keep the same entries, and the next leader knows what the last one knew.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "common/wire/codec.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

class ArchiveClaims {
 public:
  void apply(const ArchiveAck& ack);
  // Whether the archive is that token's.
  bool has(const Id128& archive, std::uint64_t token) const;
  // The last entry that all archives have which are not silent for too long at `now`; nullopt if there is
  // none.
  std::optional<std::uint64_t> stored_by_all(UnixMs now) const;
  // The same for those that follow the log.
  std::optional<std::uint64_t> stored_by_followers(UnixMs now) const;
  // Whether an archive is meant to get every write.
  bool is_followed() const;
  // The newest moment that some archive can restore; 0 if there has been no backup.
  UnixMs backup_at() const { return backup_at_; }

  // The last acknowledgement of each archive.
  const std::map<Id128, ArchiveAck>& all() const { return claims_; }

  bool empty() const { return claims_.empty() && backup_at_ == 0; }
  void write(WireWriter& out) const;
  bool read(WireReader& in);  // in place of what is there

 private:
  std::map<Id128, ArchiveAck> claims_;  // the last one of each archive
  UnixMs backup_at_ = 0;
};

}  // namespace ringhold
