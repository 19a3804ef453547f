#include "cluster/admin/member_commands.h"

#include <fmt/format.h>

#include <string>
#include <vector>

namespace ringhold {

void write_member_list(ReplyWriter& reply, const ClusterStatus& status,
                       std::span<const std::string_view> args) {
  std::vector<std::string> lines;
  bool is_known = args.size() < 3;
  for (const ShardStatus& shard : status.shards) {
    if (args.size() > 2 && shard.name != args[2]) continue;
    is_known = true;
    for (const ReplicaStatus& replica : shard.replicas) {
      lines.push_back(fmt::format("name={} addr={} role={} term={} match={} lag={} lag_bytes={} state={}",
                                  shard.name, replica.addr, replica.role, replica.term, replica.match,
                                  replica.lag, replica.lag_bytes, replica.state));
    }
  }
  if (!is_known) return reply.error(fmt::format("ERR no such shard: '{}'", args[2]));
  reply.array(lines.size());
  for (const std::string& line : lines) reply.bulk(line);
}

}  // namespace ringhold
