#include "dataserver/replica/reply_records.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"

namespace ringhold {

namespace {
// Sessions are looked through so often, in log time: those that are over go.
constexpr UnixMs kSweepMs = 1000;
// Of a session, beside its records: with what the map and the queue need for it.
constexpr std::size_t kSessionBytes = 768;
}  // namespace

// A few larger ones would fill what all clients share. A replica's largest value still fits.
std::size_t ReplyRecords::reply_kept_max() {
  return limits::kReplicaCommandBytesMax + limits::kKiB;
}

ReplyRecords::Session& ReplyRecords::session_of(std::uint64_t id) {
  const auto [session, is_new] = sessions_.try_emplace(id);
  if (is_new) bytes_ += kSessionBytes;
  if (savepoint_)
    is_new ? savepoint_->sessions.try_emplace(id) : savepoint_->sessions.try_emplace(id, session->second);
  return session->second;
}

void ReplyRecords::roll_back() {
  INVARIANT(savepoint_.has_value());
  for (auto& [id, session] : savepoint_->sessions) {
    if (session) {
      sessions_[id] = std::move(*session);
    } else {
      sessions_.erase(id);
    }
  }
  bytes_ = savepoint_->bytes;
  records_ = savepoint_->records;
  swept_at_ = savepoint_->swept_at;
  release_savepoint();
}

// Nearly always the next one, or one of a row without gaps.
std::deque<ReplyRecords::Record>::iterator ReplyRecords::place_of(Session& session, std::uint64_t sequence) {
  auto& records = session.records;
  if (records.empty() || sequence > records.back().sequence) return records.end();
  const std::uint64_t in_row = sequence - records.front().sequence;
  if (in_row < records.size() && records[in_row].sequence == sequence)
    return records.begin() + static_cast<std::ptrdiff_t>(in_row);
  return std::lower_bound(
      records.begin(), records.end(), sequence,
      [](const Record& record, std::uint64_t wanted) { return record.sequence < wanted; });
}

ReplyRecords::Answer ReplyRecords::look_up(const Stamp& stamp, UnixMs now) {
  Session& session = session_of(stamp.session);
  while (!session.records.empty() && session.records.front().sequence < stamp.acknowledged_below)
    drop_front(session);
  session.first = std::max(session.first, stamp.acknowledged_below);
  session.last_deadline = std::max(session.last_deadline, stamp.deadline);
  const Answer too_late = broken(Bug::kLateRetryApplied) ? Answer{} : Answer{Verdict::kTooLate, {}};
  if (stamp.sequence < session.first) return too_late;
  const auto record = place_of(session, stamp.sequence);
  if (record != session.records.end() && record->sequence == stamp.sequence) {
    if (broken(Bug::kRetryAppliedTwice)) return {};
    return record->reply.empty() ? too_late : Answer{Verdict::kRepeated, record->reply};
  }
  return stamp.deadline < now ? too_late : Answer{};
}

bool ReplyRecords::has(const Stamp& stamp) const {
  const auto session = sessions_.find(stamp.session);
  return session != sessions_.end() &&
         std::any_of(session->second.records.begin(), session->second.records.end(),
                     [&stamp](const Record& record) { return record.sequence == stamp.sequence; });
}

std::vector<std::string_view> ReplyRecords::kept_from(const Stamp& stamp, std::uint64_t count) const {
  std::vector<std::string_view> kept;
  const auto session = sessions_.find(stamp.session);
  if (session == sessions_.end()) return kept;
  const auto& records = session->second.records;
  auto next = std::partition_point(records.begin(), records.end(),
                                   [&stamp](const Record& one) { return one.sequence < stamp.sequence; });
  for (; next != records.end() && next->sequence - stamp.sequence < count; ++next)
    kept.emplace_back(next->reply);
  return kept;
}

void ReplyRecords::record(const Stamp& stamp, std::string_view reply) {
  // The leader holds back writes at kReplyRecordsBytesMax, but cannot know the replies of those under way.
  const bool is_full = bytes_ > limits::kReplyRecordsBytesMax + reply_kept_max();
  const std::size_t kept_max = is_full ? limits::kSmallReplyBytes : reply_kept_max();
  keep(stamp, reply.size() > kept_max ? std::string_view() : reply);
}

void ReplyRecords::keep(const Stamp& stamp, std::string_view bytes) {
  Session& session = session_of(stamp.session);
  const auto place = place_of(session, stamp.sequence);
  if (place != session.records.end() && place->sequence == stamp.sequence) return;
  const auto record = session.records.insert(place, {stamp.sequence, stamp.deadline, std::string(bytes)});
  bytes_ += cost(*record);
  ++records_;
}

void ReplyRecords::drop_front(Session& session) {
  const Record& record = session.records.front();
  bytes_ -= cost(record);
  --records_;
  session.records.pop_front();
}

void ReplyRecords::advance(UnixMs now) {
  if (now - swept_at_ < kSweepMs) return;
  swept_at_ = now;
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    Session& session = it->second;
    if (savepoint_) savepoint_->sessions.try_emplace(it->first, session);
    // Whoever sends it again is refused for its deadline.
    while (!session.records.empty() &&
           (session.records.front().deadline < now || broken(Bug::kRecordDroppedEarly)))
      drop_front(session);
    if (session.last_deadline >= now) {
      ++it;
      continue;
    }
    while (!session.records.empty()) drop_front(session);
    it = sessions_.erase(it);
    bytes_ -= kSessionBytes;
  }
}

void ReplyRecords::clear() {
  sessions_.clear();
  bytes_ = records_ = 0;
  swept_at_ = 0;
}

void ReplyRecords::add(const ReplyRecords& others) {
  for (const auto& [id, theirs] : others.sessions_) {
    Session& session = session_of(id);
    session.first = std::max(session.first, theirs.first);
    session.last_deadline = std::max(session.last_deadline, theirs.last_deadline);
    for (const Record& one : theirs.records) {
      const auto place = place_of(session, one.sequence);
      if (place != session.records.end() && place->sequence == one.sequence) continue;
      bytes_ += cost(*session.records.insert(place, one));
      ++records_;
    }
  }
}

void ReplyRecords::write(WireWriter& out) const {
  out.varint(static_cast<std::uint64_t>(swept_at_));
  out.varint(sessions_.size());
  for (const auto& [id, session] : sessions_) {
    out.u64(id);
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
    Session& session = session_of(in.u64());
    session.first = in.varint();
    session.last_deadline = static_cast<UnixMs>(in.varint());
    const std::uint64_t records = in.varint();
    for (std::uint64_t k = 0; k < records && in.ok(); ++k) {
      const std::uint64_t before = session.records.empty() ? 0 : session.records.back().sequence;
      Record& record = session.records.emplace_back();
      record.sequence = in.varint();
      if (record.sequence <= before) return false;
      record.deadline = static_cast<UnixMs>(in.varint());
      record.reply = in.bytes();
      ++records_;
      bytes_ += cost(record);
    }
  }
  return in.ok();
}

}  // namespace ringhold
