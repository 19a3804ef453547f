// ReplyRecords: keeps the replies to stamped writes for as long as one of them may be sent again.
//
// Part of a shard's replicated state, so it depends only on the entries applied so far. A record is removed
// when its session has acknowledged it or when its deadline has passed, after which the write is refused
// anyway: so a record is never missing while a retry could still take effect.
//
// No command ever waits for room here. Each SessionKind has a room of its own; README.md says what happens
// when one is full. Replicas may keep replies of different sizes, so no write depends on these sizes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/ids.h"
#include "common/base/memory_limits.h"
#include "common/base/old_levels.h"
#include "common/wire/codec.h"
#include "dataserver/replica/entry_codec.h"

namespace ringhold {

class ReplyRecords {
 public:
  enum class Verdict : std::uint8_t {
    kNew,       // to be executed, and then recorded
    kRepeated,  // it was executed before, with this `reply`
    kTooLate,   // refused: its deadline has passed, it was acknowledged, or its reply was too large to keep
  };
  struct Answer {
    Verdict verdict = Verdict::kNew;
    std::string_view reply;  // valid until the next call
  };
  // `change` and `unit` are this replica's own, and serve a copy for another shard (migration/reply_copy.h).
  struct Record {
    std::uint64_t sequence = 0;
    UnixMs deadline = 0;
    std::string reply;                  // empty: too large to be kept
    std::uint64_t change = 0;           // changes() when it was added
    std::optional<std::uint16_t> unit;  // of the command's keys, if its reply is large and this is known
  };
  struct SessionHead {
    std::uint64_t first = 1;   // all earlier ones are acknowledged or outdated
    UnixMs last_deadline = 0;  // the latest deadline of the session, which is kept until then
    SessionKind kind = SessionKind::kProxy;
  };
  struct Session : SessionHead {
    std::deque<Record> records;  // ascending; there are gaps for writes that have not arrived yet
    std::size_t bytes = 0;       // of the records
    std::uint64_t change = 0;    // changes() when it was last used
  };
  using Sessions = std::map<std::uint64_t, Session>;

  ReplyRecords() = default;
  // `memory_limits` must outlive the records. If these records replace others, pass their changes().
  explicit ReplyRecords(const MemoryLimits& memory_limits, std::uint64_t changes = 0)
      : memory_limits_(&memory_limits), changes_(changes) {}
  // The release level whose rules apply.
  void set_level(ReleaseLevel level) { level_ = level; }

  // Sets log time, and removes outdated records.
  void advance(UnixMs now);
  // The time of a cache was set back.
  void on_time_set_back() { swept_at_ = 0; }
  // Whether advance() would remove any.
  bool has_expired(UnixMs now) const;
  // Call it before look_up(). A session is a proxy's until it is given another kind.
  void set_kind(std::uint64_t session, SessionKind kind);
  SessionKind kind_of(std::uint64_t session) const;
  // Decides about a write with this stamp, at log time `now`.
  Answer look_up(const Stamp& stamp, UnixMs now);
  // Whether a command with this stamp was executed, and its record is still there.
  bool has(const Stamp& stamp) const { return find(stamp) != nullptr; }
  // Whether look_up would say kNew.
  bool is_new(const Stamp& stamp, UnixMs now) const;
  // Precondition: look_up(stamp) has just said kNew.
  void record(const Stamp& stamp, std::string_view reply);
  // A larger reply is recorded without its bytes. In a full room, so is any reply that is not small.
  static std::size_t reply_kept_max();
  // As record(), whatever the size.
  void keep(const Stamp& stamp, std::string_view bytes);
  // What is kept for `count` sequence numbers from the stamp's on. Valid until the next change.
  std::vector<std::string_view> kept_from(const Stamp& stamp, std::uint64_t count) const;

