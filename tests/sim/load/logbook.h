// Logbook: clients who write numbered entries to streams, by a proxy, and others who read them: readers, who
// get every entry (XREAD), and the clerks of a group, who share them (XREADGROUP), acknowledge them and take
// over what others have left lying.
//
// Every entry that was acknowledged comes to every reader, in order and once; it is new to one clerk only,
// and none is lost: he gets it, or it is still with him. Who begins at the end ($) misses nothing from then
// on.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/address.h"
#include "common/resp/reply_parser.h"
#include "common/types/stream_id.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

// The ID of an entry, as a reply has it.
StreamId id_in(const ReplyValue& value);

struct LogbookOptions {
  Address front;
  // What is acknowledged stays: else only the order is checked.
  bool is_durable = true;
  std::function<void(const std::string&)> complain;
};

class Logbook {
 public:
  Logbook(SimLoop& loop, LogbookOptions options);
  ~Logbook();
  Logbook(const Logbook&) = delete;
  Logbook& operator=(const Logbook&) = delete;

  void start();
  // No new entries; the others go on.
  void end_entries();
  // After the last fault, and some time without new entries.
  void check();
  void stop();

 private:
  class Writer;
  class Reader;
  class Clerk;
  class LateReader;
  struct Entry {
    StreamId id;
    MonoTime written_at{};
    int new_to = 0;  // clerks
    bool is_seen = false;
  };

  SimLoop& loop_;
  LogbookOptions options_;
  SimRng rng_;
  std::map<StreamId, Entry> entries_;       // acknowledged, or seen by a clerk
  MonoTime served_at_{};                    // when the latest acknowledged entry was sent
  std::map<StreamId, MonoTime> bulletins_;  // served_at_ when each was sent
  std::vector<std::unique_ptr<Writer>> writers_;
  std::vector<std::unique_ptr<Reader>> readers_;
  std::vector<std::unique_ptr<Clerk>> clerks_;
  std::unique_ptr<LateReader> late_reader_;
};

}  // namespace ringhold::sim
