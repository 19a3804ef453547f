#include "dataserver/migration/reply_copy.h"

#include <algorithm>

namespace ringhold {

namespace {
// The approximate encoded size of a session or a record, not counting the reply.
constexpr std::size_t kReplyFramingBytes = 16;
}  // namespace

std::string ReplyCopy::next(std::size_t bytes_max) {
  ReplyRecords piece;
  piece.set_level(target_level_);
  for (std::size_t bytes = 0; !is_done();) {
    if (!pass_) pass_ = Pass{last_change_to_send()};
    if (!continue_pass(piece, bytes, bytes_max)) break;
    last_sent_change_ = pass_->last_change;
    pass_.reset();
  }
  ByteBuffer out;
  WireWriter writer(out);
  piece.write(writer);
  return std::string(out.view());
}

// The header of each stamp session is sent in its current state. The shard drops a record once the proxy has
// confirmed its reply, possibly before the scan reaches that record. The header tells the receiver that such
// a stamp has been used.
bool ReplyCopy::continue_pass(ReplyRecords& piece, std::size_t& bytes, std::size_t bytes_max) {
  const ReplyRecords::Sessions& sessions = records_.sessions();
  for (auto next = sessions.lower_bound(pass_->session); next != sessions.end(); ++next) {
    const auto& [id, session] = *next;
    if (session.change <= last_sent_change_) continue;
    if (id != pass_->session) *pass_ = {pass_->last_change, id, 0};
    if (bytes >= bytes_max) return false;
    piece.set_kind(id, session.kind);
    piece.look_up({id, session.first, session.first, session.last_deadline}, 0);
    const auto is_sent = [this](const ReplyRecords::Record& one) { return one.sequence < pass_->sequence; };
    for (auto record = std::partition_point(session.records.begin(), session.records.end(), is_sent);
         record != session.records.end(); ++record) {
      if (record->change <= last_sent_change_ || record->change > pass_->last_change) continue;
      pass_->sequence = record->sequence;
      if (bytes >= bytes_max) return false;
      const std::string_view reply = reply_to_send(*record);
      piece.keep({id, record->sequence, 0, record->deadline}, reply);
      bytes += kReplyFramingBytes + reply.size();
    }
    bytes += kReplyFramingBytes;
  }
  return true;
}

// Omits the reply if its slot is not moving.
std::string_view ReplyCopy::reply_to_send(const ReplyRecords::Record& record) const {
  const bool stays = record.unit && !slots_[*record.unit];
  return stays ? std::string_view() : record.reply;
}

std::size_t ReplyCopy::bytes_left() const {
  std::size_t bytes = 0;
  for (const auto& [id, session] : records_.sessions()) {
    const std::uint64_t sent = pass_ && id < pass_->session ? pass_->last_change : last_sent_change_;
    if (session.change <= sent) continue;
    bytes += kReplyFramingBytes;
    for (const ReplyRecords::Record& record : session.records) {
      const bool is_in_pass = pass_ && id == pass_->session && record.sequence < pass_->sequence;
      if (record.change > (is_in_pass ? pass_->last_change : sent) && record.change <= last_change_to_send())
        bytes += kReplyFramingBytes + reply_to_send(record).size();
    }
  }
  return bytes;
}

}  // namespace ringhold
