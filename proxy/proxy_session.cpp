#include "proxy/proxy_session.h"

#include "common/process/standalone.h"
#include "proxy/worker.h"

namespace ringhold {

ProxySession::ProxySession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                           const SessionEnvironment& environment, Worker& worker)
    : RespSession(id, local, std::move(stream), environment),
      worker_(worker),
      cluster_(worker.world().scheduler, worker.router(), client(), replies(), &worker.host().scripts()) {}

// Without a topology, the shard that gets the transaction decides whether it can execute it.
bool ProxySession::is_sharded(Database database) const {
  const Router& router = worker_.router();
  return !database.is_whole() && router.topology() != nullptr && !router.route_state().has_one_owner;
}

// All keys of an unsharded database are on one shard. While that shard refuses commands, the proxy gives the
// same errors as the shard would.
Refusals ProxySession::refusals() const {
  if (is_sharded(client().database)) return {};
  Refusals refused = worker_.router().refusals(client().database);
  // With tenants, the command must reach the shard, because the shard ends a tenant's long script only when
  // it sees that another tenant is waiting.
  refused.keys = refused.keys && worker_.users().users().tenants.all().empty();
  return refused;
}

bool ProxySession::awaits_script() const {
  return refusals().keys;
}

std::string_view ProxySession::why_not_queued(const CommandRow& row, Args /*args*/) {
  const Refusals refused = refusals();
  if (refused.keys && (row.is_for_shards() || row.id == CommandId::kPing)) return kBusy;
  return refused.data && row.has(kDenyOom) && !worker_.has_just_raised_memory() ? kOutOfMemory
                                                                                : std::string_view();
}

void ProxySession::execute(const CommandRow& row, Args args) {
  if (!row.is_for_shards()) return execute_about_proxy(row, args);
  cluster_.submit(row, args, client().stamp, replies().defer());
}

void ProxySession::execute_about_proxy(const CommandRow& row, Args args) {
  if (row.id == CommandId::kPing) return replies().error(kBusy);
  if (waits_for_copies(row)) return cluster_.wait(row, args);
  if (is_refused_as_standalone(client(), row)) return replies().error(kClusterDisabled);
  if (row.id == CommandId::kDebugSleep) return sleep(args);
  if (row.id == CommandId::kShutdown) {
    if (worker_.options().shut_down) return shut_down(args, worker_.options().shut_down);
    return shut_down(args, [&host = worker_.host()](const ShutdownOptions& options,
                                                    const ShutdownDone& done) {
      if (options.abort) return done(Error{kNoShutdownToAbort});
      if (options.save && !options.force)
        return done(shutdown_refused("a proxy has no keys to save: send SHUTDOWN SAVE to the data servers"));
      done({});
      host.post_shutdown_request();
    });
  }
  if (changes_users(row))
    return worker_.host().post_users_change(worker_, UsersCommand::of(row, args, client(), worker_.users()),
                                            reply_later());
  if (admin_ == nullptr)
    admin_ = std::make_unique<ProxyAdminCommands>(worker_, mutable_client(), replies(), cluster_);
  admin_->execute(row, args);
}

}  // namespace ringhold
