#include "dataserver/replica/cache_users.h"

#include "cluster/topology/topology.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {
constexpr std::string_view kUsersFollow{"\0\0\0\0\0\2", 6};
}  // namespace

std::string cache_state_with_users(std::string_view users, std::string state) {
  if (users.empty()) return state;
  ByteBuffer out;
  WireWriter(out).bytes(users);
  return std::string(kUsersFollow).append(out.view()).append(state);
}

std::string_view take_cache_users(std::string_view& state) {
  if (!state.starts_with(kUsersFollow)) return {};
  WireReader in(state.substr(kUsersFollow.size()));
  const std::string_view users = in.bytes();
  if (!in.ok()) return {};
  state = in.rest();
  return users;
}

std::string own_users_in(const BackupHeader& header, std::string_view cluster_users) {
  std::string_view state = header.snapshot;
  const std::string_view users = take_cache_users(state);
  if (users.empty() || cluster_users.empty()) return std::string(users);
  const Result<Topology> topology = decode_topology(header.topology);
  return std::string(topology && topology->users == cluster_users ? users : std::string_view());
}

}  // namespace ringhold
