#include "cluster/raft_io/driver.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/reactor/disk_share.h"
#include "common/reactor/draw_id.h"
#include "common/reactor/drop_stream.h"

namespace ringhold::raft_io {

// --- what others ask for ---

void Driver::propose(raft::Payload payload, ProposalDone done) {
  if (!core_ || faulty_) return done(ProposalEnd::kRefused, "this replica is not taking part in its shard");
  feed_task({raft::Propose{std::move(payload)}, std::move(done)});
}

// In the middle of a step the state machine may be behind what the core has given out.
bool Driver::lease_holds(MonoTime fresh_now) const {
  const bool by_lease = options_.reads == ReadMode::kLease || broken("quorum-by-lease");
  return core_ && !faulty_ && !busy_ && by_lease && core_->lease_holds(fresh_now);
}

void Driver::read(std::function<void(bool)> done) {
  if (!core_ || faulty_) return done(false);
  // Read now, after the request was: this process may have been stopped in between for any time.
  const MonoTime now = broken("lease-by-cached-clock") ? world_.clock.turn_time() : world_.clock.now();
  if (lease_holds(now)) return done(true);
  const std::uint64_t id = next_read_++;
  reads_.emplace(id, std::move(done));
  feed(raft::Read{id});
}

std::string Driver::change_membership(const raft::MembershipChange& change) {
  return ask(raft::ChangeMembership{change});
}

std::string Driver::transfer(std::optional<raft::ReplicaId> to) {
  return ask(raft::TransferLeadership{to});
}

// Feeds the core a message as from a leader of the next term that has the same log and has removed all other
// members. So the log is changed only in an ordinary way. That leader does not exist, and the next election
// has one voter.
void Driver::force_new_group() {
  const raft::Position last = core_->log().last();
  const raft::Member* self = core_->membership().find(core_->self());
  const std::string address = self == nullptr ? options_.address : self->address;
  const raft::Membership alone({{core_->self(), address, raft::MemberRole::kVoter}});
  const raft::Term term = core_->term().next();
  const raft::Position next{last.index.next(), term};
  const raft::Entry entry{next, raft::EntryKind::kMembership, raft::make_payload(raft::encode(alone))};
  feed(raft::Message{
      {draw_id(world_.rng)}, core_->self(), term, raft::AppendRequest{last, next.index, {entry}}});
}

// Answered at once, so it must not be called from inside the state machine or a callback of this driver.
std::string Driver::ask(raft::Event event) {
  if (!core_ || faulty_) return "this replica is not taking part in its shard";
  INVARIANT(!busy_);
  answer_.clear();
  feed(std::move(event));
  return std::exchange(answer_, {});
}

WallTime Driver::wall_time() const {
  return clocks_.trusted(world_.clock.wall_ms(), world_.clock.turn_time());
}

std::chrono::milliseconds Driver::clock_ahead() const {
  return clocks_.ahead(world_.clock.wall_ms(), world_.clock.turn_time());
}

ReleaseLevel Driver::least_level() const {
  ReleaseLevel least = options_.level;
  for (const raft::Member& member : core_->membership().members()) {
    if (member.id != core_->self()) least = std::min(least, transport_->level_of(member.id));
  }
  return least;
}

void Driver::set_log_level(ReleaseLevel level) {
  log_level_ = level;
  if (transport_) transport_->set_log_level(level);
}

void Driver::accept(std::unique_ptr<Stream> stream) {
  if (transport_) return transport_->accept(std::move(stream));
  drop_stream(world_.scheduler, std::move(stream));  // not started yet, or stopped; the caller will try again
}

std::string Driver::describe() const {
  if (!core_) return "not started";
  return fmt::format("{} term {} last {} commit {} applied {} durable {}{}", role_name(core_->role()),
                     core_->term().value, core_->log().last_index().value, core_->commit().value,
                     core_->applied().value, core_->durable().value, faulty_ ? ", faulty" : "");
}

// --- steps ---

void Driver::feed_task(Task task) {
  tasks_.push_back(std::move(task));
  if (busy_) return;
  busy_ = true;
  const Guard::Watch life = guard_.watch();
  while (!tasks_.empty() && core_ && !faulty_) {
    Task next = std::move(tasks_.front());
    tasks_.pop_front();
    // The clock as it is now, not as it was when the turn began: a promise not to vote for another counts
    // from here, and what made it may have been sent since.
    if (options_.observer != nullptr) options_.observer->before_step(*core_, next.event);
    const bool was_transferring = core_->transferring();
    raft::Output out = core_->step(world_.clock.now(), std::move(next.event));
    if (was_transferring && !core_->transferring() && core_->is_leader())
      log::info("the other replica has not taken over the leadership in time: this server goes on leading");
    if (options_.observer != nullptr) options_.observer->after_step(*core_, out);
    carry_out(std::move(out), std::move(next.done));
    if (life.expired()) return;
  }
  busy_ = false;
  if (faulty_ || !core_) return;
  judge_shard_room();
  arm_timer();
  note_changes();
  if (!life.expired()) note_lags();
}

void Driver::carry_out(raft::Output out, ProposalDone done) {
  const Guard::Watch life = guard_.watch();
  if (!out.fault.empty()) {
    if (done) done(ProposalEnd::kRefused, out.fault);
    if (!life.expired()) fault(out.fault);
    return;
  }
  if (done && out.accepted) {
    proposals_.emplace(out.accepted->index, Proposal{out.accepted->term, std::move(done)});
  } else if (done) {
    done(ProposalEnd::kRefused, out.refused);
    if (life.expired()) return;
  } else if (!out.refused.empty()) {
    answer_ = out.refused;
  }
  if (out.persist) {
    for (const raft::Entry& entry : out.persist->entries) {
      log_bytes_ += entry.cost();
      snapshots_.disk_share().record_log_bytes(entry.cost());
      lags_.appended(entry.position.index, entry.cost());
    }
    const bool has_entries = !out.persist->entries.empty();
    asked_ = out.persist->number;
    if (!asked_disk_at_) asked_disk_at_ = world_.clock.listening_time();
    log_->persist(std::move(*out.persist));
    if (has_entries) update_peers();
  }
  if (out.clock_stood_still && options_.reads == ReadMode::kLease) {
    log::warn(
        "this machine was paused: its clock stood still for about {} ms. For the next {} h each read asks a "
        "majority; where machines are paused regularly, use --reads quorum",
        out.clock_stood_still->count() / 1000,
        std::chrono::duration_cast<std::chrono::hours>(options_.timing.no_lease_after_pause).count());
  }
  for (raft::Message& message : out.send) {
    add_room(message);
    transport_->send(message);
  }
  renew_busy_signals();
  apply(out.apply);
  if (life.expired()) return;
  answer_reads(out);
  if (life.expired()) return;
  carry_out_snapshots(out);
}

void Driver::apply(const std::vector<raft::Entry>& entries) {
  if (entries.empty()) return;
  const bool is_urgent = held_bytes_ > options_.held_entries_bytes_max;
  if (!machine_.may_change(entries.back().position.term, is_urgent)) {
    for (const raft::Entry& entry : entries) held_bytes_ += entry.cost();
    held_.insert(held_.end(), entries.begin(), entries.end());
    return;
  }
  const Guard::Watch life = guard_.watch();
  for (const raft::Entry& entry : entries) {
    if (!is_rebuilding()) apply_to_machine(entry);
    settle_proposals(entry);
    if (life.expired()) return;
  }
  take_snapshot_if_due();
}

void Driver::resume() {
  held_bytes_ = 0;
  const Guard::Watch life = guard_.watch();
  apply(std::exchange(held_, {}));
  if (!life.expired()) answer_applied_reads();
}

// What stands at its place shows what became of a proposal. (Of several: this replica led in several terms,
// and lost what it had proposed in the earlier ones.)
void Driver::settle_proposals(const raft::Entry& entry) {
  const Guard::Watch life = guard_.watch();
  while (!life.expired()) {
    const auto it = find_settled(entry.position);
    if (it == proposals_.end()) return;
    const raft::Position proposed{it->first, it->second.term};
    const Proposal proposal = std::move(it->second);
    proposals_.erase(it);
    const bool is_it = proposed == entry.position;
    proposal.done(is_it ? ProposalEnd::kApplied : ProposalEnd::kReplaced,
                  is_it ? "" : "another leader has taken over");
  }
}

// Terms never decrease in a log: after the first entry of a new term, no entry of an earlier one can follow.
// So pending proposals of earlier terms have failed, even if the log has not reached their index yet.
Driver::Proposals::iterator Driver::find_settled(const raft::Position& applied) {
  const auto here = proposals_.find(applied.index);
  if (here != proposals_.end() || applied.term == settled_term_) return here;
  const auto lost = std::find_if(proposals_.upper_bound(applied.index), proposals_.end(),
                                 [&applied](const auto& item) { return item.second.term < applied.term; });
  if (lost == proposals_.end()) settled_term_ = applied.term;
  return lost;
}

void Driver::answer_reads(raft::Output& out) {
  for (const raft::ReadReady& read : out.reads) {
    auto node = reads_.extract(read.id);
    if (!node.empty()) reads_to_apply_.emplace(read.index, std::move(node.mapped()));
  }
  const Guard::Watch life = guard_.watch();
  answer_applied_reads();
  if (life.expired()) return;
  for (const std::uint64_t id : out.reads_refused) {
    auto node = reads_.extract(id);
    if (node.empty()) continue;
    node.mapped()(false);
    if (life.expired()) return;
  }
}

void Driver::answer_applied_reads() {
  const Guard::Watch life = guard_.watch();
  while (held_.empty() && !reads_to_apply_.empty() && reads_to_apply_.begin()->first <= core_->applied()) {
    const auto done = std::move(reads_to_apply_.begin()->second);
    reads_to_apply_.erase(reads_to_apply_.begin());
    done(true);
    if (life.expired()) return;
  }
}

void Driver::arm_timer() {
  const MonoTime due = core_->next_deadline();
  // A later deadline is looked at when the earlier time has come: heartbeats move it all the time.
  if (timer_->active() && timer_due_ <= due) return;
  timer_due_ = due;
  timer_->start(std::max(due - world_.clock.now(), std::chrono::microseconds(0)));
}

// This process may have been busy or stopped, and messages that wait in its sockets must not be mistaken for
// silence. So the core judges by the timer's previous firing, and is asked again if that settles nothing.
void Driver::on_timer() {
  constexpr std::chrono::milliseconds kListenAfterPauseTime{250};
  // A slow turn can run the timer twice, and no socket has been read in between.
  const MonoTime turn = world_.clock.turn_time();
  if (turn <= fired_at_ && turn < world_.clock.now()) return timer_->start(limits::kListenAgainTime);
  // The other replicas may have stood still together with this one. They get time to say that they are back.
  if (pauses_.check() || !pauses_.has_resumed_within(kListenAfterPauseTime)) read_until_ = fired_at_;
  fired_at_ = world_.clock.now();
  const Guard::Watch life = guard_.watch();
  watch_disk();
  if (life.expired() || faulty_) return;
  if (core_->next_deadline() > fired_at_) return arm_timer();
  feed(raft::Tick{read_until_});
  if (!life.expired() && !faulty_ && core_->next_deadline() <= fired_at_)
    timer_->start(limits::kListenAgainTime);
}

// A disk that neither fails nor finishes counts as a failed one, so that another replica takes over.
void Driver::watch_disk() {
  const bool hangs =
      asked_disk_at_ && world_.clock.listening_time() - *asked_disk_at_ > limits::kLogSilenceMax;
  if (hangs == disk_hangs_) return;
  disk_hangs_ = hangs;
  if (hangs) log::warn("the disk is not responding: a write of the log has not finished for over a second");
  note_disk();
}

std::optional<raft::Message> Driver::sign_of_life(raft::ReplicaId peer) const {
  if (core_ == nullptr || broken("busy-taken-for-dead")) return std::nullopt;
  return core_->sign_of_life(peer);
}

// Before entries are applied, which may take long.
void Driver::renew_busy_signals() {
  const std::pair now{core_->term(), core_->leader()};
  if (std::exchange(signalled_, now) != now) transport_->renew_busy_signals();
}

void Driver::note_disk() {
  // The only voter keeps leading while its disk is merely slow. Nobody could take over, and reads need no disk.
  const bool stalled = log_stalled_ || (disk_hangs_ && core_->membership().voters() > 1);
  if (stalled == disk_stalled_) return;
  disk_stalled_ = stalled;
  if (stalled) {
    feed(raft::DiskStalled{});
  } else {
    feed(raft::DiskWorks{});
  }
}

void Driver::on_persisted(std::uint64_t number) {
  persisted_ = number;
  if (asked_disk_at_) snapshots_.disk_share().record_log_write(*asked_disk_at_);
  if (log_->bytes_written() - room_.measured_at_bytes >= limits::kDiskStepBytes) measure_room();
  asked_disk_at_.reset();
  if (persisted_ < asked_) asked_disk_at_ = world_.clock.listening_time();
  const Guard::Watch life = guard_.watch();
  feed(raft::Persisted{number});
  if (life.expired()) return;
  disk_hangs_ = false;
  note_disk();
}

void Driver::note_changes() {
  const Seen now{core_->role(), core_->term(), core_->leader(), core_->removed(), core_->leads_with_all()};
  if (now == seen_) return;
  seen_ = now;
  handler_.on_change();
}

void Driver::note_lags() {
  const bool were_far = lags_.is_far();
  lags_.look(*core_, world_.clock.turn_time());
  if (were_far && !lags_.is_far()) handler_.on_followers_near();
}

void Driver::update_peers() {
  if (core_->membership() == peers_) return;
  peers_ = core_->membership();
  std::vector<PeerAddress> addresses;
  for (const raft::Member& member : peers_.members()) addresses.push_back({member.id, member.address});
  transport_->set_peers(addresses);
  clocks_.set_members(peers_, core_->self());
}

// The clock counts as right again only within half the limit, so that the state does not flap.
void Driver::on_peer_clock(raft::ReplicaId peer, UnixMs wall, MonoTime at) {
  clocks_.note(peer, wall, at);
  const auto ahead = clock_ahead();
  const bool was_off = clock_ != ClockVerdict::kRight;
  const bool is_off = std::chrono::abs(ahead) > limits::kClockSkewMax / (was_off ? 2 : 1);
  const ClockVerdict verdict = !is_off               ? ClockVerdict::kRight
                               : clocks_.can_judge() ? ClockVerdict::kWrong
                                                     : ClockVerdict::kInDoubt;
  const ClockVerdict before = std::exchange(clock_, verdict);
  if (verdict == before) return;
  if (is_off) {
    log::warn("this machine's clock is {} ms {} those of the shard's other replicas{}",
              std::abs(ahead.count()), ahead.count() > 0 ? "ahead of" : "behind",
              verdict == ClockVerdict::kWrong
                  ? ": this replica will lead only if no other can; check time synchronisation"
                  : "; one of them is wrong: check time synchronisation");
  } else {
    log::info("this machine's clock agrees with those of the shard's other replicas again");
  }
  if ((verdict == ClockVerdict::kWrong) != (before == ClockVerdict::kWrong)) say_whether_it_may_lead();
}

void Driver::say_whether_it_may_lead() {
  set_may_lead(clock_ != ClockVerdict::kWrong && !is_rebuilding() && !is_outvoted());
}

void Driver::fault(const std::string& why) {
  if (faulty_) return;
  faulty_ = true;
  if (timer_) timer_->stop();
  // Deferred, because the transport or another part may be on the stack.
  world_.scheduler.defer(guard_.wrap([this] {
    transport_.reset();
    end_all();
  }));
  handler_.on_fault(why);
}

// Ends everything that is still waiting.
void Driver::end_all() {
  const std::string why = "this replica has stopped taking part in its shard";
  const auto proposals = std::exchange(proposals_, {});
  const auto tasks = std::exchange(tasks_, {});
  const auto reads = std::exchange(reads_, {});
  const auto reads_to_apply = std::exchange(reads_to_apply_, {});
  const Guard::Watch life = guard_.watch();
  for (const auto& [index, proposal] : proposals) {
    if (!life.expired()) proposal.done(ProposalEnd::kUnknown, why);
  }
  for (const Task& task : tasks) {
    if (task.done && !life.expired()) task.done(ProposalEnd::kRefused, why);
  }
  for (const auto& [id, done] : reads) {
    if (!life.expired()) done(false);
  }
  for (const auto& [index, done] : reads_to_apply) {
    if (!life.expired()) done(false);
  }
}

}  // namespace ringhold::raft_io
