#include "proxy/balancer.h"

#include <fmt/format.h>

#include <utility>

#include "cluster/admin/plan_json.h"

namespace ringhold {

Balancer::Balancer(Scheduler& scheduler, const control::Reconciler& reconciler,
                   const TopologyHolder& topology)
    : scheduler_(scheduler), reconciler_(reconciler), topology_(topology) {}

void Balancer::start(const std::string& text, std::vector<ShardStatus> shards, FileEdits::Done done) {
  if (search_) return done(Error{fmt::format("{} another balance is being computed", kTryAgain)});
  topology_at_start_ = topology_.current();
  Result<ServersFile> file = file_to_balance(text);
  if (!file) return done(file.error());
  if (const Result<void> good = check_balanceable(*topology_at_start_, shards); !good)
    return done(good.error());
  shard_reports_ = std::move(shards);
  done_ = std::move(done);
  search_.emplace(std::move(*file), [this](const ServersFile& candidate) { return forecast(candidate); });
  step();
}

Result<ServersFile> Balancer::file_to_balance(const std::string& text) const {
  if (text.empty()) {
    // Refuse while an edit of servers.json is pending, because applying the balanced file would overwrite
    // that edit.
    if (reconciler_.pending())
      return Error{
          "servers.json has an edit that is not applied: finish it, or take it back; see `ringhold status`"};
    ServersFile running = reconciler_.running_file();
    if (!reconciler_.file_to_edit().revision) running.revision.reset();
    return running;
  }
  Result<ServersFile> file = parse_servers_file(text);
  if (file) file = resolve_short_form(*topology_at_start_, *file);
  if (!file) return file;
  if (std::string why = why_revision_refused(*topology_at_start_, *file); !why.empty())
    return Error{std::move(why)};
  // A file that equals the running configuration is up to date, whatever its epoch says.
  if (file->epoch && describe_difference(topology_at_start_->specs(), file->servers).empty())
    file->epoch = topology_at_start_->version.epoch.value;
  return file;
}

Result<MemoryForecast> Balancer::forecast(const ServersFile& file) const {
  if (topology_.version() != topology_at_start_->version)
    return Error{fmt::format("{} the topology has changed meanwhile", kTryAgain)};
  const Result<Topology> next = reconciler_.preview(file);
  if (!next) return next.error();
  return forecast_memory(*topology_at_start_, shard_reports_, *next);
}

void Balancer::step() {
  const Result<void> stepped = search_->step();
  if (stepped && !search_->is_done()) return scheduler_.post(guard_.wrap([this] { step(); }));
  const Result<std::string> outcome =
      stepped ? Result<std::string>(balance_json(search_->best(), *topology_at_start_)) : stepped.error();
  search_.reset();
  shard_reports_.clear();
  std::exchange(done_, nullptr)(outcome);
}

}  // namespace ringhold
