#include "dataserver/backup/stream_items.h"

#include <algorithm>
#include <limits>
#include <map>

#include "common/base/bug.h"
#include "common/wire/codec.h"
#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

namespace {

constexpr char kHead = 'h';
constexpr char kEntry = 'e';
constexpr char kGroup = 'g';
constexpr char kConsumer = 'c';
constexpr char kActiveTime = 'a';
constexpr char kPending = 'p';
constexpr char kProducerMarks = 'm';
constexpr char kProduced = 'i';

// Writes one item.
class ItemWriter {
 public:
  explicit ItemWriter(char kind) { out_.push_back(kind); }
  ItemWriter& number(std::uint64_t value) {
    WireWriter(out_).varint(value);
    return *this;
  }
  ItemWriter& id(const StreamId& id) { return number(id.ms).number(id.number); }
  ItemWriter& bytes(std::string_view text) {
    WireWriter(out_).bytes(text);
    return *this;
  }
  std::string end(std::string_view rest = {}) {
    out_.append(rest);
    return std::string(out_.view());
  }

 private:
  ByteBuffer out_;
};

StreamId read_id(WireReader& in) {
  const std::uint64_t ms = in.varint();
  return {ms, in.varint()};
}

}  // namespace

std::string encode_stream_item(const StreamItem& item) {
  ItemWriter out(static_cast<char>(item.kind));
  const auto time = static_cast<std::uint64_t>(item.time);
  switch (item.kind) {
    case StreamItem::Kind::kHead:
      return out.id(item.id).id(item.max_deleted).number(item.count).end();
    case StreamItem::Kind::kEntry:
      return out.id(item.id).end(item.rest);
    case StreamItem::Kind::kGroup:
      return out.id(item.id).number(item.count).end(item.rest);
    case StreamItem::Kind::kConsumer:
    case StreamItem::Kind::kActiveTime:
      return out.number(item.consumer).number(time).end(item.rest);
    case StreamItem::Kind::kProducerMarks: {
      const auto [seconds, entries_per_producer_max, added, duplicates] = item.producer_marks;
      return out.number(seconds).number(entries_per_producer_max).number(added).number(duplicates).end();
    }
    case StreamItem::Kind::kProduced:
      return out.id(item.id).bytes(item.producer).end(item.rest);
    case StreamItem::Kind::kPending:
      break;
  }
  return out.id(item.id).number(item.consumer).number(time).number(item.count).end();
}

std::optional<StreamItem> decode_stream_item(std::string_view bytes) {
  WireReader in(bytes);
  const auto kind = static_cast<char>(in.u8());
  if (std::string_view("hegcapmi").find(kind) == std::string_view::npos) return std::nullopt;
  StreamItem item{.kind = static_cast<StreamItem::Kind>(kind)};
  if (kind == kProducerMarks) item.producer_marks = {in.varint(), in.varint(), in.varint(), in.varint()};
  if (kind != kConsumer && kind != kActiveTime && kind != kProducerMarks) item.id = read_id(in);
  if (kind == kProduced) item.producer = in.bytes();
  if (kind == kHead) item.max_deleted = read_id(in);
  if (kind == kConsumer || kind == kActiveTime || kind == kPending) {
    item.consumer = static_cast<std::uint32_t>(in.varint());
    item.time = static_cast<UnixMs>(in.varint());
  }
  if (kind == kHead || kind == kGroup || kind == kPending) item.count = in.varint();
  item.rest = in.rest();
  return in.ok() ? std::optional(item) : std::nullopt;
}

ReleaseLevel level_of_stream_item(std::string_view bytes) {
  if (bytes.starts_with(kActiveTime)) return kLevelOfSameResults;
  if (bytes.starts_with(kProducerMarks) || bytes.starts_with(kProduced)) return kLevelOfRedis88;
  const std::optional<StreamItem> item =
      bytes.starts_with(kPending) ? decode_stream_item(bytes) : std::nullopt;
  return item && item->consumer == PendingEntry::kReleased ? kLevelOfRedis88 : kFirstLevel;
}

// --- out ---

