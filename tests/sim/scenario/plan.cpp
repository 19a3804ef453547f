#include "tests/sim/scenario/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace ringhold::sim {

namespace {

Weather make_weather(SimRng& rng) {
  Weather weather;
  weather.delay_min_us = rng.between(20, 100);
  weather.delay_max_us = weather.delay_min_us + rng.between(10, rng.one_in(4) ? 10000 : 400);
  if (rng.one_in(3)) {
    weather.spike_percent = rng.below(4) + 1;
    weather.spike_us = rng.between(1000, 40000);
  }
  weather.splits = rng.one_in(6) ? Splits::kBytes : rng.one_in(2) ? Splits::kPieces : Splits::kWhole;
  weather.window_bytes = std::size_t{1} << static_cast<unsigned>(rng.between(11, 18));
  return weather;
}

FaultMix make_faults(SimRng& rng) {
  FaultMix mix;
  if (rng.one_in(6)) return mix;  // a quiet run: everything must succeed
  const auto weight = [&rng] { return rng.one_in(2) ? rng.below(10) + 1 : 0; };
  mix.cut = weight();
  mix.stall = weight();
  mix.pause = weight();
  mix.crash = weight();
  mix.refuse = weight() / 3;
  mix.weather = weight() / 2;
  mix.interval_ms = rng.between(60, 900);
  return mix;
}

ClientOptions make_client(SimRng& rng) {
  ClientOptions client;
  client.connections = static_cast<std::uint32_t>(rng.between(1, 3));
  client.depth_max = rng.one_in(2) ? 32 : 4;
  client.think_us_max = rng.between(2000, 40000);
  client.rude_percent = rng.below(40);
  client.sleepy_percent = rng.below(25);
  client.resp3_percent = rng.below(101);
  client.requests_per_connection = static_cast<std::uint64_t>(rng.between(20, 400));
  client.keys.strings = rng.below(12) + 3;
  client.keys.counters = rng.below(6) + 2;
  client.keys.tagged = rng.below(3);
  client.keys.hot_percent = rng.below(25);
  client.keys.big_percent = rng.below(4);
  return client;
}

// For scenarios in which edits meet logs whose end nobody has applied yet.
void add_crashes_among_edits(Plan& plan, SimRng& rng) {
  plan.faults = make_faults(rng);
  if (plan.faults.total() > 0) plan.faults.crash += 8;
  // Few writes, so that all keys may stand in that end.
  if (rng.one_in(2)) {
    plan.client.think_us_max = rng.between(50'000, 250'000);
    plan.faults.crash += 8;
    plan.faults.interval_ms = rng.between(50, 300);
  }
}

}  // namespace

Plan make_plan(std::uint64_t seed) {
  SimRng rng(seed, "plan");
  Plan plan;
  plan.seed = seed;
  if (rng.one_in(12)) {
    plan.servers = 1;
    plan.spares = 0;
    plan.proxies = 0;
    plan.direct_percent = 100;
  } else {
    plan.servers = static_cast<std::uint32_t>(rng.between(1, 5));
    plan.spares = static_cast<std::uint32_t>(rng.between(0, 2));
    plan.proxies = static_cast<std::uint32_t>(rng.between(1, 2));
    plan.direct_percent = rng.below(50);
  }
  plan.workers = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.conns = static_cast<std::uint32_t>(rng.between(1, 4));
  plan.delays_spare_links = seed % 5 == 4;
  plan.clients = static_cast<std::uint32_t>(rng.between(2, 8));
  plan.short_form = rng.one_in(4);
  plan.duration_ms = rng.one_in(10) ? rng.between(10000, 30000) : rng.between(1000, 8000);
  if (plan.proxies > 0 && rng.percent(60)) plan.edit_interval_ms = rng.between(300, 3000);
  plan.weather = make_weather(rng);
  plan.faults = make_faults(rng);
  plan.client = make_client(rng);
  if (plan.proxies > 0 && rng.one_in(4)) plan.client.cluster_aware_percent = rng.below(50);
  if (rng.one_in(3)) plan.client.http_percent = rng.below(60);
  return plan;
}

