#include "dataserver/replica/reply_records.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/old_levels.h"

namespace ringhold {

namespace {

// Sessions are looked through so often, in log time: those that are over go.
constexpr UnixMs kSweepMs = 1000;
// What a session and a record count, beside the reply. Applying goes by these, so they never change.
constexpr std::size_t kSessionBytes = 768;
constexpr std::size_t kRecordBytes = 48;
// The memory for so many changes is kept from one savepoint to the next.
constexpr std::size_t kUndoStepsKept = 4096;

std::size_t cost_of(const ReplyRecords::Record& record) {
  return kRecordBytes + record.reply.size();
}

std::size_t large_bytes_of(const ReplyRecords::Record& record) {
  return record.reply.size() > limits::kSmallReplyBytes ? record.reply.size() : 0;
}

}  // namespace

// A few larger ones would fill what all clients share.
std::size_t ReplyRecords::reply_kept_max() {
  return limits::ordinary_command_bytes_max + limits::kKiB;
}

// Nearly always the next one, or one of a row without gaps.
template <typename Records>
auto ReplyRecords::place_of(Records& records, std::uint64_t sequence) {
  if (records.empty() || sequence > records.back().sequence) return records.end();
  const std::uint64_t in_row = sequence - records.front().sequence;
  if (in_row < records.size() && records[in_row].sequence == sequence)
    return records.begin() + static_cast<std::ptrdiff_t>(in_row);
  return std::lower_bound(
      records.begin(), records.end(), sequence,
      [](const Record& record, std::uint64_t wanted) { return record.sequence < wanted; });
}

// --- single changes ---

ReplyRecords::Sessions::value_type& ReplyRecords::use_session(std::uint64_t id) {
  const auto [place, is_new] = sessions_.try_emplace(id);
  Session& session = place->second;
  if (is_new) room_of(session).bytes += kSessionBytes;
  if (is_saving_) [[unlikely]]
    save({is_new ? Undo::Step::kEraseSession : Undo::Step::kRestoreHead, id, session, {}});
  session.change = ++changes_;
  return *place;
}

ReplyRecords::Sessions::iterator ReplyRecords::erase_session(Sessions::iterator session) {
  while (!session->second.records.empty()) erase(*session, session->second.records.begin());
  if (is_saving_) save({Undo::Step::kRestoreHead, session->first, session->second, {}});
  room_of(session->second).bytes -= kSessionBytes;
  return sessions_.erase(session);
}

void ReplyRecords::change_kind(Session& session, SessionKind kind) {
  if (session.kind == kind) return;
  Room own{kSessionBytes + session.bytes};
  for (const Record& record : session.records) own.large_bytes += large_bytes_of(record);
  room_of(session).bytes -= own.bytes;
  room_of(session).large_bytes -= own.large_bytes;
  session.kind = kind;
  room_of(session).bytes += own.bytes;
  room_of(session).large_bytes += own.large_bytes;
}

// Keeps the record that is there, if any.
inline void ReplyRecords::insert(Sessions::value_type& session, Record record) {
  auto& [id, own] = session;
  const auto place = place_of(own.records, record.sequence);
  if (place != own.records.end() && place->sequence == record.sequence) return;
  own.bytes += cost_of(record);
  room_of(own).bytes += cost_of(record);
  room_of(own).large_bytes += large_bytes_of(record);
  ++records_;
  if (is_saving_) [[unlikely]]
    save({Undo::Step::kEraseRecord, id, {}, {.sequence = record.sequence}});
  place == own.records.end() ? own.records.push_back(std::move(record))
                             : void(own.records.insert(place, std::move(record)));
}

inline void ReplyRecords::erase(Sessions::value_type& session, const std::deque<Record>::iterator& place) {
  auto& [id, own] = session;
  own.bytes -= cost_of(*place);
  room_of(own).bytes -= cost_of(*place);
  room_of(own).large_bytes -= large_bytes_of(*place);
  --records_;
  if (is_saving_) [[unlikely]]
    save({Undo::Step::kRestoreRecord, id, {}, std::move(*place)});
  place == own.records.begin() ? own.records.pop_front() : void(own.records.erase(place));
}

inline void ReplyRecords::drop_below(Sessions::value_type& session, std::uint64_t sequence) {
  std::deque<Record>& records = session.second.records;
  while (!records.empty() && records.front().sequence < sequence) erase(session, records.begin());
}

// --- savepoints ---

void ReplyRecords::set_savepoint() {
  savepoints_.push_back({swept_at_, std::exchange(spare_undo_, {})});
  is_saving_ = true;
}

void ReplyRecords::release_savepoint() {
  if (savepoints_.empty()) return;
  std::vector<Undo>& undo = savepoints_.front().undo;
  undo.clear();
  if (undo.capacity() <= kUndoStepsKept) spare_undo_ = std::move(undo);
  savepoints_.erase(savepoints_.begin());
  is_saving_ = !savepoints_.empty();
}

void ReplyRecords::roll_back() {
  INVARIANT(is_saving_);
  is_saving_ = false;
  swept_at_ = savepoints_.back().swept_at;
  for (Undo& undo : std::views::reverse(savepoints_.back().undo)) {
    auto& session = use_session(undo.session);
    switch (undo.step) {
      case Undo::Step::kEraseSession:
        erase_session(sessions_.find(undo.session));
        break;
      case Undo::Step::kRestoreHead:
        change_kind(session.second, undo.head.kind);
        static_cast<SessionHead&>(session.second) = undo.head;
        break;
      case Undo::Step::kEraseRecord:
        erase(session, place_of(session.second.records, undo.record.sequence));
        break;
      case Undo::Step::kRestoreRecord:
        insert(session, std::move(undo.record));
        break;
    }
  }
  savepoints_.pop_back();
  is_saving_ = !savepoints_.empty();
}

// --- commands ---

void ReplyRecords::set_kind(std::uint64_t session, SessionKind kind) {
  if (kind == SessionKind::kProxy || level_ < kLevelOfSessionKinds || broken("one-room-for-replies")) return;
  change_kind(use_session(session).second, kind);
}

SessionKind ReplyRecords::kind_of(std::uint64_t session) const {
  const auto found = sessions_.find(session);
  return found == sessions_.end() ? SessionKind::kProxy : found->second.kind;
}

ReplyRecords::Answer ReplyRecords::look_up(const Stamp& stamp, UnixMs now) {
  auto& used = use_session(stamp.session);
  Session& session = used.second;
  drop_below(used, stamp.acknowledged_below);
  session.first = std::max(session.first, stamp.acknowledged_below);
  session.last_deadline = std::max(session.last_deadline, stamp.deadline);
  const Answer too_late = broken("late-retry-applied") ? Answer{} : Answer{Verdict::kTooLate, {}};
  if (stamp.sequence < session.first) return too_late;
  const auto record = place_of(session.records, stamp.sequence);
  if (record != session.records.end() && record->sequence == stamp.sequence) {
    if (broken("retry-applied-twice")) return {};
    return record->reply.empty() ? too_late : Answer{Verdict::kRepeated, record->reply};
  }
  return stamp.deadline < now ? too_late : Answer{};
}

const ReplyRecords::Record* ReplyRecords::find(const Stamp& stamp) const {
  const auto session = sessions_.find(stamp.session);
  if (session == sessions_.end()) return nullptr;
  const auto record = place_of(session->second.records, stamp.sequence);
  return record != session->second.records.end() && record->sequence == stamp.sequence ? &*record : nullptr;
}

bool ReplyRecords::is_new(const Stamp& stamp, UnixMs now) const {
  const auto session = sessions_.find(stamp.session);
  const bool is_acknowledged = session != sessions_.end() && stamp.sequence < session->second.first;
  return !is_acknowledged && stamp.deadline >= now && !has(stamp);
}

ReplyRecords::Held ReplyRecords::held_by(const Stamp& stamp) const {
  const auto session = sessions_.find(stamp.session);
  if (session == sessions_.end()) return {};
  std::size_t acknowledged = 0;
  for (const Record& record : session->second.records) {
    if (record.sequence >= stamp.acknowledged_below) break;
    acknowledged += cost_of(record);
  }
  return {acknowledged, session->second.bytes - acknowledged};
}

std::vector<std::string_view> ReplyRecords::kept_from(const Stamp& stamp, std::uint64_t count) const {
  std::vector<std::string_view> kept;
  const auto session = sessions_.find(stamp.session);
  if (session == sessions_.end()) return kept;
  const auto& records = session->second.records;
  for (auto next = place_of(records, stamp.sequence);
       next != records.end() && next->sequence - stamp.sequence < count; ++next)
    kept.emplace_back(next->reply);
  return kept;
}

void ReplyRecords::record(const Stamp& stamp, std::string_view reply) {
  if (reply.size() <= limits::kSmallReplyBytes) return keep(stamp, reply);
  const SessionKind kind = kind_of(stamp.session);
  const bool is_wakeup = kind == SessionKind::kWakeup;
  if (is_wakeup) drop_oldest_wakeup_replies();
  // The leader has promised a client that its reply is kept, and may have more memory than this replica.
  const std::size_t room_max = kind == SessionKind::kClient
                                   ? kDefaultMemoryLimits.reply_records_bytes_max + reply_kept_max()
                                   : room_bytes_max();
  const bool fits = reply.size() <= reply_kept_max() && (is_wakeup || room_bytes(kind) <= room_max);
  if (fits) ++large_replies_;
  keep(stamp, fits ? reply : std::string_view());
}

void ReplyRecords::keep(const Stamp& stamp, std::string_view bytes) {
  auto& session = use_session(stamp.session);
  insert(session, {stamp.sequence, stamp.deadline, std::string(bytes), changes_, {}});
}

// In a log below level 11, nobody acknowledges these. The oldest have long been delivered, while the newest
// is the one that a failover would lose. A quarter of the room is freed at once, to pay for the search.
void ReplyRecords::drop_oldest_wakeup_replies() {
  const Room& room = rooms_[static_cast<std::size_t>(SessionKind::kWakeup)];
  if (room.large_bytes <= room_bytes_max()) return;
  std::vector<std::tuple<UnixMs, std::uint64_t, std::uint64_t>> large;
  for (const auto& [id, session] : sessions_) {
    if (session.kind != SessionKind::kWakeup) continue;
    for (const Record& record : session.records) {
      if (large_bytes_of(record) > 0) large.emplace_back(record.deadline, id, record.sequence);
    }
  }
  std::sort(large.begin(), large.end());
  for (const auto& [deadline, id, sequence] : large) {
    if (room.large_bytes <= room_bytes_max() / 4 * 3) break;
    auto& session = use_session(id);
    const auto record = place_of(session.second.records, sequence);
    const std::uint64_t change = record->change;
    erase(session, record);
    insert(session, {sequence, deadline, {}, change, {}});
  }
}

void ReplyRecords::set_unit(const Stamp& stamp, std::uint16_t unit) {
  if (has(stamp)) place_of(sessions_.at(stamp.session).records, stamp.sequence)->unit = unit;
}

// --- time ---

void ReplyRecords::advance(UnixMs now) {
  if (now - swept_at_ < kSweepMs) return;
  swept_at_ = now;
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    std::deque<Record>& records = it->second.records;
    // Whoever sends it again is refused for its deadline.
    while (!records.empty() && (records.front().deadline < now || broken("record-dropped-early")))
      erase(*it, records.begin());
    it = it->second.last_deadline >= now ? std::next(it) : erase_session(it);
  }
}

