#include "dataserver/replica/replica.h"

#include <xxhash.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "dataserver/scripts/long_work.h"

namespace ringhold {

namespace {
// A batch of this size waits for no other: with one more command it still fits into one entry, as a rule.
std::size_t batch_bytes() {
  return limits::kEntryPayloadBytes / 8 * 7;
}
// See gathers_on.
constexpr std::chrono::milliseconds kGatherTimeMax{16};
// The memory of so many ends is kept.
constexpr std::size_t kEndsKept = 16384;
constexpr std::string_view kNoMajority = "no majority of the shard's replicas is answering";
}  // namespace

Replica::Replica(const World& world, ShardState& state, ReplicaOptions options, ReplicaOwner& owner)
    : world_(world),
      store_(state.store()),
      records_(state.records()),
      options_(std::move(options)),
      owner_(owner),
      state_(world, state, static_cast<ReplyTaker&>(*this), options_.driver.level, options_.scripts),
      driver_(world, options_.driver, state_, static_cast<raft_io::DriverHandler&>(*this)),
      ahead_timer_(world.scheduler.make_timer([this] { close_batch(); })) {}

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
  // All that is known where the leader is of an older release.
  if (core()->lacks_commit_news()) return core()->applied() == core()->commit();
  const auto shown_until = core()->shown_until();
  return shown_until && fresh_now - *shown_until <= raft::kReadsBehindMax;
}

bool Replica::may_read(MonoTime fresh_now) const {
  return driver_.lease_holds(broken(Bug::kLeaseByCachedClock) ? world_.clock.turn_time() : fresh_now);
}

bool Replica::reads_by_log(std::uint64_t sender, std::optional<Slot> slot) const {
  return state_.is_ahead_at(slot) || (!broken(Bug::kReadOvertakesWrite) && writes_.concern(sender, slot));
}

// --- from commands to batches ---

void Replica::submit(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag) {
  INVARIANT(leads());
  if (writer_.empty()) begin_batch();
  writer_.add(command.command);
  Waiting waiting{&client, tag, world_.clock.turn_time(), command.sender, {}, command.noloop_client};
  if (command.is_followed) {
    waiting.counted = command.slot ? TouchedSlots::one(*command.slot)
                                   : TouchedSlots::of(command.command.arguments, command.command.database);
    writes_.begin(command.sender, *waiting.counted);
  }
  open_.waiting.push_back(std::move(waiting));
  open_.runs_ahead = open_.runs_ahead || command.runs_scripts;
  if (command.growth != Growth::kNone) {
    open_.growth = std::max(open_.growth, command.growth);
    open_.growing.add(command.command.database);
  }
  // One turn may bring many megabytes: an entry that has to be cut is copied once more.
  if (writer_.bytes() >= batch_bytes()) close_batch();
  close_at_turn_end();
}

void Replica::close_at_turn_end() {
  if (std::exchange(closes_soon_, true)) return;
  world_.scheduler.at_turn_end(guard_.wrap([this] {
    closes_soon_ = false;
    if (!gathers_on()) close_batch();
  }));
}

// Clients that got their replies with the previous batch will send more, but not all in the same turn: the
// first one would get its own batch, and all others would wait for it. So the batch stays open while every
// turn brings more commands, but no longer than the previous batch took.
bool Replica::gathers_on() {
  const std::size_t before = std::exchange(gathered_, open_.waiting.size());
  if (!batches_.empty() || gathered_ == before || world_.clock.turn_time() >= gather_until_) return false;
  world_.scheduler.post(guard_.wrap([this] { close_at_turn_end(); }));
  return true;
}

void Replica::begin_batch() {
  BatchHead head;
  head.wall_ms = owner_.next_log_time();
  head.seed = world_.rng.next();
  head.origin = world_.rng.next();
  head.clustered = !state_.topology_version().is_none();
  head.value_bytes_max = store_.options().value_bytes_max;
  writer_.begin(head, log_level());
  open_.origin = head.origin;
}