StreamReader::StreamReader(StreamValue& stream, std::size_t& held)
    : SlowReader(held), stream_(stream), schemas_(stream.schemas()) {
  const StreamMarks& marks = stream.marks;
  add_part(kEntry, stream.entries(), held)
      .heads.push_back(ItemWriter(kHead).id(marks.last).id(marks.max_deleted).number(marks.added).end());
  for (const auto& [name, group] : stream.groups()) {
    std::vector<std::string>& heads = add_part(kPending, group->pending(), held).heads;
    heads.push_back(
        ItemWriter(kGroup).id(group->last).number(static_cast<std::uint64_t>(group->read + 1)).end(name));
    std::map<std::uint32_t, const StreamGroup::Consumers::value_type*> consumers;
    for (const auto& consumer : group->consumers()) consumers[consumer.second.number] = &consumer;
    for (const auto& [number, consumer] : consumers) {
      const StreamConsumer& about = consumer->second;
      heads.push_back(ItemWriter(kConsumer)
                          .number(number)
                          .number(static_cast<std::uint64_t>(about.seen_at))
                          .end(consumer->first));
      if (about.active_at)
        heads.push_back(ItemWriter(kActiveTime)
                            .number(number)
                            .number(static_cast<std::uint64_t>(*about.active_at))
                            .end());
    }
  }
  if (const StreamProducers* producers = stream.producers()) {
    std::vector<std::string>& heads = parts_.emplace_back().heads;
    heads.push_back(
        encode_stream_item({.kind = StreamItem::Kind::kProducerMarks, .producer_marks = producers->marks}));
    producers->for_each([&heads](const ProducedEntry& entry) {
      heads.push_back(ItemWriter(kProduced).id(entry.id).bytes(entry.producer).end(entry.name));
    });
  }
  stream.readers().add(*this);
}

StreamReader::Part& StreamReader::add_part(char kind, const ItemsById& items, std::size_t& held) {
  Part& part = parts_.emplace_back();
  part.kind = kind;
  if (!items.empty() && (kind != kPending || !broken("pending-lost-in-snapshot")))
    part.items.emplace(items.list(), 0, items.size(), held);
  return part;
}

bool StreamReader::read(std::size_t bytes_max, const std::function<void(std::string_view)>& visit) {
  std::size_t given = 0;
  const auto give = [&](std::string_view item) {
    visit(item);
    given += item.size();
  };
  std::string text;
  ByteBuffer scratch;
  while (!parts_.empty() && given < bytes_max) {
    Part& part = parts_.front();
    if (part.head < part.heads.size()) {
      give(part.heads[part.head++]);
      continue;
    }
    // One at a time, since the plain form is larger than what the list counts.
    const bool has_more = part.items && part.items->read(1, [&](const StringValue& item) {
      WireReader in(item.bytes());
      read_id(in);
      text.assign(1, part.kind).append(item.bytes().substr(0, item.bytes().size() - in.left()));
      give(text.append(part.kind == kEntry ? schemas_.plain(in.rest(), scratch) : in.rest()));
    });
    if (!has_more) parts_.pop_front();
  }
  return !parts_.empty();
}

void visit_stream(const Entry& entry, const std::function<void(std::string_view)>& visit) {
  std::size_t held = 0;
  StreamReader(static_cast<StreamValue&>(*entry.collection()), held)
      .read(std::numeric_limits<std::size_t>::max(), visit);
}

std::size_t count_entries(const std::vector<std::string>& items) {
  return static_cast<std::size_t>(std::count_if(
      items.begin(), items.end(), [](const std::string& item) { return item.starts_with(kEntry); }));
}

// --- in ---

UnixMs shifted_time(std::uint64_t time, UnixMs later) {
  return std::max<UnixMs>(static_cast<UnixMs>(time + static_cast<std::uint64_t>(later)), 0);
}

UnixMs shifted_active_time(std::uint64_t time, UnixMs later) {
  return static_cast<UnixMs>(time) < 0 ? StreamConsumer::kNeverActive : shifted_time(time, later);
}

void shift_stream_times(std::vector<std::string>& items, UnixMs later) {
  for (std::string& item : items) {
    if (!item.starts_with(kConsumer) && !item.starts_with(kActiveTime) && !item.starts_with(kPending))
      continue;
    WireReader in(std::string_view(item).substr(1));
    ItemWriter out(item.front());
    if (item.front() == kPending) out.id(read_id(in));
    out.number(in.varint());
    const auto shifted = item.front() == kActiveTime ? shifted_active_time : shifted_time;
    out.number(static_cast<std::uint64_t>(shifted(in.varint(), later)));
    if (in.ok()) item = out.end(in.rest());
  }
}

