#include "cluster/upstream/wait_command.h"

#include <algorithm>

#include "cluster/upstream/router.h"
#include "common/base/text.h"
#include "common/command/command_table.h"

namespace ringhold {

void WaitCommand::start(std::uint64_t wanted) {
  if (router_.topology() == nullptr || router_.topology()->shards.empty()) return done_(0);
  followers_wanted_ = wanted;
  ask_all_shards();
}

// All shards are listed before the first is asked, because the first request may be answered immediately.
void WaitCommand::ask_all_shards() {
  const std::size_t first = asked_shards_.size();
  for (const Shard& shard : router_.topology()->shards) {
    if (router_.topology()->serves(shard)) asked_shards_.push_back(shard.name);
  }
  const CommandRow& row = command_row(CommandId::kWaitCopies);
  const std::string number = std::to_string(followers_wanted_);
  const std::string_view args[] = {row.name, number};
  for (std::size_t i = first, end = asked_shards_.size(); i < end; ++i)
    pipeline_.submit_to_shard({row, args}, asked_shards_[i], *this, i + 1);
}

void WaitCommand::end() {
  is_ending_ = true;
  for (std::uint64_t tag = 1; tag <= asked_shards_.size(); ++tag) pipeline_.end_wait(tag);
}

// A shard that does not answer counts as having no follower with the writes. But a shard that has left the
// cluster has handed its keys to the other shards, possibly after those answered. So they are all asked
// again.
void WaitCommand::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  const bool is_number = reply.bytes.starts_with(':') && reply.bytes.ends_with("\r\n");
  const auto copies = is_number ? parse_uint64(reply.bytes.substr(1, reply.bytes.size() - 3)) : std::nullopt;
  if (!copies && !is_ending_ && router_.topology()->find_shard(asked_shards_[tag - 1]) == nullptr) {
    ask_all_shards();
  } else {
    fewest_followers_ = std::min(fewest_followers_, copies.value_or(0));
  }
  if (++answer_count_ == asked_shards_.size()) done_(fewest_followers_);
}

}  // namespace ringhold
