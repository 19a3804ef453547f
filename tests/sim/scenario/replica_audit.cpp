#include "tests/sim/scenario/replica_audit.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "cluster/raft_io/log_recovery.h"
#include "cluster/raft_io/snapshot_files.h"
#include "common/base/text.h"
#include "dataserver/replica/replicated_store.h"
#include "tests/sim/raft/state_hash.h"

namespace ringhold::sim {

namespace {

constexpr const char* kRaftDirectory = "data/raft";

// A replica without clients.
class Bystander final : public ReplyTaker {
 public:
  explicit Bystander(const Id128& shard) : shard_(shard) {}
  void take(ReplyStatus /*status*/, std::string_view /*reply*/) override {}
  bool is_own(const BatchHead& /*head*/) override { return false; }
  void on_topology(std::string_view /*encoded*/) override {}
  Id128 own_shard() const override { return shard_; }
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& /*why*/) override {}

 private:
  Id128 shard_;
};

// The names sort by the index of the last entry. A replica without a snapshot gets a default one.
Result<raft::SnapshotMeta> restore_newest(Disk& disk, ReplicatedStore& state) {
  std::string newest;
  const auto names = disk.list_directory(kRaftDirectory);
  for (const std::string& name : *names) {
    if (name.starts_with("snapshot-") && name.ends_with(".rh")) newest = std::max(newest, name);
  }
  if (newest.empty()) return raft::SnapshotMeta{};
  const std::string path = fmt::format("{}/{}", kRaftDirectory, newest);
  const auto about = state.inspect(path, /*all=*/false);
  if (!about.ok()) return about.error();
  if (const auto restored = state.restore(path); !restored.ok()) return restored.error();
  return raft_io::decode_meta(*about).value();
}

// Applies the entries up to `last`; false if the disk does not have them.
Result<bool> replay(Disk& disk, const raft_io::Identity& identity, raft::Position last,
                    ReplicatedStore& state) {
  const auto snapshot = restore_newest(disk, state);
  if (!snapshot.ok()) return snapshot.error();
  const auto vote = raft_io::VoteFile(disk, kRaftDirectory).read();
  if (!vote.ok()) return vote.error();
  const auto apply = [&](const raft::Entry& entry) {
    if (entry.position.index <= last.index) state.apply(entry);
  };
  const auto found = raft_io::LogRecovery(disk, kRaftDirectory, identity, *snapshot, apply).run(*vote);
  if (!found.ok()) return found.error();
  if (snapshot->position.index > last.index || !found->log.has(last)) return false;
  for (raft::LogIndex index = found->applied.next(); index <= last.index; index = index.next())
    apply(found->log.at(index));
  return true;
}

template <typename Part>
std::string bytes_of(const Part& part) {
  ByteBuffer bytes;
  WireWriter writer(bytes);
  part.write(writer);
  return std::string(bytes.view());
}

// In any order, since a kept reply has the members of a set in the order of its layout.
bool have_same_bytes(std::string_view a, std::string_view b) {
  std::array<std::int64_t, 256> surplus{};
  for (const char byte : a) ++surplus[static_cast<unsigned char>(byte)];
  for (const char byte : b) --surplus[static_cast<unsigned char>(byte)];
  return surplus == decltype(surplus){};
}

std::string first_difference(std::string_view a, std::string_view b) {
  constexpr std::size_t kShown = 100;
  const auto at =
      static_cast<std::size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin());
  const std::size_t from = at - std::min(at, kShown);
  return printable(b.substr(from), 2 * kShown) + " instead of " + printable(a.substr(from), 2 * kShown);
}

std::uint64_t hash_of_arriving_keys(const SlotMoves& moves) {
  const Store* hidden = moves.hidden_keys();
  return hidden == nullptr || hidden->size() == 0 ? 0 : hash_of_state(*hidden, 0);
}

// Names the first part that differs; empty if none does.
std::string differing_part(const ReplicatedStore& a, const Store& a_keys, const ReplicatedStore& b,
                           const Store& b_keys, const Plan& plan) {
  if (hash_of_state(a_keys, a.log_time()) != hash_of_state(b_keys, b.log_time()))
    return name_differing_key(hashes_of_keys(a_keys, a.log_time()), hashes_of_keys(b_keys, b.log_time()));
  if (a.shard().records().size() != b.shard().records().size() ||
      (!plan.keeps_layout_replies &&
       !have_same_bytes(bytes_of(a.shard().records()), bytes_of(b.shard().records()))))
    return "kept replies (" + first_difference(bytes_of(a.shard().records()), bytes_of(b.shard().records())) +
           ")";
  if (a.shard().functions().all() != b.shard().functions().all()) return "functions";
  if (a.shard().changed_keys().is_idle() != b.shard().changed_keys().is_idle() ||
      (!a.shard().changed_keys().is_idle() &&
       bytes_of(a.shard().changed_keys()) != bytes_of(b.shard().changed_keys())))
    return "watches";
  const std::uint64_t arriving = hash_of_arriving_keys(a.shard().moves());
  if (a.shard().moves().served() != b.shard().moves().served() ||
      arriving != hash_of_arriving_keys(b.shard().moves()))
    return "moves";
  // This covers whatever else a snapshot holds; but it has arriving keys in the order of their layout.
  const bool is_comparable = arriving == 0 && !plan.keeps_layout_replies;
  return is_comparable && !have_same_bytes(a.encode_state({}), b.encode_state({})) ? "state beside the keys"
                                                                                   : "";
}

}  // namespace

Audit audit_replica(SimServer& server, const Plan& plan) {
  const DataServer::ReplicaView view = server.program ? server.program->replica() : DataServer::ReplicaView{};
  if (view.core == nullptr || view.state->is_ahead() || view.state->is_busy() || view.state->is_lost())
    return {};
  // A simulated server of an earlier release can read what the real one cannot.
  if (view.store->values_level() > view.store->level())
    return {true, fmt::format("{} has had a value that the level of its log does not have", server.name)};
  const World world = server.process->loops().front()->world();
  const auto identity = raft_io::read_identity(world.disk, kRaftDirectory);
  const raft::LogIndex applied = view.core->applied();
  const auto term = view.core->log().term_at(applied);
  if (!identity.ok() || !identity->has_value() || !term) return {};

  Store keys({.seed = view.store->options().seed, .memory_limits = &view.store->memory_limits()});
  Bystander bystander((*identity)->shard);
  ShardState state(keys);
  ReplicatedStore fresh(world, state, bystander, server.level);
  const Result<bool> is_replayed = replay(world.disk, **identity, {.index = applied, .term = *term}, fresh);
  if (!is_replayed.ok())
    return {true, fmt::format("{} could not start again: {}", server.name, is_replayed.error().message)};
  if (!*is_replayed) return {};
  const std::string part = differing_part(*view.state, *view.store, fresh, keys, plan);
  if (part.empty()) return {true, {}};
  return {true, fmt::format("{} would have other {} after a restart, at entry {}", server.name, part,
                            applied.value)};
}

}  // namespace ringhold::sim
