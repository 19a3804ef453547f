// AclLog: the most recent refused commands and failed logins of a process, for ACL LOG. It is thread-safe,
// and all event loops share it.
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
    std::string_view reason;   // "command", "key", "channel", "database" or "auth".
    std::string_view context;  // "toplevel", "multi" or "lua".
    std::string_view object;
    std::string_view user;
  };
  // The numbers of events since the process started. A refused database counts as a refused key.
  struct Counts {
    std::uint64_t auth = 0;
    std::uint64_t command = 0;
    std::uint64_t key = 0;
    std::uint64_t channel = 0;
  };

  // `client` is the client's line in CLIENT LIST.
  void record(const Event& event, std::string client, UnixMs now);
  void write(ReplyWriter& reply, std::size_t count, UnixMs now) const;
  void reset();
  Counts counts() const;
  // Returns the CONFIG parameter acllog-max-len. This object must outlive the parameter.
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
  std::deque<Entry> entries_;  // Newest first.
  std::size_t length_max_ = 128;
  std::int64_t next_id_ = 0;
  Counts counts_;
};

}  // namespace ringhold
