// Which of the kept flushes a request is about, how they are listed, and which one it means. Within a task.
#pragma once

#include <string>
#include <vector>

#include "transfer/commands/context.h"
#include "transfer/flushes/kept_flushes.h"

namespace ringhold::transfer {

// A flush, with what the request wants of it.
struct Candidate {
  const KeptFlush* flush = nullptr;
  std::size_t number = 0;  // among all that have deleted something, so that options do not change it
  TenantTable tenants;     // that its databases have belonged to
  Selection selection;     // without the tenants of the target
  DatabaseSet databases;
  std::string obstacle;  // that --partial cannot overcome

  FlushCause cause() const { return flush->first().cause; }
  std::uint64_t keys() const { return flush->keys(databases); }
  std::uint64_t libraries() const { return selection.is_partial() ? 0 : flush->libraries(); }
  UnixMs kept_until() const { return obstacle.empty() ? flush->kept_until(databases) : 0; }
  std::string missing() const { return obstacle.empty() ? flush->what_is_missing(databases) : obstacle; }
  bool is_undone() const {
    return flush->undone().any() && !without(flush->filled() & databases, flush->undone()).any();
  }
  // "5 keys of database 0, by `ringhold import dump.rdb --replace`"
  std::string content_text() const;
};

// Ascending by time; also those that have deleted nothing, or are forgotten. They refer to `found`.
std::vector<Candidate> candidates_of(const KeptFlushes& found, const Selection& selection,
                                     const Layout& layout);

Report list_flushes(const std::vector<Candidate>& candidates);

// The load that undoes the flush.
LoadRequest load_to_undo(const Request& request, const Candidate& one);

struct FlushChoice {
  Candidate candidate;
  bool is_confirmed = true;  // otherwise the user is to be asked about the plan
};
// Picks the flush that the request names, or else asks the user. `knows_all` says that every replica has
// reported its flushes. Precondition: `candidates` is not empty.
Result<FlushChoice> choose_flush(const Context& context, std::vector<Candidate> candidates, bool knows_all);

}  // namespace ringhold::transfer
