// Program: carries out one Request on a World. ringhold-transfer adds the process; the simulator runs it
// without.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "transfer/base/progress.h"
#include "transfer/base/report.h"
#include "transfer/commands/request.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// What a World does not have. All of it outlives the program.
struct Surroundings {
  Progress* progress = nullptr;
  std::function<Result<std::unique_ptr<ObjectStore>>(Tasks& tasks, const std::string& location)> open_store;
  // Whether a process holds the lock on that file; null: none does.
  std::function<bool(const std::string& path)> is_locked;
  // For connections to a Redis.
  std::function<Result<Network*>(bool with_tls)> redis_network;
  // Returns the user's line; nullopt if there is none. It may block. Null: there is no user.
  std::function<std::optional<std::string>(std::string_view question)> ask = {};
  bool has_terminal = false;  // a person is there, and no script that does not expect a question
};

class Program {
 public:
  // `done` is called once, from a later callback, in which the program may be destroyed.
  Program(const World& world, Request request, Surroundings surroundings,
          std::function<void(Result<Report>)> done);
  ~Program();  // like a kill
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // SIGTERM. True if the command follows, and ends in order soon; any other can simply be destroyed.
  bool stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold::transfer
