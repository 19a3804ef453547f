#include "cluster/control/file_basis.h"

#include <doctest/doctest.h>

#include "tests/unit/topology/fake_world.h"

namespace ringhold::control {
namespace {

using Lines = std::vector<std::string>;

// What `.servers.json.seen` holds, after the cluster's id: b was added since the author has looked.
constexpr std::string_view kSeen = R"(

{
  "epoch": 1,
  "servers": [
    {"name": "a", "weight": 1, "replicas": ["h:1"]}
  ]
}

{
  "epoch": 2,
  "servers": [
    {"name": "a", "weight": 1, "replicas": ["h:1"]},
    {"name": "b", "weight": 1, "replicas": ["h:2"]}
  ]
}
)";
const ServersFile kOnlyA{{{"a", 1, {{"h", 1}}}}};
const ServersFile kHeavyA{{{"a", 2, {{"h", 1}}}}};
const ServersFile kBoth{{kOnlyA.servers[0], {"b", 1, {{"h", 2}}}}};

TEST_CASE("file basis: it outlasts the proxy, although the file was brought up to date") {
  FakeRng rng;
  const Topology first = found_topology(kOnlyA, rng);
  const Topology second = edit_topology(first, kBoth, rng, false).value();
  FileBasis before;
  before.begin(first, "", kOnlyA);
  before.on_topology(second);
  CHECK(before.encode() == first.cluster.hex() + std::string(kSeen));
  FileBasis after;
  after.begin(second, first.cluster.hex() + std::string(kSeen), {kBoth.servers, 2});
  CHECK(after.undone_by(kHeavyA) == Lines{"- b h:2 weight 1"});
  CHECK(after.undone_by({kHeavyA.servers, 2}).empty());
  CHECK(after.undone_by({kHeavyA.servers, 3}) == Lines{"- b h:2 weight 1"});
}

TEST_CASE(
    "file basis: with that of another cluster, or a damaged one, a file that differs counts as behind") {
  FakeRng rng;
  const Topology running = found_topology(kBoth, rng);
  const std::string whole = running.cluster.hex() + std::string(kSeen);
  for (const std::string& stored : {"00" + whole, whole.substr(0, whole.size() - 9), std::string()}) {
    FileBasis basis;
    basis.begin(running, stored, kOnlyA);
    CHECK(basis.is_assumed());
    CHECK(basis.encode().empty());
    CHECK(basis.undone_by(kHeavyA) == Lines{"- b h:2 weight 1"});
  }
}

}  // namespace
}  // namespace ringhold::control
