#include "tests/sim/scenario/zone_drill.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "tests/sim/load/resp_client.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr seconds kLeadersReturnBound{45};
constexpr seconds kLeadersLeaveBound{25};

// Increments one key, and knows what each reply may be.
class ZoneCounter final : public Talker {
 public:
  using Talker::Talker;
  // Commands that are sent before `time` may fail.
  void excuse_until(MonoTime time) { excused_until_ = time; }

 private:
  void go_on() override {
    ask({{"INCR", "zone-count"}}, [this](const Replies& replies) {
      judge(replies.front());
      rest(50'000, 400'000);
    });
  }
  void on_lost() override { loop().sim().violation("the client in the west has lost its connection"); }

  void judge(const ReplyValue& reply) {
    ++sent_;
    if (reply.is_error()) {
      if (sent_at() >= excused_until_) loop().sim().violation("the client in the west got " + reply.text);
    } else if (reply.integer <= std::exchange(count_, reply.integer) || count_ > sent_) {
      loop().sim().violation(fmt::format("increment {} gave {}: one was lost or doubled", sent_, count_));
    }
  }

  MonoTime excused_until_{};
  std::int64_t sent_ = 0;
  std::int64_t count_ = 0;
};

class ZoneDrill {
 public:
  ZoneDrill(SimWorld& world, Zones& zones, const Plan& plan)
      : world_(world),
        zones_(zones),
        plan_(plan),
        loop_(world.add_process({.name = "zone-drill", .host = "10.0.6.3", .role = Role::kAdmin})
                  .add_loop("main")) {}

  void run() {
    constexpr std::array kTroubles = {&ZoneDrill::lose_east, &ZoneDrill::let_east_flap,
                                      &ZoneDrill::drain_east, &ZoneDrill::blind_a_proxy,
                                      &ZoneDrill::set_clocks_wrong};
    zones_.add_distances();
    world_.run_for(limits::kReplicaSteadyAfter);
    zones_.expect_leaders_in(Zones::kEast, kLeadersLeaveBound, "after all replicas were steady");
    expect_no_transfer(seconds(5), "in calm");
    check_latency();
    world_.run_on(loop_, [this] {
      counter_ = std::make_unique<ZoneCounter>(loop_, zones_.proxy_in(Zones::kWest).address, plan_.seed);
    });
    world_.run_for(seconds(1));
    (this->*kTroubles[plan_.seed % kTroubles.size()])();
    expect_no_transfer(seconds(5), "after the trouble");
    world_.run_on(loop_, [this] { counter_.reset(); });
    world_.run_for(seconds(1));
    send(Zones::kEast, {"DEL", "zone-count", "zone-latency"}, ":2");
  }

 private:
  void complain(const std::string& why) {
    if (world_.violations().empty()) world_.violation(why);
  }

  // Sends a command to the zone's proxy, on a new connection. Returns how long its reply took.
  MonoTime::duration send(std::size_t zone, const std::vector<std::string>& command,
                          std::string_view expected) {
    RespClient client;
    const MonoTime began = world_.now();
    world_.run_on(loop_, [&] {
      client.stream = loop_.world().network.connect(zones_.proxy_in(zone).address, Protocol::kRedis, client);
      client.send(command);
    });
    world_.run_until([&client] { return !client.replies.empty(); }, seconds(5));
    world_.run_on(loop_, [&client] { client.stream.reset(); });
    const std::string reply = client.replies.empty() ? "no reply" : client.replies.front();
    if (!reply.starts_with(expected)) complain(fmt::format("{} got {}", command.front(), reply));
    return world_.now() - began;
  }

