#include "common/command/envelopes.h"

#include <algorithm>
#include <utility>

#include "common/base/slot.h"
#include "common/base/text.h"

namespace ringhold {

Envelope::Envelope(const CommandRow& row, Args args) {
  if (is_transaction(row)) {
    layout_ = Layout::kCounted;
    unread_args_ = args.subspan(1);
    // Skip the list of keys, because the client session that built this command already knows them.
    take_counted_args(1);
    watched_ = take_counted_args(2);
    if (ok_ && unread_args_.size() >= 3 && unread_args_[1] == kAsUser && unread_args_[0] == "2")
      caller_ = take_counted_args(1)[1];
  } else if (is_marked_read(row)) {
    unread_args_ = args.subspan(1);
    open_marked_read();
  } else if (row.id == CommandId::kScriptWrites) {
    layout_ = Layout::kEncoded;
    unread_writes_ = args[3];
  } else {
    unread_args_ = args.subspan(2);
    if (!runs_scripts(row) || unread_args_.size() <= 2 || unread_args_[0] != kAsUser) return;
    caller_ = unread_args_[1];
    unread_args_ = unread_args_.subspan(2);
  }
}

void Envelope::open_marked_read() {
  marked_keys_ = take_counted_args(1);
  ok_ = ok_ && unread_args_.size() >= 2 && unread_args_[1].size() == 1;
  if (!ok_) return;
  mark_ = unread_args_[0];
  question_ = static_cast<MarkedQuestion>(unread_args_[1].front());
  const Args rest = std::exchange(unread_args_, {}).subspan(2);
  if (rest.size() < 2) return;
  if (rest.front() == kMarkedTransaction) {
    layout_ = Layout::kCounted;
    unread_args_ = rest.subspan(1);
    return;
  }
  decoded_command_.reserve(rest.size() + marked_keys_.size());
  decoded_command_.push_back(rest[1]);
  decoded_command_.insert(decoded_command_.end(), marked_keys_.begin(), marked_keys_.end());
  decoded_command_.insert(decoded_command_.end(), rest.begin() + 2, rest.end());
  unread_args_ = decoded_command_;
}

bool Envelope::next(Args& command) {
  if (!ok_ || (unread_args_.empty() && unread_writes_.empty())) return false;
  command = layout_ == Layout::kCounted   ? take_counted_args(1)
            : layout_ == Layout::kEncoded ? take_encoded_command()
                                          : std::exchange(unread_args_, {});
  ok_ = ok_ && !command.empty();
  return ok_;
}

Envelope::Args Envelope::take_counted_args(std::size_t factor) {
  const auto count = unread_args_.empty() ? std::nullopt : parse_uint64(unread_args_.front());
  ok_ = ok_ && count && *count <= (unread_args_.size() - 1) / factor;
  if (!ok_) return {};
  const std::size_t size = static_cast<std::size_t>(*count) * factor;
  const Args taken = unread_args_.subspan(1, size);
  unread_args_ = unread_args_.subspan(1 + size);
  return taken;
}

// Decodes one command in the format of dataserver/commands/command_writes.h.
Envelope::Args Envelope::take_encoded_command() {
  decoded_command_.clear();
  for (std::size_t left = take_varint(); left > 0 && ok_; --left) {
    const std::size_t size = take_varint();
    decoded_command_.push_back(unread_writes_.substr(0, size));
    unread_writes_.remove_prefix(size);
  }
  return decoded_command_;
}

// Reads a count or a length. A value greater than the number of remaining bytes is malformed.
std::size_t Envelope::take_varint() {
  std::size_t number = 0;
  for (unsigned shift = 0; shift < 64 && !unread_writes_.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(unread_writes_.front());
    unread_writes_.remove_prefix(1);
    number |= std::size_t{byte & 0x7FU} << shift;
    if (byte >= 0x80U) continue;
    if (number <= unread_writes_.size()) return number;
    break;
  }
  ok_ = false;
  return 0;
}

std::vector<std::string_view> wrap_in_atomic(const CommandRow& row, Envelope::Args args,
                                             std::string_view key) {
  const CommandId id = runs_scripts(row)    ? CommandId::kAtomicScripts
                       : row.is_read_only() ? CommandId::kAtomicRo
                                            : CommandId::kAtomic;
  std::vector<std::string_view> wrapped(2 + args.size());
  wrapped[0] = command_row(id).name;
  wrapped[1] = key;
  std::ranges::copy(args, wrapped.begin() + 2);
  return wrapped;
}

std::vector<Slot> named_slots(const CommandRow& row, Envelope::Args args) {
  const KnownCommand outer = without_atomic(row, args);
  std::vector<Slot> slots;
  if (outer.row == nullptr) return slots;
  std::vector<std::uint32_t> positions;
  const auto add_keys = [&](const CommandRow& one, Envelope::Args words) {
    if (!key_positions(one, words, positions)) return;
    for (const std::uint32_t at : positions) slots.push_back(slot_of(words[at]));
  };
  // The key list of TRANSACT, which wraps a transaction, already covers the slots of all commands in the
  // transaction.
  is_transaction(*outer.row) ? add_keys(*outer.row, outer.args)
                             : for_each_command(*outer.row, outer.args, add_keys);
  std::sort(slots.begin(), slots.end());
  slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
  return slots;
}

}  // namespace ringhold
