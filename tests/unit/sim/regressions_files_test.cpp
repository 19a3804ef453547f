// Bugs about files as people save them, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text_file.h"
#include "tests/unit/sim/cluster_fixture.h"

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

TEST_CASE("regression: an editor that saves while the proxy renews the epoch does not undo CLUSTER ADD") {
  ClusterWorld w(Plan{.servers = 2, .spares = 0}, ClusterWorld::NothingRuns{});
  const ShardSpec added = w.listed.back();
  w.unlist(1);
  w.save();
  for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
  REQUIRE(w.cluster.start(w.cluster.proxies().front()));
  REQUIRE(w.agrees_within(seconds(2)));
  ServersFile opened{w.listed, w.topology()->version.epoch.value};

  RespClient& admin = w.connect(Role::kAdmin);
  w.send(admin, {"CLUSTER", "ADD", added.name, added.replicas.front().text()});
  SimFiles& files = w.proxy().files();
  const std::string temporary_path = std::string(kServersFile) + ".new";
  const auto wait_for_epoch_in = [&](const std::string& path) {
    REQUIRE(w.sim.run_until([&] { return has_later_epoch(files, path, *opened.epoch); }, seconds(2)));
  };
  SUBCASE("before the proxy has replaced the file") {
    REQUIRE(w.sim.run_until([&] { return w.topology()->shards.size() == 2 && files.exists(temporary_path); },
                            seconds(2)));
  }
  SUBCASE("after the proxy has replaced the file, and before it has read the file again") {
    wait_for_epoch_in(temporary_path);
    w.proxy().pause();
    wait_for_epoch_in(kServersFile);
  }
  opened.servers.front().weight = 2;
  files.write(kServersFile, format_servers_file(opened));
  if (w.proxy().paused()) w.proxy().resume();
  w.sim.run_for(seconds(5));

  CHECK(admin.replies == std::vector<std::string>{"+OK\r\n"});
  w.listed.push_back(added);
  CHECK(describe_difference(w.listed, w.topology()->specs()).empty());
  CHECK(w.ask(admin, {"CLUSTER", "STATUS"}).find("would undo what was changed elsewhere") !=
        std::string::npos);
}

}  // namespace
}  // namespace ringhold::sim