  // The size of each kind's room. One more reply of the largest size may be kept on top of it.
  std::size_t bytes_max() const { return memory_limits_->reply_records_bytes_max; }
  std::size_t bytes() const { return rooms_[0].bytes + rooms_[1].bytes + rooms_[2].bytes; }
  // The bytes in the room that sessions of this kind share.
  std::size_t room_bytes(SessionKind kind) const {
    return level_ >= kLevelOfSessionKinds ? rooms_[static_cast<std::size_t>(kind)].bytes : bytes();
  }
  // The bytes of the stamp's session that it acknowledges, and those that are left then.
  struct Held {
    std::size_t acknowledged = 0;
    std::size_t left = 0;
  };
  Held held_by(const Stamp& stamp) const;
  std::size_t size() const { return records_; }
  // Whether it is as after clear().
  bool is_unused() const { return sessions_.empty() && swept_at_ == 0; }
  void clear();

  // --- slots that move ---
  // Adds the records of another shard that has handed over slots, because writes to those may be sent again.
  void add(ReplyRecords others);
  const Sessions& sessions() const { return sessions_; }
  // Grows with each use of a session.
  std::uint64_t changes() const { return changes_; }
  // Returns changes() without the changes of batches that the leader has executed but not yet committed.
  std::uint64_t committed_changes() const { return ahead_from_.value_or(changes_); }
  // `changes` is the value of changes() before the oldest of those batches, or nullopt if there is none.
  void set_ahead_from(std::optional<std::uint64_t> changes) { ahead_from_ = changes; }
  // Counts the calls of record() that have kept a large reply.
  std::uint64_t large_replies() const { return large_replies_; }
  // Sets Record::unit, if there is such a record.
  void set_unit(const Stamp& stamp, std::uint16_t unit);

  // There may be several savepoints. roll_back() takes back all changes since the newest, except those of add(),
  // clear() and read(), and removes it. release_savepoint() removes the oldest. A savepoint costs a few words for
  // each change, however many records there are.
  void set_savepoint();
  void release_savepoint();
  void roll_back();

  // For snapshots, and for another shard.
  void write(WireWriter& out) const;
  // False if the bytes are malformed.
  bool read(WireReader& in);

 private:
  struct Room {
    std::size_t bytes = 0;
    std::size_t large_bytes = 0;  // of replies that are not small
  };
  // How to take back one change.
  struct Undo {
    enum class Step : std::uint8_t { kEraseSession, kRestoreHead, kEraseRecord, kRestoreRecord };
    Step step;
    std::uint64_t session;
    SessionHead head;
    Record record;
  };
  struct Savepoint {
    UnixMs swept_at = 0;
    std::vector<Undo> undo;  // oldest first
  };

  // The position of the record of `sequence`, or where it would be inserted.
  template <typename Records>
  static auto place_of(Records& records, std::uint64_t sequence);
  const Record* find(const Stamp& stamp) const;
  std::size_t room_bytes_max() const { return bytes_max() + reply_kept_max(); }
  Room& room_of(const Session& session) { return rooms_[static_cast<std::size_t>(session.kind)]; }
  void save(Undo undo) { savepoints_.back().undo.push_back(std::move(undo)); }
  // All changes go through these, which count the bytes and serve the savepoint.
  Sessions::value_type& use_session(std::uint64_t id);
  Sessions::iterator erase_session(Sessions::iterator session);
  void change_kind(Session& session, SessionKind kind);
  void insert(Sessions::value_type& session, Record record);
  void erase(Sessions::value_type& session, const std::deque<Record>::iterator& place);
  void drop_below(Sessions::value_type& session, std::uint64_t sequence);
  void drop_oldest_wakeup_replies();

  const MemoryLimits* memory_limits_ = &kDefaultMemoryLimits;
  Sessions sessions_;
  std::array<Room, kSessionKinds> rooms_{};
  std::size_t records_ = 0;
  UnixMs swept_at_ = 0;
  ReleaseLevel level_ = kFirstLevel;
  std::uint64_t changes_ = 0;
  std::optional<std::uint64_t> ahead_from_;
  std::uint64_t large_replies_ = 0;
  std::vector<Savepoint> savepoints_;  // oldest first
  bool is_saving_ = false;             // True if there is a savepoint, except during a rollback.
  std::vector<Undo> spare_undo_;       // Empty. It keeps the memory of the last released savepoint.
};

}  // namespace ringhold
