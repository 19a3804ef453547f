#include "cluster/upstream/listening.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/upstream/router.h"
#include "common/command/command_table.h"

namespace ringhold {

namespace {

bool is_about_keys(std::string_view channel) {
  return channel.starts_with("__keyspace@") || channel.starts_with("__keyevent@");
}

auto find_tag(const std::map<std::string, std::uint64_t>& tags, std::uint64_t tag) {
  return std::find_if(tags.begin(), tags.end(), [tag](const auto& entry) { return entry.second == tag; });
}

}  // namespace

void Listening::begin(std::uint64_t id, ChannelKind kind, std::string_view name) {
  One& one = all_[id];
  one.name = name;
  one.kind = kind;
  one.is_everywhere = kind == ChannelKind::kPattern || (kind == ChannelKind::kChannel && is_about_keys(name));
  if (kind == ChannelKind::kPattern && pattern_order_ == nullptr && router_.topology() != nullptr)
    pattern_order_ = std::make_unique<PatternOrder>(router_, channel_, handler_);
  if (one.is_everywhere && router_.topology() != nullptr) return ask_everywhere(id, one);
  one.is_everywhere ? handler_.on_heard(id, "-CLUSTERDOWN no topology is known yet\r\n")
                    : ask(id, one, "", /*is_patient=*/false);
}

void Listening::ask_everywhere(std::uint64_t id, One& one) {
  std::vector<std::string> shards;
  for (const Shard& shard : router_.topology()->shards) {
    if (!one.tags.contains(shard.name)) shards.push_back(shard.name);
  }
  // All are missing before the first is answered.
  for (const std::string& shard : shards) one.missing.insert(one.tags[shard] = ++next_tag_);
  for (const std::string& shard : shards) {
    const auto still = all_.find(id);
    if (still == all_.end()) return;
    ask(id, still->second, shard, still->second.is_heard);
  }
}

void Listening::ask(std::uint64_t id, One& one, const std::string& shard, bool is_patient) {
  std::uint64_t& tag = one.tags[shard];
  if (tag == 0) one.missing.insert(tag = ++next_tag_);
  by_tag_[tag] = id;
  const char kind[] = {static_cast<char>(one.kind), '\0'};
  const std::string name = one.name;
  const CommandRow& row = command_row(one.is_everywhere ? CommandId::kListenEverywhere : CommandId::kListen);
  const std::string_view args[] = {row.name, name, kind};
  ClientCommand command{row, args};
  command.is_patient = is_patient;
  one.is_everywhere ? channel_.submit_to_shard(command, shard, *this, tag)
                    : channel_.submit(command, *this, tag);
}

void Listening::end(std::uint64_t id) {
  const auto found = all_.find(id);
  if (found == all_.end()) return handler_.on_heard(id, {});
  const One one = std::move(found->second);
  all_.erase(found);
  std::vector<std::uint64_t> asked;
  for (const auto& [shard, tag] : one.tags) {
    if (by_tag_.erase(tag) > 0) asked.push_back(tag);
  }
  if (asked.empty()) return handler_.on_heard(id, {});
  ends_missing_[id] = asked.size();
  for (const std::uint64_t tag : asked) {
    ending_[tag] = id;
    channel_.end_wait(tag);
  }
}

void Listening::record_end(std::uint64_t tag) {
  const auto ended = ending_.extract(tag);
  if (!ended || --ends_missing_[ended.mapped()] > 0) return;
  ends_missing_.erase(ended.mapped());
  handler_.on_heard(ended.mapped(), {});
}

void Listening::on_topology_changed() {
  std::vector<std::uint64_t> everywhere;
  for (const auto& [id, one] : all_) {
    if (one.is_everywhere) everywhere.push_back(id);
  }
  for (const std::uint64_t id : everywhere) {
    if (const auto one = all_.find(id); one != all_.end()) ask_everywhere(id, one->second);
  }
}

// A pattern is active at all reachable shards: a shard that is down cannot send messages anyway.
void Listening::note_answer(std::uint64_t id, One& one, std::uint64_t tag, std::string_view error) {
  one.missing.erase(tag);
  if (one.is_heard || !one.missing.empty()) return;
  one.is_heard = true;
  handler_.on_heard(id, one.is_everywhere ? std::string_view() : error);
}

void Listening::on_waiting(std::uint64_t tag) {
  const auto id = by_tag_.find(tag);
  if (id != by_tag_.end()) note_answer(id->second, all_[id->second], tag, {});
}

// The shard has gone, or is away.
void Listening::on_reply(std::uint64_t tag, std::string_view reply, std::string_view /*arguments*/) {
  const auto found = by_tag_.find(tag);
  if (found == by_tag_.end()) return record_end(tag);
  const std::uint64_t id = found->second;
  by_tag_.erase(found);
  One& one = all_[id];
  const auto part = find_tag(one.tags, tag);
  const std::string shard = part->first;
  one.tags.erase(part);
  note_answer(id, one, tag, reply);
  const auto still = all_.find(id);
  // Until it is back, however long that takes.
  if (still != all_.end() && still->second.is_everywhere && router_.topology()->find_shard(shard) != nullptr)
    ask(id, still->second, shard, /*is_patient=*/true);
}

void Listening::on_event(std::uint64_t tag, std::string_view channel, std::string_view text) {
  const auto id = by_tag_.find(tag);
  if (id == by_tag_.end()) return;
  // Key events come from the shard of their key, not of their channel.
  if (pattern_order_ != nullptr && pattern_order_->is_needed() && !is_about_keys(channel)) {
    const One& one = all_[id->second];
    if (one.kind == ChannelKind::kPattern)
      return pattern_order_->take(id->second, find_tag(one.tags, tag)->first, channel, text);
  }
  handler_.on_message_heard(id->second, channel, text);
}

}  // namespace ringhold
