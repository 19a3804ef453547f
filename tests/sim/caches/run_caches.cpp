#include "tests/sim/caches/run_caches.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataserver/load/load_job.h"
#include "tests/sim/caches/cache_site.h"
#include "tests/sim/scenario/team.h"

namespace ringhold::sim {

namespace {

class CacheOperator {
 public:
  explicit CacheOperator(CacheSite& site) : site_(site) {
    for (SimServer& server : site.cluster().servers()) servers_.push_back(&server);
    // The last server is never part of the cluster.
    stranger_ = servers_.back();
    stranger_->is_named = false;
    servers_.pop_back();
    site.cluster().after_turn = [this](SimServer& server) { watch_topology(server); };
  }

  void run() {
    using Self = CacheOperator;
    constexpr std::array kSteps = {&Self::write,
                                   &Self::write,
                                   &Self::save,
                                   &Self::save,
                                   &Self::flush,
                                   &Self::resize,
                                   &Self::resize,
                                   &Self::resize_and_crash,
                                   &Self::resize_and_crash,
                                   &Self::take_down,
                                   &Self::bring_up,
                                   &Self::move_one,
                                   &Self::swap_two,
                                   &Self::move_all,
                                   &Self::list_empty_server,
                                   &Self::list_stranger,
                                   &Self::use_old_backup,
                                   &Self::put_copy_back,
                                   &Self::remove_paused,
                                   &Self::crash_while_closed,
                                   &Self::forget_one,
                                   &Self::audit,
                                   &Self::settle,
                                   &Self::resize_with_hung_authority};
    found();
    for (auto steps = rng_.between(5, 16); steps > 0 && site_.going(); --steps) {
      (this->*rng_.pick(kSteps))();
      site_.run_for_ms(0, rng_.one_in(4) ? 1500 : 20);
    }
    settle();
    if (site_.going() && rng_.one_in(3)) crash_authority_twice();
  }

 private:
  // --- servers.json ---

  ShardSpec* entry_of(const SimServer& server) {
    const auto found = std::find_if(file_.begin(), file_.end(),
                                    [&server](const ShardSpec& spec) { return spec.name == server.shard; });
    return found == file_.end() ? nullptr : &*found;
  }

  void list(const SimServer& server) {
    if (entry_of(server) == nullptr) file_.push_back({server.shard, 1, {}});
    entry_of(server)->replicas = {server.address};
    std::sort(file_.begin(), file_.end(),
              [](const ShardSpec& a, const ShardSpec& b) { return a.name < b.name; });
  }

  void unlist(const SimServer& server) {
    std::erase_if(file_, [&server](const ShardSpec& spec) { return spec.name == server.shard; });
  }

  // A proxy that starts with a file in which no server knows of the cluster creates a new one.
  bool may_unlist(const SimServer& server) {
    const TopologyPtr topology = site_.topology();
    return topology != nullptr && std::any_of(file_.begin(), file_.end(), [&](const ShardSpec& spec) {
             const Shard* shard = topology->find_shard(spec.name);
             return spec.name != server.shard && shard != nullptr && topology->serves(*shard);
           });
  }

  void save_file() {
    std::string text = file_after_looking(site_.proxy(), file_);
    site_.note(fmt::format("servers.json: {}", fmt::join(describe_difference({}, file_), ", ")));
    text.append(++saves_, '\n');
    site_.proxy().process->files().write(kServersFile, std::move(text));
  }

  SimServer& server_of(const std::string& shard) {
    return **std::find_if(servers_.begin(), servers_.end(),
                          [&shard](SimServer* one) { return one->shard == shard; });
  }
  SimServer& pick_listed() { return server_of(rng_.pick(file_).name); }

