#include "dataserver/replica/replica.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

Replica::Replica(const World& world, ShardState& state, ReplicaOptions options, ReplicaOwner& owner)
    : world_(world),
      store_(state.store()),
      records_(state.records()),
      options_(std::move(options)),
      owner_(owner),
      state_(world, state, static_cast<ReplyTaker&>(*this), options_.driver.level, options_.scripts),
      driver_(world, options_.driver, state_, static_cast<raft_io::DriverHandler&>(*this)),
      outcomes_(world, {.before = [this] { send_messages(); }, .after = [this] { note_room(); }}),
      queue_(world, {driver_, state_, outcomes_, options_.scripts, [&owner] { return owner.next_log_time(); },
                     [&owner] { owner.on_ran_ahead(); }, options_.deadline}) {}

Replica::~Replica() = default;

std::uint64_t Replica::store_seed(const Id128& shard) {
  return XXH3_64bits(shard.bytes.data(), shard.bytes.size());
}

void Replica::start(std::function<void(Result<void>)> done) {
  driver_.start(std::move(done));
}

LeaderMessage Replica::leadership() const {
  if (core() == nullptr) return {1, ""};
  LeaderMessage message{std::max<std::uint64_t>(core()->term().value, 1), "", identity().shard};
  const auto leader = core()->leader();
  const raft::Member* member = leader ? core()->membership().find(*leader) : nullptr;
  if (member != nullptr) message.leader = member->address;
  return message;
}

bool Replica::is_current(MonoTime fresh_now) const {
  if (state_.is_ahead() || state_.is_lost() || driver_.is_rebuilding() || driver_.is_outvoted()) return false;
  if (core() == nullptr || driver_.faulty() || core()->removed() || !core()->leader().has_value() ||
      !core()->membership().has_voter(core()->self()))
    return false;
  const auto shown_until = core()->shown_until();
  return shown_until && fresh_now - *shown_until <= raft::kReadsBehindMax;
}

bool Replica::may_read(MonoTime fresh_now) const {
  return driver_.lease_holds(broken("lease-by-cached-clock") ? world_.clock.turn_time() : fresh_now);
}

bool Replica::reads_by_log(std::uint64_t sender, std::optional<Slot> slot, bool follows_other_slots) const {
  const bool is_any = follows_other_slots && !broken("read-overtakes-other-slot");
  return state_.is_ahead_at(slot) || outcomes_.writes().concern(kAllSenders, slot) ||
         (!broken("read-overtakes-write") &&
          outcomes_.writes().concern(sender, is_any ? std::nullopt : slot));
}

void Replica::confirm_reads(std::function<void(bool)> done) {
  ++confirmations_asked_;
  driver_.read([this, done = std::move(done)](bool may) {
    ++confirmations_ended_;
    done(may);
  });
}

void Replica::report_waits(WaitReport& waits) const {
  driver_.report_waits(waits);
  queue_.report_waits(waits);
  if (confirmations_asked_ > confirmations_ended_) {
    waits.add_ongoing(WaitName("read-gate"), confirmations_ended_,
                      "reads wait until a majority has confirmed this leader and its log is applied");
  }
}

// What has waited for the script goes first, or the next script would keep it waiting again.
void Replica::on_idle() {
  driver_.resume();
  state_.let_snapshot_begin();
  queue_.pump();
}

// --- from entries to replies ---

void Replica::take(ReplyStatus status, std::string_view reply) {
  if (status == ReplyStatus::kChainBroken) return queue_.take(CommandEnd::kChainBroken, {});
  queue_.take(status == ReplyStatus::kDone ? CommandEnd::kDone : CommandEnd::kTooLate, reply);
}

void Replica::take_back(const BatchCommand& command) {
  queue_.take(CommandEnd::kMoved, command.arguments, command.stamp_as_sent());
}

// In the middle of a step of the driver.
void Replica::take_messages(const std::vector<SentMessage>& messages) {
  if (messages_.empty()) world_.scheduler.defer(guard_.wrap([this] { send_messages(); }));
  messages_.insert(messages_.end(), messages.begin(), messages.end());
}

// No reply is reported before the messages of its command.
void Replica::send_messages() {
  if (!messages_.empty()) owner_.on_messages(std::exchange(messages_, {}));
}

void Replica::on_topology(std::string_view encoded) {
  owner_.on_topology(encoded);
}

void Replica::forget(const ReplicaClient& client) {
  queue_.forget(client);
  outcomes_.forget(client);
}

// --- room ---

std::string_view Replica::why_loaded() {
  if (queue_.bytes() >= limits::kProposedBytesMax) return "too many writes are waiting for a majority";
  if (queue_.bytes() >= limits::kDiskStepBytes && driver_.is_disk_tight()) return "the disk is nearly full";
  if (broken("replies-hold-writes") && records_.bytes() >= records_.bytes_max())
    return "too many replies are kept";
  if (state_.is_behind()) return "the disk is too slow for the snapshot that is being written";
  if (driver_.followers_are_far()) return "a follower is catching up";
  return {};
}