Plan make_replica_plan(std::uint64_t seed) {
  Plan plan = make_plan(seed);
  SimRng rng(seed, "replicas");
  plan.servers = rng.one_in(3) ? 2 : 1;
  plan.replicas = rng.one_in(5) ? 1 : rng.one_in(8) ? 5 : 3;
  plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(2'000, rng.one_in(2) ? 10'000 : 200'000));
  plan.spares = 0;
  plan.proxies = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.workers = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.direct_percent = rng.below(40);
  plan.short_form = false;
  plan.edit_interval_ms = 0;
  plan.duration_ms = rng.between(2000, 8000);
  plan.client.keys.others = rng.below(6) + 1;
  plan.client.cluster_aware_percent = plan.client.http_percent = 0;
  if (plan.replicas > 1 && rng.one_in(2)) {
    plan.faults = {
        .pause = 2, .crash = 6, .clock = 1, .full_disk = 1, .interval_ms = 200, .one_at_a_time = true};
    plan.direct_percent = 0;
    plan.client.rude_percent = plan.client.sleepy_percent = 0;
    plan.duration_ms = rng.between(8000, 15000);
    // Whoever was away must be able to catch up before the next one goes.
    plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  }
  if (rng.one_in(3)) {
    plan.replica_spares = static_cast<std::uint32_t>(rng.between(1, 3));
    plan.edit_interval_ms = rng.between(300, 3000);
  }
  return plan;
}

Plan make_direct_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "direct");
  plan.direct_percent = 100;
  // Of two replicas none may fail.
  const bool has_two = rng.one_in(4);
  plan.replicas = has_two && !plan.faults.one_at_a_time ? 2 : 3;
  plan.replica_spares = 0;
  plan.edit_interval_ms = 0;
  if (rng.one_in(2)) {
    plan.servers = 1;
    plan.proxies = 0;
  } else {
    plan.client.cluster_aware_percent = rng.below(40);
  }
  return plan;
}

Plan make_edits_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "edits");
  plan.hasty_edits = true;
  plan.replicas = rng.one_in(4) ? static_cast<std::uint32_t>(rng.between(1, 2)) : 3;
  plan.replica_spares = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.proxies = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.edit_interval_ms = rng.between(200, 1500);
  plan.duration_ms = rng.between(4000, 12000);
  add_crashes_among_edits(plan, rng);
  if (seed % 3 != 0) return plan;
  plan.team = rng.one_in(3) ? TeamWork::kRevisions : TeamWork::kOwnFiles;
  plan.hasty_edits = false;
  plan.moves_slots = true;
  plan.replica_spares = 0;
  plan.shard_spares = 2;
  plan.proxies = std::max(plan.proxies, 2U);
  plan.clients = 2;
  return plan;
}

Plan make_founding_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "founding");
  plan.founds_by_hand = true;
  plan.servers = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.replicas = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.replica_spares = static_cast<std::uint32_t>(rng.between(0, 1));
  plan.proxies = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.edit_interval_ms = 0;
  plan.duration_ms = rng.between(300, 1500);
  plan.faults = {};
  return plan;
}

Plan make_clocks_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "clocks");
  plan.servers = 1;
  plan.replicas = rng.one_in(8) ? 1 : rng.one_in(3) ? 2 : 3;
  plan.replica_spares = 0;
  plan.edit_interval_ms = 0;
  plan.proxies = 1;
  plan.direct_percent = 0;
  plan.clients = static_cast<std::uint32_t>(rng.between(2, 4));
  plan.duration_ms = rng.between(9000, 16000);
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  plan.client.rude_percent = plan.client.sleepy_percent = 0;
  plan.client.think_us_max = rng.between(10000, 60000);
  plan.client.keys.locks = static_cast<std::uint64_t>(rng.between(1, 4));
  plan.faults = {.pause = 1, .crash = 1, .slow_disk = 3, .interval_ms = 200, .one_at_a_time = true};
  // A clock alone is always right.
  if (plan.replicas > 1) plan.faults.clock = plan.faults.wrong_start = 3;
  // A lock can end early only where a batch has waited for a slow disk, and the disk is quick again.
  if (seed % 10 == 0) {
    plan.replicas = 1;
    plan.clients = 8;
    plan.client.think_us_max = 300'000;
    plan.faults = {.slow_disk = 1, .interval_ms = 300};
  }
  return plan;
}

