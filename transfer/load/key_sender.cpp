#include "transfer/load/key_sender.h"

#include <fmt/format.h>

#include <bit>
#include <limits>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/text.h"
#include "dataserver/backup/field_items.h"

namespace ringhold::transfer {

namespace {

constexpr char kCountOfPieces = 'k';

// Returns a temporary key name that hashes to `slot`. Every slot can be reached by choosing the last two
// bytes of the name.
std::string temporary_name(Slot slot, std::uint64_t number) {
  for (std::string front = fmt::format("ringhold:loading:{}:", number);; front += '.') {
    const std::uint16_t crc = crc16(front);
    std::string name = front + "..";
    for (unsigned end = 0; end <= std::numeric_limits<std::uint16_t>::max(); ++end) {
      // The CRC is linear, so the prefix only XORs these two bytes with its own CRC.
      const char tail[] = {static_cast<char>(end >> 8U), static_cast<char>(end)};
      if (crc16({tail, sizeof tail}) % kSlotCount != slot.value) continue;
      name[front.size()] = static_cast<char>((end ^ crc) >> 8U);
      name[front.size() + 1] = static_cast<char>(end ^ crc);
      if (slot_of(name) == slot) return name;
    }
  }
}

UnixMs later_by(UnixMs deadline, UnixMs by) {
  if (deadline == kNoDeadline || by == 0) return deadline;
  return by > 0 && deadline > std::numeric_limits<UnixMs>::max() - by ? deadline
                                                                      : std::max(deadline + by, kLongAgo);
}

}  // namespace

KeySender::KeySender(Tasks& tasks, Progress& progress, LoadRun& run, const Selection& selection,
                     const std::set<SourceKey>& left_out, Options options)
    : tasks_(tasks),
      progress_(progress),
      run_(run),
      selection_(selection),
      left_out_(left_out),
      options_(std::move(options)) {
  for (std::size_t shard = 0; shard < run.shards(); ++shard) {
    const std::string_view stored = run.position(shard);
    const bool counts = !options_.position && stored.starts_with(kCountOfPieces);
    const std::uint64_t count = counts ? parse_uint64(stored.substr(1, stored.find(':') - 1)).value_or(0) : 0;
    applied_pieces_.push_back(run.is_done(shard) ? std::numeric_limits<std::uint64_t>::max() : count);
    if (count > 0) unverified_positions_.emplace(count, stored);
  }
}

std::string KeySender::position() const {
  return fmt::format("{}{}:{:x}", kCountOfPieces, piece_count_, order_digest_);
}

// Counts one piece of the source, and adds it to the digest. A resumed job skips pieces by their count, which
// is correct only if the digest matches the digest that the shard has stored.
Result<void> KeySender::count_piece(const Record& piece) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
  const auto mix = [this](std::uint64_t number) {
    order_digest_ = (std::rotl(order_digest_, 31) ^ number) * kOddMultiplier;
  };
  mix(checksum(piece.key));
  mix(piece.database);
  if (!piece.is_first || !piece.is_last) {
    for (const std::string_view item : piece.items) mix(checksum(item));
  }
  ++piece_count_;
  for (; !unverified_positions_.empty() && unverified_positions_.begin()->first == piece_count_;
       unverified_positions_.erase(unverified_positions_.begin())) {
    if (unverified_positions_.begin()->second != position()) return check_order();
  }
  return {};
}

Result<void> KeySender::check_order() {
  has_other_order_ = !unverified_positions_.empty();
  return has_other_order_ ? Error{"the source gives its keys in another order than before"} : Result<void>();
}

void KeySender::advance(std::uint64_t done, std::uint64_t total) {
  progress_.advance(done, total);
  tasks_.yield_if_due();
}

Result<void> KeySender::take(const Record& record) {
  if (!selection_.takes(record.database, record.key)) return {};
  const std::optional<Database> database = selection_.target_of(record.database);
  if (!database || !run_.target().layout.has_owner(*database)) return {};
  if (!left_out_.empty() && left_out_.contains({record.database, std::string(record.key)})) return {};
  const BackupKey about{record.type, later_by(record.deadline, options_.deadlines_later_by), record.idle_s,
                        *database, record.has_field_deadlines};
  if (record.has_field_deadlines) return send_timed_hash(record, about);
  const bool is_small = record.items.size() == 1 && record.items.front().size() <= limits::record_bytes;
  return record.type == ValueType::kString && !is_small ? send_string(record, about)
                                                        : send_piece(record, about);
}

Result<void> KeySender::send_timed_hash(const Record& record, const BackupKey& about) {
  if (options_.deadlines_later_by == 0) return send_piece(record, about);
  std::vector<std::string> items(record.items.begin(), record.items.end());
  shift_field_deadlines(items, options_.deadlines_later_by);
  const std::vector<std::string_view> views(items.begin(), items.end());
  Record shifted = record;
  shifted.items = views;
  return send_piece(shifted, about);
}

Result<void> KeySender::send_string(const Record& record, const BackupKey& about) {
  std::vector<std::string_view> cuts;
  for (std::string_view rest : record.items) {
    for (; rest.size() > limits::record_bytes; rest.remove_prefix(limits::record_bytes))
      cuts.push_back(rest.substr(0, limits::record_bytes));
    cuts.push_back(rest);
  }
  if (cuts.empty()) cuts.emplace_back();
  for (std::size_t i = 0; i < cuts.size(); ++i) {
    Record piece = record;
    piece.items = std::span(cuts).subspan(i, 1);
    piece.is_first = record.is_first && i == 0;
    piece.is_last = record.is_last && i + 1 == cuts.size();
    if (Result<void> taken = send_piece(piece, about); !taken) return taken;
  }
  return {};
}

Result<void> KeySender::send_piece(const Record& piece, const BackupKey& about) {
  const std::size_t shard = run_.target().layout.owner(piece.key, about.database);
  const bool is_wanted = piece_count_ >= applied_pieces_[shard];
  StepWriter& writer = run_.writer(shard);
  if (is_wanted && writer.bytes() > 0) {
    std::size_t bytes = writer.bytes() + piece.key.size();
    for (const std::string_view item : piece.items) bytes += item.size();
    if (bytes > run_.step_bytes()) {
      if (Result<void> sent = run_.send(shard, options_.position ? options_.position(shard) : position());
          !sent)
        return sent;
    }
  }
  const std::uint64_t number = piece_count_;
  if (Result<void> counted = count_piece(piece); !counted) return counted;
  if (piece.is_first && piece.is_last) {
    if (is_wanted) writer.add_key(about, piece.key, piece.items);
    return {};
  }
  const auto open = incomplete_values_.try_emplace({piece.database, std::string(piece.key)}).first;
  OpenValue& value = open->second;
  if (piece.is_first) value = {temporary_name(slot_of(piece.key), number), 0};
  if (is_wanted)
    writer.add_part(about, piece.key, {value.temporary_name, value.items, piece.is_last}, piece.items);
  value.items += piece.items.size();
  if (piece.is_last) incomplete_values_.erase(open);
  return {};
}

}  // namespace ringhold::transfer