  // Either a new cluster is filled, or a cache that has run alone becomes one of its shards.
  void found() {
    for (SimServer* server : servers_) {
      if (file_.size() < 2 || rng_.one_in(3)) list(*server);
    }
    SimServer* alone = rng_.one_in(2) ? &pick_listed() : nullptr;
    if (alone != nullptr) alone->is_named = false;
    for (SimServer* server : servers_) site_.start(*server);
    if (alone != nullptr) {
      site_.write(alone->address, /*sets_all=*/true);
      site_.save(*alone);
    }
    save_file();
    settle();
    if (alone != nullptr) {
      alone->is_named = true;
      return;
    }
    site_.write(site_.proxy().address, /*sets_all=*/true);
    save();
  }

  // --- clients ---

  void write() { site_.write(site_.proxy().address, /*sets_all=*/rng_.one_in(3)); }
  void audit() { site_.audit(site_.proxy().address); }

  void save() {
    for (SimServer* server : servers_) {
      if (!rng_.one_in(8)) site_.save(*server);
    }
  }

  void flush() {
    site_.flush([this] {
      if (rng_.one_in(3)) return;
      crash_all();
      bring_up();
    });
  }

  // --- faults ---

  void crash_all() {
    for (SimServer* server : servers_) site_.crash(*server);
    if (!rng_.one_in(4)) site_.crash_proxy();
  }

  void end(SimServer& server) { rng_.one_in(2) ? site_.crash(server) : site_.stop(server); }

  // The server stays down for the next steps, and may be removed meanwhile.
  void take_down() {
    SimServer& server = pick_listed();
    end(server);
    if (rng_.one_in(2)) return;
    site_.run_for_ms(0, 5000);
    if (may_unlist(server) && rng_.one_in(2)) {
      unlist(server);
      save_file();
    } else {
      resize();
    }
    site_.run_for_ms(0, 5000);
  }

  // One server may come so late that the others go on without it.
  void bring_up() {
    SimServer* late = rng_.one_in(3) ? rng_.pick(servers_) : nullptr;
    bring_up_with_late(late);
  }

  void bring_up_with_late(SimServer* late) {
    for (SimServer* server : servers_) {
      if (server != late) site_.start(*server);
    }
    site_.start_proxy();
    if (late == nullptr || late->program != nullptr) return;
    site_.run_for_ms(4000, 8000);
    site_.start(*late);
  }

  void watch_topology(SimServer& server) {
    const TopologyPtr topology = server.program->topology();
    if (std::exchange(seen_[server.name], topology) == topology || topologies_until_crash_ <= 0) return;
    if (--topologies_until_crash_ == 0) struck_ = &server;
  }

  // --- edits ---

  void resize() {
    // If no listed server knew of the cluster, the proxy would create a new one.
    if (site_.topology() == nullptr) return;
    SimServer& server = *rng_.pick(servers_);
    ShardSpec* entry = entry_of(server);
    if (entry == nullptr) {
      list(server);
    } else if (may_unlist(server) && rng_.one_in(2)) {
      unlist(server);
    } else if (rng_.one_in(2)) {
      entry->weight = entry->weight % 3 + 1;
    } else {
      const auto database = static_cast<std::uint8_t>(rng_.between(1, CacheSite::kDatabases - 1));
      for (ShardSpec& spec : file_) std::erase(spec.databases, database);
      entry->databases = {database};
    }
    save_file();
  }