Plan make_resize_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "resize");
  plan.moves_slots = true;
  plan.servers = static_cast<std::uint32_t>(rng.between(1, 3));
  plan.shard_spares = static_cast<std::uint32_t>(rng.between(plan.servers == 1 ? 1 : 0, 2));
  plan.replicas = rng.one_in(2) ? 1 : 3;
  plan.replica_spares = 0;
  plan.proxies = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.edit_interval_ms = rng.between(50, 1500);
  plan.duration_ms = rng.between(500, 5000);
  add_crashes_among_edits(plan, rng);
  if (rng.one_in(4)) {
    // Nothing else goes wrong: nobody gets an error.
    plan.faults = {.one_at_a_time = true};
    plan.client.rude_percent = plan.client.sleepy_percent = 0;
    plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  } else if (rng.percent(80)) {
    if (rng.one_in(2)) plan.faults = {};
    plan.faults.at_edits = true;
  }
  // They live as long as they should, whatever the clock of the shard that has them.
  if (rng.one_in(3)) plan.client.keys.locks = 3;
  // Caches lose nothing as long as none crashes.
  if (rng.one_in(4)) {
    plan.replicas = 0;
    plan.client.keys.others = 0;
    plan.spares = std::exchange(plan.shard_spares, 0);
    plan.faults.crash = 0;
    plan.faults.at_edits = false;
  }
  // Many writes are under way when their slots are handed over.
  if (rng.one_in(3)) plan.client.think_us_max = rng.between(200, 2000);
  return plan;
}

Plan make_upgrades_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "upgrades");
  plan.upgrades = true;
  plan.servers = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.replicas = rng.one_in(4) ? static_cast<std::uint32_t>(rng.between(1, 2)) : 3;
  plan.replica_spares = 0;
  plan.edit_interval_ms = 0;
  plan.proxies = 1;
  plan.duration_ms = rng.between(2000, 12000);
  // Often enough, the one that is upgraded first leads before the others are.
  plan.faults = {.pause = 2, .crash = 6, .interval_ms = 200, .one_at_a_time = plan.replicas == 3};
  if (plan.faults.one_at_a_time) {
    plan.direct_percent = 0;
    plan.client.rude_percent = plan.client.sleepy_percent = 0;
    plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  }
  return plan;
}

Plan make_addresses_plan(std::uint64_t seed) {
  Plan plan = seed % 4 == 0   ? make_plan(seed)
              : seed % 4 == 1 ? make_replica_plan(seed)
                              : make_resize_plan(seed);
  SimRng rng(seed, "addresses");
  plan.has_names = true;
  plan.servers = std::max(plan.servers, 2U);
  plan.proxies = std::max(plan.proxies, 1U);
  // Where slots move, no key may be lost in a crash.
  if (plan.moves_slots && plan.replicas == 0) {
    plan.replicas = 1;
    plan.shard_spares = std::exchange(plan.spares, 0);
  }
  // A client cannot tell which data server it has reached.
  plan.direct_percent = plan.client.cluster_aware_percent = 0;
  plan.faults = {
      .cut = rng.below(2), .crash = rng.below(2), .addresses = 3, .interval_ms = rng.between(200, 1500)};
  return plan;
}

Plan make_single_plan(std::uint64_t seed) {
  Plan plan = seed % 4 == 0   ? make_plan(seed)
              : seed % 4 == 1 ? make_replica_plan(seed)
              : seed % 4 == 2 ? make_resize_plan(seed)
                              : make_everything_plan(seed);
  SimRng rng(seed, "single");
  plan.hosts_proxies = true;
  plan.workers = 1;
  // Most clusters begin with one shard, and those that move slots grow from there.
  if (!rng.one_in(4) && plan.shard_spares + plan.spares > 0) plan.servers = 1;
  // Either the first server has the only proxy, or each replica of the first shard has one.
  plan.proxies = rng.one_in(2) ? 1 : std::max(plan.replicas, 1U);
  // The failure of one server is no longer hidden from all clients, since some of them are connected to it.
  if (plan.faults.one_at_a_time) plan.faults = {.pause = 2, .crash = 6, .interval_ms = 500};
  // Where slots move, no key may be lost in a crash.
  if (plan.moves_slots && plan.replicas == 0) plan.faults.crash = 0;
  return plan;
}

