// SettingsPublisher carries out changes of the cluster's settings, one after the other.
//
//   all processes can read settings? ─▶ the authority stores them ─▶ the shards have stored that topology
//   (asked only before the first one)   (compare-and-set)            (so a failover or restart keeps them)
//
// There is one object per process, on the proxy's control loop or on the data server's event loop.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "cluster/upstream/leader_client.h"
#include "common/reactor/wait_report.h"

namespace ringhold {

// How long a change of settings may take. This is longer than an election.
inline constexpr std::chrono::seconds kSettingsTimeout{5};
// The number of changes that may wait in one process. Further ones get TRYAGAIN.
inline constexpr std::size_t kSettingsChangesMax = 1024;
inline constexpr const char* kTooManySettingsChanges = "TRYAGAIN too many changes of settings wait";

struct SettingsOutcome {
  std::string error = {};  // A complete error text for the client. It is empty if the values are in force.
  // True if nothing was changed, because a process of an earlier release runs.
  bool needs_upgrade = false;
};

class SettingsPublisher {
 public:
  SettingsPublisher(const World& world, TopologyHolder& topology);

  struct Request {
    SettingValues values;
    // The data server whose shard gets the memory settings. At a proxy it is nullopt, and all shards get them.
    std::optional<Address> server = {};
    bool keeps_set_values = false;  // See SettingsChange.
  };
  // `done` is called in a later callback.
  using Done = std::function<void(const SettingsOutcome&)>;
  void publish(Request request, Done done);
  void report_waits(WaitReport& waits) const;

 private:
  enum class Step : std::uint8_t { kProbe, kStore, kConfirm };
  struct Change {
    Request request;
    Done done;
    MonoTime deadline{};
    bool is_supported = false;  // True if the probe has found no process of an earlier release.
    bool was_sent = false;      // True if the authority may have got the change.
    bool is_stored = false;
  };

  void proceed();
  bool has_outdated_clients() const;
  void begin(Change& change);
  // Returns nullopt if the request is about the shard of a server that the topology does not list.
  std::optional<SettingsChange> change_for(const Request& request) const;
  void ask(const Shard& shard, EditAsk ask, const std::string& payload);
  void on_answer(const Id128& shard, const EditResultMessage& result);
  void give_up();
  void finish(const SettingsOutcome& outcome);

  World world_;
  TopologyHolder& topology_;
  std::deque<Change> changes_;  // The first is in progress.
  Step step_ = Step::kProbe;
  std::map<Id128, std::unique_ptr<LeaderClient>> clients_;  // They are closed after an idle time.
  std::set<Id128> awaited_;                                 // The shards that have not answered this step.
  // Runs proceed(), every limits::kRetryPause while a change is in progress.
  std::unique_ptr<Timer> timer_;
  Guard guard_;
};

}  // namespace ringhold
