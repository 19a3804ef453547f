// Tells a Workshop what its cluster has been through. Its clients use the first proxy.
#pragma once

#include <algorithm>
#include <functional>

#include "tests/sim/load/workshop.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/plan.h"

namespace ringhold::sim {

inline std::function<WorkshopFacts()> workshop_facts(const SimCluster& cluster, const Plan& plan) {
  return [&cluster, &plan] {
    const SimProxy& proxy = cluster.proxies().front();
    const auto has_crashed = [](const SimServer& server) { return server.process->life() > 0; };
    // An edit may give up a cache that cannot be reached.
    const bool may_lose_keys =
        plan.edit_interval_ms > 0 || std::ranges::any_of(cluster.servers(), has_crashed);
    return WorkshopFacts{.proxy_crashes = proxy.process->life(),
                         .elements_in_doubt = proxy.program != nullptr ? proxy.program->lost_elements() : 0,
                         .has_lost_keys = plan.replicas == 0 && may_lose_keys};
  };
}

}  // namespace ringhold::sim
