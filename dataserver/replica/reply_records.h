// ReplyRecords: keeps the replies to stamped writes for as long as one of them may be sent again.
//
// Part of a shard's replicated state, so it depends only on the entries applied so far. A record is removed
// when its session has acknowledged it or when its deadline has passed, after which the write is refused
// anyway: so a record is never missing while a retry could still take effect. None is ever evicted; the
// leader holds back new writes while bytes() is large.
#pragma once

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
  // Sets log time, and removes outdated records.
  void advance(UnixMs now);
  // Decides about a write with this stamp, at log time `now`.
  Answer look_up(const Stamp& stamp, UnixMs now);
  // Whether look_up would say kRepeated.
  bool has(const Stamp& stamp) const;
  // Precondition: look_up(stamp) has just said kNew.
  void record(const Stamp& stamp, std::string_view reply);
  // Of a larger reply, it keeps only that there was one; when it is full, of all but small ones.
  static std::size_t reply_kept_max();
  // As record(), whatever the size.
  void keep(const Stamp& stamp, std::string_view bytes);
  // What is kept for `count` sequence numbers from the stamp's on. Valid until the next change.
  std::vector<std::string_view> kept_from(const Stamp& stamp, std::uint64_t count) const;

  std::size_t bytes() const { return bytes_; }
  std::size_t size() const { return records_; }
  void clear();
  // Adds the records of another shard that has handed over slots, because writes to those may be sent again.
  void add(const ReplyRecords& others);

  // Between these two calls, roll_back() takes back advance(), look_up(), record() and keep(). Each session
  // that they change is copied once.
  void set_savepoint() { savepoint_ = {{}, bytes_, records_, swept_at_}; }
  void release_savepoint() { savepoint_.reset(); }
  void roll_back();

  // For snapshots.
  void write(WireWriter& out) const;
  // False if the bytes are malformed.
  bool read(WireReader& in);

 private:
  struct Record {
    std::uint64_t sequence = 0;
    UnixMs deadline = 0;
    std::string reply;  // empty: too large to be kept
  };
  struct Session {
    std::uint64_t first = 1;     // all earlier ones are acknowledged or outdated
    std::deque<Record> records;  // ascending; there are gaps for writes that have not arrived yet
    UnixMs last_deadline = 0;    // the latest deadline of the session, which is kept until then
  };
  struct Savepoint {
    std::map<std::uint64_t, std::optional<Session>> sessions;  // as they were; nullopt: absent
    std::size_t bytes;
    std::size_t records;
    UnixMs swept_at;
  };

  // The position of the record of `sequence`, or where it would be inserted.
  static std::deque<Record>::iterator place_of(Session& session, std::uint64_t sequence);
  void drop_front(Session& session);
  static std::size_t cost(const Record& record) { return sizeof(Record) + record.reply.size(); }
  Session& session_of(std::uint64_t id);

  std::map<std::uint64_t, Session> sessions_;
  std::size_t bytes_ = 0;
  std::size_t records_ = 0;
  UnixMs swept_at_ = 0;
  std::optional<Savepoint> savepoint_;
};

}  // namespace ringhold
