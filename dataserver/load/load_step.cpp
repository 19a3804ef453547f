#include "dataserver/load/load_step.h"

#include "cluster/peer/messages.h"
#include "common/base/limits.h"

namespace ringhold {

namespace {

WireWriter begin_operation(ByteBuffer& operations, StepOperation::Kind kind) {
  WireWriter out(operations);
  out.u8(static_cast<std::uint8_t>(kind));
  return out;
}

}  // namespace

void StepWriter::write_key(const BackupKey& about, std::string_view name) {
  WireWriter out(operations_);
  out.u8(about.database.number);
  out.u8(about.form().byte());
  out.varint(static_cast<std::uint64_t>(about.deadline) + 1);
  out.varint(about.idle_s);
  out.bytes(name);
}

void StepWriter::write_items(Items items) {
  WireWriter out(operations_);
  out.varint(items.size());
  for (const std::string_view item : items) out.bytes(item);
  needs_memory_ = true;
}

void StepWriter::add_key(const BackupKey& about, std::string_view name, Items items) {
  begin_operation(operations_, StepOperation::Kind::kKey);
  write_key(about, name);
  write_items(items);
}

void StepWriter::add_part(const BackupKey& about, std::string_view name, const ValuePart& part, Items items) {
  WireWriter out = begin_operation(operations_, StepOperation::Kind::kPart);
  write_key(about, name);
  out.bytes(part.temporary_name);
  out.varint(part.items_before);
  out.u8(part.is_last ? 1 : 0);
  write_items(items);
}

void StepWriter::add_command(Database database, Items words) {
  begin_operation(operations_, StepOperation::Kind::kCommand).u8(database.number);
  write_items(words);
}

void StepWriter::add_clear(Database database, const SlotSet* slots) {
  WireWriter out = begin_operation(operations_, StepOperation::Kind::kClear);
  out.u8(database.number);
  out.u8(slots != nullptr ? 1 : 0);
  if (slots != nullptr) write_slots(out, *slots);
}

void StepWriter::add_phase(LoadPhase phase) {
  begin_operation(operations_, StepOperation::Kind::kPhase).u8(static_cast<std::uint8_t>(phase));
}

void StepWriter::add_left_out_users(LeftOutUsers left_out) {
  begin_operation(operations_, StepOperation::Kind::kUsers).u8(static_cast<std::uint8_t>(left_out));
}

void StepWriter::add_mark(const FlushMark& mark) {
  WireWriter out = begin_operation(operations_, StepOperation::Kind::kMark);
  out.u8(static_cast<std::uint8_t>(mark.kind));
  out.u64(mark.id);
  out.varint(mark.entry);
  out.u32(mark.number);
  out.varint(mark.databases.bits());
}

void StepWriter::add_complete() {
  begin_operation(operations_, StepOperation::Kind::kComplete);
}

void StepWriter::add_answer(std::uint64_t request, std::string_view refusal) {
  WireWriter out = begin_operation(operations_, StepOperation::Kind::kAnswer);
  out.varint(request);
  out.bytes(refusal);
}

std::string StepWriter::take(const StepHead& head) {
  ByteBuffer front;
  WireWriter out(front);
  out.u64(head.token);
  out.varint(head.number);
  out.bytes(head.position);
  std::string step;
  step.reserve(front.size() + operations_.size());
  step.append(front.view()).append(operations_.view());
  operations_.clear();
  if (operations_.capacity() > limits::kMiB) operations_.release_if_empty();
  needs_memory_ = false;
  return step;
}

StepReader::StepReader(std::string_view step) : step_(step), in_(step) {
  head_.token = in_.u64();
  head_.number = in_.varint();
  head_.position = in_.bytes();
  is_valid_ = head_.position.size() <= limits::kLoadNoteBytesMax;
}

void StepReader::read_database(StepOperation& operation) {
  operation.about.database.number = in_.u8();
  if (operation.about.database.number > kWholeDatabases) is_valid_ = false;
}

void StepReader::read_key(StepOperation& operation) {
  read_database(operation);
  operation.about.set_form(ItemForm::of_byte(in_.u8()));
  operation.about.deadline = static_cast<UnixMs>(in_.varint() - 1);
  operation.about.idle_s = static_cast<std::uint32_t>(in_.varint());
  operation.text = in_.bytes();
  if (!operation.about.form().is_known() || operation.about.deadline < kNoDeadline) is_valid_ = false;
}

void StepReader::read_items(StepOperation& operation) {
  operation.items.clear();
  for (std::uint64_t left = in_.varint(); left > 0 && in_.ok(); --left)
    operation.items.push_back(in_.bytes());
}

bool StepReader::next(StepOperation& operation) {
  using Kind = StepOperation::Kind;
  if (!ok() || in_.left() == 0) return false;
  last_operation_offset_ = step_.size() - in_.left();
  switch (operation.kind = static_cast<Kind>(in_.u8())) {
    case Kind::kKey:
      read_key(operation);
      read_items(operation);
      return ok();
    case Kind::kPart:
      read_key(operation);
      operation.part.temporary_name = in_.bytes();
      operation.part.items_before = in_.varint();
      operation.part.is_last = in_.u8() != 0;
      read_items(operation);
      return ok();
    case Kind::kCommand:
      read_database(operation);
      read_items(operation);
      is_valid_ = is_valid_ && !operation.items.empty();
      return ok();
    case Kind::kClear:
      read_database(operation);
      operation.slots = in_.u8() != 0 ? std::optional(read_slots(in_)) : std::nullopt;
      return ok();
    case Kind::kPhase:
      operation.phase = static_cast<LoadPhase>(in_.u8());
      is_valid_ = operation.phase == LoadPhase::kLoading || operation.phase == LoadPhase::kReadable;
      return ok();
    case Kind::kComplete:
      return true;
    case Kind::kAnswer:
      operation.request = in_.varint();
      operation.text = in_.bytes();
      is_valid_ = operation.text.size() <= limits::kLoadNoteBytesMax;
      return ok();
    case Kind::kFail:
      operation.text = in_.bytes();
      return ok();
    case Kind::kMark:
      operation.mark = {static_cast<FlushMark::Kind>(in_.u8()), in_.u64(), in_.varint(), in_.u32(),
                        DatabaseSet(in_.varint())};
      is_valid_ = operation.mark.kind <= FlushMark::Kind::kLoaded;
      return ok();
    case Kind::kUsers:
      operation.left_out_users = static_cast<LeftOutUsers>(in_.u8());
      is_valid_ = operation.left_out_users <= LeftOutUsers::kUsers;
      return ok();
  }
  return is_valid_ = false;
}

std::string StepReader::failing_here(std::string_view why) const {
  ByteBuffer last;
  begin_operation(last, StepOperation::Kind::kFail).bytes(why);
  return std::string(step_.substr(0, last_operation_offset_)).append(last.view());
}

}  // namespace ringhold
