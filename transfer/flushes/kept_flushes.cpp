#include "transfer/flushes/kept_flushes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "transfer/archive/flushes.h"
#include "transfer/archive/server_files.h"
#include "transfer/base/report.h"

namespace ringhold::transfer {

namespace {

// The timeout for asking a replica for its flushes. It is short, because the servers' own addresses may be
// unreachable from this machine.
constexpr std::chrono::seconds kReplicaListTimeout{3};

std::uint64_t keys_in(const FlushPart& part, DatabaseSet databases) {
  std::uint64_t sum = 0;
  for (const auto& [database, keys] : part.record.keys) sum += databases.has(database) ? keys : 0;
  return sum;
}

DatabaseSet union_of(const std::vector<FlushPart>& parts, DatabaseSet FlushRecord::*field) {
  DatabaseSet all;
  for (const FlushPart& part : parts) all.add(part.record.*field);
  return all;
}

// Returns true if `part`, which one shard has reported, belongs to `flush`. Parts without an id are matched
// by time, because a Redis Cluster client sends a separate flush to each shard.
bool belongs_to(const KeptFlush& flush, const FlushPart& part) {
  const FlushRecord& first = flush.first();
  const FlushRecord& own = part.record;
  // The databases are not compared here, because several attempts at one restore or import may have cleared
  // different databases.
  if (own.cause != FlushCause::kCommand) return own.id == first.id && own.cause == first.cause;
  if (own.id != first.id || own.databases != first.databases) return false;
  const auto is_its_shard = [&part](const FlushPart& other) { return other.shard == part.shard; };
  return own.id != 0 || (own.databases.has({}) && are_close({first.time, {}}, {own.time, {}}) &&
                         std::none_of(flush.parts.begin(), flush.parts.end(), is_its_shard));
}

class FlushSearch {
 public:
  FlushSearch(Cluster& cluster, const Layout& layout)
      : cluster_(cluster), tasks_(cluster.tasks()), layout_(layout) {}

  Result<void> ask_leaders(bool is_partial) {
    return tasks_.run_all(layout_.shards.size(), limits::kShardsAtOnce, [&](std::size_t at) {
      if (layout_.topology != nullptr && !layout_.topology->shards[at].is_durable()) {
        if (layout_.units_of(at).any()) min_keep_time_ = {};
        return Result<void>();
      }
      Result<void> asked = ask(leader_keeper(cluster_, layout_.shards[at]));
      if (asked || (!is_partial && layout_.units_of(at).any())) return asked;
      replica_errors_.push_back(asked.error().message);
      return Result<void>();
    });
  }

  void ask_replicas() {
    for (std::size_t at = 0; layout_.topology != nullptr && at < layout_.shards.size(); ++at) {
      const std::vector<Address>& replicas = layout_.topology->shards[at].replicas;
      if (replicas.size() > 1) replicas_.insert(replicas.begin(), replicas.end());
    }
    const std::vector<Address> addresses(replicas_.begin(), replicas_.end());
    static_cast<void>(tasks_.run_all(addresses.size(), limits::kShardsAtOnce, [&](std::size_t at) {
      Result<void> asked = Error{addresses[at].text() + " does not answer"};
      const auto task = tasks_.spawn([&] { asked = ask(server_keeper(cluster_, addresses[at])); });
      tasks_.wait_for([&task] { return task->has_ended(); }, kReplicaListTimeout);
      if (!asked) replica_errors_.push_back(asked.error().message);
      return Result<void>();
    }));
  }

  Result<void> ask_place(const std::string& place) {
    Disk& disk = tasks_.world().disk;
    if (const std::string folder = raft_folder(disk, place); !folder.empty())
      return ask(directory_keeper(disk, folder));
    const Result<Address> address = parse_address(place);
    if (!address) return Error{fmt::format("{} is neither a data directory nor HOST:PORT", place)};
    return ask(server_keeper(cluster_, *address));
  }

  KeptFlushes result() {
    std::vector<FlushPart> parts;
    for (auto& [place, part] : parts_) parts.push_back(std::move(part));
    return {join_parts(std::move(parts)), std::move(replica_errors_), min_keep_time_};
  }

 private:
  Result<void> ask(const std::shared_ptr<Keeper>& keeper) {
    const Result<raft_io::KeptList> list = keeper->list();
    if (!list) return list.error();
    if (layout_.topology != nullptr && !list->cluster.is_none() && list->cluster != layout_.topology->cluster)
      return Error{keeper->name() + " belongs to another cluster"};
    min_keep_time_ = std::min(min_keep_time_, list->keep);
    for (const std::string& member : list->members) {
      const Result<Address> address = parse_address(member);
      if (address && list->members.size() > 1 && layout_.topology == nullptr) replicas_.insert(*address);
    }
    for (const raft_io::KeptPoint& point : list->points) {
      std::optional<FlushRecord> record = decode_flush_record(point.note);
      if (!record)
        return Error{fmt::format("a flush of {} cannot be read: upgrade this program", keeper->name())};
      const auto [found, is_new] = parts_.try_emplace({list->shard, point.entry.index, point.number});
      FlushPart& part = found->second;
      if (is_new) part = {list->shard, name_of_shard(*list), point.entry, point.number, *record, 0, {}};
      // Combine the later updates of the flush's record from all replicas, because a replica may not have
      // applied an update yet.
      part.record.loaded.add(record->loaded);
      part.record.undone.add(record->undone);
      part.record.is_forgotten = part.record.is_forgotten || record->is_forgotten;
      if (point.state != raft_io::KeptPoint::State::kKept && !(point.has_files() && keeper->is_running()))
        continue;
      part.kept_until = std::max(part.kept_until, part.record.time + list->keep.count());
      part.keepers.push_back(keeper);
    }
    return {};
  }

