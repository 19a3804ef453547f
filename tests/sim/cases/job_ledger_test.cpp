// The ledger of jobs accepts only its stated excuses.
#include "tests/sim/load/job_ledger.h"

#include <doctest/doctest.h>

namespace ringhold::sim {
namespace {

struct LedgerWorld {
  std::string push() {
    std::string job = ledger.order("q");
    ledger.acknowledge(job);
    sim.run_for(std::chrono::milliseconds(1));
    return job;
  }
  void receive(const std::string& job) {
    CHECK(ledger.receive(job, /*is_from_head=*/true));
    sim.run_for(std::chrono::milliseconds(1));
  }
  JobLedger::WaitId wait(const std::string& queue = "q") { return ledger.begin_wait({}, {queue}, true); }
  bool is_content() { return ledger.check().empty(); }

  SimWorld sim{1};
  ProxyFacts proxy;
  bool is_settled = false;
  std::vector<Disturbance> losses;
  JobLedger ledger{sim,
                   {[this](const Address& /*proxy*/) { return proxy; },
                    [this](const Address& /*proxy*/) { return is_settled; },
                    [this](const std::string& /*queue*/) { return losses; }}};
};

TEST_CASE_FIXTURE(LedgerWorld, "job ledger: a missing job needs an excuse") {
  const std::string job = push();
  REQUIRE_FALSE(is_content());
  SUBCASE("it was written to its worker") {
    sim.fabric().on_reply_output(job + "0\r\n");
    CHECK_FALSE(is_content());
    sim.fabric().on_reply_output(job + "\r\n");
    CHECK(is_content());
  }
  SUBCASE("a count excuses one job, also after a crash") {
    proxy.elements_in_doubt = 1;
    ledger.end_wait(wait());
    proxy = {.life = 1};
    CHECK(is_content());
    push();
    CHECK_FALSE(is_content());
  }
  SUBCASE("a crash excuses one job for each wait on its queue") {
    ledger.lose_wait(wait());
    ledger.lose_wait(wait("other"));
    CHECK_FALSE(is_content());
    ++proxy.life;
    CHECK(is_content());
    push();
    CHECK_FALSE(is_content());
  }
  SUBCASE("but not for a wait that was settled before") {
    is_settled = true;
    ledger.lose_wait(wait());
    CHECK_FALSE(is_content());
    ++proxy.life;
    CHECK_FALSE(is_content());
  }
  SUBCASE("nor if the job was gone before the wait began, unless it was put back") {
    receive(push());
    ledger.lose_wait(wait());
    ++proxy.life;
    CHECK_FALSE(is_content());
    sim.fabric().on_peer_output(sim.add_process({.name = "d", .host = "10.0.1.1"}),
                                "-- Ringhold: put back \x05" + job + "7");
    CHECK(is_content());
  }
  SUBCASE("a cache loses only the jobs that it may have had") {
    const MonoTime queued_at = sim.now();
    receive(push());
    losses = {{sim.now(), sim.now(), true, "crash"}};
    CHECK_FALSE(is_content());
    losses.front().begin = queued_at;
    CHECK(is_content());
  }
  SUBCASE("a job arrives once") {
    receive(job);
    CHECK(is_content());
    CHECK_FALSE(ledger.receive(job, /*is_from_head=*/true));
  }
}

}  // namespace
}  // namespace ringhold::sim
