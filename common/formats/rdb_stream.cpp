#include "common/formats/rdb_stream.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "common/formats/rdb_stream_nodes.h"

namespace ringhold::rdb {

namespace {

constexpr std::size_t kNoConsumer = std::numeric_limits<std::size_t>::max();

// Sorts the elements by a member. Returns false if two elements have the same value of that member.
template <typename Element, typename Member>
bool sort_uniquely(std::vector<Element>& elements, Member Element::*member) {
  std::sort(elements.begin(), elements.end(),
            [member](const Element& a, const Element& b) { return a.*member < b.*member; });
  return std::adjacent_find(elements.begin(), elements.end(), [member](const Element& a, const Element& b) {
           return a.*member == b.*member;
         }) == elements.end();
}

class StreamParser {
 public:
  StreamParser(Input& in, Form form) : in_(in), form_(form) {}

  Stream read() && {
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) read_node();
    read_counters();
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) read_group();
    if (!sort_uniquely(stream_.groups, &Group::name)) in_.fail("a stream has the same group twice");
    if (form_ >= Form::kStream4) in_.options().keeps_redis88 ? read_producers() : skip_producers();
    return std::move(stream_);
  }

 private:
  EntryId id() { return {in_.length(), in_.length()}; }
  EntryId raw_id() { return {in_.big(8), in_.big(8)}; }
  std::int64_t time() { return std::max<std::int64_t>(static_cast<std::int64_t>(in_.little(8)), 0); }

  void hold(std::size_t bytes) {
    held_ += bytes;
    in_.reserve_memory(bytes);
    if (held_ > stream_bytes_max) in_.fail("the groups of a stream are too large to be read");
  }

  std::string name(std::size_t owner_bytes) {
    in_.text(text_);
    hold(owner_bytes + text_.view().size());
    return std::string(text_.view());
  }

  void read_node() {
    in_.text(text_);
    const std::string_view base = text_.view();
    if (base.size() != sizeof(EntryId)) return in_.fail("a node of a stream has a malformed ID");
    StreamNode node{.base = {big_endian(base.substr(0, 8)), big_endian(base.substr(8))},
                    .listpack = in_.stored_text(limits::kBulkBytesMax)};
    if (!in_.ok()) return;
    in_.reserve_memory(sizeof node + node.listpack.bytes.size() / 4);
    constexpr std::uint64_t kBytesOfField = 256;
    nodes_.fields_max = in_.options().memory_bytes_max / kBytesOfField;
    const bool is_right = nodes_.read(node, [this](const EntryId& entry, std::span<const std::string_view>) {
      if (length_++ == 0) first_ = entry;
      return std::exchange(top_, entry) < entry;
    });
    if (!is_right)
      return nodes_.is_out_of_memory ? in_.fail_out_of_memory() : in_.fail("a node of a stream is damaged");
    if (stream_.is_too_large) return;
    held_ += sizeof node + node.listpack.bytes.size();
    stream_.nodes.push_back(std::move(node));
    if (held_ <= stream_bytes_max) return;
    stream_.is_too_large = true;
    stream_.nodes = {};
    held_ = 0;
  }

  void read_counters() {
    const std::uint64_t stated_length = in_.length();
    stream_.losses.wrong_length = stated_length != length_;
    stream_.last = id();
    if (stream_.last < top_) in_.fail("a stream has an entry behind its last ID");
    stream_.added = std::max(stated_length, length_);
    if (form_ == Form::kStream1) return;
    id();  // Skip the ID of the first entry.
    stream_.max_deleted = id();
    stream_.added = std::max(in_.length(), length_);
  }

  // Returns the number of entries that a group has read. Form::kStream1 does not store this number. Like
  // Redis, this function derives it where possible, assuming that no entry was deleted.
  std::int64_t derive_entries_read(const EntryId& last) const {
    if (length_ == 0 || last == stream_.last) return static_cast<std::int64_t>(stream_.added);
    if (last > first_) return -1;
    return static_cast<std::int64_t>(stream_.added - length_ + (last == first_ ? 1 : 0));
  }

