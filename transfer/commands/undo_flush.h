// The parts of `ringhold undo-flush` that `ringhold restore --to before-flush` also uses. They must be called
// from a task.
#pragma once

#include <optional>
#include <vector>

#include "transfer/commands/context.h"
#include "transfer/load/load_source.h"

namespace ringhold::transfer {

// Opens the newest matching flush that the shards keep. Returns nullopt if it is uncertain which flush is the
// newest, if that flush is older than `not_before`, or if some of its keys are no longer kept. For `moment`,
// see OpenSource.
std::optional<OpenedSource> open_newest_flush(const Context& context, const Layout& layout, UnixMs not_before,
                                              UnixMs moment);

// Returns the records that tell the shards that a restore from their archive has undone `flush`.
std::vector<ShardMark> marks_of_undone(const Context& context, const Layout& layout, const Flush& flush);

}  // namespace ringhold::transfer
