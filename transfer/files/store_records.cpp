#include "transfer/files/store_records.h"

#include <algorithm>
#include <string>
#include <vector>

#include "dataserver/backup/item_reader.h"
#include "dataserver/backup/value_items.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

class KeyYielder {
 public:
  KeyYielder(UnixMs now, std::uint64_t keys, RecordSink& sink) : now_(now), keys_(keys), sink_(sink) {}

  const Result<void>& outcome() const { return outcome_; }

  void skip() { count_work(kKeyWork); }

  void yield(const Entry& entry, Database database, UnixMs expiry_time) {
    record_ = {.database = source_database(database),
               .key = entry.key(),
               .type = entry.type(),
               .deadline = entry.has_deadline() ? std::max<UnixMs>(entry.deadline(), 1) : kNoDeadline,
               .idle_s = entry.idle_s(now_),
               .has_field_deadlines = entry.has_field_deadlines()};
    const VisitItem visit = [this](std::string_view item) { add(item); };
    if (entry.is_large_string()) {
      std::size_t held = 0;
      ItemReader reader(entry, held);
      while (outcome_.ok() && reader.read(limits::record_bytes, visit)) {
      }
    } else {
      visit_items(entry, visit, expiry_time);
    }
    send(/*is_last=*/true);
    count_work(kKeyWork);
  }

  void count_key() { ++done_; }

 private:
  // Progress is reported after this many bytes of work. Each key and each item counts as some extra bytes.
  static constexpr std::size_t kWorkPerReport = 256 * limits::kKiB;
  static constexpr std::size_t kKeyWork = 256;
  static constexpr std::size_t kItemBytes = 4;

  void add(std::string_view item) {
    // A string may be split at any byte.
    while (record_.type == ValueType::kString && item.size() > limits::record_bytes) {
      add(item.substr(0, limits::record_bytes));
      item.remove_prefix(limits::record_bytes);
    }
    const bool is_within_pair = type_row(record_.type).has_pairs && item_ends_.size() % 2 != 0;
    if (item_bytes_.size() + kItemBytes * item_ends_.size() >= limits::record_bytes && !is_within_pair)
      send(/*is_last=*/false);
    item_bytes_ += item;
    item_ends_.push_back(item_bytes_.size());
  }

  void send(bool is_last) {
    items_.clear();
    std::size_t begin = 0;
    for (const std::size_t end : item_ends_) {
      items_.push_back(std::string_view(item_bytes_).substr(begin, end - begin));
      begin = end;
    }
    record_.items = items_;
    record_.is_last = is_last;
    if (outcome_.ok()) outcome_ = sink_.take(record_);
    record_.is_first = false;
    count_work(item_bytes_.size() + kItemBytes * item_ends_.size());
    item_bytes_.clear();
    item_ends_.clear();
  }

  void count_work(std::size_t work) {
    work_ += work;
    if (work_ < kWorkPerReport || !outcome_.ok()) return;
    work_ = 0;
    sink_.advance(done_, keys_);
  }

  UnixMs now_;
  std::uint64_t keys_;
  RecordSink& sink_;
  Result<void> outcome_;
  std::uint64_t done_ = 0;
  std::size_t work_ = 0;
  Record record_;
  std::string item_bytes_;              // The items of the next record, concatenated.
  std::vector<std::size_t> item_ends_;  // The end offset of each item in `item_bytes_`.
  std::vector<std::string_view> items_;
};

}  // namespace

Result<void> yield_keys(const Store& store, const SlotSet& units, UnixMs now, RecordSink& sink) {
  std::vector<Slot> slots;
  std::uint64_t keys = 0;
  for_each_unit(units, [&](std::uint32_t unit) {
    for_each_slot_of(unit, [&](Slot slot) {
      if (store.slot_size(slot) > 0) slots.push_back(slot);
      keys += store.slot_size(slot);
    });
  });
  KeyYielder yielder(now, keys, sink);
  for (const Slot slot : slots) {
    const Database database = database_of(slot);
    const auto visit = [&](const Entry& entry) {
      if (!yielder.outcome().ok()) return;
      store.is_due(entry, database, now) ? yielder.skip()
                                         : yielder.yield(entry, database, store.expiry_time(database, now));
      yielder.count_key();
    };
    store.scan(ScanPosition::start_of(slot), std::numeric_limits<std::size_t>::max(), visit, slot.value + 1U);
    if (!yielder.outcome().ok()) return yielder.outcome();
  }
  sink.advance(keys, keys);
  return {};
}

}  // namespace ringhold::transfer