  void read_group() {
    Group group{.name = name(sizeof(Group)), .last = id()};
    group.entries_read =
        form_ == Form::kStream1 ? derive_entries_read(group.last) : static_cast<std::int64_t>(in_.length());
    if (group.entries_read < 0 || group.entries_read == std::numeric_limits<std::int64_t>::max())
      group.entries_read = -1;
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      hold(sizeof(Pending));
      group.pending.push_back(
          {.id = raw_id(), .consumer = kNoConsumer, .delivered_at = time(), .deliveries = in_.length()});
    }
    if (!sort_uniquely(group.pending, &Pending::id)) in_.fail("a group has the same pending entry twice");
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) read_consumer(group);
    if (form_ >= Form::kStream5) read_released(group);
    check(group);
    stream_.groups.push_back(std::move(group));
  }

  void read_consumer(Group& group) {
    group.consumers.push_back({.name = name(sizeof(Consumer)), .seen_at = time()});
    if (form_ >= Form::kStream3)
      group.consumers.back().active_at = std::max<std::int64_t>(static_cast<std::int64_t>(in_.little(8)), -1);
    assign_pending(group, group.consumers.size() - 1, in_.length());
  }

  // Reads the pending entries that have no consumer, because XNACK has released them.
  void read_released(Group& group) {
    assign_pending(group, Pending::kReleased, in_.length());
    if (!in_.options().keeps_redis88) group.assign_released_to_unnamed_consumer();
  }

  void assign_pending(Group& group, std::size_t consumer, std::uint64_t count) {
    for (std::uint64_t place = 0; place < count && in_.ok(); ++place) {
      const EntryId wanted = raw_id();
      const auto found = std::partition_point(group.pending.begin(), group.pending.end(),
                                              [&wanted](const Pending& one) { return one.id < wanted; });
      if (found == group.pending.end() || found->id != wanted || found->consumer != kNoConsumer)
        return in_.fail("a consumer has an entry that is not pending for it");
      found->consumer = consumer;
      if (found->is_released() && in_.options().keeps_redis88)
        found->delivered_at = static_cast<std::int64_t>(place);
    }
  }

  void check(const Group& group) {
    for (const Pending& pending : group.pending) {
      if (pending.consumer == kNoConsumer) return in_.fail("a pending entry has no consumer");
    }
    std::vector<Consumer> by_name = group.consumers;
    if (!sort_uniquely(by_name, &Consumer::name)) in_.fail("a group has the same consumer twice");
  }

  // Redis saves the idempotency settings of every stream. `producers` is set only if the stream has used or
  // changed them.
  void read_producers() {
    Producers read{.seconds = in_.length(), .entries_per_producer_max = in_.length()};
    std::set<std::pair<std::string, std::string>> seen;
    for (std::uint64_t producers = in_.length(); producers > 0 && in_.ok(); --producers) {
      const std::string producer = name(0);
      for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
        const Produced entry{producer, name(4 * sizeof(Produced) + 2 * producer.size()), id()};
        if (seen.emplace(producer, entry.name).second) read.entries.push_back(entry);
      }
    }
    read.added = in_.length();
    read.duplicates = in_.length();
    const Producers usual;
    if (!read.entries.empty() || read.added > 0 || read.seconds != usual.seconds ||
        read.entries_per_producer_max != usual.entries_per_producer_max)
      stream_.producers = std::move(read);
  }

  void skip_producers() {
    in_.length();  // The time for which a producer's IDs are kept.
    in_.length();  // The number of IDs that are kept for each producer.
    for (std::uint64_t producers = in_.length(); producers > 0 && in_.ok(); --producers) {
      in_.skip_text();
      for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
        in_.skip_text();
        id();
      }
    }
    in_.length();  // The number of IDs ever added.
    in_.length();  // The number of duplicates.
  }

  Input& in_;
  Form form_;
  Stream stream_;
  NodeReader nodes_;
  Text text_;
  std::uint64_t length_ = 0;
  EntryId first_;
  EntryId top_;
  std::size_t held_ = 0;
};

}  // namespace

bool Group::assign_released_to_unnamed_consumer() {
  if (std::ranges::none_of(pending, &Pending::is_released)) return false;
  const auto index = static_cast<std::size_t>(std::ranges::find(consumers, std::string(), &Consumer::name) -
                                              consumers.begin());
  if (index == consumers.size()) consumers.emplace_back();
  for (Pending& entry : pending) {
    if (entry.is_released()) entry = {entry.id, index, 0, entry.deliveries};
  }
  return true;
}

Form StreamState::form() const {
  const auto has_released = [](const Group& group) {
    return std::ranges::any_of(group.pending, &Pending::is_released);
  };
  // The reader of an older form takes the time at which a consumer was last seen in place of its active time.
  const auto has_active_time = [](const Group& group) {
    return std::ranges::any_of(
        group.consumers, [](const Consumer& one) { return one.active_at && one.active_at != one.seen_at; });
  };
  if (producers || std::ranges::any_of(groups, has_released)) return Form::kStream5;
  return std::ranges::any_of(groups, has_active_time) ? Form::kStream3 : Form::kStream2;
}

Stream read_stream(Input& in, Form form) {
  return StreamParser(in, form).read();
}

}  // namespace ringhold::rdb
