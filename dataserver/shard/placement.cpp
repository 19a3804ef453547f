#include "dataserver/shard/placement.h"

#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"

namespace ringhold {

Placement::Placement(const DataServerOptions& options, const SlotMoves& moves,
                     const ShardObservers& observers)
    : options_(options),
      moves_(moves),
      observers_(observers),
      is_confirmed_(!options.is_durable()),
      ownership_(!options.name.empty()) {}

void Placement::close_slots(const SlotSet& slots) {
  if (std::exchange(closed_slots_, slots) == slots) return;
  has_closed_slots_ = slots.any();
  update_ownership();
}

void Placement::confirm() {
  if (!std::exchange(is_confirmed_, true)) observers_.notify(&ShardObserver::on_capacity);
}

void Placement::remember(TopologyPtr remembered, const Id128& own) {
  const Shard* shard = remembered->find_shard(own);
  if (shard == nullptr) {
    return log::warn("ignoring topology {} from the backup, which does not list {}; is --advertise right?",
                     remembered->version.text(), self_.text());
  }
  if (shard != remembered->find_shard_at(self_)) {
    return log::warn(
        "the backup has the keys of shard '{0}' at {1}; if that shard has moved here, change its address to "
        "{2} "
        "in servers.json; if not, is --advertise right?",
        shard->name, shard->replicas.front().text(), self_.text());
  }
  log::info("topology {} from the backup: shard '{}'; serving no slots until the topology is confirmed",
            remembered->version.text(), shard->name);
  ownership_.wait_for_topology();
  topology_.remember(std::move(remembered));
}

bool Placement::on_topology_changed(const control::Self& identity) {
  const std::string before = std::exchange(trouble_, trouble_of(part_of(*topology_.current(), identity)));
  was_standalone_ = was_standalone_ || (ownership_.shard().empty() && ownership_.count() == kSlotCount);
  update_ownership();
  return trouble_ != before;
}

void Placement::update_ownership() {
  if (topology_.current() == nullptr) return;
  SlotSet ready = moves_.served() & ~closed_slots_;
  if (broken("served-behind-fence")) ready.set();
  if (broken("served-before-commit") && !is_handing_over()) ready.set();
  ownership_.update(*topology_.current(), self_, ready);
  observers_.notify(&ShardObserver::on_ownership_changed);
}

void Placement::log_topology(const control::Self& identity) {
  if (topology_.current() == nullptr || last_logged_version_ == topology_.version()) return;
  last_logged_version_ = topology_.version();
  const Topology& now = *topology_.current();
  const bool was_standalone = std::exchange(was_standalone_, false);
  const Shard* own = now.find_shard_at(self_);
  if (const Shard* kept =
          own == nullptr && !identity.shard.is_none() ? now.find_shard(identity.shard) : nullptr) {
    return log::warn(
        "topology {} does not list {}: shard '{}' may still need this server, so do not stop it while "
        "`ringhold "
        "status` shows it{}",
        now.version.text(), self_.text(), kept->name, was_standalone ? "; is --advertise right?" : "");
  }
  if (own == nullptr) {
    return log::warn("topology {} does not list {}: this server serves no slots{}", now.version.text(),
                     self_.text(), was_standalone ? "; is --advertise right?" : "");
  }
  // This server may serve fewer slots for now, while it reads its log or imports keys.
  log::info("topology {}: shard '{}', {} of {} slots", now.version.text(), own->name, now.slots_of(own->name),
            kSlotCount);
  const control::Part part = part_of(now, identity);
  if (part == control::Part::kNeedsLog) {
    // Without a log, this server would serve the shard from an empty store.
    log::error(
        "shard '{}' is durable, but this server was started without a data directory and serves nothing: "
        "start it with --data-dir",
        own->name);
  } else if (const Shard* cached = now.find_shard(identity.cached); cached != nullptr && cached != own) {
    log::error(
        "the topology lists this server for shard '{}', but it holds the keys of shard '{}' and serves "
        "nothing: "
        "correct the addresses in servers.json, or restart it with the right backup file",
        own->name, cached->name);
  } else if (part == control::Part::kMisplaced) {
    log::error(
        "the topology lists this server for shard '{}', but it holds the data of another shard and serves "
        "nothing: remove it from servers.json, or move {} away and restart it",
        own->name, options_.data_dir);
  }
  if (!options_.name.empty() && options_.name != own->name) {
    log::warn("this server was started with --name {}, but the topology calls its shard '{}'", options_.name,
              own->name);
  }
}

}  // namespace ringhold
