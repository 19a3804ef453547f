#include "dataserver/store/types/hash/field_deadlines.h"

#include <algorithm>
#include <cstring>

#include "common/base/bug.h"
#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/zset/sorted_set.h"

namespace ringhold {

namespace {

UnixMs deadline_in(const Element& element) {
  return static_cast<UnixMs>(score_of(element));
}

}  // namespace

UnixMs Entry::end_of_hash() const {
  if (broken("empty-hash-exists")) return deadline();
  return earlier_deadline(deadline(), FieldDeadlines(*this).last());
}

FieldDeadlines::FieldDeadlines(const Entry& entry) : entry_(entry) {
  if (entry.is_packed()) {
    payload_ = entry.packed();
    deadlines_offset_ = hashes::without_deadlines(payload_).size();
  } else {
    large_hash_deadlines_ = static_cast<const MemberCollection*>(entry.collection())->deadlines();
  }
}

UnixMs FieldDeadlines::at(std::size_t offset) const {
  UnixMs deadline = 0;
  std::memcpy(&deadline, payload_.data() + offset, sizeof(deadline));
  return deadline;
}

std::size_t FieldDeadlines::offset_of(std::string_view field) const {
  const PackedItems items = hashes::Fields(entry_).items();
  const std::size_t found = items.find(StringValue::encode(field), 2);
  std::size_t offset = deadlines_offset_;
  for (std::size_t item = 0; item < found; item = items.next(items.next(item))) offset += sizeof(UnixMs);
  return offset;
}

UnixMs FieldDeadlines::of(std::string_view field) const {
  if (large_hash_deadlines_ == nullptr) return at(offset_of(field));
  const MemberTable::Place place = large_hash_deadlines_->members().find(field);
  return place ? deadline_in(*place.element) : kNoDeadline;
}

UnixMs FieldDeadlines::first_after(UnixMs time) const {
  if (large_hash_deadlines_ != nullptr) {
    const std::size_t rank = count_due(time);
    return rank < large_hash_deadlines_->size() ? deadline_in(*large_hash_deadlines_->order().at(rank))
                                                : kNoDeadline;
  }
  UnixMs first = kNoDeadline;
  for (std::size_t offset = deadlines_offset_; offset < payload_.size(); offset += sizeof(UnixMs)) {
    if (at(offset) > time) first = earlier_deadline(first, at(offset));
  }
  return first;
}

UnixMs FieldDeadlines::last() const {
  if (large_hash_deadlines_ != nullptr) {
    const bool has_all =
        large_hash_deadlines_->size() > 0 && large_hash_deadlines_->size() == entry_.collection()->size();
    return has_all ? deadline_in(*large_hash_deadlines_->order().last()) : kNoDeadline;
  }
  UnixMs last = kNoDeadline;
  for (std::size_t offset = deadlines_offset_; offset < payload_.size(); offset += sizeof(UnixMs)) {
    if (at(offset) == kNoDeadline) return kNoDeadline;
    last = std::max(last, at(offset));
  }
  return last;
}

std::size_t FieldDeadlines::count_due(UnixMs now) const {
  if (large_hash_deadlines_ != nullptr)
    return large_hash_deadlines_->order().count_before(
        {static_cast<double>(now), ScoreCut::Side::kAfterScore, {}});
  std::size_t count = 0;
  for (std::size_t offset = deadlines_offset_; offset < payload_.size(); offset += sizeof(UnixMs)) {
    if (has_passed(at(offset), now)) ++count;
  }
  return count;
}

std::vector<std::string> FieldDeadlines::due_fields(UnixMs now, std::size_t count_max) const {
  const std::size_t count = std::min(count_due(now), count_max);
  std::vector<std::string> fields;
  if (large_hash_deadlines_ != nullptr) {
    large_hash_deadlines_->order().walk(0, count, Direction::kForward, [&fields](const Element& element) {
      fields.emplace_back(element.name());
    });
  } else if (count > 0) {
    for_each([&](std::string_view field, std::string_view /*value*/, UnixMs deadline) {
      if (has_passed(deadline, now) && fields.size() < count) fields.emplace_back(field);
    });
  }
  return fields;
}

void FieldDeadlines::for_each(const Visit& visit) const {
  std::size_t offset = deadlines_offset_;
  hashes::Fields(entry_).for_each([&](const StringValue& field, const StringValue& value) {
    IntText field_text;
    IntText value_text;
    const std::string_view name = field.text(field_text);
    visit(name, value.text(value_text), large_hash_deadlines_ != nullptr ? of(name) : at(offset));
    offset += sizeof(UnixMs);
  });
}

void FieldDeadlines::for_each_live(UnixMs now, const Visit& visit) const {
  const std::size_t due = large_hash_deadlines_ != nullptr ? count_due(now) : 0;
  if (due <= limits::kDueFieldsAtOnce) {
    return for_each([&](std::string_view field, std::string_view value, UnixMs deadline) {
      if (!has_passed(deadline, now)) visit(field, value, deadline);
    });
  }
  const MemberTable& fields = static_cast<const MemberCollection*>(entry_.collection())->members();
  for (const Element* lasting : fields.without(large_hash_deadlines_->members()))
    visit(lasting->name(), lasting->value(), kNoDeadline);
  if (due == large_hash_deadlines_->size()) return;
  large_hash_deadlines_->order().walk(
      due, large_hash_deadlines_->size() - due, Direction::kForward, [&](const Element& timed) {
        visit(timed.name(), fields.find(timed.name()).element->value(), deadline_in(timed));
      });
}

}  // namespace ringhold
