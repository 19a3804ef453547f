// Runs commands against the store, and decides which of them this server may run.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/admin/cluster_commands.h"
#include "common/base/large_bytes.h"
#include "common/base/result.h"
#include "common/command/command_table.h"
#include "common/command/lookup_error.h"
#include "common/resp/reply_source.h"
#include "common/resp/reply_writer.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/node.h"

namespace ringhold {

class Executor {
 public:
  explicit Executor(Node& node) : node_(node) {}

  // SCAN as the proxy needs it to merge: [next cursor, [key, position, ...]], where a key's position is the
  // cursor that a scan would find it at. See cluster/upstream/merge.h.
  void run_scan_with_positions(const Call& call, ReplyWriter& reply);
  // RANDOMKEY likewise: [key or null, number of keys].
  void run_randomkey_with_size(const Call& call, ReplyWriter& reply);

 private:
  Node& node_;
};

}  // namespace ringhold
