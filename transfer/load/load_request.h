// LoadRequest: what the command line says of a restore, import or undo-flush, apart from its source.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "transfer/load/selection.h"

namespace ringhold::transfer {

// What the user has allowed for databases that have keys.
enum class Existing : std::uint8_t { kRefuse, kReplace, kKeep, kOverwrite };

inline bool is_merge(Existing existing) {
  return existing == Existing::kKeep || existing == Existing::kOverwrite;
}

struct LoadRequest {
  std::string title;    // "restore /backups"
  std::string options;  // that the fields below do not have: " --to before-flush"
  std::string words;    // what else tells this command from others
  Selection selection;
  Existing existing = Existing::kRefuse;
  bool ttl_remaining = false;
  bool is_dry_run = false;
  bool again = false;
  bool forgets = false;           // what it deletes is not to be kept
  bool notes_total_keys = false;  // see LoadSpec::total_keys
  // Whether the user agrees; it may block. Null: nobody is to be asked.
  std::function<bool(std::string_view question)> confirm = {};
  bool always_asks = false;  // also if nothing is deleted

  // LoadSpec::title: what one types to repeat it.
  std::string command() const;
  // LoadSpec::name
  std::uint64_t name() const;
};

}  // namespace ringhold::transfer
