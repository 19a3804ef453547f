#include "dataserver/backup/item_reader.h"

#include <cstring>

#include "common/base/check.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/store/types/member_collection.h"
#include "dataserver/store/types/zset/sorted_set.h"

namespace ringhold {

namespace {

double stored_score(std::string_view value) {
  double score = 0;
  INVARIANT(value.size() == sizeof(score));
  std::memcpy(&score, value.data(), sizeof(score));
  return score;
}

}  // namespace

ItemReader::ItemReader(const Entry& entry, std::size_t& held, UnixMs now) : type_(entry.type()), now_(now) {
  Collection* value = entry.collection();
  switch (type_) {
    case ValueType::kString:
      reader_.emplace<StringReader>(static_cast<LargeString&>(*value), 0, value->size(), held);
      return;
    case ValueType::kList:
      reader_.emplace<ListReader>(static_cast<ChunkedList&>(*value), 0, value->size(), held);
      return;
    case ValueType::kSet:
    case ValueType::kHash:
      reader_.emplace<MemberReader>(static_cast<MemberCollection&>(*value).members(), held);
      if (entry.has_field_deadlines())
        deadlines_.emplace(static_cast<MemberCollection&>(*value).deadlines()->members(), held);
      return;
    case ValueType::kZset:
      reader_.emplace<MemberReader>(static_cast<SortedSet&>(*value).members(), held);
      return;
    case ValueType::kStream:
      reader_.emplace<StreamReader>(static_cast<StreamValue&>(*value), held);
      return;
    case ValueType::kJson:  // it is never a Collection
      return;
  }
}

bool ItemReader::read(std::size_t bytes_max, const VisitItem& visit) {
  switch (type_) {
    case ValueType::kString:
      return std::get<StringReader>(reader_).read(bytes_max, visit);
    case ValueType::kList:
      return std::get<ListReader>(reader_).read(bytes_max, [&visit](const StringValue& item) {
        IntText scratch;
        visit(item.text(scratch));
      });
    case ValueType::kStream:
      return std::get<StreamReader>(reader_).read(bytes_max, visit);
    case ValueType::kSet:
    case ValueType::kZset:
    case ValueType::kHash:
    case ValueType::kJson:
      break;
  }
  return std::get<MemberReader>(reader_).read(
      bytes_max, [&](std::string_view name, std::string_view value) { visit_member(name, value, visit); });
}

void ItemReader::visit_member(std::string_view name, std::string_view value, const VisitItem& visit) const {
  if (deadlines_) {
    const std::optional<std::string_view> score = deadlines_->find(name);
    const UnixMs deadline = score ? static_cast<UnixMs>(stored_score(*score)) : kNoDeadline;
    if (has_passed(deadline, now_)) return;
    visit(encode_field_item({name, deadline}));
  } else {
    visit(name);
  }
  if (type_ == ValueType::kHash) visit(value);
  if (type_ == ValueType::kZset) visit(score_item(stored_score(value)).view());
}

}  // namespace ringhold