Plan make_applications_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "applications");
  plan.has_applications = plan.moves_slots = true;
  plan.servers = 2;
  plan.replicas = 3;
  plan.replica_spares = 0;
  plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(5'000, 50'000));
  plan.edit_interval_ms = rng.between(200, 1000);
  plan.duration_ms = rng.between(1000, 2500);
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000)};
  // Other scenarios are for random commands.
  plan.clients = 1;
  plan.direct_percent = 0;
  plan.client.think_us_max = 40000;
  plan.client.rude_percent = plan.client.sleepy_percent = plan.client.keys.big_percent = 0;
  plan.faults = {.cut = 2, .stall = 2, .pause = 3, .crash = 6, .interval_ms = rng.between(100, 400)};
  if (rng.one_in(2)) plan.faults = {.pause = 2, .crash = 6, .interval_ms = 200, .one_at_a_time = true};
  plan.has_stamped_spread = seed % 10 == 7;
  plan.has_pipelines_and_scripts = seed % 5 == 0;
  if (plan.has_pipelines_and_scripts) plan.faults = {.cut = 1, .interval_ms = 30, .at_scripts = true};
  // It takes hundreds of cuts to hit the moment between a message and the reply to its sender.
  if (seed % 50 == 0) plan.faults = {.cut = 1, .interval_ms = 3};
  // A client that has waited for seconds is served, and that reply is lost.
  if (seed % 20 == 13) {
    plan.replicas = plan.proxies = 1;
    plan.edit_interval_ms = 0;
    plan.duration_ms = 15'000;
    plan.faults = {.stall = 1, .interval_ms = 250};
  }
  return plan;
}

Plan make_everything_plan(std::uint64_t seed) {
  Plan plan = make_replica_plan(seed);
  SimRng rng(seed, "everything");
  plan.mixed_clients = static_cast<std::uint32_t>(rng.between(2, 5));
  plan.clients = 0;
  plan.moves_slots = true;
  plan.servers = static_cast<std::uint32_t>(rng.between(1, 2));
  plan.shard_spares = 1;
  plan.replicas = rng.one_in(2) ? 1 : 3;
  plan.replica_spares = rng.one_in(3) ? 1 : 0;
  plan.edit_interval_ms = rng.between(100, 500);
  plan.duration_ms = rng.between(1000, 4000);
  plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(20'000, 500'000));
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 3000)};
  plan.faults = make_faults(rng);
  if (plan.faults.total() > 0) {
    plan.faults.weather = 0;  // it would split long commands into single bytes
    plan.faults.restart = rng.below(5);
    plan.faults.slow_disk = rng.below(5);
    plan.faults.full_disk = rng.below(2);
    plan.faults.at_edits = rng.one_in(2);
    if (rng.one_in(4)) plan.faults.interval_ms = rng.between(10, 100);
    // It takes hundreds of cuts to hit the moments between a commit and its reply.
    if (rng.one_in(5)) plan.faults = {.cut = 30, .slow_disk = 1, .interval_ms = rng.between(2, 10)};
  }
  if (plan.replicas == 3 && rng.one_in(6)) {
    plan.faults = {.crash = 1, .clock = 2, .wrong_start = 1, .interval_ms = 200, .one_at_a_time = true};
    // A shard that is being founded has one clock, which is right whatever it shows.
    plan.servers = 2;
    plan.shard_spares = plan.replica_spares = 0;
  } else if (rng.one_in(8)) {
    // Caches lose nothing as long as none crashes.
    plan.replicas = plan.replica_spares = 0;
    plan.client.keys.others = 0;
    plan.spares = std::exchange(plan.shard_spares, 0);
    plan.faults = {.cut = plan.faults.cut, .stall = plan.faults.stall, .pause = plan.faults.pause};
  }
  plan.keeps_layout_replies = rng.one_in(4);
  if (rng.one_in(8)) {
    plan.large_bytes = static_cast<std::uint64_t>(rng.between(100'000, 500'000));
    plan.max_memory = static_cast<std::uint64_t>(rng.between(2, 5)) * limits::kMiB;
    plan.eviction = rng.one_in(3) ? EvictionPolicy::kAllKeysLru : EvictionPolicy::kNone;
    plan.duration_ms /= 2;
  } else if (plan.replicas > 0 && rng.one_in(8)) {
    plan.first_level = kOwnLevel - 1;
  }
  return plan;
}

