// ScriptJob: a command that runs scripts, with its arguments and reply. It may outlive the session that sent
// it.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/resp/reply_writer.h"
#include "dataserver/dispatch/executor.h"

namespace ringhold {

class ScriptJob {
 public:
  // Executes `call`, which does not need the log, in slices, so that others do not have to wait for long.
  // Calls `done` with the reply, during this call or later. Precondition: the server is not busy (LongWork).
  static void run(Node& node, const Call& call, RespVersion resp, MonoTime now,
                  const std::function<void(std::string_view reply)>& done);

 private:
  ByteBuffer bytes_;  // of the arguments
  std::vector<std::string_view> args_;
  std::vector<std::uint32_t> keys_;
  ByteBuffer reply_;
};

}  // namespace ringhold
