#include "dataserver/backup/key_pieces.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/wire/codec.h"
#include "dataserver/backup/restorer.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/stream/stream_value.h"

namespace ringhold {

namespace {

// Parts come one value after the other, so that they need no number to tell them apart.
constexpr std::uint64_t kOnlyValue = 1;

}  // namespace

void KeyPacker::add(const Entry& entry, Database database, UnixMs log_time) {
  INVARIANT(!is_full());
  const BackupKey about{entry.type(), entry.deadline(), entry.idle_s(log_time), database,
                        entry.has_field_deadlines()};
  if (expanded_bytes(entry) <= limits::backup_part_bytes) {
    encoder_.begin_record(about, entry.key());
    visit_items(entry, [this](std::string_view item) { encoder_.item(item); });
    encoder_.end_record();
    return;
  }
  part_.begin_first_part(kOnlyValue, about, entry.key());
  if (entry.payload() == Payload::kTable) {
    large_.emplace(entry, held_);
    return;
  }
  // A string of some megabytes, or a packed value under generous limits. A field stays with its value, a
  // member with its score.
  const std::size_t together = type_row(entry.type()).has_pairs ? 2 : 1;
  std::size_t items = 0;
  visit_items(entry, [&](std::string_view item) {
    if (items++ % together == 0 && part_.bytes() >= limits::move_piece_bytes) {
      parts_.push_back(part_.take_part(/*is_last=*/false));
      part_.begin_part(kOnlyValue);
    }
    part_.item(item);
  });
  parts_.push_back(part_.take_part(/*is_last=*/true));
}

bool KeyPacker::is_full() const {
  return has_parts() || encoder_.bytes() >= limits::move_piece_bytes;
}

KeyPiece KeyPacker::take() {
  KeyPiece piece;
  if (!encoder_.empty()) {
    piece.entries = encoder_.take_entries();
  } else if (!parts_.empty()) {
    piece.part = std::move(parts_.front());
    parts_.pop_front();
  } else {
    const bool is_more =
        large_->read(limits::move_piece_bytes, [this](std::string_view item) { part_.item(item); });
    piece.part = part_.take_part(!is_more);
    if (is_more) {
      part_.begin_part(kOnlyValue);
    } else {
      large_.reset();
    }
  }
  return piece;
}

void KeyPacker::clear() {
  encoder_.clear();
  part_.clear();
  parts_.clear();
  large_.reset();
}

void KeyBundle::add(const Entry& entry, UnixMs log_time) {
  packer_.add(entry, {}, log_time);
  while (packer_.is_full()) append_piece(bytes_, packer_.take());
}

std::string KeyBundle::take() {
  while (!packer_.empty()) append_piece(bytes_, packer_.take());
  return std::string(std::exchange(bytes_, {}).view());
}

void append_piece(ByteBuffer& bundle, const KeyPiece& piece) {
  WireWriter out(bundle);
  out.bytes(piece.entries);
  out.bytes(piece.part);
}

Result<void> unpack_piece(WireReader& bundle, Restorer& restorer, BackupRecord& open) {
  const std::string_view entries = bundle.bytes();
  const std::string_view body = bundle.bytes();
  if (!bundle.ok()) return Error{"its keys are cut off"};
  if (!entries.empty()) {
    const Result<std::vector<BackupRecord>> records = decode_backup_entries(entries);
    if (!records) return records.error();
    for (const BackupRecord& record : *records) {
      if (Result<void> taken = restorer.take(record, true, true); !taken) return taken;
    }
  }
  if (body.empty()) return {};
  Result<BackupPart> part = decode_backup_part(body);
  if (!part) return part.error();
  part->first ? void(open = std::move(part->record)) : void(open.items = std::move(part->record.items));
  return restorer.take(open, part->first, part->last);
}

Result<void> unpack_keys(std::string_view bundle, Store& store, UnixMs now) {
  Restorer restorer(store, now);
  BackupRecord open;
  for (WireReader in(bundle); in.left() > 0;) {
    if (Result<void> unpacked = unpack_piece(in, restorer, open); !unpacked) return unpacked;
  }
  return {};
}

}  // namespace ringhold
