#include "transfer/files/scratch_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "common/base/text.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/store/types/stream/streams.h"
#include "transfer/files/store_records.h"

namespace ringhold::transfer {

namespace {

// The count of added entries that marks a stream as the placeholder for an incompatible key. It is more than
// XSETID accepts. The placeholder's last ID holds an index into causes_.
constexpr std::uint64_t kPlaceholderMark = std::numeric_limits<std::uint64_t>::max();
// The maximum number of distinct Incompatibility values, which differ in the names of types and commands.
// Beyond this number, new values are distinguished only by their reason.
constexpr std::size_t kIncompatibilitiesMax = 256;
// The number of items that copy() transfers at a time. It must be even, so that a field stays with its value.
constexpr std::size_t kCopiedItemsMax = 1024;

}  // namespace

// Translates the database numbers of one store's records back to the source's numbers.
class ScratchKeys::Renumbering final : public ForwardingSink {
 public:
  Renumbering(const ScratchKeys& keys, std::size_t index, RecordSink& sink, const OnProgress& on_progress)
      : ForwardingSink(sink), keys_(keys), index_(index), on_progress_(on_progress) {
    for (const auto& [database, place] : keys.locations_) {
      if (place / kSelectableDatabases == index) numbers_.at(place % kSelectableDatabases) = database;
    }
  }

  Result<void> take(const Record& record) override {
    Record renumbered = record;
    renumbered.database = numbers_.at(record.database);
    if (record.type != ValueType::kStream) return inner().take(renumbered);
    const Store& store = *keys_.stores_[index_];
    const Database database{static_cast<std::uint8_t>(record.database)};
    const Incompatibility* const cause = keys_.cause_of(store.peek(store.hash(record.key, database)));
    if (cause == nullptr) return inner().take(renumbered);
    return take_incompatible(renumbered.database, record.key, *cause);
  }
  void advance(std::uint64_t done, std::uint64_t total) override {
    const double part = total == 0 ? 1 : static_cast<double>(done) / static_cast<double>(total);
    on_progress_((static_cast<double>(index_) + part) / static_cast<double>(keys_.stores_.size()));
  }

