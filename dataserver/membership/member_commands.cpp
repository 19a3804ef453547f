#include "dataserver/membership/member_commands.h"

#include <fmt/format.h>

#include <string>

#include "cluster/topology/server_address.h"

namespace ringhold {

namespace {

std::string why_no_leader(const DurableShard* shard) {
  if (shard != nullptr && shard->replica() != nullptr && shard->replica()->leads()) return {};
  const std::string leader = shard == nullptr ? "" : shard->leadership().leader;
  return fmt::format("this server is not the leader of a shard{}",
                     leader.empty() ? "" : fmt::format("; {} is", leader));
}

constexpr std::string_view kManagedByServersFile =
    "the replicas of this shard are listed in servers.json: edit that, or send this command to a proxy";

std::string change(DurableShard* shard, const CommandRow& row, const raft::Member& member) {
  if (row.id == CommandId::kMemberTransfer) return shard->replica()->transfer(member.id);
  if (shard->placement().topology().current() != nullptr) return std::string(kManagedByServersFile);
  return shard->replica()->change_membership(raft::RemoveMember{member.id});
}

}  // namespace

void execute_member_command(DurableShard* shard, const CommandRow& row,
                            std::span<const std::string_view> args, ReplyWriter& reply) {
  if (const std::string why = why_no_leader(shard); !why.empty()) return reply.error("ERR " + why);
  const raft::Member* member = shard->replica()->core()->membership().find_at(args.back());
  if (member == nullptr)
    return reply.error(fmt::format("ERR {} is not a replica of this shard", args.back()));
  const std::string refused = change(shard, row, *member);
  refused.empty() ? reply.ok() : reply.error("ERR " + refused);
}

Result<Address> server_to_invite(DurableShard* shard, std::span<const std::string_view> args) {
  if (std::string why = why_no_leader(shard); !why.empty()) return Error{std::move(why)};
  if (shard->placement().topology().current() != nullptr) return Error{std::string(kManagedByServersFile)};
  if (shard->replica()->core()->membership().find_at(args.back()) != nullptr)
    return Error{fmt::format("{} is already a replica of this shard", args.back())};
  return parse_server_address(args.back());
}

}  // namespace ringhold
