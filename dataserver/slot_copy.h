// SlotCopy: the keys of some slots, in pieces for the shard that is to get them, while they go on changing.
//
// Each key is sent as it is when its turn comes, and again if it has changed since; the receiver keeps the
// last that it got. So it needs no moment that all pieces belong to: once nothing changes any more and
// everything is sent, both sides have the same.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/store/store.h"

namespace ringhold {

class SlotCopy final : private KeyWatcher {
 public:
  // `store` outlives it, and has no other watcher.
  SlotCopy(Store& store, const SlotSet& slots);
  ~SlotCopy() override { store_.watch(nullptr); }
  SlotCopy(const SlotCopy&) = delete;
  SlotCopy& operator=(const SlotCopy&) = delete;

  struct Piece {
    bool begins_again = false;   // nothing that was sent before counts
    std::vector<NamedKey> gone;  // keys that have been sent, and are no more
    KeyPiece keys;
    // As views into this piece.
    void put_into(Arrival& arrival) const;
  };
  // Precondition: !is_done()
  Piece next(UnixMs log_time);
  bool is_done() const { return !begins_again_ && is_walked() && changed_.empty() && packer_.empty(); }
  // Every key has been sent once; what is left has changed since.
  bool is_walked() const { return has_packed_all() && (packer_.empty() || packs_changed_); }
  // What is left takes a moment only.
  bool is_nearly_done() const;
  // How many more pieces it takes until few keys are left, if each gains as much on the writes as the last
  // one; none: that one has gained nothing. Precondition: is_walked()
  std::optional<std::size_t> pieces_to_catch_up() const;

 private:
  void on_change(const HashedKey& key) override;
  void on_flush() override;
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
  bool packs_changed_ = false;  // what the walk has put into packer_ is on its way
  bool begins_again_ = false;
};

}  // namespace ringhold
