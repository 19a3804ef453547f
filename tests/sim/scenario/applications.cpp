#include "tests/sim/scenario/applications.h"

#include "tests/sim/scenario/script_drill.h"

namespace ringhold::sim {

Applications::Applications(SimWorld& world, const SimCluster& cluster, const Plan& plan)
    : world_(world),
      plan_(plan),
      loop_(world.add_process({.name = "applications", .host = "10.0.4.4"}).add_loop("main")),
      complain_([&world](const std::string& why) { world.violation(why); }) {
  for (const SimProxy& proxy : cluster.proxies()) proxies_.push_back(proxy.address);
  for (const SimServer& server : cluster.servers()) servers_.push_back(server.address);
}

// One key name in database 0, and in two that edits move. Their tenants never say FLUSHDB.
void Applications::open_lines(const std::string& key, bool is_sheltered) {
  world_.run_on(loop_, [&] {
    for (const int database : {0, 2, 5})
      lines_.push_back(std::make_unique<TicketLine>(
          loop_, TicketLineOptions{proxies_, database, key, is_sheltered, complain_}));
  });
  world_.run_for(TicketLine::kStepTime);
}

void Applications::start() {
  open_lines("early line", plan_.faults.one_at_a_time);
  tenants_ = std::make_unique<Tenants>(
      loop_, TenantsOptions{proxies_, servers_, complain_, plan_.has_pipelines_and_scripts,
                            plan_.has_stamped_spread});
  radio_ = std::make_unique<Radio>(loop_, RadioOptions{proxies_, servers_, complain_});
  world_.run_on(loop_, [this] {
    tenants_->start();
    radio_->start();
  });
}

void Applications::pause() {
  world_.run_on(loop_, [this] {
    tenants_->pause();
    radio_->pause();
  });
}

void Applications::finish() {
  world_.run_on(loop_, [this] {
    tenants_->start();
    radio_->start();
  });
  open_lines("late line", /*is_sheltered=*/true);
  pause();
  world_.run_on(loop_, [this] {
    for (const auto& line : lines_) line->serve();
  });
  world_.run_for(TicketLine::kStepTime);
  world_.run_on(loop_, [this] {
    radio_->check();
    for (const auto& line : lines_) line->check();
    tenants_.reset();
    radio_.reset();
    lines_.clear();
  });
  const std::string wrong = ScriptDrill(world_, loop_, proxies_).check_all();
  if (!wrong.empty()) complain_(wrong);
}

}  // namespace ringhold::sim
