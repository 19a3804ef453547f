#include "dataserver/session/server_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/base/text.h"
#include "common/process/shard_parameters.h"
#include "common/wire/codec.h"
#include "dataserver/session/parameters.h"
#include "dataserver/shard/cache_identity.h"

namespace ringhold {

namespace {

std::string settings_path(const DataServerOptions& options) {
  if (options.is_durable()) return options.data_dir + "/settings";
  return options.backup_file.empty() ? "" : options.backup_file + ".settings";
}

// The values in `upper` replace those in `lower`.
SettingValues overlay_settings(SettingValues upper, SettingValues lower) {
  upper.merge(lower);
  return upper;
}

}  // namespace

ServerSettings::ServerSettings(const World& world, const DataServerOptions& options, LocalShard& shard,
                               DurableShard* durable, KeyspaceNotifications& notifications)
    : world_(world),
      shard_(shard),
      durable_(durable),
      notifications_(notifications),
      is_limit_derived_(options.derive_max_memory != nullptr),
      own_flags_{options.max_memory, options.eviction},
      file_(world.disk, settings_path(options), [this] { refresh(); }),
      refresh_timer_(world.scheduler.make_timer([this] { refresh(); })) {
  add_data_parameters(parameters_, options, shard, notifications);
  for (const auto& [name, value] : default_shard_settings()) initial_[name] = parameters_.get(name);
  applied_ = initial_;
  if (durable_ != nullptr) durable_->notes().on_change = [this] { refresh_timer_->start({}); };
}

ServerSettings::~ServerSettings() {
  if (durable_ != nullptr) durable_->notes().on_change = nullptr;
}

Result<void> ServerSettings::start() {
  Result<ClusterSettings> stored = file_.read();
  if (!stored) return stored.error();
  own_ = std::move(*stored);
  refresh();
  return {};
}

// --- what is in force ---

void ServerSettings::refresh() {
  own_flags_.max_memory = shard_.memory().own_bytes();
  initial_[kMaxMemorySetting] = std::to_string(own_flags_.max_memory);
  shard_flags_ = own_flags_;
  if (durable_ != nullptr) {
    read_notes();
    write_note();
  }
  const SettingValues stored = stored_values();
  SettingValues of_flags = initial_;
  of_flags.erase(kMaxMemorySetting);
  of_flags[kEvictionSetting] = name_of(shard_flags_.eviction);
  for (const auto& [name, of_flag] : of_flags) {
    const std::string* set = find_setting(stored, name);
    const ConfigPair wanted{name, set != nullptr ? *set : of_flag};
    if (std::exchange(applied_[name], wanted.second) == wanted.second) continue;
    const Result<void> applied = parameters_.set(std::span(&wanted, 1));
    applied ? log_value(name, wanted.second, set != nullptr)
            : log::warn("a setting of the cluster is not in force here: {}", applied.error().message);
  }
  apply_limit(find_setting(stored, kMaxMemorySetting));
  notifications_.set_default(find_setting(stored, "notify-keyspace-events") == nullptr);
  answer_own_changes();
}

void ServerSettings::apply_limit(const std::string* set) {
  std::optional<std::uint64_t> limit = set != nullptr ? parse_uint64(*set) : std::nullopt;
  // A derived limit protects this machine, and costs no key if nothing is evicted.
  const bool keeps_own = is_limit_derived_ && shard_.memory().eviction() == EvictionPolicy::kNone;
  if (!limit && !keeps_own && shard_flags_.max_memory != own_flags_.max_memory)
    limit = shard_flags_.max_memory;
  const std::optional<std::uint64_t> before = std::exchange(applied_limit_, limit);
  if (limit == before) return;
  shard_.memory().set_bytes_max(limit);
  // The derived limit of another replica may change often.
  if (set != nullptr || !limit || !before)
    log_value(kMaxMemorySetting, std::to_string(limit.value_or(own_flags_.max_memory)), set != nullptr);
}

SettingValues ServerSettings::stored_values() const {
  // Until a cache has a topology, the one from its backup has the settings with which its keys were written.
  const CacheIdentity* cache = shard_.cache_identity();
  const bool is_in_cluster = topology_.newest() != nullptr;
  const TopologyPtr topology = is_in_cluster || cache == nullptr ? topology_.newest() : cache->topology();
  if (topology == nullptr || topology->settings.empty()) return own_.values;
  const Shard* own = topology->find_shard(cache != nullptr ? cache->shard() : shard_.identity().shard);
  if (own == nullptr) own = topology->find_shard_at(shard_.placement().self());
  SettingValues of_cluster =
      topology->settings.of_shard(own != nullptr ? std::string_view(own->name) : "", shard_flags_.max_memory);
  return is_in_cluster ? overlay_settings(std::move(of_cluster), own_.values)
                       : overlay_settings(own_.values, std::move(of_cluster));
}

void ServerSettings::log_value(const std::string& name, const std::string& value, bool is_stored) const {
  const std::string& initial = initial_.at(name);
  if (value == initial) return log::info("{} is '{}' again", name, value);
  if (is_stored) {
    return log::info(
        "{0} is '{1}' by CONFIG SET; `CONFIG SET {0} default` returns to '{2}', with which this server was "
        "started",
        name, value, initial);
  }
  log::info("{} is '{}', as another replica of this shard was started, and not '{}': give all the same {}",
            name, value, initial, name == kMaxMemorySetting ? "--max-memory" : "--eviction");
}

// --- the other replicas ---

// Any replica may become the leader. So none of them evicts a key that another one would have kept.
void ServerSettings::read_notes() {
  changes_of_members_.clear();
  for (const auto& [member, note] : durable_->notes().of_members) {
    WireReader in(note);
    const std::uint64_t max_memory = in.varint();
    const std::optional<EvictionPolicy> eviction = parse_eviction_policy(in.bytes());
    Result<ClusterSettings> theirs = ClusterSettings::decode(in.bytes());
    if (!in.ok() || !eviction || !theirs) continue;
    shard_flags_ = {larger_limit(shard_flags_.max_memory, max_memory),
                    std::min(shard_flags_.eviction, *eviction)};
    changes_of_members_[member] = theirs->change;
    if (theirs->change <= own_.change) continue;
    own_ = std::move(*theirs);
    file_.save(own_);
  }
}

void ServerSettings::write_note() {
  ByteBuffer out;
  WireWriter writer(out);
  writer.varint(own_flags_.max_memory);
  writer.bytes(name_of(own_flags_.eviction));
  writer.bytes(own_.encode());
  raft_io::ReplicaNotes& notes = durable_->notes();
  // All parameters together take about 700 bytes, so only a file of a later release can be longer.
  if (notes.own == out.view() || out.view().size() > raft_io::kNoteBytesMax) return;
  notes.own = out.view();
  if (notes.announce) notes.announce();
}

bool ServerSettings::has_older_replica() const {
  const raft::Membership* members = shard_.members();
  return members != nullptr && members->members().size() > 1 && shard_.log_level() < kLevelOfClusterSettings;
}

// Returns true if the leader and a majority of the voters have the change, so that every later leader gets it.
bool ServerSettings::is_known_to_shard(std::uint64_t change) const {
  const raft::Core* core =
      durable_ != nullptr && durable_->replica() != nullptr ? durable_->replica()->core() : nullptr;
  if (core == nullptr || core->membership().members().size() == 1 || has_older_replica()) return true;
  const auto has_it = [&](raft::ReplicaId id) {
    const auto found = changes_of_members_.find(id);
    return id == core->self() || (found != changes_of_members_.end() && found->second >= change);
  };
  const raft::Membership& members = core->membership();
  const auto voters = std::ranges::count_if(members.members(), [&](const raft::Member& one) {
    return members.has_voter(one.id) && has_it(one.id);
  });
  return std::cmp_greater_equal(voters, members.quorum()) && core->leader() && has_it(*core->leader());
}

// --- changes ---

void ServerSettings::change(const SettingValues& values, const SettingsPublisher::Done& done) {
  if (topology_.newest() == nullptr && shard_.placement().ownership().count() > 0)
    return change_own(values, done);
  publisher_.publish({values, shard_.placement().self()},
                     [this, values, done](const SettingsOutcome& outcome) {
                       outcome.needs_upgrade ? change_own(values, done) : done(outcome);
                     });
}

Result<void> ServerSettings::take_from_proxy(const SettingValues& values) {
  Result<void> set = set_own(values);
  refresh();
  return set;
}

void ServerSettings::change_own(const SettingValues& values, const SettingsPublisher::Done& done) {
  const Result<void> set =
      own_changes_.size() < kSettingsChangesMax ? set_own(values) : Error{kTooManySettingsChanges};
  if (!set) return world_.scheduler.defer([done, error = set.error().message] { done({error}); });
  own_changes_.push_back({own_.change, world_.clock.turn_time() + kSettingsTimeout, done});
  if (!file_.is_saving()) refresh_timer_->start({});
}

Result<void> ServerSettings::set_own(const SettingValues& values) {
  if (has_older_replica() && !are_safe_at_single_servers(values))
    return Error{settings_need_upgrade("a replica of this shard")};
  store_own(overlay_settings(values, own_.values));
  return {};
}

void ServerSettings::store_own(SettingValues values) {
  own_.values = std::move(values);
  own_.change =
      std::max(own_.change + 1, static_cast<std::uint64_t>(std::max<UnixMs>(world_.clock.wall_ms(), 0)));
  file_.save(own_);
}

void ServerSettings::answer_own_changes() {
  while (!own_changes_.empty()) {
    OwnChange& first = own_changes_.front();
    const bool is_safe = !file_.is_saving() && is_known_to_shard(first.number);
    if (!is_safe && world_.clock.turn_time() < first.deadline) return;
    SettingsOutcome outcome;
    if (!is_safe) {
      outcome.error = fmt::format("UNCERTAIN {} not confirmed the settings; they may still take effect",
                                  file_.is_saving() ? "the disk has" : "the other replicas have");
    } else if (durable_ != nullptr && !file_.failure().empty()) {
      // A cache that cannot write this file cannot write its keys either, so it need not refuse.
      outcome.error = fmt::format("UNCERTAIN {}; the settings may be lost at a restart", file_.failure());
    }
    world_.scheduler.defer([done = std::move(first.done), outcome] { done(outcome); });
    own_changes_.pop_front();
  }
}

// The leader hands the shard's own settings over to its cluster, whose values take precedence.
void ServerSettings::tick() {
  if (!own_changes_.empty() || own_flags_.max_memory != shard_.memory().own_bytes()) refresh();
  const MonoTime now = world_.clock.turn_time();
  if (own_.values.empty() || topology_.current() == nullptr || !shard_.leads() || now < next_hand_over_at_)
    return;
  next_hand_over_at_ = now + 2 * kSettingsTimeout;
  SettingValues values = own_.values;
  std::erase_if(values, [](const auto& item) { return item.second == kDefaultSetting; });
  const auto forget = [this, offered = own_.change](const SettingsOutcome& outcome) {
    if (!outcome.error.empty() || own_.change != offered) return;
    store_own({});
    refresh();
  };
  if (values.empty()) return forget({});
  publisher_.publish({std::move(values), shard_.placement().self(), /*keeps_set_values=*/true}, forget);
}

void ServerSettings::report_waits(WaitReport& waits) const {
  if (own_changes_.empty()) return publisher_.report_waits(waits);
  waits.add(WaitName("settings"), own_changes_.front().deadline - kSettingsTimeout,
            "a change of the settings waits for {}", file_.is_saving() ? "the disk" : "the other replicas");
}

}  // namespace ringhold