bool Replica::must_wait() {
  const bool wait = leads() && is_loaded();  // followers forward or refuse writes
  somebody_waits_ = somebody_waits_ || wait;
  return wait;
}

void Replica::note_room() {
  if (!somebody_waits_ || is_loaded()) return;
  somebody_waits_ = false;
  owner_.on_replica_room();
}

// --- what the driver says ---

void Replica::on_change() {
  if (!leads()) queue_.give_back_unproposed();
  world_.scheduler.defer(guard_.wrap([this] {
    raise_log_level();
    owner_.on_leadership();
  }));
}

void Replica::on_fault(const std::string& why) {
  owner_.on_replica_fault(why);
}

void Replica::on_followers_near() {
  world_.scheduler.defer(guard_.wrap([this] { note_room(); }));
}

// In the middle of a step of the driver.
void Replica::on_unknown(const std::string& why) {
  world_.scheduler.defer(guard_.wrap([this, why] { driver_.give_up(why); }));
}

void Replica::on_state_lost() {
  driver_.distrust_state();
  world_.scheduler.defer(guard_.wrap([this] { rebuild_state(); }));
}

void Replica::rebuild_state() {
  if (!state_.is_lost()) return;
  if (state_.is_busy()) {
    queue_.end_script();
    if (std::exchange(rebuilds_soon_, true)) return;
    return world_.scheduler.post(guard_.wrap([this] {
      rebuilds_soon_ = false;
      rebuild_state();
    }));
  }
  log::info(
      "a script was ended, or this replica lost the leadership while it ran: rebuilding the keys from the "
      "log to undo its writes");
  queue_.give_up_batches();
  driver_.rebuild_state();
}

// Raises the log's level once all members support a higher one. Replicas that join meanwhile must support it,
// too. Absent members cannot hold the log below kOldestPeerLevel, because handshakes refuse any older release.
void Replica::raise_log_level() {
  if (!has_inherited_all() || raising_to_ > log_level()) return;
  const ReleaseLevel known =
      broken("level-of-leader") ? options_.driver.level : std::max(driver_.least_level(), kOldestPeerLevel);
  if (known <= log_level()) return;
  raising_to_ = known;
  queue_.add_level(known, [this, known, was_serving = leads_with_all()](bool is_applied) {
    raising_to_ = kFirstLevel;
    if (!is_applied) return;
    log::info("this shard's log has reached level {}: replicas of older releases can no longer join", known);
    if (!was_serving) owner_.on_leadership();
    // Commands that have waited for this level must not be overtaken by new ones.
    owner_.on_replica_room();
  });
}

void Replica::save(raft_io::Driver::Saved done) {
  saves_.emplace_back(world_.clock.now(), std::move(done));
  begin_saves();
}

// A follower learns only later that a write is committed.
void Replica::begin_saves() {
  while (!saves_.empty()) {
    const MonoTime asked = saves_.front().first;
    const bool has_all = core() != nullptr && (leads_with_all() || core()->shown_until() >= asked);
    if (!has_all && world_.clock.turn_time() - asked < options_.deadline) return;
    raft_io::Driver::Saved done = std::move(saves_.front().second);
    saves_.pop_front();
    driver_.take_snapshot(std::move(done));
  }
}

void Replica::tick() {
  rebuild_state();
  begin_saves();
  driver_.look_after_room();
  // Also of one that follows: so it knows when the last entries came.
  const UnixMs now = owner_.next_log_time();
  if (core() != nullptr && !driver_.faulty()) flushes_.tick(now);
  if (leads()) {
    raise_log_level();
    // Log time advances only by entries.
    if (!queue_.has_batch() && disk_room() != raft::DiskRoom::kNone && has_expired_anything(now))
      queue_.add_empty_batch();
  }
  queue_.end_overdue();
  queue_.pump();
  note_room();
}

// Whether an entry with this time would remove keys or kept replies. Looking at all sessions takes a while.
bool Replica::has_expired_anything(UnixMs now) {
  constexpr std::chrono::seconds kRecordsCheckInterval{1};
  if (store_.has_due_since(state_.log_time(), now)) return true;
  if (world_.clock.turn_time() - records_checked_at_ < kRecordsCheckInterval) return false;
  records_checked_at_ = world_.clock.turn_time();
  return records_.has_expired(now);
}

// It is a barrier, because the writes of a tenant that it drops must not get into the database of the next.
void Replica::propose_topology(TopologyVersion expected, std::string_view topology,
                               std::function<void()> done) {
  // A dropped tenant's keys are kept from the log's time on, which on an idle shard may be days ago.
  if (leads() && !queue_.has_batch() && !store_.tenants().all().empty()) {
    const Result<Topology> next = decode_topology(topology);
    if (next && TenantTable::of_users(next->users).cleared_since(store_.tenants()).any())
      queue_.add_empty_batch();
  }
  queue_.add(encode_topology_payload(expected, topology), /*is_barrier=*/true,
             [done = std::move(done)](bool /*is_applied*/) {
               if (done) done();
             });
}

}  // namespace ringhold
