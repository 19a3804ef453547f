// Shards refuse writes for a long time: a lock outlasts the deadline, memory or disks are full, or no proxy
// reaches them. Just as that ends, replies are lost, so that refused and executed writes are retried
// together.
//
// Clients append rising numbers to lists of their own, without waiting for replies. At the end each list must
// ascend, and agree with what every reply has claimed.
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <list>
#include <set>

#include "cluster/raft_io/disk_room.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "tests/sim/clients/scenarios.h"
#include "tests/sim/load/resp_client.h"
#include "tests/sim/scenario/deposed_leader_drill.h"
#include "tests/sim/scenario/late_copy_drill.h"
#include "tests/sim/scenario/leaving_worker_drill.h"
#include "tests/sim/scenario/order_drill.h"
#include "tests/sim/scenario/pause_drill.h"
#include "tests/sim/scenario/retry_drill.h"

namespace ringhold::sim {

namespace {

constexpr std::uint64_t kOutageTags = 4;
constexpr std::size_t kUnansweredAppendsMax = 200;

enum class Claim : std::uint8_t { kExecuted, kNotExecuted, kUnknown };

// docs/errors.md, "The first word of a reply".
Claim claim_of(std::string_view reply) {
  if (reply.starts_with("-UNCERTAIN")) return Claim::kUnknown;
  return reply.starts_with('-') ? Claim::kNotExecuted : Claim::kExecuted;
}

class Appender {
 public:
  enum class Style : std::uint8_t { kPlain, kStamped, kAcrossShards };

  Appender(Site& site, SimLoop& loop, std::size_t id, Style style)
      : site_(site), loop_(loop), id_(id), style_(style) {}

  // Takes the replies that have come, connects if it has to, and perhaps sends one more append.
  void step(bool may_append, bool only_pushes = false) {
    site_.world().run_on(loop_, [&] {
      take_replies();
      if (client_ == nullptr || !client_->closed.empty()) connect();
      if (may_append && appends_.size() - answered_ < kUnansweredAppendsMax) append(only_pushes);
    });
  }
  // Its reply is not looked at.
  void send_large_read(std::size_t bytes) {
    step(/*may_append=*/false);
    const std::string key = fmt::format("missing{}", site_.rng().below(100));
    site_.world().run_on(loop_, [&] { client_->send({"LPOS", key, std::string(bytes, 'x')}); });
    ++commands_sent_;
  }
  bool is_answered() const { return answered_ == appends_.size(); }

  void check_lists() {
    for (std::uint64_t tag = 0; tag < kOutageTags && site_.going(); ++tag)
      check_list(key_at(tag), site_.insist({{"LRANGE", key_at(tag), "0", "-1"}}).front());
  }

 private:
  struct Append {
    std::vector<std::string> keys;
    std::vector<Words> commands;
    UnixMs deadline = 0;
    std::size_t replies_end = 0;  // on the present connection
    bool was_repeated = false;
    bool is_taken_back = false;          // it stands between a read and a deletion of its number
    bool must_succeed = false;           // bytes flow all the time, and the servers send back whole series
    std::string wrong_first_reply = {};  // if a conditional write stands before the append
    Claim claim = Claim::kUnknown;
    std::string reply = "no reply";
  };

  std::string key_at(std::uint64_t tag) const { return fmt::format("{{{}}}list{}", tag, id_); }

