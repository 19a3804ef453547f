// SlotCopy: cuts the keys of some slots into pieces for another shard, while clients keep changing them.
//
// Each key is sent when the walk reaches it, and again if it has changed since; the receiver keeps the last
// version. So no snapshot is needed: once writes have stopped and everything is sent, both sides are equal.
// When a large value changes, only the edits are sent (followed_values.h), if the receiver supports them.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/migration/followed_values.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/store.h"

namespace ringhold {

class SlotCopy final : private KeyObserver {
 public:
  // `store` outlives it.
  SlotCopy(Store& store, const SlotSet& slots);
  ~SlotCopy() override { store_.stop_observing(*this); }
  SlotCopy(const SlotCopy&) = delete;
  SlotCopy& operator=(const SlotCopy&) = delete;

  struct Piece {
    bool begins_again = false;   // nothing that was sent before counts
    std::vector<NamedKey> gone;  // keys that were deleted after they had been sent
    KeyPiece keys;
    std::string edits;  // of values that this piece or earlier ones have brought
    // As views into this piece.
    void put_into(Arrival& arrival) const;
  };
  // The receiver's release level; until then, kFirstLevel. Call it before the first piece.
  void set_target_level(ReleaseLevel level);
  // Precondition: !is_done()
  Piece next(UnixMs log_time);
  bool is_done() const {
    return !begins_again_ && is_walked() && changed_.empty() && packer_.empty() && !followed_.has_edits();
  }
  // Every key has been sent once; only changes are left.
  bool is_walked() const { return has_packed_all() && (packer_.empty() || packs_changed_); }
  // The rest can be sent in a moment.
  bool is_nearly_done() const;
  // The memory of the keys and edits that have to be sent again. It looks at each such key.
  std::size_t changed_bytes() const;
  // A value is partly sent, and what is sent of it will count: its end is worth waiting for.
  bool is_within_value() const { return in_parts_ && followed_.follows(*in_parts_); }
  // The last piece could not take all edits that were ready.
  bool is_behind_edits() const { return is_behind_edits_; }
  // How many more pieces it takes until few keys are left, if each gains as much on the writes as the last
  // one; none: that one has gained nothing. Precondition: is_walked()
  std::optional<std::size_t> pieces_to_catch_up() const;

 private:
  void before_change(const HashedKey& key) override;
  ValueEdits* before_edit(const HashedKey& key) override;
  void before_flush(std::uint32_t first, std::uint32_t end) override;
  void begin_again();
  bool moves(std::uint32_t slot) const { return slots_[unit_of(Slot{static_cast<std::uint16_t>(slot)})]; }
  bool has_passed(const HashedKey& key) const {
    return moves(key.slot.value) && ScanPosition::of(key.slot.value, key.order) < position_;
  }
  void pack(const Entry& entry, Database database, UnixMs log_time);
  const Entry* peek(const NamedKey& key) const { return store_.peek(store_.hash(key.name, key.database)); }
  bool has_packed_all() const { return position_.at_end() && skipped_.empty(); }
  void go_to_slot(std::uint32_t from);
  void walk_some(UnixMs log_time);
  void pack_skipped(UnixMs log_time);
  void pack_changed(Piece& piece, UnixMs log_time);

  Store& store_;
  SlotSet slots_;
  ScanPosition position_;          // keys from here on have not been sent yet
  std::vector<NamedKey> skipped_;  // nor have these: the walk passed them when its piece was full
  std::set<NamedKey> changed_;     // of those before position_
  std::size_t left_before_ = 0;    // the size of changed_ after the piece before the last
  std::size_t left_ = 0;           // ... and after the last
  KeyPacker packer_;
  std::optional<NamedKey> in_parts_;  // the key whose value packer_ has in parts
  FollowedValues followed_{store_};   // none of them is in changed_
  bool sends_edits_ = false;
  bool is_behind_edits_ = false;
  bool packs_changed_ = false;  // the walk's keys have all left packer_
  bool begins_again_ = false;
};

}  // namespace ringhold
