// The files that people may edit, too. Each case draws hostile input, keeps what Ringhold accepts, writes the
// file and reads it again.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "client/editor/history.h"
#include "cluster/control/file_basis.h"
#include "cluster/topology/server_address.h"
#include "common/acl/users_file.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/base/text_file.h"
#include "tests/unit/written_files/hostile.h"

namespace ringhold::testing {
namespace {

TextForm draw_form(Hostile& draw) {
  constexpr std::string_view kLineEnds[] = {"\n", "\r\n", "\r"};
  const auto encoding = static_cast<TextEncoding>(draw.below(3));
  return {encoding, draw.one_in(2) || encoding != TextEncoding::kUtf8, kLineEnds[draw.below(3)]};
}

std::string draw_rule(Hostile& draw) {
  if (draw.one_in(2))
    return draw.pick({"~", "%R~", "%W~", "&", ">", "+select|", "+metrics|-", "-ft."}) + draw.text();
  return draw.pick({"on",       "off",         "nopass",
                    "admin",    "reset",       "~*",
                    "%R~*",     "%W~*",        "&*",
                    "+@all",    "-@read",      "+get",
                    "-select",  "+cluster",    "db=3,0",
                    "resetdbs", "-hotkeys",    "+hotkeys|get",
                    "-@array",  "+metrics",    "-cluster|slot-stats",
                    "+move|1",  "tenant=shop", "skip-sanitize-payload"});
}

acl::UserSet draw_users(Hostile& draw) {
  acl::UserSet set{.change = 1};
  const std::string memory = fmt::format("memory={}", draw.number(60));
  const std::string_view settings[] = {memory, "databases=15", "eviction=allkeys-lfu"};
  REQUIRE(set.set_tenant("shop", settings).ok());
  set.revoked.insert("sha256:" + std::string(64, 'a'));
  for (int user = 0; user < 4; ++user) {
    const std::string name = draw.text();
    for (int count = 0; count < 8; ++count) {
      const std::string rule =
          draw.one_in(5) ? "(" + draw_rule(draw) + " " + draw_rule(draw) + ")" : draw_rule(draw);
      const std::string_view rules[] = {rule};
      acl::UserSet next = set;
      if (next.set_user(name, rules) && next.check()) set = std::move(next);
    }
  }
  return set;
}

// Names and hosts that parse_servers_file accepts, and nothing else, reach a topology.
ServersFile draw_servers(Hostile& draw) {
  ServersFile file{.epoch = draw.number(), .revision = draw.number(53) | 1U};
  for (char first = 'a'; first < 'e'; ++first) {
    ShardSpec shard{first + draw.text(), static_cast<std::uint32_t>(1 + draw.below(limits::kWeightMax))};
    if (!is_shard_name(shard.name)) shard.name = first;
    while (shard.replicas.empty() || (shard.replicas.size() < limits::kReplicasMax && draw.one_in(2))) {
      const std::string host =
          draw.pick({"", "h", "10.0.0.", "::", "::ffff:1.2.3.", "fe80::1"}) + draw.text();
      const std::size_t port = static_cast<std::size_t>(first) * 100 + shard.replicas.size();
      const auto address = parse_server_address(draw.one_in(2) ? fmt::format("{}:{}", host, port)
                                                               : fmt::format("[{}]:{}", host, port));
      if (address) shard.replicas.push_back(*address);
    }
    if (const std::string tenant = first + draw.text(); check_tenant_name(tenant)) shard.tenants = {tenant};
    if (draw.one_in(2)) shard.databases = {static_cast<std::uint8_t>(first - 'a' + 1)};
    file.servers.push_back(std::move(shard));
  }
  return file;
}

TEST_CASE("written files: the file of users, in each encoding, and the users in a topology") {
  std::size_t escaped = 0;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Hostile draw(seed);
    const acl::UserSet set = draw_users(draw);
    const std::string text = acl::format_users_file(set, draw.number(63));
    INFO("seed ", seed, ": ", printable(text, 2000));
    REQUIRE(check_utf8(text).ok());
    escaped += text.find("\nescaped user ") != std::string::npos ? 1U : 0U;
    const Result<acl::UserSet> file = acl::parse_users_file(write_text(text, draw_form(draw)));
    REQUIRE_MESSAGE(file.ok(), (file ? "" : file.error().message));
    REQUIRE(acl::describe_difference(set, *file) == "");
    const acl::UserSet stored = acl::UserSet::decode(set.encode());
    REQUIRE_FALSE(stored.is_partial);
    REQUIRE(acl::describe_difference(set, stored) == "");
    for (const auto& [name, entry] : set.users) {
      const acl::User& again = *file->find(name)->user;
      for (std::size_t i = 0; i < again.selectors().size(); ++i) {
        REQUIRE(again.selectors()[i].allows_all_of(entry.user->selectors()[i]));
        REQUIRE(entry.user->selectors()[i].allows_all_of(again.selectors()[i]));
      }
    }
  }
  CHECK(escaped > 300);
}

TEST_CASE("written files: servers.json, the list of what a proxy has seen of it, and the topology") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Hostile draw(seed);
    const ServersFile file = draw_servers(draw);
    const std::string text = format_servers_file(file);
    INFO("seed ", seed, ": ", printable(text, 2000));
    const Result<ServersFile> again = parse_servers_file(write_text(text, draw_form(draw)));
    REQUIRE_MESSAGE(again.ok(), (again ? "" : again.error().message));
    REQUIRE(*again == file);

    Topology topology = found_topology(file, draw, /*has_databases=*/true);
    topology.version = {draw.number(30) | 1U, Epoch{draw.number(60) | 1U}};
    acl::UserSet users = draw_users(draw);
    users.tenants.assign(users.change);
    set_users(topology, users.encode());
    const Result<Topology> decoded = decode_topology(encode_topology(topology));
    REQUIRE_MESSAGE(decoded.ok(), (decoded ? "" : decoded.error().message));
    REQUIRE(*decoded == topology);

    control::FileBasis before;
    before.begin(topology, "", file);
    control::FileBasis after;
    after.begin(topology, before.encode(), draw_servers(draw));
    REQUIRE_FALSE(after.is_assumed());
    REQUIRE(after.encode() == before.encode());
  }
}

TEST_CASE("written files: the client's history has each line as it was typed, or lacks it") {
  const auto path = std::filesystem::temp_directory_path() / fmt::format("ringhold-history-{}", getpid());
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Hostile draw(seed);
    std::filesystem::remove(path);
    std::vector<std::string> typed;
    client::History history(path);
    for (int i = 0; i < 5; ++i) {
      history.add(typed.emplace_back(draw.text()));
      history.add(typed.emplace_back(fmt::format("GET caf\u00E9 {}", i)));
    }
    const client::History again(path);
    INFO("seed ", seed);
    auto next = typed.begin();
    int plain = 0;
    for (std::size_t i = 0; i < again.size(); ++i) {
      next = std::find(next, typed.end(), again.at(i));
      REQUIRE(next != typed.end());
      plain += again.at(i).starts_with("GET ") ? 1 : 0;
    }
    REQUIRE(plain == 5);
  }
  std::filesystem::remove(path);
}

}  // namespace
}  // namespace ringhold::testing
