// Finds the flushes that the replicas can still undo and that match an undo-flush request, lists them, and
// chooses the flush to undo. These functions must be called from a task.
#pragma once

#include <string>
#include <vector>

#include "transfer/commands/context.h"
#include "transfer/flushes/kept_flushes.h"

namespace ringhold::transfer {

// A flush whose deleted keys the replicas have kept, together with the part of it that the request selects.
struct Candidate {
  const KeptFlush* flush = nullptr;
  // The flush's number in the list. It counts all flushes that deleted something, so it does not depend on
  // the options.
  std::size_t number = 0;
  TenantTable tenants;  // The tenants that owned the flushed databases.
  Selection selection;  // The request's selection. The target's tenants have not been added to it yet.
  DatabaseSet databases;
  std::string obstacle;  // If not empty, the reason why the flush cannot be undone even with --partial.

  FlushCause cause() const { return flush->first().cause; }
  std::uint64_t keys() const { return flush->keys(databases); }
  std::uint64_t libraries() const { return selection.is_partial() ? 0 : flush->libraries(); }
  UnixMs kept_until() const { return obstacle.empty() ? flush->kept_until(databases) : 0; }
  // Returns why some of the deleted keys cannot be brought back, or an empty string if all can.
  std::string missing() const { return obstacle.empty() ? flush->describe_missing(databases) : obstacle; }
  bool is_undone() const {
    return flush->undone().any() && !without(flush->filled() & databases, flush->undone()).any();
  }
  // Describes the deleted data, such as "5 keys of database 0, by `ringhold import dump.rdb --replace`".
  std::string content_text() const;
};

// Returns the matching flushes in ascending order of time, including flushes that deleted nothing or were
// forgotten. The results point into `found`.
std::vector<Candidate> candidates_of(const KeptFlushes& found, const Selection& selection,
                                     const Layout& layout);

Report list_flushes(const std::vector<Candidate>& candidates);

// Returns the request that loads the flush's deleted keys back into the cluster.
LoadRequest load_to_undo(const Request& request, const Candidate& one);

struct FlushChoice {
  Candidate candidate;
  bool is_confirmed = true;  // If false, the user must still confirm the plan.
};
// Returns the flush that the request names, or else asks the user. `knows_all` is true if every replica has
// reported its flushes. Precondition: `candidates` is not empty.
Result<FlushChoice> choose_flush(const Context& context, std::vector<Candidate> candidates, bool knows_all);

}  // namespace ringhold::transfer
