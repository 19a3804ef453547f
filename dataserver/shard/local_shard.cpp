#include "dataserver/shard/local_shard.h"

namespace ringhold {

LocalShard::LocalShard(const World& world, const DataServerOptions& options)
    : world_(world),
      options_(options),
      store_(StoreOptions{.seed = world.rng.next(),
                          .value_bytes_max = options.value_bytes_max,
                          .memory_limits = &options.memory_limits}),
      state_(store_, options.is_durable() ? kFirstLevel : kOwnLevel),
      clock_(world.clock, work_, options.is_durable()),
      scripts_({.is_full = [this] { return !memory_.make_room({}, store_.database()); },
                .on_slice_end = [this] { work_.pause(); },
                .now = [this] { return clock_.fresh(); },
                .is_slice_over = [this] { return work_.is_slice_over(); },
                .memory_bytes_max = options.script_memory,
                .time_limit = &work_.time_limit(),
                .random_seed = store_.options().seed}) {
  state_.set_microseconds(&microseconds_);
  work_.time_limit().set_limit(options.tenant_script_time);
  work_.on_idle = [this] {
    observers_.notify(&ShardObserver::on_capacity);
    observers_.notify(&ShardObserver::on_load_changed);
  };
}

void LocalShard::hold_writes(bool holds) {
  if (!std::exchange(holds_writes_, holds) || holds) return;
  world_.scheduler.defer(guard_.wrap([this] { observers_.notify(&ShardObserver::on_log_capacity); }));
}

void LocalShard::adopt_topology(const TopologyPtr& /*before*/) {
  const bool has_new_role = placement_.on_topology_changed(identity());
  const TenantTable& tenants = placement_.ownership().tenants();
  work_.is_busy() ? scripts_.end_if_dropped(tenants) : scripts_.keep_only(tenants);
  observers_.notify(&ShardObserver::on_topology_changed);
  // Defer the event, because it resumes sessions, which may include the session that delivered the topology.
  if (has_new_role)
    world_.scheduler.defer(guard_.wrap([this] { observers_.notify(&ShardObserver::on_leader_changed); }));
}

}  // namespace ringhold
