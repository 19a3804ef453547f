// AbandonedWaits: commands that wait for an element (BLPOP and similar) whose clients are gone. They are
// ended, and an element that was already on its way to such a client is put back.
//
// A part of a worker or data server, on its router's loop.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/upstream/sender.h"
#include "common/reactor/scheduler.h"

namespace ringhold {

struct ReplyValue;

class AbandonedWaits {
 public:
  // `scheduler` outlives it.
  explicit AbandonedWaits(Scheduler& scheduler) : scheduler_(scheduler) {}
  ~AbandonedWaits();

  // Ends what waits in the sender of a client that is gone, and destroys the sender, now or later.
  // `database`: the one that the client had selected.
  void take(std::unique_ptr<Sender> sender, Database database);
  // Upstream::put_back, through a new `sender`. `done` follows the first attempt, even if that is retried.
  bool put_back(std::unique_ptr<Sender> sender, Database database, std::span<const std::string_view> command,
                std::string_view reply, const std::function<void()>& done);

 private:
  class Abandoned;
  void destroy(const Abandoned& abandoned);

  Scheduler& scheduler_;
  std::size_t retried_bytes_ = 0;  // see PutBack
  std::unordered_map<const Abandoned*, std::shared_ptr<Abandoned>> abandoned_;
};

// The command that puts back what this one has taken, at the same end of the list; empty if it has taken
// nothing, or has moved it to another key.
std::vector<std::string> command_to_put_back(std::span<const std::string_view> args, const ReplyValue& reply);

}  // namespace ringhold