void Replica::close_batch() {
  if (writer_.empty() || !leads() || !parts_.empty()) return;
  if (is_running_ahead()) return;
  if (must_run_ahead()) return run_ahead();
  // Scripts need all earlier batches applied, so those that come next would wait for one that overlaps.
  const bool may_go =
      batches_.empty() ||
      (!batches_.back().runs_ahead &&
       pace_.may_overlap(batches_.size(), world_.clock.turn_time() - batches_.back().closed_at));
  if (!may_go && writer_.bytes() < batch_bytes()) return;
  const Batch& batch = seal_batch();
  add_parts(batch.origin, batch.payload);
  propose_parts();
}

Replica::Batch& Replica::seal_batch() {
  // Not the time at which it was begun: it may have waited for a disk since, and the time to live of what
  // came last would be shorter by that.
  if (!broken(Bug::kTimeOfFirstCommand)) writer_.set_time(owner_.next_log_time());
  std::string payload = writer_.take();
  open_.payload = raft::make_payload(std::move(payload));
  open_.closed_at = world_.clock.turn_time();
  batches_.push_back(std::exchange(open_, {}));
  return batches_.back();
}

void Replica::add_parts(std::uint64_t origin, const raft::Payload& payload) {
  if (payload->size() <= limits::kEntryPayloadBytes) return parts_.push_back({origin, payload});
  for (std::string& part : split_payload(*payload, limits::kEntryPayloadBytes))
    parts_.push_back({origin, raft::make_payload(std::move(part))});
}

void Replica::propose_behind(std::string payload, ProposalDone done) {
  if (leads() && (!writer_.empty() || is_running_ahead())) {
    if (must_run_ahead() || is_running_ahead()) {
      behind_scripts_.push_back([this, payload = std::move(payload), done = std::move(done)]() mutable {
        propose_behind(std::move(payload), std::move(done));
      });
      return close_at_turn_end();
    }
    const Batch& batch = seal_batch();
    add_parts(batch.origin, batch.payload);
  }
  propose(std::move(payload), std::move(done));
}

void Replica::propose(std::string payload, ProposalDone done) {
  if (leads() && is_running_ahead()) {
    behind_scripts_.push_back([this, payload = std::move(payload), done = std::move(done)]() mutable {
      propose(std::move(payload), std::move(done));
    });
    return;
  }
  if (!leads()) {
    return world_.scheduler.defer(guard_.wrap([done = std::move(done)] { done(false); }));
  }
  const std::uint64_t origin = world_.rng.next();
  std::vector<std::string> parts = split_payload(std::move(payload), limits::kEntryPayloadBytes);
  others_.emplace(origin, Other{parts.size(), std::move(done)});
  for (std::string& part : parts) parts_.push_back({origin, raft::make_payload(std::move(part))});
  propose_parts();
}

// `done` hears once, whatever becomes of the other parts.
void Replica::end_other(std::map<std::uint64_t, Other>::iterator other, bool is_applied) {
  world_.scheduler.defer(
      guard_.wrap([done = std::move(other->second.done), is_applied] { done(is_applied); }));
  std::erase_if(parts_, [origin = other->first](const Part& part) { return part.origin == origin; });
  others_.erase(other);
}

void Replica::propose_parts() {
  while (!parts_.empty() && leads() && !core()->transferring() && !is_running_ahead() &&
         proposed_bytes_ < limits::kProposedBytesMax) {
    const Part part = std::move(parts_.front());
    parts_.pop_front();
    const std::size_t bytes = part.payload->size() + raft::Entry::kOverheadBytes;
    proposed_bytes_ += bytes;
    driver_.propose(part.payload, [this, origin = part.origin, bytes](raft_io::ProposalEnd end,
                                                                      const std::string& /*why*/) {
      on_part_end(origin, bytes, end);
    });
  }
}

