#include "dataserver/derived_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

// The record is one number.
constexpr std::size_t kBoundRecordBytesMax = 32;

std::uint64_t with_room_to_grow(std::uint64_t bytes) {
  return bytes + bytes / 8;
}

}  // namespace

DerivedBound::DerivedBound(const World& world, const DataServerOptions& options, LocalShard& shard)
    : disk_(world.disk), options_(options), shard_(shard) {}

void DerivedBound::start() {
  if (options_.is_durable()) {
    path_ = options_.data_dir + "/bound";
  } else if (!options_.backup_file.empty()) {
    path_ = disk_.follow_links(options_.backup_file) + ".bound";
  }
  const bool has_record = !path_.empty() && disk_.file_exists(path_);
  if (!options_.derive_max_memory) {
    // Under --max-memory, the keys may outgrow the recorded limit.
    if (has_record) disk_.remove_file(path_, [](const Result<void>& /*removed*/) {});
    return;
  }
  if (has_record) {
    if (const Result<std::string> text = disk_.read_file(path_, kBoundRecordBytesMax))
      recorded_bytes_ = parse_uint64(*text);
  }
  raised_bytes_max_ = std::min(options_.raised_max_memory, recorded_bytes_.value_or(UINT64_MAX));
  // A durable server serves while it still applies its log, so its limit is high until follow_keys() knows
  // better. A new one would only report a limit that is about to fall.
  const bool may_have_keys = !options_.is_durable() || disk_.file_exists(options_.data_dir + "/raft");
  use(std::max(options_.derive_max_memory(servers_), may_have_keys ? raised_bytes_max_ : 0));
}

void DerivedBound::follow_keys() {
  if (!options_.derive_max_memory) return;
  const std::uint64_t derived = options_.derive_max_memory(servers_);
  const std::uint64_t needed = with_room_to_grow(shard_.store().live_bytes());
  raised_bytes_max_ = std::max(derived, std::min(raised_bytes_max_, needed));
  if (raised_bytes_max_ != bytes_) use(raised_bytes_max_);
  if (bytes_ > derived && !std::exchange(is_announced_, true)) {
    log::warn(
        "this server holds more than its share of the memory, so its --max-memory is {}mb instead of {}mb",
        bytes_ / limits::kMiB, derived / limits::kMiB);
  }
  if (recorded_bytes_ ? bytes_ == derived && bytes_ != *recorded_bytes_ : needed > derived) record();
}

ConfigParameter DerivedBound::parameter() {
  return config_integer(
      "memory-shared-by", {.min = 1, .max = kMemorySharersMax}, [this] { return std::int64_t{servers_}; },
      [this](std::int64_t servers) { servers_ = static_cast<std::uint32_t>(servers); });
}

void DerivedBound::use(std::uint64_t bytes) {
  bytes_ = bytes;
  const bool is_raised = bytes > options_.derive_max_memory(servers_);
  shard_.memory().set_own_limit({.keys_bytes = bytes, .sharers = is_raised ? 1 : servers_});
}

// A failed save is not repeated. It only lets the limit rise once more at the next start.
void DerivedBound::record() {
  if (path_.empty() || std::exchange(is_recording_, true)) return;
  recorded_bytes_ = bytes_;
  saver_.save(path_, fmt::to_string(bytes_),
              [this](const Result<void>& /*saved*/) { is_recording_ = false; });
}

}  // namespace ringhold