namespace {

// Takes items into a stream, in their order; false where one makes no sense.
class ItemTaker {
 public:
  ItemTaker(CountedHeap& heap, StreamValue& stream) : heap_(heap), stream_(stream) {
    // Groups come by name: what follows belongs to the last one.
    if (!stream.groups().empty()) group_ = stream.groups().rbegin()->second.get();
  }

  bool take(std::string_view item) {
    if (item.empty()) return false;
    WireReader in(item.substr(1));
    switch (item.front()) {
      case kHead:
        return take_head(in);
      case kEntry:
        return take_entry(in);
      case kGroup:
        return take_group(in);
      case kConsumer:
        return take_consumer(in);
      case kActiveTime:
        return take_active_time(in);
      case kPending:
        return take_pending(in);
      default:
        return take_of_producers(item);
    }
  }

 private:
  bool take_of_producers(std::string_view bytes) {
    const std::optional<StreamItem> item = decode_stream_item(bytes);
    if (!item) return false;
    if (item->kind == StreamItem::Kind::kProduced)
      return stream_.add_produced(heap_, {item->producer, item->rest, item->id});
    stream_.set_producer_marks(heap_, item->producer_marks);
    return true;
  }

  bool take_head(WireReader& in) {
    StreamMarks& marks = stream_.marks;
    if (marks.added > 0 || stream_.size() > 0 || group_ != nullptr) return false;
    marks.last = read_id(in);
    marks.max_deleted = read_id(in);
    marks.added = in.varint();
    return in.done();
  }

  bool take_entry(WireReader& in) {
    const StreamId id = read_id(in);
    const bool fits = in.ok() && group_ == nullptr && id > stream_.top_id() && id <= stream_.marks.last;
    if (!fits || !StreamFields::check(in.rest())) return false;
    stream_.add(heap_, {id, in.rest()});
    return true;
  }

  bool take_group(WireReader& in) {
    const StreamId last = read_id(in);
    const std::uint64_t read = in.varint();
    const std::string_view name = in.rest();
    if (!in.ok() || (group_ != nullptr && stream_.groups().rbegin()->first >= name)) return false;
    group_ = stream_.add_group(heap_, name);
    group_->last = last;
    group_->read = static_cast<std::int64_t>(read) - 1;
    return true;
  }

  bool take_consumer(WireReader& in) {
    const auto number = static_cast<std::uint32_t>(in.varint());
    const auto seen_at = static_cast<UnixMs>(in.varint());
    return in.ok() && group_ != nullptr && group_->add_consumer(heap_, in.rest(), seen_at, number) != nullptr;
  }

  bool take_active_time(WireReader& in) {
    const auto number = static_cast<std::uint32_t>(in.varint());
    const UnixMs time = std::max(static_cast<UnixMs>(in.varint()), StreamConsumer::kNeverActive);
    if (!in.done() || group_ == nullptr || !group_->has_consumer(number)) return false;
    stream_.set_active_at(*group_, number, time);
    return true;
  }

  bool take_pending(WireReader& in) {
    const StreamId id = read_id(in);
    const PendingEntry entry = StreamGroup::read_pending({id, in.rest()});
    const bool fits =
        in.ok() && group_ != nullptr && (entry.is_released() || group_->has_consumer(entry.consumer));
    if (!fits || group_->find_pending(id)) return false;
    stream_.put_pending(heap_, *group_, entry);
    return true;
  }

  CountedHeap& heap_;
  StreamValue& stream_;
  StreamGroup* group_ = nullptr;
};

}  // namespace

Result<void> add_stream(Store& store, std::string_view key, const std::vector<std::string>& items,
                        UnixMs now) {
  streams::Stream stream(store, key, now, Use::kWrite);
  if (!stream.exists()) stream.create();
  const bool fits = stream.edit([&items](CountedHeap& heap, StreamValue& value) {
    ItemTaker taker(heap, value);
    return std::all_of(items.begin(), items.end(),
                       [&taker](const std::string& item) { return taker.take(item); });
  });
  if (!fits) return Error{"a stream has inconsistent items"};
  return {};
}

}  // namespace ringhold
