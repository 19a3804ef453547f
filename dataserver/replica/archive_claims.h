// ArchiveClaims records which archives need a shard's log, and from which entry on. The claims are part of
// the replicated state, so all replicas keep the same entries, and a new leader knows the claims, too.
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
  // Returns true if the backup process with this `token` currently writes this shard to the archive.
  bool has(const Id128& archive, std::uint64_t token) const;
  // Returns the last log index that all archives have stored. Archives that have been silent for too long at
  // `now` are ignored. Returns nullopt if no archive remains.
  std::optional<std::uint64_t> stored_by_all(UnixMs now) const;
  // Like stored_by_all(), but considers only continuous backups.
  std::optional<std::uint64_t> stored_by_continuous_backups(UnixMs now) const;
  struct Coverage {
    UnixMs until = 0;  // The latest point in time that can be restored, or 0 if there is none.
    bool is_continuous = false;
  };
  // Describes the continuous backup that is furthest behind, so that no other backup hides that it has
  // stopped. Without one, it describes the newest backup. So it does while a continuous backup makes its
  // first copy, because that one is not behind yet.
  Coverage coverage(UnixMs now) const;

  // Returns the last acknowledgement of each archive.
  const std::map<Id128, ArchiveAck>& all() const { return claims_; }

  bool empty() const { return claims_.empty() && backup_at_ == 0; }
  void write(WireWriter& out) const;
  bool read(WireReader& in);  // Replaces the current contents. Returns false if the bytes are malformed.

 private:
  // The last acknowledgement of each archive, by the archive's id.
  std::map<Id128, ArchiveAck> claims_;
  UnixMs backup_at_ = 0;
};

}  // namespace ringhold