  void check_latency() {
    constexpr milliseconds kWithinZone{5};
    constexpr milliseconds kDiskTime{15};
    const auto check = [this](const std::vector<std::string>& command, std::string_view reply,
                              milliseconds bound) {
      std::array<MonoTime::duration, 5> times{};
      for (MonoTime::duration& time : times) time = send(Zones::kEast, command, reply);
      std::ranges::sort(times);
      if (times[2] > bound)
        complain(fmt::format("{} takes {} ms in the east", command.front(), times[2] / milliseconds(1)));
    };
    check({"SET", "zone-latency", "v"}, "+OK", plan_.zone_round_trip + kWithinZone + kDiskTime);
    check({"GET", "zone-latency"}, "$1", kWithinZone);
  }

  void expect_no_transfer(seconds time, std::string_view when) {
    const std::uint64_t terms = zones_.terms();
    world_.run_for(time);
    if (zones_.terms() != terms) complain(fmt::format("a leader has changed {}", when));
  }

  void expect_return(seconds bound) {
    const std::uint64_t terms = zones_.terms();
    zones_.expect_leaders_in(Zones::kEast, bound, "after the trouble");
    if (zones_.terms() != terms + plan_.servers)
      complain("the leaders have not returned by one transfer each");
  }

  // Exempt by docs/machines.md: "an election can outlast a command's deadline"
  void cut_east_off(Zones::Cut cut) {
    const bool is_quick = cut == Zones::Cut::kBothWays && plan_.zone_round_trip <= milliseconds(30);
    if (!is_quick) counter_->excuse_until(MonoTime::max());
    zones_.cut_off(Zones::kEast, cut);
    zones_.expect_leaders_in(Zones::kWest, kLeadersLeaveBound, "after the east was cut off");
    if (!is_quick) counter_->excuse_until(world_.now() + seconds(1));
    expect_no_transfer(seconds(6), "while the east was cut off");
    world_.fabric().unstall_all();
  }

  void lose_east() {
    cut_east_off(Zones::Cut::kBothWays);
    expect_return(kLeadersReturnBound);
  }

  void let_east_flap() {
    cut_east_off(zones_.draw_cut());
    for (int round = 0; round < 2; ++round) {
      expect_no_transfer(seconds(12), "although the east has only just come back");
      cut_east_off(zones_.draw_cut());
    }
    expect_return(kLeadersReturnBound);
  }

  void drain_east() {
    send(Zones::kWest, {"CLUSTER", "DRAIN", "east"}, "-TRYAGAIN");
    zones_.expect_leaders_in(Zones::kWest, seconds(5), "after the east was drained");
    expect_no_transfer(seconds(5), "while the east was drained");
    send(Zones::kWest, {"CLUSTER", "UNDRAIN", "east"}, "+OK");
    expect_return(kLeadersReturnBound);
  }

  // Only the leaders are judged: over a long distance, finding a detour takes longer than a deadline.
  void blind_a_proxy() {
    counter_->excuse_until(MonoTime::max());
    for (const SimProcess* process : zones_.processes_in(Zones::kEast))
      world_.fabric().stall(*process, *zones_.proxy_in(Zones::kWest).process);
    expect_no_transfer(seconds(15), "because one proxy cannot see the east");
    world_.fabric().unstall_all();
  }

  // A replica that had been asked in vain meanwhile would be passed over for longer than the last bound.
  void set_clocks_wrong() {
    for (SimProcess* process : zones_.processes_in(Zones::kEast)) process->set_wall_skew(-5000);
    counter_->excuse_until(MonoTime::max());
    zones_.expect_leaders_in(Zones::kWest, kLeadersReturnBound, "after the clocks of the east went wrong");
    counter_->excuse_until(world_.now() + seconds(1));
    expect_no_transfer(seconds(40), "while the clocks of the east were wrong");
    for (SimProcess* process : zones_.processes_in(Zones::kEast)) process->set_wall_skew(0);
    expect_return(seconds(15));
  }

  SimWorld& world_;
  Zones& zones_;
  const Plan& plan_;
  SimLoop& loop_;
  std::unique_ptr<ZoneCounter> counter_;
};

}  // namespace

void run_zone_drill(SimWorld& world, Zones& zones, const Plan& plan) {
  ZoneDrill(world, zones, plan).run();
}

}  // namespace ringhold::sim
