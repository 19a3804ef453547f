// LoadRequest: the command-line options of a restore, import or undo-flush, except for its source.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "transfer/load/selection.h"

namespace ringhold::transfer {

// What to do with databases that already have keys, as chosen by --replace or --merge.
enum class Existing : std::uint8_t { kRefuse, kReplace, kKeep, kOverwrite };

inline bool is_merge(Existing existing) {
  return existing == Existing::kKeep || existing == Existing::kOverwrite;
}

struct LoadRequest {
  std::string title;    // The command and its source, such as "restore /backups".
  std::string options;  // Options that have no field below, such as " --to before-flush".
  std::string words;    // Further text that distinguishes this command from others. It only affects name().
  Selection selection;
  Existing existing = Existing::kRefuse;
  // True for --ttl remaining, which gives each key the time to live that it had at the source's point in
  // time.
  bool ttl_remaining = false;
  bool is_dry_run = false;
  // True for --again, which repeats a command that has already completed.
  bool again = false;
  bool forgets = false;  // If true, the shards do not keep the deleted data for undo-flush.
  // If true, the job records the source's number of keys. See LoadSpec::total_keys.
  bool records_total_keys = false;
  // Asks the user a question, and returns true if the user agrees. It may block. If it is null, the load
  // proceeds without asking.
  std::function<bool(std::string_view question)> confirm = {};
  bool always_asks = false;  // If true, the user is asked even if nothing is deleted.

  // Returns the command line that repeats this load. It is used as LoadSpec::title.
  std::string command() const;
  // Returns true if the job with this LoadSpec::title has the same subcommand and source, and further options.
  bool has_source_of(std::string_view job_title) const;
  // Returns the job's name (LoadSpec::name), which is equal for equal command lines.
  std::uint64_t name() const;
};

}  // namespace ringhold::transfer
