// RedisMaster: a model of a Redis 7.0 as its replicas see it: PSYNC with a backlog and two replication ids,
// an RDB file of known length or with an EOF mark, and the stream of commands. It lives on a loop of its own.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/network.h"
#include "tests/sim/transfer/site.h"

namespace ringhold::sim {

class RedisMaster final : private AcceptHandler {
 public:
  struct Options {
    std::size_t backlog_bytes = 0;
    std::string library;  // of functions
  };

  RedisMaster(Site& site, Options options);
  ~RedisMaster() override;
  RedisMaster(const RedisMaster&) = delete;
  RedisMaster& operator=(const RedisMaster&) = delete;

  SimProcess& process() { return process_; }
  std::string url() const { return "redis://" + listener_->address().text(); }
  KeyContents contents() const { return lasting(store_.contents(site_.now()), site_.now()); }
  bool has_replica_online() const;

  // Several commands are a transaction.
  void write(Database database, const std::vector<Words>& commands);
  // Sends a DEL for each key that is due. Nothing else removes those.
  void expire();
  // A command without an effect on keys: PING, REPLCONF GETACK, PUBLISH.
  void chatter(const Words& command);
  void drop_connections();
  // Another master has this address from now on. One that `continues` was a replica of this one, and in step.
  void fail_over(bool continues);

 private:
  class Connection;

  void on_accept(std::unique_ptr<Stream> stream) override;
  void propagate(const Words& command);
  void send_stream();
  std::string info() const;
  std::string dump() const;
  std::string draw_id();

  Site& site_;
  Options options_;
  SimRng rng_;
  SimProcess& process_;
  SimLoop& loop_;
  PlainStore store_;
  std::unique_ptr<Listener> listener_;
  std::list<Connection> connections_;
  std::string id_;
  std::string former_id_;
  std::size_t former_id_until_ = 0;
  std::string stream_;                // all that was ever propagated; its size is the offset
  std::optional<Database> selected_;  // in the stream
};

}  // namespace ringhold::sim