Plan make_zones_plan(std::uint64_t seed) {
  Plan plan = make_everything_plan(seed);
  SimRng rng(seed, "plan of zones");
  plan.zone_round_trip = std::chrono::milliseconds(seed % 2 == 1 ? 30 : rng.between(1, 150));
  plan.servers = plan.proxies = 2;
  plan.replicas = rng.one_in(4) ? 5 : 3;
  plan.spares = plan.replica_spares = 0;
  plan.first_level = kOwnLevel;
  plan.large_bytes = plan.max_memory = 0;
  plan.eviction = EvictionPolicy::kNone;
  plan.duration_ms = rng.between(4000, 8000);
  plan.edit_interval_ms = rng.between(500, 3000);
  plan.weather = {};
  plan.faults = {.cut = 2, .pause = 1, .crash = 1, .restart = 1, .interval_ms = rng.between(500, 5000)};
  return plan;
}

Plan make_across_plan(std::uint64_t seed) {
  Plan plan = make_everything_plan(seed);
  plan.is_untagged = true;
  const bool has_older_shards = seed % 8 == 3 && plan.replicas > 0;
  plan.first_level = has_older_shards ? kOldestPeerLevel : kOwnLevel;
  plan.servers = std::max(plan.servers, 2U);
  plan.races = seed % 2 == 0;
  if (!plan.races) return plan;
  plan.mixed_clients += 3;
  plan.large_bytes = plan.max_memory = 0;
  plan.eviction = EvictionPolicy::kNone;
  if (seed % 8 != 6) return plan;
  if (seed % 16 == 14) plan.first_level = kOldestPeerLevel;
  if (seed % 32 == 30) plan.mixed_clients += 20;
  plan.has_only_failovers = true;
  plan.faults = {.failover = 1, .interval_ms = 300, .one_at_a_time = true};
  plan.replicas = 3;
  plan.edit_interval_ms = 0;
  plan.spares = plan.shard_spares = plan.replica_spares = 0;
  return plan;
}

namespace {

// Slow disks or far servers, never both at their worst: a few commits must fit into a client's deadline.
void slow_down_commits(Plan& plan, SimRng& rng) {
  if (rng.one_in(2)) {
    plan.disk_time_max = std::chrono::milliseconds(rng.between(6, 25));
    plan.weather.delay_max_us = rng.between(60, 300);
    plan.servers = std::max(plan.servers, 3U);
    return;
  }
  plan.weather.delay_max_us = rng.between(rng.one_in(2) ? 3'000 : 15'000, 20'000);
  plan.weather.delay_min_us = plan.weather.delay_max_us * 3 / 4;
  if (!rng.one_in(4)) plan.weather.window_bytes = 32 * limits::kKiB << rng.below(2);
}

// Several shards hand over keys for longer than a client's deadline.
void lengthen_moves(Plan& plan, SimRng& rng) {
  plan.has_long_moves = true;
  plan.replicas = 1;
  plan.servers = static_cast<std::uint32_t>(rng.between(4, 5));
  plan.shard_spares = plan.replica_spares = plan.spares = 0;
  plan.large_bytes = 0;
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(60, 300), .window_bytes = limits::kMiB};
  plan.disk_time_max = std::chrono::milliseconds(rng.between(15, 25));
  plan.snapshot_log_bytes *= 8;
  plan.ballast_keys = static_cast<std::uint32_t>(rng.between(3000, 6000));
  plan.duration_ms = rng.between(6000, 9000);
  plan.edit_interval_ms = rng.between(1500, 3000);
}

FaultMix make_traffic_faults(SimRng& rng) {
  if (rng.percent(40)) return {.hung_disks = 1, .interval_ms = rng.between(500, 5000), .at_edits = true};
  // It takes many cuts to hit the moments between a commit and its reply.
  if (rng.one_in(2)) return {.cut = 1, .interval_ms = rng.between(5, 50), .at_edits = rng.one_in(2)};
  FaultMix mix = make_faults(rng);
  mix.weather = 0;  // it would split long commands into single bytes
  mix.restart = rng.below(5);
  mix.failover = rng.below(10) + 1;
  mix.hung_disks = rng.below(2);
  mix.at_edits = rng.one_in(2);
  return mix;
}

}  // namespace

