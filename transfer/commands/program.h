// Program: executes one command of ringhold-transfer on an event loop. The real program wraps it in a
// process, and the simulator runs it directly.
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

// The dependencies of a Program that World, the interface to the clock, disk and network, does not provide.
// They must outlive the Program.
struct Surroundings {
  Progress* progress = nullptr;
  std::function<Result<std::unique_ptr<ObjectStore>>(Tasks& tasks, const std::string& location)> open_store;
  // Returns true if a process holds the lock on this file. If the function is null, no file counts as locked.
  std::function<bool(const std::string& path)> is_locked;
  // Returns the network for connections to a Redis.
  std::function<Result<Network*>(bool with_tls)> redis_network;
  // Asks the user, and returns the answer, or nullopt if there is no answer. It may block. Null if there is
  // no user.
  std::function<std::optional<std::string>(std::string_view question)> ask = {};
  // True if a person is at the terminal, as opposed to a script that expects no questions.
  bool has_terminal = false;
};

class Program {
 public:
  // `done` is called once, from a later callback of the loop. It may destroy the Program.
  Program(const World& world, Request request, Surroundings surroundings,
          std::function<void(Result<Report>)> done);
  ~Program();  // Cancels the command, with the same effect as killing the process.
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Handles SIGTERM. Returns true if the command has --follow, in which case it soon ends cleanly. Any other
  // command can simply be destroyed.
  bool stop();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ringhold::transfer