 private:
  const ScratchKeys& keys_;
  std::size_t index_;
  const OnProgress& on_progress_;
  std::array<SourceDatabase, kSelectableDatabases> numbers_{};
};

Result<Store*> ScratchKeys::select(SourceDatabase database) {
  auto found = locations_.find(database);
  if (found == locations_.end()) {
    const bool is_usual = database < kSelectableDatabases;
    if (!is_usual && next_location_ == kScratchDatabasesMax)
      return Error{
          fmt::format("more than {} databases are in use; import an RDB instead", kScratchDatabasesMax)};
    found = locations_.emplace(database, is_usual ? database : next_location_++).first;
  }
  const std::size_t index = found->second / kSelectableDatabases;
  while (stores_.size() <= index) {
    stores_.push_back(std::make_unique<Store>(StoreOptions()));
    stores_.back()->set_loading(DatabaseSet::all());
    stores_.back()->set_held(DatabaseSet::all());
  }
  stores_[index]->select({static_cast<std::uint8_t>(found->second % kSelectableDatabases)});
  return stores_[index].get();
}

Result<void> ScratchKeys::swap(SourceDatabase one, SourceDatabase other) {
  for (const SourceDatabase database : {one, other}) {
    if (const Result<Store*> store = select(database); !store) return store.error();
  }
  std::swap(locations_[one], locations_[other]);
  return {};
}

void ScratchKeys::flush_all() {
  for (const auto& store : stores_) {
    if (store->size() > 0) store->flush();
    while (store->free_slice(std::numeric_limits<std::uint32_t>::max())) {
    }
  }
}

void ScratchKeys::erase(Store& store, std::string_view key, UnixMs now) {
  const HashedKey hashed = store.hash(key);
  if (const Place place = store.find(hashed, now, Use::kWrite)) store.erase(hashed, place);
}

Result<void> ScratchKeys::add(const Record& record) {
  const Result<Store*> selected = select(record.database);
  if (!selected) return selected.error();
  Store& store = **selected;
  if (record.is_first) erase(store, record.key, now_);
  items_.assign(record.items.begin(), record.items.end());
  const Result<void> added = add_items(store, record.form(), record.key, items_, now_);
  items_.clear();
  if (!added)
    return Error{fmt::format("the key {} is damaged: {}", printable(record.key), added.error().message)};
  if (!record.is_last || (record.deadline == kNoDeadline && record.idle_s == 0)) return {};
  const HashedKey key = store.hash(record.key);
  Place place = store.find(key, now_, Use::kWrite);
  if (!place) return {};
  if (record.deadline != kNoDeadline) store.set_deadline(key, place, record.deadline);
  place.entry->set_idle_s(record.idle_s, now_);
  return {};
}

// Copies item by item, because the two keys may be in different stores.
Result<bool> ScratchKeys::copy(Key from, Key to, bool replaces) {
  const Result<Store*> source = select(from.database);
  if (!source) return source.error();
  const Entry* const entry = (*source)->peek((*source)->hash(from.name));
  const Result<Store*> target = select(to.database);
  if (!target) return target.error();
  const Entry* const old = (*target)->peek((*target)->hash(to.name));
  if (entry == nullptr || entry == old || (old != nullptr && !replaces)) return false;
  if (const Incompatibility* const cause = cause_of(entry)) {
    mark_incompatible(**target, to.name, *cause, entry->deadline());
    return true;
  }
  Record record{.database = to.database,
                .key = to.name,
                .type = entry->type(),
                .deadline = entry->deadline(),
                .has_field_deadlines = entry->has_field_deadlines()};
  std::vector<std::string> items;
  Result<void> outcome;
  const auto send = [&](bool is_last) {
    const std::vector<std::string_view> views(items.begin(), items.end());
    record.items = views;
    record.is_last = is_last;
    if (outcome.ok()) outcome = add(record);
    record.is_first = false;
    items.clear();
  };
  visit_items(*entry, [&](std::string_view item) {
    if (items.size() == kCopiedItemsMax) send(/*is_last=*/false);
    items.emplace_back(item);
  });
  send(/*is_last=*/true);
  if (!outcome) return outcome.error();
  return true;
}

void ScratchKeys::mark_incompatible(Store& store, std::string_view key, const Incompatibility& cause,
                                    UnixMs deadline) {
  const bool is_full = causes_.size() >= kIncompatibilitiesMax;
  const Incompatibility kept =
      is_full ? Incompatibility{cause.reason, "Ringhold cannot hold its value"} : cause;
  const auto index =
      static_cast<std::size_t>(std::find(causes_.begin(), causes_.end(), kept) - causes_.begin());
  if (index == causes_.size()) causes_.push_back(kept);
  erase(store, key, now_);
  streams::Stream stream(store, key, now_, Use::kWrite);
  stream.create();
  stream.edit([index](CountedHeap&, StreamValue& value) {
    value.marks = {.last = {index, 0}, .added = kPlaceholderMark};
  });
  if (deadline == kNoDeadline) return;
  const HashedKey hashed = store.hash(key);
  Place place = store.find(hashed, now_, Use::kWrite);
  store.set_deadline(hashed, place, deadline);
}

const Incompatibility* ScratchKeys::incompatibility(const Store& store, std::string_view key) const {
  return cause_of(store.peek(store.hash(key)));
}

const Incompatibility* ScratchKeys::cause_of(const Entry* entry) const {
  if (entry == nullptr || entry->type() != ValueType::kStream) return nullptr;
  const StreamMarks& marks = static_cast<const StreamValue&>(*entry->collection()).marks;
  return marks.added == kPlaceholderMark && marks.last.ms < causes_.size() ? &causes_[marks.last.ms]
                                                                           : nullptr;
}

std::uint64_t ScratchKeys::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& store : stores_) sum += store->live_bytes();
  return sum;
}

std::uint64_t ScratchKeys::largest_value_bytes() const {
  std::uint64_t largest = 0;
  for (const auto& store : stores_) {
    store->scan({}, std::numeric_limits<std::size_t>::max(), [&largest](const Entry& entry) {
      largest = std::max<std::uint64_t>(largest, entry.bytes());
    });
  }
  return largest;
}

Result<void> ScratchKeys::yield(RecordSink& sink, const OnProgress& on_progress) const {
  for (std::size_t index = 0; index < stores_.size(); ++index) {
    Renumbering renumbering(*this, index, sink, on_progress);
    if (Result<void> done = yield_keys(*stores_[index], SlotSet().set(), now_, renumbering); !done)
      return done;
  }
  return {};
}

}  // namespace ringhold::transfer
