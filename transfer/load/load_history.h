// The completed restores and imports that must not be repeated by mistake. A shard forgets an ended job when
// another one begins in its databases, so each job carries on the entries of those that it displaces. They
// follow the loader's own data in LoadSpec::note. dataserver/load/README.md describes the encoding.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "transfer/load/load_request.h"
#include "transfer/load/target.h"

namespace ringhold::transfer {

// The identities of a command. They do not depend on how a path or a URL is spelled.
struct LoadIdentity {
  static LoadIdentity of(Cluster& cluster, const LoadRequest& request);

  std::uint64_t source = 0;   // Of the source alone.
  std::uint64_t command = 0;  // Of the source and the options.
};

// Appends the history to the note of a job that is about to begin in `target`. Once the job is done, it is
// itself remembered under `identity`, unless that is 0.
void append_history(LoadSpec& spec, std::uint64_t identity, const Target& target);

// Returns the loader's own data in a job's note.
std::string_view without_history(std::string_view note);

// Returns when a load with one of these identities was last completed in any of `databases`, or nullopt.
std::optional<UnixMs> last_completion(const Target& target, const LoadIdentity& identity,
                                      DatabaseSet databases);

}  // namespace ringhold::transfer
