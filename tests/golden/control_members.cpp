// Lines of ControlScript about the members of one shard, as its leader sees them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "tests/golden/control_script.h"
#include "tests/golden/raft_text.h"

namespace ringhold::golden {

using namespace control;

// listed ADDRESS…: what the topology lists for the shard.
bool ControlScript::listed(const Words& words) {
  Shard shard{.name = "s", .id = replica(1).value, .weight = 1, .replicas = {}, .founder = replica(1).value};
  for (const std::string_view word : words) {
    const Result<Address> address = parse_address(word);
    if (!address.ok()) return false;
    shard.replicas.push_back(*address);
  }
  topology_.shards = {shard};
  ++topology_.version.epoch.value;
  shard_.id = shard.id;
  return true;
}

// member ADDRESS [leads|silent|learner] [entries N]
bool ControlScript::member(const Words& words) {
  if (words.empty()) return false;
  const Result<Address> address = parse_address(words[0]);
  if (!address.ok()) return false;
  const auto says = [&words](std::string_view word) {
    return std::find(words.begin(), words.end(), word) != words.end();
  };
  const LedShard::Member* known = shard_.find_at(words[0]);
  const auto number = static_cast<std::uint8_t>(shard_.members.size() + 1);
  LedShard::Member member{.member = {known == nullptr ? replica(number) : known->member.id, address->text(),
                                     says("learner") ? raft::MemberRole::kLearner : raft::MemberRole::kVoter},
                          .heard_at = says("silent") ? now_ - std::chrono::minutes(1) : now_};
  if (says("leads")) {
    shard_.self = *address;
    member.heard_at.reset();
  }
  if (known == nullptr) {
    shard_.members.push_back(member);
  } else {
    shard_.members[static_cast<std::size_t>(known - shard_.members.data())] = member;
  }
  return true;
}

// gone ADDRESS: no member any more.
bool ControlScript::gone(const Words& words) {
  return words.size() == 1 && std::erase_if(shard_.members, [&words](const LedShard::Member& member) {
                                return member.member.address == words[0];
                              }) > 0;
}

// join ADDRESS NUMBER: replica NUMBER asks to be a member, at that address.
bool ControlScript::join(const Words& words) {
  if (words.size() != 2 || words[1].size() != 1) return false;
  const raft::ReplicaId id = replica(static_cast<std::uint8_t>(words[1][0] - '0'));
  const Topology* topology = topology_.shards.empty() ? nullptr : &topology_;
  const auto change = answer({shard_.id, id.value, std::string(words[0])}, topology, shard_, now_);
  lines_.push_back(change ? change->what : "not now");
  return true;
}

// Everybody but the silent is heard at that moment.
bool ControlScript::plan(const Words& words) {
  if (!words.empty()) return false;
  for (LedShard::Member& member : shard_.members) {
    if (member.heard_at && now_ - *member.heard_at < std::chrono::seconds(50)) member.heard_at = now_;
  }
  const MemberPlan::Todo todo = plan_.step(now_, topology_, shard_);
  if (todo.successor) lines_.push_back(fmt::format("{} is to lead; else:", todo.successor->address));
  for (const Address& guest : todo.to_invite) lines_.push_back(fmt::format("{} is invited", guest.text()));
  if (todo.change) lines_.push_back(todo.change->what);
  return true;
}

}  // namespace ringhold::golden