Plan make_traffic_plan(std::uint64_t seed) {
  SimRng rng(seed, "traffic");
  Plan plan;
  plan.seed = seed;
  plan.has_traffic = plan.moves_slots = true;
  plan.clients = plan.spares = 0;
  plan.replicas = seed % 2 == 0 && rng.one_in(2) ? 1 : 3;
  plan.servers = static_cast<std::uint32_t>(rng.between(1, plan.replicas == 1 ? 5 : 3));
  plan.shard_spares = plan.servers < 3 ? 1 : 0;
  plan.proxies = rng.one_in(4) ? 2 : 1;
  plan.conns = static_cast<std::uint32_t>(rng.between(1, 4));
  plan.snapshot_log_bytes = static_cast<std::uint64_t>(rng.between(100'000, 2'000'000));
  plan.duration_ms = rng.between(1500, 4000);
  plan.edit_interval_ms = rng.one_in(4) ? 0 : rng.between(300, 1500);
  plan.weather = {.delay_min_us = 50, .delay_max_us = rng.between(100, 2000), .window_bytes = limits::kMiB};
  if (seed % 2 == 0) {
    if (!rng.one_in(3)) slow_down_commits(plan, rng);
    plan.replica_spares = plan.servers < 3 && rng.one_in(4) ? 1 : 0;
    if (plan.servers >= 3) plan.shard_spares = 0;
  } else if (seed % 4 == 1) {
    plan.faults = {.failover = 1, .interval_ms = 300, .one_at_a_time = true};
  } else {
    plan.faults = make_traffic_faults(rng);
    if (plan.faults.hung_disks > 0) {
      plan.duration_ms += 3000;
      plan.servers = 2;
      plan.shard_spares = 0;
    }
    if (rng.one_in(8)) plan.first_level = kOwnLevel - 1;
  }
  const bool has_narrow_links = plan.weather.window_bytes < limits::kMiB;
  if (rng.percent(has_narrow_links ? 70 : 25) && plan.first_level == kOwnLevel) {
    // The servers' links must be able to carry what a few clients send at once.
    const auto most = static_cast<std::int64_t>(std::min(plan.weather.window_bytes, 100 * limits::kKiB));
    plan.large_bytes = static_cast<std::uint64_t>(rng.between(most / 4, most));
    plan.snapshot_log_bytes *= 8;
    plan.duration_ms += has_narrow_links ? 4000 : 0;
  } else if (plan.edit_interval_ms > 0) {
    const std::int64_t commit_us = 4 * plan.weather.delay_max_us + plan.disk_time_max.count() + 5000;
    plan.ballast_keys = static_cast<std::uint32_t>(rng.between(0, 2'000'000) * plan.servers / commit_us);
  }
  if (seed % 4 != 1 && plan.first_level == kOwnLevel && rng.one_in(10)) {
    // Caches lose nothing as long as none crashes.
    plan.replicas = plan.replica_spares = 0;
    plan.spares = std::exchange(plan.shard_spares, 0);
    plan.faults = {
        .cut = plan.faults.cut, .stall = plan.faults.stall, .interval_ms = plan.faults.interval_ms};
  }
  if (seed % 16 == 8) lengthen_moves(plan, rng);
  return plan;
}

std::string describe(const Plan& plan) {
  const std::string replicas =
      plan.replicas == 0 ? ""
                         : fmt::format("of {} replicas (+{}) each{}, ", plan.replicas, plan.replica_spares,
                                       plan.faults.one_at_a_time ? ", one of which may fail" : "");
  return replicas + fmt::format(
                        "{} data servers (+{} spare), {} proxies of {} workers and {} conns, {} clients of "
                        "{} connections ({}% "
                        "direct, {}% over HTTP), {} form, {:.1f} s, edits every {} ms, delay {}..{} us, "
                        "window {} bytes, "
                        "faults every {} ms: "
                        "cut {} "
                        "stall {} pause {} crash {} refuse {} weather {}",
                        plan.servers, plan.spares, plan.proxies, plan.workers, plan.conns, plan.clients,
                        plan.client.connections, plan.direct_percent, plan.client.http_percent,
                        plan.short_form ? "short" : "long", static_cast<double>(plan.duration_ms) / 1000,
                        plan.edit_interval_ms, plan.weather.delay_min_us, plan.weather.delay_max_us,
                        plan.weather.window_bytes, plan.faults.interval_ms, plan.faults.cut,
                        plan.faults.stall, plan.faults.pause, plan.faults.crash, plan.faults.refuse,
                        plan.faults.weather);
}

}  // namespace ringhold::sim
