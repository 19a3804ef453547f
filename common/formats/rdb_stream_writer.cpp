// The implementation of StreamWriter. The layout of a node is described in rdb_stream_nodes.h.
#include <algorithm>
#include <map>

#include "common/formats/compact_forms.h"
#include "common/formats/rdb_writer.h"

namespace ringhold::rdb {

namespace {

// Redis's defaults: stream-node-max-entries and stream-node-max-bytes.
constexpr std::size_t kNodeEntriesMax = 100;
constexpr std::size_t kNodeBytesMax = 4096;

constexpr std::size_t kLongTextHeadBytes = 5;

void end_listpack_item(Writer& out, std::size_t start) {
  const std::size_t size = out.bytes().size() - start;
  const unsigned bytes = Listpack::back_length_bytes(size) - (Listpack::has_two_back_lengths(size) ? 1U : 0U);
  for (unsigned left = bytes; left > 0; --left)
    out.little((size >> 7 * (left - 1) & 0x7FU) | (left == bytes ? 0U : 0x80U), 1);
}

// `number` is interpreted as a signed integer.
void put_listpack_number(Writer& out, std::uint64_t number) {
  const std::size_t start = out.bytes().size();
  if (number < 0x80) {
    out.little(number, 1);
  } else {
    const bool is_short = with_sign(number, 2) == static_cast<std::int64_t>(number);
    out.little(is_short ? 0xF1 : 0xF4, 1);
    out.little(number, is_short ? 2 : 8);
  }
  end_listpack_item(out, start);
}

void put_listpack_text(Writer& out, std::string_view text) {
  const std::size_t start = out.bytes().size();
  if (text.size() < 1U << 6U) {
    out.little(0x80U | text.size(), 1);
  } else if (text.size() < 1U << 12U) {
    out.big(0xE000U | text.size(), 2);
  } else {
    out.little(0xF0, 1);
    out.little(text.size(), 4);
  }
  out.raw(text);
  end_listpack_item(out, start);
}

void put_entry_id(Writer& out, const EntryId& id) {
  out.length(id.ms);
  out.length(id.number);
}

void put_raw_entry_id(Writer& out, const EntryId& id) {
  out.big(id.ms, 8);
  out.big(id.number, 8);
}

void put_group(Writer& out, const Group& group, Form form) {
  out.text(group.name);
  put_entry_id(out, group.last);
  out.length(static_cast<std::uint64_t>(group.entries_read));
  std::vector<std::vector<EntryId>> owned(group.consumers.size());
  std::vector<std::pair<std::int64_t, EntryId>> released;
  out.length(group.pending.size());
  for (const Pending& pending : group.pending) {
    put_raw_entry_id(out, pending.id);
    out.little(pending.is_released() ? 0 : static_cast<std::uint64_t>(pending.delivered_at), 8);
    out.length(pending.deliveries);
    pending.is_released() ? void(released.emplace_back(pending.delivered_at, pending.id))
                          : owned[pending.consumer].push_back(pending.id);
  }
  out.length(group.consumers.size());
  for (std::size_t i = 0; i < owned.size(); ++i) {
    const Consumer& consumer = group.consumers[i];
    out.text(consumer.name);
    out.little(static_cast<std::uint64_t>(consumer.seen_at), 8);
    if (form >= Form::kStream3)
      out.little(static_cast<std::uint64_t>(consumer.active_at.value_or(consumer.seen_at)), 8);
    out.length(owned[i].size());
    for (const EntryId& id : owned[i]) put_raw_entry_id(out, id);
  }
  if (form != Form::kStream5) return;
  std::sort(released.begin(), released.end());
  out.length(released.size());
  for (const auto& [time, id] : released) put_raw_entry_id(out, id);
}

void put_producers(Writer& out, const Producers& producers) {
  out.length(producers.seconds);
  out.length(producers.entries_per_producer_max);
  std::map<std::string_view, std::vector<const Produced*>> by_producer;
  for (const Produced& entry : producers.entries) by_producer[entry.producer].push_back(&entry);
  out.length(by_producer.size());
  for (const auto& [producer, entries] : by_producer) {
    out.text(producer);
    out.length(entries.size());
    for (const Produced* entry : entries) {
      out.text(entry->name);
      put_entry_id(out, entry->id);
    }
  }
  out.length(producers.added);
  out.length(producers.duplicates);
}

}  // namespace

void StreamWriter::add(const EntryId& id, std::span<const std::string_view> fields) {
  const std::size_t pairs = fields.size() / 2;
  if (stream_length_++ == 0) first_id_ = id;
  if (entry_count_++ == 0) {
    node_base_id_ = id;
    for (std::size_t i = 0; i < pairs; ++i) node_field_names_.emplace_back(fields[2 * i]);
  }
  bool has_node_names = pairs == node_field_names_.size();
  for (std::size_t i = 0; i < pairs && has_node_names; ++i)
    has_node_names = fields[2 * i] == node_field_names_[i];

  put_listpack_number(entries_, static_cast<std::uint64_t>(has_node_names ? kEntryHasNodeNames : 0));
  put_listpack_number(entries_, id.ms - node_base_id_.ms);
  put_listpack_number(entries_, id.number - node_base_id_.number);
  if (!has_node_names) put_listpack_number(entries_, pairs);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (!has_node_names || i % 2 == 1) put_listpack_text(entries_, fields[i]);
    if (Listpack::has_two_back_lengths(kLongTextHeadBytes + fields[i].size())) has_unportable_field_ = true;
  }
  const std::size_t items = 3 + (has_node_names ? pairs : 1 + fields.size());
  put_listpack_number(entries_, items);
  item_count_ += items + 1;
  if (entry_count_ == kNodeEntriesMax || entries_.bytes().size() >= kNodeBytesMax) close_node();
}

void StreamWriter::close_node() {
  constexpr std::size_t kFrameBytes = 7;  // A listpack's size, count and end marker.
  constexpr std::size_t kCountUnknown = 65535;
  Writer head;
  put_listpack_number(head, entry_count_);
  put_listpack_number(head, 0);
  put_listpack_number(head, node_field_names_.size());
  for (const std::string& name : node_field_names_) put_listpack_text(head, name);
  put_listpack_number(head, 0);

  const std::size_t size = kFrameBytes + head.bytes().size() + entries_.bytes().size();
  nodes_.length(sizeof(EntryId));
  put_raw_entry_id(nodes_, node_base_id_);
  nodes_.length(size);
  nodes_.little(size, 4);
  nodes_.little(std::min(4 + node_field_names_.size() + item_count_, kCountUnknown), 2);
  nodes_.raw(head.bytes());
  nodes_.raw(entries_.take());
  nodes_.little(0xFF, 1);
  ++node_count_;
  node_field_names_.clear();
  entry_count_ = item_count_ = 0;
}

void StreamWriter::finish(const StreamState& state, Writer& out) {
  if (entry_count_ > 0) close_node();
  out.length(node_count_);
  out.raw(nodes_.take());
  out.length(stream_length_);
  put_entry_id(out, state.last);
  put_entry_id(out, first_id_);
  put_entry_id(out, state.max_deleted);
  out.length(state.added);
  out.length(state.groups.size());
  const Form form = state.form();
  for (const Group& group : state.groups) put_group(out, group, form);
  if (form == Form::kStream5) put_producers(out, state.producers.value_or(Producers()));
}

}  // namespace ringhold::rdb
