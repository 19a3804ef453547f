// A proxy and data servers as the rules of cluster/control see them: no network, a clock that stands still.
// Scripts say what happens; what is decided comes out as lines.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/control/decision.h"
#include "cluster/control/reconciler.h"

namespace ringhold::golden {

// 1, 2, 3, …: ids in scripts are told apart by where they appear.
class CountingRng final : public Rng {
 public:
  std::uint64_t next() override { return ++last_; }

 private:
  std::uint64_t last_ = 0;
};

class ControlWorld {
 public:
  struct Server {
    bool keeps_log = false;
    bool is_up = true;
    Id128 replica;
    Id128 shard;
    std::uint64_t term = 0;
    bool leads = false;
    std::uint64_t keys = 0;
    bool has_decided = false;
    TopologyPtr topology;
    TopologyPtr remembered;
  };

  Server& add(const Address& address, bool keeps_log);
  Server* find(const Address& address);

  // The proxy: each returns what it has led to.
  void take(const control::Event& event);
  // The proxy hears what that server is now.
  void hear(const Address& address);
  void wait(MonoTime::duration time);
  // Whoever was asked for an edit decides. False: nobody was.
  bool decide(bool answers);
  // Somebody else's edit, which the proxy hears of later. False: it makes no sense.
  bool make_elsewhere(const std::vector<ShardSpec>& specs);
  void restart_proxy(bool has_stored_basis);
  void update_file();
  void show_file_to_edit();

  std::vector<std::string> take_lines() { return std::exchange(lines_, {}); }
  const TopologyPtr& topology() const { return topology_; }

 private:
  void say(std::string line) { lines_.push_back(std::move(line)); }
  control::ServerFacts facts_of(const Address& address, const Server& server) const;
  void show(const control::Output& output);
  EditResultMessage decide_as(const Address& address, Server& server, const control::EditRequest& request,
                              bool answers);
  void tell_moves(const Topology& topology);
  // Everybody who is up goes by it, and becomes what it says.
  void spread(const Topology& topology);

  CountingRng rng_;
  MonoTime now_{std::chrono::hours(1)};
  std::map<Address, Server> servers_;
  std::uint64_t replicas_ = 0;
  std::optional<control::Reconciler> proxy_{std::in_place, rng_};
  TopologyPtr topology_;  // the proxy's
  std::optional<control::Pending> pending_;
  std::string behind_;
  std::optional<MonoTime> ticks_at_;
  std::optional<control::EditRequest> request_;
  std::vector<std::string> lines_;
};

// "a=a:1,a:2/2": name, replicas, weight.
std::string text_of(const std::vector<ShardSpec>& specs);

}  // namespace ringhold::golden