std::deque<Replica::Batch>::iterator Replica::find_batch(std::uint64_t origin) {
  return std::find_if(batches_.begin(), batches_.end(),
                      [origin](const Batch& batch) { return batch.origin == origin; });
}

// Of a batch in several parts, the last one's end is its own; any that is not applied is the end of all.
void Replica::on_part_end(std::uint64_t origin, std::size_t bytes, raft_io::ProposalEnd end) {
  proposed_bytes_ -= bytes;
  if (const auto other = others_.find(origin); other != others_.end()) {
    const bool is_applied = end == raft_io::ProposalEnd::kApplied;
    if (!is_applied || --other->second.parts == 0) end_other(other, is_applied);
  }
  const auto batch = find_batch(origin);
  const bool is_over = taking_ != nullptr && taking_->origin == origin;
  if (end == raft_io::ProposalEnd::kRefused && batch != batches_.end() && batch->runs_ahead)
    state_.give_up_ahead();
  if (end != raft_io::ProposalEnd::kApplied && batch != batches_.end()) {
    Batch ended = std::move(*batch);
    batches_.erase(batch);
    std::erase_if(parts_, [origin](const Part& part) { return part.origin == origin; });
    give_back(std::move(ended),
              end == raft_io::ProposalEnd::kUnknown ? CommandEnd::kUnknown : CommandEnd::kMoved);
  } else if (is_over) {
    taking_ = nullptr;
    // A client alone need not wait for others.
    const MonoTime now = world_.clock.turn_time();
    const auto took = std::min<MonoTime::duration>(now - batch->closed_at, kGatherTimeMax);
    if (batch->waiting.size() > 1) gather_until_ = now + took;
    gathered_ = 0;
    pace_.record_commit(batch->closed_at, now);
    batches_.erase(batch);
  }
  if (parts_.empty() && writer_.empty()) return;
  // Later: the driver is in the middle of a step.
  world_.scheduler.defer(guard_.wrap([this] {
    propose_parts();
    close_at_turn_end();
  }));
}

// --- from entries to replies ---

bool Replica::is_own(const BatchHead& head) {
  const auto batch = find_batch(head.origin);
  taking_ = batch == batches_.end() ? nullptr : &*batch;
  taken_ = 0;
  return taking_ != nullptr;
}

void Replica::take(ReplyStatus status, std::string_view reply) {
  if (status == ReplyStatus::kChainBroken)
    return end_one(taking_->waiting[taken_++], CommandEnd::kChainBroken, {});
  end_one(taking_->waiting[taken_++], status == ReplyStatus::kDone ? CommandEnd::kDone : CommandEnd::kTooLate,
          reply);
}

void Replica::take_back(const BatchCommand& command) {
  end_one(taking_->waiting[taken_++], CommandEnd::kMoved, command.arguments, command.stamp);
}

// In the middle of a step of the driver.
void Replica::take_messages(const std::vector<SentMessage>& messages) {
  world_.scheduler.defer(guard_.wrap([this, messages] { owner_.on_messages(messages); }));
}

void Replica::on_topology(std::string_view encoded) {
  owner_.on_topology(encoded);
}

// Returns commands that were not executed, or whose outcome is unknown.
void Replica::give_back(Batch batch, CommandEnd end) {
  BatchReader reader(*batch.payload);
  for (Waiting& waiting : batch.waiting) {
    BatchCommand command;
    INVARIANT(reader.next(command));
    end_one(waiting, end, end == CommandEnd::kMoved ? command.arguments : "the shard has changed its leader",
            command.stamp);
  }
}