  void append(bool only_pushes) {
    SimRng& rng = site_.rng();
    const std::string number = std::to_string(appends_.size());
    const std::uint64_t tag = rng.below(kOutageTags);
    const std::string key = key_at(tag);
    Append next{.keys = {key}, .commands = {{"RPUSH", key, number}}, .deadline = site_.now() + 30'000};
    if (only_pushes) {
      // A transaction or a script would hold back the pushes after it.
      next.must_succeed = true;
    } else if (style_ == Style::kAcrossShards && !rng.one_in(4)) {
      next.keys.push_back(key_at((tag + 1 + rng.below(kOutageTags - 1)) % kOutageTags));
      next.commands = {{"MULTI"}, {"RPUSH", key, number}, {"RPUSH", next.keys.back(), number}, {"EXEC"}};
    } else if (site_.plan().measures_disks && style_ == Style::kPlain && rng.one_in(3)) {
      next.commands = {{"LPOS", key, number}, {"RPUSH", key, number}, {"LREM", key, "0", number}};
      next.is_taken_back = true;
    } else if (style_ == Style::kPlain && rng.one_in(3)) {
      // The deletion changes nothing, unless it overtakes. The addition always does, unless it is repeated.
      const bool deletes = rng.one_in(2);
      next.commands.insert(next.commands.begin(), deletes ? Words{"LREM", key, "0", number}
                                                          : Words{"SADD", key + "numbers", number});
      next.wrong_first_reply = deletes ? ":1" : ":0";
    } else if (rng.one_in(10)) {
      next.commands = {{"MULTI"}, {"RPUSH", key, number}, {"EXEC"}};
    } else if (rng.one_in(20)) {
      next.commands = {{"EVAL", "return redis.call('RPUSH', KEYS[1], ARGV[1])", "1", key, number}};
    }
    appends_.push_back(std::move(next));
    send(appends_.size() - 1);
  }

  void send(std::size_t number) {
    Append& one = appends_[number];
    if (style_ == Style::kStamped) {
      client_->send({"CLIENT", "STAMP", std::to_string(id_ + 1), std::to_string(number + 1),
                     std::to_string(answered_ + 1), std::to_string(one.deadline)});
      ++commands_sent_;
    }
    for (const Words& command : one.commands) client_->send(command);
    one.replies_end = commands_sent_ += one.commands.size();
  }

  void take_replies() {
    for (; !is_answered() && appends_[answered_].replies_end <= client_->replies.size(); ++answered_) {
      Append& one = appends_[answered_];
      one.reply = client_->replies[one.replies_end - 1];
      one.claim = one.is_taken_back ? claim_after_deletion(one) : claim_of(one.reply);
      if (!one.wrong_first_reply.empty() &&
          client_->replies[one.replies_end - 2].starts_with(one.wrong_first_reply))
        site_.fail(fmt::format("{} before an append got {}", one.commands[0][0], one.wrong_first_reply));
      if (one.must_succeed && one.claim != Claim::kExecuted)
        site_.fail("on a slow link, an append got " + one.reply);
      // Exempt by docs/replication.md: "An error says nothing about earlier attempts".
      if (one.was_repeated && one.claim == Claim::kNotExecuted) one.claim = Claim::kUnknown;
      // Exempt by docs/databases.md: "may still take effect after later commands of its connection".
      if (one.claim == Claim::kUnknown && one.keys.size() > 1 && site_.plan().replicas == 0)
        unordered_.insert(answered_);
    }
  }

  // A full disk refuses the append, and takes the deletion. A retry must not change their order.
  Claim claim_after_deletion(const Append& one) {
    if (client_->replies[one.replies_end - 3].starts_with(':'))
      site_.fail("a read has seen the append after it");
    const Claim appended = claim_of(client_->replies[one.replies_end - 2]);
    const Claim deleted = claim_of(one.reply);
    if (deleted != Claim::kExecuted) return deleted == Claim::kUnknown ? deleted : appended;
    if (appended != Claim::kUnknown && one.reply.starts_with(":1") != (appended == Claim::kExecuted))
      site_.fail("a deletion disagrees with the reply to the append before it");
    return Claim::kNotExecuted;
  }

  void connect() {
    client_ = std::make_unique<RespClient>();
    const Address& address = site_.rng().pick(site_.cluster().proxies()).address;
    client_->stream = loop_.world().network.connect(address, Protocol::kRedis, *client_);
    commands_sent_ = 0;
    if (style_ != Style::kStamped) {
      // Exempt by docs/guarantees.md: "It may take effect after the commands of a new connection.".
      for (; !is_answered(); ++answered_) unordered_.insert(answered_);
    }
    for (std::size_t number = answered_; number < appends_.size(); ++number) {
      appends_[number].was_repeated = true;
      send(number);
    }
  }

  void check_list(const std::string& key, const ReplyValue& list) {
    const auto complain = [&](std::size_t number, const std::string& what) {
      site_.fail(fmt::format("in {}, the number {} {}; its {} got {}", key, number, what,
                             appends_.at(number).commands.back().front(), appends_.at(number).reply));
    };
    std::set<std::size_t> found;
    for (const ReplyValue& element : list.elements) {
      const std::size_t number = parse_uint64(element.text).value_or(0);
      if (!found.insert(number).second) complain(number, "stands twice");
      if (number < *found.rbegin() && !unordered_.contains(number))
        complain(number, fmt::format("stands after {}", *found.rbegin()));
    }
    for (std::size_t number = 0; number < appends_.size(); ++number) {
      const Append& one = appends_[number];
      if (one.claim == Claim::kUnknown || std::ranges::find(one.keys, key) == one.keys.end()) continue;
      if (found.contains(number) != (one.claim == Claim::kExecuted))
        complain(number, found.contains(number) ? "was appended" : "is missing");
    }
  }

  Site& site_;
  SimLoop& loop_;
  std::size_t id_;
  Style style_;
  std::unique_ptr<RespClient> client_;
  std::size_t commands_sent_ = 0;  // on the present connection
  std::vector<Append> appends_;
  std::size_t answered_ = 0;
  std::set<std::size_t> unordered_;  // appends whose place in the lists is not promised
};

class OutageDrill {
 public:
  explicit OutageDrill(Site& site)
      : site_(site),
        process_(site.add_process("appenders", Role::kClient)),
        loop_(process_.add_loop("main")) {
    using enum Appender::Style;
    const Appender::Style stamped = site.plan().replicas > 0 ? kStamped : kPlain;
    for (const Appender::Style style : {kPlain, kPlain, stamped, kAcrossShards, kAcrossShards})
      appenders_.emplace_back(site, loop_, appenders_.size(), style);
    for (const SimProxy& proxy : site.cluster().proxies()) proxies_.push_back(proxy.process);
    for (const SimServer& server : site.cluster().servers()) servers_.push_back(server.process);
  }
  ~OutageDrill() {
    process_.crash(CrashMode::kReset, [this] { appenders_.clear(); });
  }
  OutageDrill(const OutageDrill&) = delete;
  OutageDrill& operator=(const OutageDrill&) = delete;

