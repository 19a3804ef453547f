// Audience listens to the notices of one Pipeliner, which writes a number to a key and then publishes both.
//
// After a notice, its number or a later one must be readable, if that write was acknowledged. No notice is
// heard twice, and those of one connection are heard in the order sent. A reply may come after its message,
// so a suspicion counts once the sender has its reply.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "tests/sim/traffic/traffic_client.h"

namespace ringhold::sim {

class Audience {
 public:
  Audience(Stage& stage, std::string channel, Database database);
  ~Audience();
  Audience(const Audience&) = delete;
  Audience& operator=(const Audience&) = delete;

  void on_written(std::uint64_t number) { unreadable_.confirm(number, stage_.referee); }
  // PUBLISH has counted a listener.
  void on_published(std::uint64_t number) { overtaken_.confirm(number, stage_.referee); }

 private:
  class Listener;
  class Reader;
  class Suspicions {
   public:
    void suspect(std::uint64_t number, std::string complaint, const Referee& referee);
    void confirm(std::uint64_t number, const Referee& referee);

   private:
    std::map<std::uint64_t, std::string> complaints_;
    std::set<std::uint64_t> confirmed_;
  };

  void hear(const std::string& message);

  Stage& stage_;
  std::string channel_;
  Suspicions unreadable_;
  Suspicions overtaken_;
  std::map<std::string, std::set<std::uint64_t>> heard_;  // by key: each connection of the sender has its own
  std::unique_ptr<Reader> reader_;
  std::unique_ptr<Listener> listener_;
};

}  // namespace ringhold::sim