void Replica::give_back_unproposed() {
  // Their proposals fail, because this replica no longer leads.
  propose_behind_scripts();
  while (!parts_.empty()) {
    const std::uint64_t origin = parts_.front().origin;
    if (const auto other = others_.find(origin); other != others_.end()) {
      end_other(other, /*is_applied=*/false);
      continue;
    }
    std::erase_if(parts_, [origin](const Part& part) { return part.origin == origin; });
    const auto batch = find_batch(origin);
    INVARIANT(batch != batches_.end());
    Batch ended = std::move(*batch);
    batches_.erase(batch);
    give_back(std::move(ended), CommandEnd::kMoved);
  }
  if (writer_.empty()) return;
  open_.payload = raft::make_payload(writer_.take());
  give_back(std::exchange(open_, {}), CommandEnd::kMoved);
}

void Replica::end_one(Waiting& waiting, CommandEnd end, std::string_view text, const Stamp& stamp) {
  if (waiting.counted) writes_.end(waiting.sender, *waiting.counted);
  waiting.counted.reset();
  ReplicaClient* client = std::exchange(waiting.client, nullptr);
  if (client == nullptr) return;
  ends_.push_back({client, waiting.tag, end, texts_.size(), text.size()});
  texts_.append(text);
  if (end == CommandEnd::kMoved) moved_.push_back(stamp);
  if (std::exchange(tells_soon_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] { tell_clients(); }));
}

// Clients may submit more commands, or be destroyed, during these callbacks.
void Replica::tell_clients() {
  tells_soon_ = false;
  telling_.swap(ends_);
  ByteBuffer texts = std::exchange(texts_, {});
  const Guard::Watch life = guard_.watch();
  for (std::size_t i = 0; i < telling_.size(); ++i) {
    const End& end = telling_[i];
    Stamp stamp;
    if (end.end == CommandEnd::kMoved) {
      stamp = moved_.front();
      moved_.pop_front();
    }
    if (end.client == nullptr) continue;
    const std::string_view text = texts.view().substr(end.text_at, end.text_bytes);
    end.client->on_end(end.tag, end.end, text, stamp);
    if (life.expired()) return;
  }
  // The memory serves the next ones: new memory costs more than all else that is done here.
  telling_.clear();
  if (telling_.capacity() > kEndsKept) telling_ = std::vector<End>();
  texts.clear();
  if (texts_.empty() && texts.capacity() <= limits::kEntryPayloadBytes) texts_ = std::move(texts);
  note_room();
}

void Replica::forget(const ReplicaClient& client) {
  const auto drop = [&client](auto& list) {
    for (auto& item : list) {
      if (item.client == &client) item.client = nullptr;
    }
  };
  drop(open_.waiting);
  for (Batch& batch : batches_) drop(batch.waiting);
  drop(ends_);
  drop(telling_);
}

// --- room ---

