// Edits of `replicas` by people in a hurry: while the shard has no leader or a replica is down, several in
// quick succession, and in each proxy's file at another time, so that an older one may come after a newer
// one.
//
// What the manual asks of them they do: some replica that has the shard's keys stays in the list.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "tests/sim/scenario/file_editor.h"

namespace ringhold::sim {

using std::chrono::milliseconds;

void FileEditor::edit_hastily() {
  const std::size_t shard = rng_.below(wanted_.servers.size());
  const std::string& name = wanted_.servers[shard].name;
  constexpr int kPatience = 300;  // looks
  switch (rng_.below(3)) {
    case 0:
      return edit_at([this, name] { return !cluster_.is_led(name); }, kPatience, shard);
    case 1:
      return edit_at(
          [this] {
            return std::any_of(cluster_.servers().begin(), cluster_.servers().end(), [&](const auto& server) {
              return !server.program && is_listed(wanted_.servers, server);
            });
          },
          kPatience, shard);
    default:
      edit_at_once(shard, rng_.between(0, 2));
  }
}

// Looks again and again whether the moment has come; in the end any will do.
void FileEditor::edit_at(const std::function<bool()>& moment, int patience, std::size_t shard) {
  if (over_) return;
  if (patience == 0 || moment()) return edit_at_once(shard, rng_.between(0, 2));
  world_.after(milliseconds(5), [this, moment, patience, shard] { edit_at(moment, patience - 1, shard); });
}

// And so many `more` soon after.
void FileEditor::edit_at_once(std::size_t shard, std::int64_t more) {
  if (over_) return;
  ShardSpec& spec = wanted_.servers[shard];
  std::vector<Address> replicas = rearranged(spec);
  const ShardSpec edited{spec.name, spec.weight, replicas};
  if (replicas != spec.replicas && keeps_keys({edited})) {
    former_[spec.name] = std::exchange(spec.replicas, std::move(replicas));
    const auto names = spec.replicas | std::views::transform(&Address::text) | std::ranges::to<std::vector>();
    note(fmt::format("{} becomes {}", spec.name, fmt::join(names, " ")));
    hand_out();
  }
  if (more == 0) return;
  world_.after(milliseconds(rng_.between(0, rng_.one_in(2) ? 30 : 600)),
               [this, shard, more] { edit_at_once(shard, more - 1); });
}

std::vector<Address> FileEditor::rearranged(const ShardSpec& spec) {
  std::vector<Address> replicas = spec.replicas;
  std::vector<Address> others;
  for (const SimServer& server : cluster_.servers()) {
    const bool is_listed = std::find(replicas.begin(), replicas.end(), server.address) != replicas.end();
    if (server.shard == spec.name && !is_listed) others.push_back(server.address);
  }
  const auto drop = [&] {
    replicas.erase(replicas.begin() + static_cast<std::ptrdiff_t>(rng_.below(replicas.size())));
  };
  const auto add = [&] {
    if (others.empty()) return;
    const Address address = rng_.pick(others);
    std::erase(others, address);
    replicas.insert(replicas.begin() + static_cast<std::ptrdiff_t>(rng_.below(replicas.size() + 1)), address);
  };
  switch (rng_.below(6)) {
    case 0:
      add();
      break;
    case 1:
      if (replicas.size() > 1) drop();
      break;
    case 2:
      add();
      drop();
      break;
    case 3:  // two at a time
      for (int i = 0; i < 2; ++i) {
        add();
        if (replicas.size() > 1) drop();
      }
      break;
    case 4:
      std::rotate(replicas.begin(), replicas.begin() + 1, replicas.end());
      break;
    default:  // it was a mistake
      if (former_.contains(spec.name)) replicas = former_[spec.name];
  }
  return replicas;
}

// Has each shard a voter that is listed?
bool FileEditor::keeps_keys(const std::vector<ShardSpec>& specs) const {
  return std::all_of(specs.begin(), specs.end(), [this](const ShardSpec& spec) {
    const raft::Membership members = cluster_.members_of(spec.name);
    return std::any_of(spec.replicas.begin(), spec.replicas.end(), [&members](const Address& address) {
      const raft::Member* member = members.find_at(address.text());
      return member != nullptr && member->role == raft::MemberRole::kVoter;
    });
  });
}

void FileEditor::hand_out() {
  const std::size_t first = rng_.below(cluster_.proxies().size());
  for (std::size_t i = 0; i < cluster_.proxies().size(); ++i) {
    if (i > 0 && rng_.one_in(3)) continue;  // it gets a later one
    SimFiles& files = cluster_.proxies()[(first + i) % cluster_.proxies().size()].process->files();
    const auto delay = milliseconds(i == 0 ? 0 : rng_.between(0, rng_.one_in(2) ? 90 : 3000));
    world_.after(delay, [this, &files, specs = wanted_.servers, content = text()] {
      if (!over_ && keeps_keys(specs)) save(files, content);
    });
  }
}

}  // namespace ringhold::sim
