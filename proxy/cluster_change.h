// ClusterChange: a client's request to change the cluster: MEMBER ADD, CLUSTER APPLY, PAUSE and so on.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/servers_file.h"
#include "common/base/result.h"
#include "common/command/command_table.h"

namespace ringhold {

// The beginning of an error that has a code of its own.
inline constexpr std::string_view kTryAgain = "TRYAGAIN";
// The beginning of the reply to an edit that is saved, but that the cluster has not decided on yet.
inline constexpr std::string_view kEditPending = "PENDING";

struct ClusterChange {
  CommandId command = CommandId::kMemberAdd;
  std::string shard;                   // for DRAIN and UNDRAIN: the host
  std::vector<std::string> addresses;  // HOST:PORT
  // For PLAN, BALANCE and APPLY: the content of servers.json; empty: the present one. For CONFIG SET: the
  // leader zones.
  std::string text;
  // For FORGET: the number of slots that the client confirms to lose.
  std::optional<std::uint32_t> slots = {};
  // For APPLY: it fails if the cluster was edited after this epoch.
  std::optional<std::uint64_t> epoch = {};
};

// Reads the command's arguments. Errors say what is wrong with them.
Result<ClusterChange> cluster_change_of(const CommandRow& row, std::span<const std::string_view> args);

// The list of shards after adding or removing a shard or a replica. Errors say why that is not possible.
Result<std::vector<ShardSpec>> changed(std::vector<ShardSpec> specs, const ClusterChange& change);
// Whether the list is as that change leaves it.
bool has_change(const std::vector<ShardSpec>& specs, const ClusterChange& change);

}  // namespace ringhold