bool ReplyRecords::has_expired(UnixMs now) const {
  const auto is_due = [now](const Sessions::value_type& one) {
    const Session& session = one.second;
    return session.last_deadline < now ||
           (!session.records.empty() && session.records.front().deadline < now);
  };
  return now - swept_at_ >= kSweepMs && std::any_of(sessions_.begin(), sessions_.end(), is_due);
}

// --- all records at once ---

void ReplyRecords::clear() {
  sessions_.clear();
  rooms_ = {};
  records_ = 0;
  swept_at_ = 0;
}

void ReplyRecords::add(ReplyRecords others) {
  const bool takes_changes = level_ >= kLevelOfRepliesAhead;
  Sessions sessions = std::move(others.sessions_);
  for (auto& [id, theirs] : sessions) {
    set_kind(id, theirs.kind);
    auto& used = use_session(id);
    Session& session = used.second;
    session.first = std::max(session.first, theirs.first);
    session.last_deadline = std::max(session.last_deadline, theirs.last_deadline);
    for (Record& record : theirs.records) {
      record.change = changes_;
      // A large reply comes only with its own slot, perhaps after its record.
      const auto own = place_of(session.records, record.sequence);
      if (takes_changes && own != session.records.end() && own->sequence == record.sequence &&
          own->reply.empty()) {
        record.change = own->change;
        erase(used, own);
      }
      insert(used, std::move(record));
    }
    if (takes_changes) drop_below(used, session.first);
  }
}

