#include "transfer/load/load_history.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "common/base/checksum.h"
#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// The number of earlier loads that a job carries on. Older ones are forgotten.
constexpr std::size_t kPastLoadsMax = 32;
constexpr std::string_view kHistoryMark = "history1";
constexpr std::size_t kPastLoadBytes = 24;
// The job's own identity, the number of entries, and the mark.
constexpr std::size_t kHistoryEndBytes = 8 + 1 + kHistoryMark.size();

struct PastLoad {
  std::uint64_t identity = 0;
  DatabaseSet databases;
  UnixMs completed_at = 0;
};

// Returns the size of the history at the end of `note`, or 0 if it has none.
std::size_t history_bytes(std::string_view note) {
  if (note.size() < kHistoryEndBytes || !note.ends_with(kHistoryMark)) return 0;
  const auto count = static_cast<std::uint8_t>(note[note.size() - kHistoryMark.size() - 1]);
  const std::size_t bytes = kHistoryEndBytes + count * kPastLoadBytes;
  return bytes <= note.size() ? bytes : 0;
}

std::vector<PastLoad> past_loads(const LoadJob& job) {
  const std::string_view note = job.spec.note;
  const std::size_t bytes = history_bytes(note);
  if (bytes == 0) return {};
  WireReader in(note.substr(note.size() - bytes));
  std::vector<PastLoad> loads((bytes - kHistoryEndBytes) / kPastLoadBytes);
  for (PastLoad& load : loads) load = {in.u64(), DatabaseSet(in.u64()), static_cast<UnixMs>(in.u64())};
  if (const std::uint64_t own = in.u64(); own != 0 && job.phase == LoadPhase::kDone)
    loads.push_back({own, job.spec.databases, job.changed_at});
  return loads;
}

// Returns a Redis's URL without its scheme, its default port and its database.
std::string plain_redis_url(std::string_view url) {
  const bool has_sentinels = url.find("+sentinel://") != std::string_view::npos;
  url.remove_prefix(url.find("://") + 3);
  const std::size_t slash = std::min(url.find('/'), url.size());
  std::string plain = to_lower(url.substr(0, slash));
  const std::string_view port = has_sentinels ? ":26379" : ":6379";
  if (plain.ends_with(port)) plain.resize(plain.size() - port.size());
  if (has_sentinels) plain += url.substr(slash, url.find('/', slash + 1) - slash);
  return plain;
}

std::string plain_place(Disk& disk, std::string place) {
  if (place.find("://") == std::string::npos) {
    std::error_code ignored;
    place = std::filesystem::absolute(disk.follow_links(place), ignored).lexically_normal().string();
  }
  while (place.ends_with('/')) place.pop_back();
  return place;
}

}  // namespace

LoadIdentity LoadIdentity::of(Cluster& cluster, const LoadRequest& request) {
  Disk& disk = cluster.tasks().world().disk;
  const std::string place = request.title.substr(request.title.find(' ') + 1);
  const bool is_import = request.title.starts_with("import ");
  LoadRequest plain = request;
  if (is_import && place.find("://") != std::string::npos) {
    plain.title = plain_redis_url(place);
  } else if (request.words.starts_with('\n')) {
    // A restore from several files lists them all, each on a line.
    plain.title.clear();
    plain.words.clear();
    for (const std::string_view file : split_at(std::string_view(request.words).substr(1), '\n'))
      plain.title += plain_place(disk, std::string(file)) + "\n";
  } else {
    plain.title = plain_place(disk, place);
  }
  // A URL may select a database too. The databases of the job tell such imports apart.
  if (is_import && !request.selection.has_match()) plain.selection = {};
  return {.source = checksum(plain.title), .command = plain.name()};
}

void append_history(LoadSpec& spec, std::uint64_t identity, const Target& target) {
  std::vector<PastLoad> displaced;
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      if (job.spec.name != spec.name && !job.spec.databases.meets(spec.databases)) continue;
      for (const PastLoad& load : past_loads(job)) displaced.push_back(load);
    }
  }
  std::ranges::stable_sort(displaced, std::greater(), &PastLoad::completed_at);
  std::vector<PastLoad> kept;
  for (const PastLoad& load : displaced) {
    const auto same = std::ranges::find(kept, load.identity, &PastLoad::identity);
    if (same != kept.end()) {
      same->databases.add(load.databases);
    } else if (kept.size() < kPastLoadsMax) {
      kept.push_back(load);
    }
  }
  ByteBuffer bytes;
  WireWriter out(bytes);
  for (const PastLoad& load : kept) {
    out.u64(load.identity);
    out.u64(load.databases.bits());
    out.u64(static_cast<std::uint64_t>(load.completed_at));
  }
  out.u64(identity);
  out.u8(static_cast<std::uint8_t>(kept.size()));
  spec.note.append(bytes.view()).append(kHistoryMark);
}

std::string_view without_history(std::string_view note) {
  return note.substr(0, note.size() - history_bytes(note));
}

std::optional<UnixMs> last_completion(const Target& target, const LoadIdentity& identity,
                                      DatabaseSet databases) {
  std::optional<UnixMs> last;
  for (const TargetShard& shard : target.shards) {
    for (const LoadJob& job : shard.status.jobs) {
      for (const PastLoad& load : past_loads(job)) {
        const bool is_same = load.identity == identity.source || load.identity == identity.command;
        if (is_same && load.databases.meets(databases)) last = std::max(last.value_or(0), load.completed_at);
      }
    }
  }
  return last;
}

}  // namespace ringhold::transfer