  // The crash comes just after some server has taken one of the move's topologies.
  void resize_and_crash() {
    settle();
    resize();
    struck_ = nullptr;
    topologies_until_crash_ = rng_.between(1, 16);
    site_.world().run_until([this] { return struck_ != nullptr; }, std::chrono::seconds(2));
    topologies_until_crash_ = 0;
    SimServer& server = struck_ != nullptr ? *struck_ : pick_listed();
    site_.world().run_for(std::chrono::microseconds(rng_.between(0, rng_.one_in(2) ? 50 : 20'000)));
    rng_.one_in(3) ? site_.crash(server) : crash_all();
    bring_up_with_late(rng_.one_in(2) ? &server : nullptr);
  }

  // It crashes just after it has decided to get more slots, and again when their keys have arrived.
  void crash_authority_twice() {
    SimServer& authority = server_of(site_.topology()->authority);
    if (entry_of(authority) == nullptr) return;
    site_.write(site_.proxy().address, /*sets_all=*/true);
    for (SimServer* server : servers_) site_.save(*server);
    const TopologyPtr before = authority.program->topology();
    entry_of(authority)->weight += 3;
    save_file();
    site_.world().run_until([&] { return authority.program->topology() != before; }, std::chrono::seconds(2));
    for (int crashes = 0; crashes < 2 && site_.going(); ++crashes) {
      site_.crash(authority);
      settle();
    }
  }

  // The authority comes back first, and decides another edit by what its disk has.
  void resize_with_hung_authority() {
    settle();
    if (!site_.going()) return;
    SimServer& authority = server_of(site_.topology()->authority);
    authority.process->files().faults().hangs = true;
    resize();
    site_.run_for_ms(200, 1000);
    crash_all();
    site_.crash_proxy();
    authority.process->files().faults().hangs = false;
    site_.start(authority);
    site_.start_proxy();
    site_.run_for_ms(5500, 6000);
    resize();
    site_.run_for_ms(1500, 2000);
  }

  // Until the cluster has the new addresses, no other edit is made.
  void follow_addresses(const std::vector<SimServer*>& moved) {
    const bool restarts_proxy = rng_.one_in(3);
    const bool edits_first = rng_.one_in(3);
    const TopologyPtr before = site_.topology();
    std::vector<SimServer*> leaving;
    for (SimServer* server : servers_) {
      if (!restarts_proxy || before == nullptr || entry_of(*server) != nullptr) continue;
      // If all shards have moved, they form a new cluster, which a server of the old one joins only empty.
      before->find_shard(server->shard) == nullptr ? wipe(*server) : leaving.push_back(server);
    }
    if (restarts_proxy) site_.crash_proxy();
    for (SimServer* server : moved) list(*server);
    if (edits_first) save_file();
    for (SimServer* server : moved) {
      site_.run_for_ms(0, 1000);
      site_.start(*server);
    }
    if (!edits_first) save_file();
    if (!leaving.empty()) {
      // No new cluster may be created without the keys that these still have.
      site_.start_proxy();
      site_.run_for_ms(100, 1000);
      audit();
      for (SimServer* server : leaving) list(*server);
      save_file();
    }
    settle();
  }

  void move_one() {
    settle();
    if (rng_.one_in(2)) {
      resize();
      site_.world().run_until([this] { return is_file_applied(); }, std::chrono::seconds(5));
    }
    SimServer& server = pick_listed();
    end(server);
    server.address.port = ++last_port_;
    follow_addresses({&server});
  }

  // Each starts where the other has been.
  void swap_two() {
    settle();
    SimServer& one = pick_listed();
    SimServer& other = pick_listed();
    if (&one == &other) return;
    end(one);
    end(other);
    std::swap(one.address, other.address);
    for (SimServer* server : {&one, &other}) server->process->set_host(server->address.host);
    follow_addresses({&one, &other});
  }

  // Perhaps in the middle of a move.
  void move_all() {
    settle();
    resize();
    site_.run_for_ms(100, 160);
    site_.crash_proxy();
    for (SimServer* server : servers_) end(*server);
    for (SimServer* server : servers_) {
      server->address.port = ++last_port_;
      list(*server);
    }
    save_file();
    old_backups_.clear();
    settle();
  }

  // --- mistakes ---

  // A cache is down, and the file names a server that does not have its backup.
  void list_empty_server() {
    settle();
    SimServer& server = pick_listed();
    end(server);
    site_.start(*stranger_);
    entry_of(server)->replicas = {stranger_->address};
    save_file();
    site_.run_for_ms(500, 4000);
    audit();
    list(server);
    save_file();
    dismiss_stranger();
  }

  // A cache with keys of its own is added to the cluster. It may be down at that moment.
  void list_stranger() {
    settle();
    site_.start(*stranger_);
    site_.ask(stranger_->address, {{"MSET", "a", "1", "b", "2", "c", "3"}});
    if (rng_.one_in(2)) site_.stop(*stranger_);
    list(*stranger_);
    save_file();
    site_.run_for_ms(0, 2000);
    site_.start(*stranger_);
    site_.run_for_ms(1000, 3000);
    if (const ReplyValue keys = site_.ask(stranger_->address, {{"EXISTS", "a", "b", "c"}}).front();
        keys.integer != 3)
      site_.fail(fmt::format("a cache from outside has kept {} of its 3 keys {}", keys.integer, keys.text));
    unlist(*stranger_);
    save_file();
    dismiss_stranger();
  }

  void dismiss_stranger() {
    settle();
    wipe(*stranger_);
  }

  // Precondition: its shard is in no topology.
  void wipe(SimServer& server) {
    site_.stop(server);
    SimFiles& files = server.process->files();
    for (const std::string& name : files.names()) files.remove(name);
  }

  // Only the keys of that server may be old.
  void use_old_backup() {
    settle();
    SimServer& server = pick_listed();
    site_.save(server);
    const Result<std::string> present = server.process->files().read(kBackupFile, limits::kMiB);
    const TopologyPtr topology = site_.topology();
    if (!present || topology == nullptr) return;
    const auto [old, is_first] = old_backups_.try_emplace(server.name, *present);
    if (is_first) return;
    site_.crash(server);
    site_.give_up_keys_of(*topology, server.shard);
    server.process->files().write(kBackupFile, old->second);
    site_.start(server);
    settle();
  }

  // A flush survives every crash, unless a copy from before it is put in place. The ledger has no keys in the
  // database that this uses.
  void put_copy_back() {
    settle();
    if (!site_.going()) return;
    const TopologyPtr topology = site_.topology();
    const Database database{CacheSite::kDatabases};
    SimServer& server = server_of(topology->shards[topology->owner_of_unit(unit_of(database))].name);
    const auto ask = [&](const Talker::Command& command) {
      return site_.ask(server.address, {{"SELECT", std::to_string(database.number)}, command}).back();
    };
    const auto expect_after_crash = [&](std::int64_t keys, std::string_view after) {
      site_.crash(server);
      settle();
      if (const ReplyValue found = ask({"DBSIZE"}); found.is_error() || found.integer != keys)
        site_.fail(fmt::format("{} keys instead of {} after {} {}", found.integer, keys, after, found.text));
    };
    if (ask({"SET", "copied", "1"}).is_error()) return;
    site_.save(server);
    const Result<std::string> copy = server.process->files().read(kBackupFile, limits::kMiB);
    if (!copy || ask({"FLUSHDB"}).is_error()) return;
    if (rng_.one_in(2)) expect_after_crash(0, "a flush");
    site_.crash(server);
    server.process->files().write(kBackupFile, *copy);
    settle();
    expect_after_crash(1, "the copy was put back");
    ask({"FUNCTION", "FLUSH"});
    expect_after_crash(1, "a later flush of functions");
    if (!ask({"FLUSHDB"}).is_error()) expect_after_crash(0, "a flush of the copy");
  }

  // A removed server that is only paused hands over its keys when it goes on.
  void remove_paused() {
    settle();
    SimServer& server = pick_listed();
    if (!site_.going() || !may_unlist(server)) return;
    site_.note("pause of " + server.name);
    server.process->pause();
    unlist(server);
    save_file();
    site_.run_for_ms(3000, 20'000);
    server.process->resume();
    settle();
  }

  // A server that an export has closed is still closed after a crash, and open again after --abort.
  void crash_while_closed() {
    settle();
    if (!site_.going()) return;
    SimServer& server = pick_listed();
    const TopologyPtr topology = site_.topology();
    const std::string shard = topology->find_shard(server.shard)->id.hex();
    const LoadSpec spec{.name = rng_.next(),
                        .run = rng_.next(),
                        .databases = DatabaseSet::shared(),
                        .title = "export file --finish"};
    const std::string run = std::to_string(spec.run);
    const auto ask = [&](const Talker::Command& command) {
      return site_.ask(server.address, {command}).front();
    };
    if (ask({"LOAD", "BEGIN", shard, "1", encode_load_begin({spec, 0, topology->version})}).is_error())
      return;
    const bool is_finished = rng_.one_in(2) && !ask({"LOAD", "FINISH", shard, run, "1", "WAIT"}).is_error();
    site_.crash(server);
    site_.start(server);
    site_.run_for_ms(2500, 3000);  // the proxy confirms its topology
    const std::optional<LoadStatus> status = decode_load_status(ask({"LOAD", "STATUS", shard}).text);
    const LoadJob* job = status ? find_job(status->jobs, spec.name) : nullptr;
    if (job == nullptr || !job->is_open() || (job->finish.number != 0) != is_finished)
      site_.fail(server.name + " has forgotten the job of an export");
    ask({"LOAD", "END", shard, run, "ABORT"});
    site_.crash(server);
    settle();
  }

  // The server returns after its shard was given up.
  void forget_one() {
    settle();
    const TopologyPtr topology = site_.topology();
    if (file_.size() < 2 || topology == nullptr) return;
    SimServer& server = pick_listed();
    site_.crash(server);
    unlist(server);
    save_file();
    site_.give_up_keys_of(*topology, server.shard);
    const Talker::Command forget = {"CLUSTER", "FORGET", server.shard,
                                    std::to_string(topology->slots_of(server.shard))};
    site_.note("CLUSTER FORGET " + server.shard);
    for (int tries = 0; site_.going(); ++tries) {
      site_.run_for_ms(1000, 2000);
      const ReplyValue reply = site_.ask(site_.proxy().address, {forget}).front();
      if (!reply.is_error()) break;
      if (tries == 20) site_.fail("the shard cannot be forgotten: " + reply.text);
    }
    write();
    settle();
  }

  // --- the end of each phase ---

  bool is_file_applied() {
    const TopologyPtr topology = site_.topology();
    return topology != nullptr && describe_difference(topology->specs(), file_).empty();
  }

  // Starts everything, waits for the moves, and reads every key.
  void settle() {
    bring_up_with_late(nullptr);
    std::string problem;
    const auto is_settled = [&] { return (problem = site_.cluster().disagreement(file_)).empty(); };
    for (int rounds = 0; site_.going() && !is_settled(); ++rounds) {
      // A proxy does not apply every file that it finds at its start.
      if (rounds == 70) save_file();
      if (rounds == 300) site_.fail("the cluster does not settle: " + problem + "; " + describe_status());
      site_.run_for_ms(100, 100);
    }
    for (int tries = 0; site_.going() && !site_.audit(site_.proxy().address); ++tries) {
      if (tries == 10) site_.fail("not all keys can be read; " + describe_status());
      site_.run_for_ms(300, 300);  // the proxy has yet to reconnect
    }
  }

  std::string describe_status() {
    return site_.ask(site_.proxy().address, {{"CLUSTER", "STATUS"}}).front().text;
  }

  CacheSite& site_;
  SimRng& rng_ = site_.rng();
  std::vector<SimServer*> servers_;
  SimServer* stranger_ = nullptr;
  std::vector<ShardSpec> file_;
  std::size_t saves_ = 0;
  std::uint16_t last_port_ = 9600;
  std::map<std::string, std::string> old_backups_;  // by server
  std::map<std::string, TopologyPtr> seen_;         // likewise
  std::int64_t topologies_until_crash_ = 0;
  SimServer* struck_ = nullptr;  // the server that has taken the last of these
};

}  // namespace

RunResult run_caches_seed(const RunOptions& options) {
  CacheSite site(options);
  CacheOperator(site).run();
  site.cluster().after_turn = nullptr;
  return site.result();
}

}  // namespace ringhold::sim
