// ShardObserver receives the events of a LocalShard. Observers are called in the order in which the server
// has registered them.
#pragma once

#include <string>
#include <vector>

#include "dataserver/commands/sent_message.h"

namespace ringhold {

struct Call;

class ShardObserver {
 public:
  virtual ~ShardObserver() = default;
  // Called when the replica's role or term may have changed. on_leader_changed() is called next.
  virtual void on_election() {}
  // Called when an election or a topology may have changed LocalShard::leads() or leadership().
  virtual void on_leader_changed() {}
  // Called when LocalShard::members() may have changed.
  virtual void on_members_changed() {}
  virtual void on_topology_changed() {}
  // Called when the served slots may have changed. This function and on_moves_changed() may be called while a
  // log entry is being applied.
  virtual void on_ownership_changed() {}
  // Called when the state of a slot migration may have changed.
  virtual void on_moves_changed() {}
  // Called when slots that transactions across shards had locked may be open again.
  virtual void on_unlocked() {}
  // Called with the messages that transactions or scripts of this server's clients have published.
  virtual void on_messages(const std::vector<SentMessage>& /*messages*/) {}
  // Called when one reason for commands to wait may have ended. Other reasons may remain.
  virtual void on_capacity() {}
  // Called when the log accepts writes again after it has held them back.
  virtual void on_log_capacity() {}
  // Called when commands may have started or stopped getting the errors BUSY or OOM.
  virtual void on_load_changed() {}
  // Called when the replica has stopped with an error. The process should then exit.
  virtual void on_fault(const std::string& /*why*/) {}
};

// A CommandObserver is called right after each command, so that blocked clients receive the elements that the
// command has added before any other client can take them.
class CommandObserver {
 public:
  virtual ~CommandObserver() = default;
  // Returns true if the command may remove an uncommitted stream entry for which clients are blocked. The
  // caller must then call wake_readers() first, so that these clients read the entry before the command
  // removes it.
  virtual bool may_hide_entries(const Call& call) const = 0;
  // Submits the reads of the clients that are blocked on streams with new entries.
  virtual void wake_readers() = 0;
  // Called when a command has been submitted to the log, unless it will be executed before its commit.
  virtual void on_submitted(const Call& call) = 0;
  // Called when a cache has executed a command, or when a leader has executed a command before its commit.
  virtual void on_executed() = 0;
};

struct ShardObservers {
  template <typename... Values>
  void notify(void (ShardObserver::*event)(const Values&...), const Values&... values) const {
    for (ShardObserver* observer : all) (observer->*event)(values...);
  }

  std::vector<ShardObserver*> all;
  CommandObserver* commands = nullptr;  // Null while no client is blocked.
};

}  // namespace ringhold