void ReplyRecords::write(WireWriter& out) const {
  out.varint(static_cast<std::uint64_t>(swept_at_));
  out.varint(sessions_.size());
  for (const auto& [id, session] : sessions_) {
    out.u64(id);
    if (session.kind != SessionKind::kProxy) {
      out.varint(0);  // which `first` never is
      out.u8(static_cast<std::uint8_t>(session.kind));
    }
    out.varint(session.first);
    out.varint(static_cast<std::uint64_t>(session.last_deadline));
    out.varint(session.records.size());
    for (const Record& record : session.records) {
      out.varint(record.sequence);
      out.varint(static_cast<std::uint64_t>(record.deadline));
      out.bytes(record.reply);
    }
  }
}

bool ReplyRecords::read(WireReader& in) {
  clear();
  swept_at_ = static_cast<UnixMs>(in.varint());
  const std::uint64_t sessions = in.varint();
  for (std::uint64_t i = 0; i < sessions && in.ok(); ++i) {
    auto& used = use_session(in.u64());
    Session& session = used.second;
    session.first = in.varint();
    if (session.first == 0) {
      const std::uint8_t kind = in.u8();
      if (kind >= kSessionKinds) return false;
      change_kind(session, static_cast<SessionKind>(kind));
      session.first = std::max<std::uint64_t>(in.varint(), 1);
    }
    session.last_deadline = static_cast<UnixMs>(in.varint());
    const std::uint64_t records = in.varint();
    for (std::uint64_t k = 0; k < records && in.ok(); ++k) {
      const std::uint64_t sequence = in.varint();
      if (sequence <= (session.records.empty() ? 0 : session.records.back().sequence)) return false;
      const auto deadline = static_cast<UnixMs>(in.varint());
      insert(used, {sequence, deadline, std::string(in.bytes()), changes_, {}});
    }
  }
  return in.ok();
}

}  // namespace ringhold