  void run() {
    site_.trouble({&process_});
    for (int outage = 0; outage < 2 && site_.going(); ++outage) {
      append_for_ms(site_.rng().between(50, 300), /*pause_ms=*/10);
      const std::string key = ballast_at(site_.rng().below(kOutageTags));
      if (site_.plan().measures_disks) {
        fill_disks(key);
      } else {
        site_.rng().one_in(3) ? fill_memory(key) : cut_off_owner(key);
      }
    }
    if (site_.plan().seed % 8 == 5 && !site_.plan().measures_disks) saturate_links();
    site_.calm();
    for (const UnixMs end = site_.now() + 60'000;
         site_.going() && !std::ranges::all_of(appenders_, &Appender::is_answered);
         site_.run_for_ms(50, 50)) {
      for (Appender& appender : appenders_) appender.step(/*may_append=*/false);
      if (site_.now() > end) site_.fail("an append is not answered, long after the last fault");
    }
    // A full shard takes no keys from others, so the last edit could not be carried out.
    for (std::uint64_t tag = 0; tag < kOutageTags; ++tag) site_.insist({{"DEL", ballast_at(tag)}});
    site_.settle();
    for (Appender& appender : appenders_) appender.check_lists();
    if (site_.plan().replicas > 0) break_links_during_wakeup();
    if (site_.plan().replicas > 0 && !site_.plan().measures_disks) run_calm_drills();
  }

 private:
  using Processes = std::vector<const SimProcess*>;

  static std::string ballast_at(std::uint64_t tag) { return fmt::format("{{{}}}ballast", tag); }

  void append_for_ms(std::int64_t ms, std::int64_t pause_ms) {
    for (const UnixMs end = site_.now() + ms; site_.going() && site_.now() < end;) {
      site_.run_for_ms(1, pause_ms);
      for (Appender& appender : appenders_) appender.step(site_.rng().one_in(2));
    }
  }

  void stall(const Processes& senders, const Processes& receivers) {
    for (const SimProcess* from : senders) {
      for (const SimProcess* to : receivers) site_.world().fabric().stall(*from, *to);
    }
  }
  void unstall(const Processes& senders, const Processes& receivers, bool loses_bytes) {
    for (const SimProcess* from : senders) {
      for (const SimProcess* to : receivers) {
        if (loses_bytes) site_.world().fabric().cut(*from, *to, 100);
        site_.world().fabric().unstall(*from, *to);
      }
    }
  }

