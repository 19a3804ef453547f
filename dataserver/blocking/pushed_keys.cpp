#include "dataserver/blocking/pushed_keys.h"

#include <vector>

#include "common/command/script_names.h"
#include "common/command/transact_arguments.h"

namespace ringhold {

namespace {

using Words = std::span<const std::string_view>;
using Visit = std::function<void(std::string_view key, std::size_t count)>;

// Visits each key that the command creates or adds to.
void visit_written_keys(const CommandRow& row, Words args, const Visit& visit) {
  constexpr std::uint16_t kMakes = kKeyInsert | kKeyOw;
  const bool may_add_elements = row.group == CommandGroup::kList || row.group == CommandGroup::kSortedSet ||
                                row.group == CommandGroup::kGeo || row.group == CommandGroup::kGeneric ||
                                row.group == CommandGroup::kStream || row.group == CommandGroup::kScripting;
  std::vector<std::uint32_t> keys;
  if (!row.is_write() || !may_add_elements || !key_positions(row, args, keys)) return;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::uint16_t flags = i > 0 && row.keys.second_flags != 0 ? row.keys.second_flags : row.keys.flags;
    const bool is_destination = i > 0 && row.keys.store_flags != 0;
    if ((flags & kMakes) != 0 || is_script(row) || is_destination) visit(args[keys[i]], 1);
  }
}

}  // namespace

void visit_pushed_keys(const CommandRow& row, Words args, const Visit& visit) {
  switch (row.id) {
    case CommandId::kLpush:
    case CommandId::kRpush:
      return visit(args[1], args.size() - 2);
    case CommandId::kZadd:
      return visit(args[1], (args.size() - 2) / 2);
    case CommandId::kTakeTurn:
    case CommandId::kCallScript: {
      const Words own = row.id == CommandId::kCallScript ? ScriptCall(args).command : args.subspan(2);
      if (const CommandRow* inner = find_command(own).row; inner != nullptr && !inner->has(kInternal))
        visit_pushed_keys(*inner, own, visit);
      return;
    }
    default:
      break;
  }
  if (!is_transaction(row)) return visit_written_keys(row, args, visit);
  TransactArguments arguments(args);
  for (Words own; arguments.next(own);) {
    if (const CommandRow* inner = find_command(own).row; inner != nullptr && !inner->has(kInternal))
      visit_pushed_keys(*inner, own, visit);
  }
}

}  // namespace ringhold
