// The scenarios `outages`, `tenants`, `tracking` and `users`, under the faults of `resize` and `clocks`.
#pragma once

#include <optional>
#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

RunResult run_outages_seed(const RunOptions& options);
// The clients of `outages` on full disks.
RunResult run_disks_seed(const RunOptions& options);
// Short mixed pipelines, while slots are locked and shards are down for many deadlines.
RunResult run_replies_seed(const RunOptions& options);
RunResult run_tenants_seed(const RunOptions& options);
RunResult run_tracking_seed(const RunOptions& options);
RunResult run_users_seed(const RunOptions& options);
// A full shard that CLUSTER BALANCE relieves; it has faults of its own.
RunResult run_balance_seed(const RunOptions& options);

inline Plan make_clients_plan(std::uint64_t seed) {
  SimRng rng(seed, "clients");
  Plan plan = rng.one_in(5) ? make_clocks_plan(seed) : make_resize_plan(seed);
  plan.proxies = 2;
  plan.duration_ms = rng.between(1000, 5000);
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 3000)};
  plan.faults.weather = 0;
  plan.has_distinct_ids = true;
  return plan;
}

// A process that clients connect to.
struct Door {
  Address address;
  const SimProcess* process = nullptr;
};

inline Door pick_door(Site& site) {
  const auto door_of = [](const auto& node) { return Door{node.address, node.process}; };
  return site.rng().one_in(3) ? door_of(site.rng().pick(site.cluster().servers()))
                              : door_of(site.rng().pick(site.cluster().proxies()));
}

// Clients of one process, which ends with this object.
template <typename Client>
class Crowd {
 public:
  Crowd(Site& site, Role role)
      : site_(site), process_(site.add_process("crowd", role)), loop_(process_.add_loop("main")) {}
  ~Crowd() {
    process_.crash(CrashMode::kReset, [this] { all.clear(); });
  }
  Crowd(const Crowd&) = delete;
  Crowd& operator=(const Crowd&) = delete;

  SimProcess& process() { return process_; }
  template <typename Shared>
  void add(const Door& door, Shared& shared) {
    site_.world().run_on(
        loop_, [&] { all.push_back(std::make_unique<Client>(loop_, door, site_.rng().next(), shared)); });
  }

  std::vector<std::unique_ptr<Client>> all;

 private:
  Site& site_;
  SimProcess& process_;
  SimLoop& loop_;
};

// One command with an administrator's certificate.
struct Question {
  Talker::Command command;
  std::optional<ReplyValue> reply = {};
};
class Asker final : public Talker {
 public:
  Asker(SimLoop& loop, const Door& door, std::uint64_t seed, Question& question)
      : Talker(loop, door.address, seed), question_(question) {}

 private:
  void go_on() override {
    ask({question_.command}, [this](const Replies& replies) { question_.reply = replies.front(); });
  }
  Question& question_;
};

inline ReplyValue ask_at(Site& site, const Address& address, Talker::Command command) {
  Question question{std::move(command)};
  Crowd<Asker> asker(site, Role::kAdmin);
  asker.add({address}, question);
  if (!site.world().run_until([&question] { return question.reply.has_value(); }, std::chrono::seconds(10)))
    site.fail(address.text() + " does not answer");
  return question.reply.value_or(ReplyValue());
}

inline void await_users_file(Site& site) {
  // The second proxy has no file, and may have founded the cluster.
  const auto has_users = [&site] {
    return !site.cluster().proxies().front().program->topologies().front()->users.empty();
  };
  if (site.going() && !site.world().run_until(has_users, std::chrono::seconds(5)))
    site.fail("the file is not applied");
  site.settle();
}

}  // namespace ringhold::sim