  // Replies are lost from a moment before `end_outage` until a moment after it.
  void lose_replies_around(const std::function<void()>& end_outage) {
    const bool of_proxies = site_.rng().one_in(3);
    const Processes senders = of_proxies ? proxies_ : servers_;
    const Processes receivers = of_proxies ? Processes{&process_} : proxies_;
    site_.note(fmt::format("the replies of {} are lost", of_proxies ? "proxies" : "data servers"));
    stall(senders, receivers);
    append_for_ms(site_.rng().between(20, 150), /*pause_ms=*/20);
    end_outage();
    append_for_ms(site_.rng().between(50, 700), /*pause_ms=*/20);
    unstall(senders, receivers, /*loses_bytes=*/true);
    append_for_ms(site_.rng().between(50, 300), /*pause_ms=*/20);
  }

  // Cut off from the other shards, it leaves its locks there. Cut off from the proxies, they refuse for it.
  void cut_off_owner(const std::string& key) {
    const std::string shard = site_.holder_of(slot_of(key));
    Processes own;
    Processes others;
    for (const SimServer& server : site_.cluster().servers())
      (server.shard == shard ? own : others).push_back(server.process);
    const bool from_proxies = site_.rng().one_in(3);
    if (from_proxies) others = proxies_;
    site_.note(
        fmt::format("shard {} is cut off from the {}", shard, from_proxies ? "proxies" : "other shards"));
    stall(others, own);
    if (!from_proxies) stall(own, others);
    append_for_ms(site_.rng().between(1500, 5000), /*pause_ms=*/150);
    lose_replies_around([&] {
      unstall(others, own, site_.rng().one_in(2));
      if (!from_proxies) unstall(own, others, /*loses_bytes=*/false);
    });
  }

  // Appends queue behind a request that needs a little more than a deadline. The first of them reach their
  // shard too late, and later ones in time. These must come back too, or a retry of the first ones would put
  // their numbers out of order.
  void saturate_links() {
    constexpr std::int64_t kBytesPerMs = 50;
    const Weather thin{.window_bytes = 16 * limits::kKiB, .bytes_per_second = 1000 * kBytesPerMs};
    Appender& appender = appenders_.front();
    for (int round = 0; round < 4 && site_.going(); ++round) {
      site_.run_for_ms(3000, 3000);
      site_.note("a large request fills a link of a proxy");
      for (const SimProcess* proxy : proxies_) site_.world().fabric().set_weather_of(*proxy, thin);
      appender.send_large_read(static_cast<std::size_t>(kBytesPerMs * site_.rng().between(2100, 2400)));
      for (const UnixMs end = site_.now() + 5000; site_.going() && site_.now() < end;) {
        site_.run_for_ms(10, 50);
        appender.step(/*may_append=*/true, /*only_pushes=*/true);
      }
      for (const SimProcess* proxy : proxies_) site_.world().fabric().set_weather_of(*proxy, std::nullopt);
    }
  }

  void fill_memory(const std::string& key) {
    site_.note(key + " fills the memory of its shard");
    const Address& server = site_.cluster().servers().front().address;
    Question fill{{"SETRANGE", key, std::to_string(site_.plan().max_memory), "x"}};
    Question free{{"DEL", key}};
    Crowd<Asker> askers(site_, Role::kClient);
    askers.add({server}, fill);
    append_for_ms(site_.rng().between(50, 200), /*pause_ms=*/20);
    lose_replies_around([&] { askers.add({server}, free); });
  }

  void fill_disks(const std::string& key) {
    const std::string shard = site_.holder_of(slot_of(key));
    const auto set_room = [&](std::optional<std::uint64_t> bytes) {
      site_.note(fmt::format("the disks of shard {} {}", shard, bytes ? "are full" : "have room"));
      for (SimServer& server : site_.cluster().servers()) {
        if (shard.empty() || server.shard == shard) server.process->files().set_room(bytes);
      }
    };
    lose_replies_around([&] { set_room(site_.rng().one_in(2) ? 0 : 50 * limits::kMiB); });
    if (site_.rng().one_in(2)) site_.strike();
    expect_reads(key, /*has_reserve=*/true);
    const auto usual = limits::last_reserve_bytes;
    if (site_.rng().one_in(2)) {
      site_.note("the reserve is used up");
      lose_replies_around([] { limits::last_reserve_bytes = 1000 * limits::kMiB; });
      expect_reads(key, /*has_reserve=*/false);
    }
    lose_replies_around([&] { set_room(std::nullopt); });
    limits::last_reserve_bytes = usual;
  }

