// ServerEvents records a data server's share of the cluster's events (cluster/events/README.md). These are
// the actions of its clients, and the things that only a shard's leader sees: elections, flushes by scripts,
// backups, restores and imports.
//
// A server that records events has one instance, which runs on the server's loop and outlives the sessions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "cluster/events/event_exchange.h"
#include "cluster/events/event_file.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

struct PeerConnection;

class ServerEvents final : public EventSink {
 public:
  ServerEvents(const World& world, LocalShard& shard);

  // Opens the event file. Must be called after the data directory has been locked and read.
  void open_file(const std::string& data_dir);
  // Saves the remaining events. `done` is called in a later callback.
  void finish(std::function<void()> done);
  // Must be called every limits::kHousekeepingInterval, and before the newest events are sent to a proxy.
  void tick();

  // Records a flush event. If the flush has reached only this shard, the event's text says so.
  void report(ClusterEvent event) override;
  EventCallers& callers() override { return log_.callers(); }
  events::EventLog& log() { return log_; }
  // Called when a command of a backup, restore or import (Routing::kShard) reaches this leader. `client` is
  // CommandMessage::client.
  void on_transfer_command(const Call& call, std::uint64_t client);

  // Returns false if the message is malformed.
  bool on_message(PeerConnection& peer, const EventsMessage& message);
  // Sends the new events to the connected proxies without the usual delay.
  void send_now() { exchange_.send_now(); }
  void send_now(const PeerConnection& peer) { exchange_.send_now(&peer); }
  void remove(const PeerConnection& peer) { exchange_.remove(&peer); }

 private:
  void record_script_flush(const CommandRow& row, Database database, std::uint64_t client);
  void record_backup(std::string_view argument, std::uint64_t client);
  void record_leadership();
  void record_job_events();

  World world_;
  LocalShard& shard_;
  events::EventLog log_{world_};
  // Exchanges events with the connected proxies.
  events::EventExchange exchange_{world_, log_};
  std::unique_ptr<events::EventFile> file_;
  // The last term for which an event has reported this server as the leader.
  std::uint64_t recorded_term_ = 0;
  // The id of the last event that reported from which time a continuous backup can restore.
  std::uint64_t recorded_period_ = 0;
  // The last recorded state of each restore or import, keyed by LoadSpec::run.
  std::map<std::uint64_t, std::string_view> job_states_;
  // The client that has last begun or ended each restore or import, keyed by LoadSpec::run.
  std::map<std::uint64_t, std::uint64_t> job_clients_;
};

}  // namespace ringhold