bool Replica::is_full() const {
  return proposed_bytes_ + writer_.bytes() >= limits::kProposedBytesMax ||
         records_.bytes() >= limits::kReplyRecordsBytesMax;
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
  if (!leads()) give_back_unproposed();
  world_.scheduler.defer(guard_.wrap([this] { owner_.on_leadership(); }));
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

// Raises the log's level once all members support a higher one. Replicas that join meanwhile must support it,
// too.
void Replica::raise_log_level() {
  if (!leads_with_all() || raising_to_ > log_level() || is_running_ahead()) return;
  const ReleaseLevel known = broken(Bug::kLevelOfLeader) ? options_.driver.level : driver_.least_level();
  if (known <= log_level()) return;
  raising_to_ = known;
  driver_.propose(encode_level_payload(known), [this, known](raft_io::ProposalEnd end,
                                                             const std::string& /*why*/) {
    raising_to_ = kFirstLevel;
    if (end != raft_io::ProposalEnd::kApplied) return;
    log::info("all replicas of this shard support level {}: replicas of older releases can no longer join",
              known);
    // Commands that have waited for this level must not be overtaken by new ones.
    world_.scheduler.defer(guard_.wrap([this] { owner_.on_replica_room(); }));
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
  // Also of one that follows: so it knows when the last entries came.
  const UnixMs now = owner_.next_log_time();
  if (leads()) {
    raise_log_level();
    // Log time advances only by entries, so an entry without commands is proposed when keys have expired or
    // kept replies can be dropped.
    const bool is_due = store_.has_due_since(state_.log_time(), now);
    if (writer_.empty() && batches_.empty() && (is_due || is_full())) begin_batch();
    propose_parts();
    close_batch();
  }
  if (was_held_up()) held_up_at_ = world_.clock.turn_time();
  if (world_.clock.turn_time() - held_up_at_ >= options_.deadline) {
    for (Batch& batch : batches_) end_old(batch);
    give_up_old();
  }
  note_room();
}

// Whether commands have had to wait for work since the last tick, and not for a missing majority.
bool Replica::was_held_up() {
  const auto busy_time = world_.clock.busy_time();
  const bool was_busy = std::exchange(busy_time_, busy_time) != busy_time;
  return is_running_ahead() ||
         (leads() && (was_busy || driver_.has_busy_peer() ||
                      (options_.scripts.work != nullptr && options_.scripts.work->is_busy())));
}

// After a whole deadline, clients are told that the outcome is unknown.
void Replica::end_old(Batch& batch) {
  const MonoTime since = world_.clock.turn_time() - options_.deadline;
  for (Waiting& waiting : batch.waiting) {
    if (waiting.since > since) break;
    if (waiting.client != nullptr) end_one(waiting, CommandEnd::kUnknown, kNoMajority);
  }
}

// Commands that were not proposed in that time are dropped, which limits the queue. Stamped writes keep their
// place, because their sender repeats them, and has sent others after them.
void Replica::give_up_old() {
  const MonoTime since = world_.clock.turn_time() - options_.deadline;
  const bool is_old =
      std::any_of(open_.waiting.begin(), open_.waiting.end(), [since](const Waiting& waiting) {
        return waiting.since <= since && (waiting.client != nullptr || waiting.counted);
      });
  if (!is_old) return;
  const std::string payload = writer_.take();
  Batch batch = std::exchange(open_, {});
  BatchReader reader(payload);
  for (Waiting& waiting : batch.waiting) {
    BatchCommand command;
    INVARIANT(reader.next(command));
    const bool is_kept = waiting.since > since || command.stamp.session != 0;
    if (waiting.since <= since)
      end_one(waiting, is_kept ? CommandEnd::kUnknown : CommandEnd::kGivenUp, kNoMajority);
    if (!is_kept) continue;
    if (writer_.empty()) begin_batch();
    writer_.add(command);
    open_.waiting.push_back(std::move(waiting));
    open_.runs_ahead = batch.runs_ahead;
    open_.growth = batch.growth;
    open_.growing = batch.growing;
  }
}

namespace {

bool empties_databases(std::string_view encoded, const TenantTable& present) {
  if (present.databases_in_use() == kSharedDatabases) return false;
  const Result<Topology> next = decode_topology(encoded);
  return next && TenantTable::of_users(next->users).cleared_since(present).any();
}

}  // namespace

void Replica::propose_topology(TopologyVersion expected, std::string_view topology,
                               std::function<void()> done) {
  if (is_running_ahead()) {
    behind_scripts_.push_back([this, expected, topology = std::string(topology), done = std::move(done)] {
      propose_topology(expected, topology, done);
    });
    return;
  }
  const std::string payload = encode_topology_payload(expected, topology);
  // The writes of a tenant that it drops must not get into the database of the next one.
  if (empties_databases(topology, store_.tenants())) {
    return propose_behind(payload, [done = std::move(done)](bool /*is_applied*/) {
      if (done) done();
    });
  }
  driver_.propose(raft::make_payload(payload),
                  [done = std::move(done)](raft_io::ProposalEnd /*end*/, const std::string& /*why*/) {
                    if (done) done();
                  });
}

}  // namespace ringhold