  // Also between writes of their key, where reads usually enter the log.
  void expect_reads(const std::string& key, bool has_reserve) {
    if (site_.plan().has_faults() || site_.plan().edit_interval_ms > 0) return;
    site_.run_for_ms(5000, 15'000);
    const Words read{"GET", key};
    const Words write{"SET", key, "x"};
    const std::vector<Words> commands{read, write, read, write, read, {"DEL", key}, read};
    Talker::Replies got;
    Visitors visitors(site_);
    visitors.add([&](Visitors::Visitor& visitor) {
      visitor.ask(commands, [&got](const Talker::Replies& replies) { got = replies; });
    });
    if (!site_.world().run_until([&got] { return !got.empty(); }, std::chrono::seconds(10)))
      return site_.fail("a shard with full disks does not answer");
    for (std::size_t i = 0; i < got.size(); ++i) {
      const bool is_refused = commands[i] == write || (commands[i] != read && !has_reserve);
      if (is_refused ? !got[i].text.starts_with("MISCONF the disk") : got[i].is_error())
        site_.fail(fmt::format("on full disks, {} got '{}'", commands[i].front(), got[i].text));
    }
  }

  // The proxy asks again while slow disks are still storing the wake-up that has taken its client's job.
  void break_links_during_wakeup() {
    Question pop{{"BLPOP", "jobs", "5"}};
    Question push{{"RPUSH", "jobs", "job"}};
    Crowd<Asker> askers(site_, Role::kClient);
    askers.add({site_.front()}, pop);
    site_.run_for_ms(200, 200);
    const std::chrono::milliseconds slow(site_.rng().between(50, 200));
    for (SimServer& server : site_.cluster().servers()) server.process->files().faults().slow = slow;
    askers.add({site_.cluster().proxies().back().address}, push);
    site_.run_for_ms(10, 100);
    for (const SimProcess* server : servers_) site_.world().fabric().cut(*proxies_.front(), *server, 100);
    if (!site_.world().run_until([&] { return pop.reply && push.reply; }, std::chrono::seconds(20)))
      return site_.fail("a pop or a push is not answered");
    if (!push.reply->is_error() && pop.reply->is_null()) site_.fail("a waiting client has not got its job");
  }

  void run_calm_drills() {
    for (SimServer& server : site_.cluster().servers()) server.process->files().faults().slow = {};
    const auto run_late_copy = [this](SimWorld& world, SimCluster& cluster) {
      run_late_copy_drill(world, cluster, site_.editor());
    };
    const std::function<void(SimWorld&, SimCluster&)> drills[] = {
        run_leaving_worker_drill, run_retry_drill, run_deposed_leader_drill,
        run_pause_drill,          run_late_copy,   run_order_drill};
    for (const auto& drill : drills) {
      site_.run_for_ms(1000, 1000);
      site_.settle();
      if (site_.going()) drill(site_.world(), site_.cluster());
    }
  }

  Site& site_;
  SimProcess& process_;
  SimLoop& loop_;
  std::list<Appender> appenders_;
  Processes proxies_;
  Processes servers_;
};

RunResult run_outage_drill(const RunOptions& options, Plan plan) {
  plan.servers = std::max(plan.servers, 2U);
  plan.snapshot_log_bytes *= 8;
  plan.max_memory = 2 * limits::kMiB;
  // A stamp's deadline is by its client's clock.
  plan.faults.clock = plan.faults.wrong_start = 0;
  if (options.seed % 4 != 0) plan.faults = {};
  if (options.seed % 2 != 0) plan.edit_interval_ms = 0;
  Site site(options, std::move(plan), /*skew_ms=*/0);
  OutageDrill(site).run();
  return site.result();
}

}  // namespace

RunResult run_outages_seed(const RunOptions& options) {
  Plan plan = make_clients_plan(options.seed);
  if (options.seed % 16 == 13) plan.first_level = kOldestPeerLevel;
  return run_outage_drill(options, std::move(plan));
}

RunResult run_disks_seed(const RunOptions& options) {
  Plan plan = make_clients_plan(options.seed);
  plan.measures_disks = true;
  if (plan.replicas == 0) {
    plan.replicas = 3;
    plan.shard_spares = std::exchange(plan.spares, 0);
  }
  return run_outage_drill(options, std::move(plan));
}

}  // namespace ringhold::sim
