// SlotCopy splits the keys of some slots into pieces for another shard, while clients keep changing the keys.
//
// Each key is sent when the scan reaches it, and again whenever it has changed since. The receiver keeps the
// last version. So no snapshot is needed: once writes have stopped and everything is sent, both sides are
// equal. When a large value changes, only the edits are sent (followed_values.h).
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
  // `store` must outlive this object.
  SlotCopy(Store& store, const SlotSet& slots);
  ~SlotCopy() override { store_.stop_observing(*this); }
  SlotCopy(const SlotCopy&) = delete;
  SlotCopy& operator=(const SlotCopy&) = delete;

  struct Piece {
    bool begins_again = false;   // If true, the receiver discards everything that was sent before.
    std::vector<NamedKey> gone;  // Keys that were deleted after they had been sent.
    KeyPiece keys;
    std::string edits;  // Edits of values that were sent in this piece or an earlier piece.
    // Fills `arrival` with views into this piece.
    void put_into(Arrival& arrival) const;
  };
  // Precondition: !is_done()
  Piece next(UnixMs log_time);
  bool is_done() const {
    return !begins_again_ && has_scanned_all() && changed_keys_.empty() && packer_.empty() &&
           !followed_.has_edits();
  }
  // Returns true if every key has been sent once, so that only changes are left.
  bool has_scanned_all() const { return has_packed_all() && (packer_.empty() || packs_changed_); }
  // Returns true if so little is left that it can be sent almost instantly.
  bool is_nearly_done() const;
  // Returns the size of the keys and edits that have to be sent again. This looks up every changed key.
  std::size_t changed_bytes() const;
  // Returns true if a value is partly sent, and the sent parts are still valid. It is then worth waiting for
  // the rest of that value.
  bool is_sending_large_value() const { return split_key_ && followed_.follows(*split_key_); }
  // Returns true if the last piece could not carry all waiting edits.
  bool is_behind_edits() const { return has_unsent_edits_; }
  // Estimates how many more calls of next() are needed until only a few keys are left, assuming that each
  // call reduces the backlog as much as the last call did. Returns nullopt if the last call did not reduce
  // the backlog. Precondition: has_scanned_all()
  std::optional<std::size_t> pieces_to_catch_up() const;

 private:
  void before_change(const HashedKey& key) override;
  ValueEdits* before_edit(const HashedKey& key) override;
  void before_flush(std::uint32_t first, std::uint32_t end) override;
  void begin_again();
  bool is_moving(std::uint32_t slot) const { return slots_[unit_of(Slot{static_cast<std::uint16_t>(slot)})]; }
  bool was_scanned(const HashedKey& key) const {
    return is_moving(key.slot.value) && ScanPosition::of(key.slot.value, key.order) < position_;
  }
  void pack(const Entry& entry, Database database, UnixMs log_time);
  const Entry* peek(const NamedKey& key) const { return store_.peek(store_.hash(key.name, key.database)); }
  bool has_packed_all() const { return position_.at_end() && skipped_keys_.empty(); }
  void go_to_slot(std::uint32_t from);
  void scan_some_keys(UnixMs log_time);
  void pack_skipped(UnixMs log_time);
  void pack_changed(Piece& piece, UnixMs log_time);

  Store& store_;
  SlotSet slots_;
  ScanPosition position_;                   // Keys from this position on have not been sent yet.
  std::vector<NamedKey> skipped_keys_;      // Unsent keys that the scan passed while the piece was full.
  std::set<NamedKey> changed_keys_;         // The keys before `position_` that have changed.
  std::size_t previous_changed_count_ = 0;  // The size of `changed_keys_` after the second-to-last piece.
  std::size_t last_changed_count_ = 0;      // The size of `changed_keys_` after the last piece.
  KeyPacker packer_;
  std::optional<NamedKey> split_key_;  // The key whose value `packer_` has split into parts.
  // The large values for which only edits are sent. None of these values is in `changed_keys_`.
  FollowedValues followed_{store_};
  bool has_unsent_edits_ = false;
  bool packs_changed_ = false;  // True once all keys from the scan have left `packer_`.
  bool begins_again_ = false;
};

}  // namespace ringhold
