#include "dataserver/store/keyspace/value_edits.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

namespace {

void write_value_edit(ByteBuffer& out, const ValueEdit& edit) {
  std::size_t count = edit.numbers.size();
  while (count > 0 && edit.numbers[count - 1] == 0) --count;
  WireWriter writer(out);
  writer.u8(edit.kind);
  writer.u8(static_cast<std::uint8_t>(count));
  for (std::size_t i = 0; i < count; ++i) writer.varint(edit.numbers[i]);
  writer.bytes(edit.name);
  writer.bytes(edit.value);
}

}  // namespace

std::optional<ValueEdit> read_value_edit(WireReader& in) {
  ValueEdit edit;
  edit.kind = static_cast<ValueEdit::Kind>(in.u8());
  const std::size_t count = in.u8();
  if (count > edit.numbers.size()) return std::nullopt;
  for (std::size_t i = 0; i < count; ++i) edit.numbers[i] = in.varint();
  edit.name = in.bytes();
  edit.value = in.bytes();
  return in.ok() ? std::optional(edit) : std::nullopt;
}

void ValueEdits::push(QueuedEdit edit) {
  bytes_ += edit.bytes();
  total_bytes_ += edit.bytes();
  edits_.push_back(std::move(edit));
}

void ValueEdits::add(const ValueEdit& edit) {
  ByteBuffer encoded;
  write_value_edit(encoded, edit);
  push({std::string(encoded.view())});
}

// Repeated writes of the same range, as to a HyperLogLog, are sent only once. A long write is split into
// several edits.
void ValueEdits::add_write(std::size_t first, std::size_t count) {
  const std::size_t end = first + count;
  do {
    const std::size_t part = std::min(end - first, limits::move_piece_bytes * limits::kMoveEditPieces);
    const bool is_waiting = !edits_.empty() && edits_.back().encoded.empty() &&
                            edits_.back().first == first && edits_.back().count == part;
    if (!is_waiting) push({{}, first, part});
    first += part;
  } while (first < end);
}

void ValueEdits::take(const Entry& entry, std::size_t bytes_max, ByteBuffer& out) {
  do {
    const QueuedEdit edit = std::move(edits_.front());
    edits_.pop_front();
    bytes_ -= edit.bytes();
    total_bytes_ -= edit.bytes();
    if (broken("value-edit-lost") && edits_.empty()) return;
    if (edit.encoded.empty()) {
      IntText scratch;
      const std::string_view text = entry.text(scratch);
      write_value_edit(
          out, {ValueEdit::kWriteBytes, {edit.first, text.size()}, {}, text.substr(edit.first, edit.count)});
    } else {
      out.append(edit.encoded);
    }
  } while (!edits_.empty() && out.size() < bytes_max);
}

}  // namespace ringhold
