// Bugs about files as people save them, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text_file.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE("regression: MEMBER ADD leaves servers.json in the encoding that it has") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 2, .replica_spares = 1, .spares = 0});
  SimFiles& files = w.proxy().files();
  const TextForm form{TextEncoding::kUtf16Le, true, "\r\n"};
  files.write(kServersFile, write_text(format_servers_file({.servers = w.listed}), form));
  w.sim.run_for(seconds(1));
  REQUIRE(w.ask(w.connect(Role::kAdmin), {"MEMBER", "ADD", "s0", w.server(2).address.text()}) == "+OK\r\n");
  w.listed.front().replicas.push_back(w.server(2).address);
  CHECK(w.agrees_within(seconds(5)));
  const std::string saved = files.read(kServersFile, limits::kServersFileBytesMax).value();
  const std::optional<std::uint64_t> epoch = parse_servers_file(saved).value().epoch;
  CHECK(saved == write_text(format_servers_file({.servers = w.listed, .epoch = epoch}), form));
  CHECK(w.sim.violations().empty());
}

// Returns true if the file exists and has an epoch above `epoch`.
bool has_later_epoch(SimFiles& files, const std::string& path, std::uint64_t epoch) {
  const Result<std::string> text = files.read(path, limits::kServersFileBytesMax);
  const Result<ServersFile> file = text ? parse_servers_file(*text) : text.error();
  return file && file->epoch > epoch;
}

// A cluster of one shard, whose proxy has just been sent CLUSTER ADD for a second shard.
struct AddingWorld : ClusterWorld {
  AddingWorld() : ClusterWorld(Plan{.servers = 2, .spares = 0}, NothingRuns{}) {
    const ShardSpec added = listed.back();
    unlist(1);
    save();
    for (SimServer& one : cluster.servers()) cluster.start(one);
    REQUIRE(cluster.start(cluster.proxies().front()));
    REQUIRE(agrees_within(seconds(2)));
    file_before = {listed, topology()->version.epoch.value};
    admin = &connect(Role::kAdmin);
    send(*admin, {"CLUSTER", "ADD", added.name, added.replicas.front().text()});
    listed.push_back(added);
  }

  // Runs until the shard is added, and the proxy has created the empty file that will get the new epoch.
  void run_until_renewal_begins() {
    const auto has_begun = [this] {
      return topology()->shards.size() == 2 && proxy().files().exists(temporary_path);
    };
    REQUIRE(sim.run_until(has_begun, seconds(2)));
  }
  void run_until_new_epoch_is_in(const std::string& path) {
    const auto is_written = [&] { return has_later_epoch(proxy().files(), path, *file_before.epoch); };
    REQUIRE(sim.run_until(is_written, seconds(2)));
  }

  const std::string temporary_path = std::string(kServersFile) + ".new";
  ServersFile file_before;
  RespClient* admin = nullptr;
};

TEST_CASE("regression: an editor that saves while the proxy renews the epoch does not undo CLUSTER ADD") {
  AddingWorld w;
  SUBCASE("before the proxy has replaced the file") {
    w.run_until_renewal_begins();
  }
  SUBCASE("after the proxy has replaced the file, and before it has read the file again") {
    w.run_until_new_epoch_is_in(w.temporary_path);
    w.proxy().pause();
    w.run_until_new_epoch_is_in(kServersFile);
  }
  ServersFile outdated = w.file_before;
  outdated.servers.front().weight = 2;
  w.proxy().files().write(kServersFile, format_servers_file(outdated));
  if (w.proxy().paused()) w.proxy().resume();
  w.sim.run_for(seconds(5));

  CHECK(w.admin->replies == std::vector<std::string>{"+OK\r\n"});
  CHECK(describe_difference(w.listed, w.topology()->specs()).empty());
  CHECK(w.ask(*w.admin, {"CLUSTER", "STATUS"}).find("would undo what was changed elsewhere") !=
        std::string::npos);
}

TEST_CASE("regression: servers.json can still be edited if the proxy has failed to renew its epoch") {
  AddingWorld w;
  SimFiles& files = w.proxy().files();
  w.run_until_renewal_begins();
  files.set_room(0);
  w.sim.run_for(seconds(1));
  files.set_room(std::nullopt);
  REQUIRE(w.admin->replies == std::vector<std::string>{"+OK\r\n"});
  REQUIRE_FALSE(has_later_epoch(files, kServersFile, *w.file_before.epoch));

  w.listed.back().weight = 3;
  files.write(kServersFile, format_servers_file({w.listed, w.file_before.epoch}));
  CHECK(w.agrees_within(seconds(10)));
}

}  // namespace
}  // namespace ringhold::sim
