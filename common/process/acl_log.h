// AclLog: the latest refusals and failed logins of a process, for ACL LOG. Shared by its loops; thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/process/config_table.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

class AclLog {
 public:
  struct Event {
    std::string_view reason;   // "command", "key", "channel", "database" or "auth"
    std::string_view context;  // "toplevel", "multi" or "lua"
    std::string_view object;
    std::string_view user;
  };
  // How many events there have been since the start. A database counts as a key.
  struct Counts {
    std::uint64_t auth = 0;
    std::uint64_t command = 0;
    std::uint64_t key = 0;
    std::uint64_t channel = 0;
  };

  // `client`: its line of CLIENT LIST.
  void record(const Event& event, std::string client, UnixMs now);
  void write(ReplyWriter& reply, std::size_t count, UnixMs now) const;
  void reset();
  Counts counts() const;
  // acllog-max-len. The log outlives it.
  ConfigParameter length_parameter();

 private:
  struct Entry {
    std::string reason;
    std::string context;
    std::string object;
    std::string user;
    std::string client;
    std::int64_t id = 0;
    std::int64_t count = 1;
    UnixMs created_at = 0;
    UnixMs updated_at = 0;
  };

  mutable std::mutex mutex_;
  std::deque<Entry> entries_;  // the newest first
  std::size_t length_max_ = 128;
  std::int64_t next_id_ = 0;
  Counts counts_;
};

}  // namespace ringhold
