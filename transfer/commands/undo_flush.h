// What `ringhold restore --to before-flush` uses of `ringhold undo-flush`. Within a task.
#pragma once

#include <optional>
#include <vector>

#include "transfer/commands/context.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

// The newest flush that the request is about, from the shards. Nullopt unless it is certain which that is, it
// is not before `not_before`, and all of its keys are kept. `moment`: as for OpenSource.
std::optional<OpenedSource> open_newest_flush(const Context& context, const Layout& layout, UnixMs not_before,
                                              UnixMs moment);

// What tells the shards that the request has undone this flush of their archive.
std::vector<ShardMark> marks_of_undone(const Context& context, const Layout& layout, const Flush& flush);

}  // namespace ringhold::transfer
