// ProxySession: one client connection of the proxy. Commands on keys go to their shards through its
// ClusterClient. Commands about the proxy or the cluster go to its ProxyAdminCommands.
#pragma once

#include "cluster/upstream/cluster_client.h"
#include "cluster/upstream/router.h"
#include "common/session/resp_session.h"
#include "proxy/admin_commands.h"

namespace ringhold {

class ProxySession final : public RespSession {
 public:
  ProxySession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
               const SessionEnvironment& environment, Worker& worker);

  void on_topology_changed() { cluster_.on_topology_changed(); }

 private:
  void execute(const CommandRow& row, Args args) override;
  // INFO waits for the client's earlier commands, because it must reflect their writes.
  bool must_wait(const CommandRow& row) override {
    return row.id == CommandId::kInfo ? !cluster_.idle() : cluster_.must_wait(row);
  }
  std::string_view why_not_queued(const CommandRow& row, Args args) override;
  bool is_sharded(Database database) const override;
  bool awaits_script() const override;
  bool is_read_only_script(const CommandRow& row, std::string_view name) override {
    return cluster_.is_read_only_script(row, name);
  }
  Upstream& upstream() override { return cluster_; }
  bool overloaded() const override { return cluster_.overloaded(); }
  bool has_unsent() const override { return cluster_.has_unsent(); }
  std::size_t bytes_in_flight() const override { return cluster_.bytes_in_flight(); }
  void prepare(std::span<const Args> requests) override { cluster_.look_ahead(requests); }
  void on_gone() override { cluster_.close(); }
  void on_rights_lost() override { cluster_.on_rights_lost(); }
  Refusals refusals() const;
  void execute_about_proxy(const CommandRow& row, Args args);

  Worker& worker_;
  ClusterClient cluster_;
  std::unique_ptr<ProxyAdminCommands> admin_;  // Created on first use.
};

}  // namespace ringhold
