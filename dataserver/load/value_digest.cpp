#include "dataserver/load/value_digest.h"

#include <fmt/format.h>

#include "common/base/checksum.h"
#include "common/json/compare.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/string/hyperloglog.h"

namespace ringhold {

namespace {

std::uint64_t digest_of_string(std::string_view text) {
  if (!hyperloglog::is_one(text)) return checksum(text);
  hyperloglog::Registers registers{};
  if (!hyperloglog::merge(text, registers)) return checksum(text);
  return checksum({reinterpret_cast<const char*>(registers.data()), registers.size()}, 1);
}

}  // namespace

ValueDigest ValueDigest::of(const Entry& entry, UnixMs now) {
  ValueDigest digest({entry.type(), entry.has_field_deadlines()}, now);
  visit_items(entry, [&digest](std::string_view item) { digest.add(item); });
  return digest;
}

void ValueDigest::add(std::string_view item) {
  const std::uint64_t place = item_count_++;
  switch (type_) {
    case ValueType::kString:
      checksum_sum_ = digest_of_string(item);
      return;
    case ValueType::kList:
      checksum_sum_ += checksum(item, place);
      return;
    case ValueType::kSet:
      checksum_sum_ += checksum(item);
      return;
    case ValueType::kStream:
      return add_stream_item(item);
    case ValueType::kJson:
      checksum_sum_ = json::digest_of(item);
      return;
    case ValueType::kZset:
    case ValueType::kHash:
      break;
  }
  if (has_field_deadlines_ && place % 2 == 0) {
    const FieldItem field = decode_field_item(item).value_or(FieldItem{item});
    deadline_ = field.deadline;
    // A field without an expiry must have the same digest whether or not other fields of the hash expire.
    if (deadline_ == kNoDeadline) item = field.name;
    if (has_passed(deadline_, now_)) ++expired_fields_;
  }
  if (has_passed(deadline_, now_)) return;
  if (place % 2 == 0) {
    previous_checksum_ = checksum(item);
    return;
  }
  const bool is_minus_zero = type_ == ValueType::kZset && item == score_item(-0.0).view();
  checksum_sum_ += checksum(is_minus_zero ? score_item(0).view() : item, previous_checksum_);
}

void ValueDigest::add_stream_item(std::string_view bytes) {
  const std::optional<StreamItem> item = decode_stream_item(bytes);
  if (!item) return;
  const std::uint64_t id =
      checksum(fmt::format("{}{}-{}", static_cast<char>(item->kind), item->id.ms, item->id.number));
  switch (item->kind) {
    case StreamItem::Kind::kGroup:
      previous_checksum_ = checksum(item->rest);
      consumer_checksums_.clear();
      [[fallthrough]];
    case StreamItem::Kind::kHead:
    case StreamItem::Kind::kEntry:
      checksum_sum_ += checksum(item->rest, id);
      return;
    case StreamItem::Kind::kConsumer:
      consumer_checksums_[item->consumer] = checksum(item->rest, previous_checksum_);
      return;
    case StreamItem::Kind::kPending:
      checksum_sum_ += checksum("pending", id ^ consumer_checksums_[item->consumer]);
      return;
    case StreamItem::Kind::kActiveTime:
    case StreamItem::Kind::kProducerMarks:
    case StreamItem::Kind::kProduced:
      return;
  }
}

std::uint64_t ValueDigest::value() const {
  return checksum(type_row(type_).name, checksum_sum_);
}

}  // namespace ringhold