  std::string name_of_shard(const raft_io::KeptList& list) const {
    const Shard* shard = layout_.topology != nullptr ? layout_.topology->find_shard(list.shard) : nullptr;
    return shard != nullptr ? shard->name : list.shard_name;
  }

  Cluster& cluster_;
  Tasks& tasks_;
  const Layout& layout_;
  std::map<std::tuple<Id128, raft::LogIndex, std::uint32_t>, FlushPart> parts_;
  std::set<Address> replicas_;
  std::vector<std::string> replica_errors_;
  std::chrono::milliseconds min_keep_time_ = std::chrono::milliseconds::max();
};

}  // namespace

DatabaseSet KeptFlush::databases() const {
  return union_of(parts, &FlushRecord::databases);
}

DatabaseSet KeptFlush::filled() const {
  DatabaseSet filled;
  for (const FlushPart& part : parts) {
    for (const auto& [database, keys] : part.record.keys) filled.add(database);
  }
  return filled;
}

DatabaseSet KeptFlush::loaded() const {
  return union_of(parts, &FlushRecord::loaded);
}

DatabaseSet KeptFlush::undone() const {
  return union_of(parts, &FlushRecord::undone);
}

std::uint64_t KeptFlush::libraries() const {
  std::uint64_t most = 0;
  for (const FlushPart& part : parts)
    most = std::max(most, part.kept_until != 0 && !part.record.is_forgotten ? part.record.libraries : 0);
  return most;
}

bool KeptFlush::is_forgotten() const {
  return std::ranges::all_of(
      parts, [](const FlushPart& part) { return part.record.is_forgotten || !part.record.has_content(); });
}

std::uint64_t KeptFlush::keys(DatabaseSet databases) const {
  std::uint64_t sum = 0;
  for (const FlushPart& part : parts) sum += keys_in(part, databases);
  return sum;
}

UnixMs KeptFlush::kept_until(DatabaseSet databases) const {
  UnixMs until = 0;
  for (const FlushPart& part : parts) {
    if ((keys_in(part, databases) > 0 || part.record.libraries > 0) && part.kept_until != 0)
      until = until == 0 ? part.kept_until : std::min(until, part.kept_until);
  }
  return until;
}

std::string KeptFlush::describe_unknown(DatabaseSet databases) const {
  std::uint64_t slots = 0;
  DatabaseSet unknown = this->databases() & databases;
  for (const FlushPart& part : parts) {
    slots += part.record.slots;
    part.record.whole.for_each([&unknown](Database database) { unknown.remove(database); });
  }
  if (slots >= kSlotCount) unknown.remove({});
  if (!unknown.any()) return {};
  return unknown.has({}) ? counted(kSlotCount - slots, "slot") : "some of its databases";
}

std::string KeptFlush::describe_missing(DatabaseSet databases) const {
  for (const FlushPart& part : parts) {
    if (const std::uint64_t keys = keys_in(part, databases); keys > 0 && part.kept_until == 0)
      return fmt::format("shard '{}' has given up its {}", part.shard_name, counted(keys, "key"));
  }
  // A flush that was sent directly to one data server cleared only that shard, so nothing is missing.
  const std::string unknown = first().id != 0 || parts.size() > 1 ? describe_unknown(databases) : "";
  return unknown.empty() ? "" : "no replica knows what it did to " + unknown;
}

std::vector<KeptFlush> join_parts(std::vector<FlushPart> parts) {
  std::stable_sort(parts.begin(), parts.end(),
                   [](const FlushPart& a, const FlushPart& b) { return a.record.time < b.record.time; });
  std::vector<KeptFlush> flushes;
  std::map<std::uint64_t, std::size_t> by_id;
  std::size_t oldest_close = 0;
  for (FlushPart& part : parts) {
    while (oldest_close < flushes.size() &&
           !are_close({flushes[oldest_close].first().time, {}}, {part.record.time, {}}))
      ++oldest_close;
    std::size_t at =
        part.record.id != 0 ? by_id.try_emplace(part.record.id, flushes.size()).first->second : oldest_close;
    while (at < flushes.size() && !belongs_to(flushes[at], part)) ++at;
    if (at == flushes.size())
      flushes.push_back({std::max(part.record.time, flushes.empty() ? 0 : flushes.back().time + 1), {}});
    flushes[at].parts.push_back(std::move(part));
  }
  return flushes;
}

Result<KeptFlushes> find_kept_flushes(Cluster& cluster, const Layout& layout,
                                      const std::vector<std::string>& places, bool is_partial) {
  FlushSearch search(cluster, layout);
  if (const Result<void> asked = search.ask_leaders(is_partial); !asked) return asked.error();
  search.ask_replicas();
  for (const std::string& place : places) {
    if (const Result<void> asked = search.ask_place(place); !asked) return asked.error();
  }
  return search.result();
}

}  // namespace ringhold::transfer
