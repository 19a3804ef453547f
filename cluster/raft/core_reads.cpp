// Heartbeats, and what rests on them: check-quorum (dissertation 6.2), reads by index (6.4) and by lease
// (6.4.1).
//
// Each heartbeat has a number, its round. A majority that answers a round sent at time t did not vote for
// another replica, and will not before t + election_min: so until t + lease() there is no other leader, and
// everything that is committed is known here.
#include <algorithm>
#include <functional>
#include <utility>

#include "cluster/raft/core.h"
#include "common/base/bug.h"

namespace ringhold::raft {

namespace {
// Rounds whose time is remembered; an answer to an older one no longer prolongs anything.
constexpr std::size_t kRoundsRemembered = 64;
}  // namespace

std::optional<MonoTime> Core::Leader::find_round(std::uint64_t number) const {
  const auto sent = std::find_if(rounds.begin(), rounds.end(),
                                 [number](const SentRound& one) { return one.round == number; });
  return sent == rounds.end() ? std::nullopt : std::optional(sent->at);
}

void Core::send_round() {
  Leader& leader = *leading();
  ++leader.round;
  leader.rounds.push_back({leader.round, now_});
  if (leader.rounds.size() > kRoundsRemembered) leader.rounds.pop_front();
  update_lease();
  for (auto& [id, peer] : leader.peers)
    say(id, Heartbeat{leader.round, std::min(peer.match, commit_), news_for(peer), backoff_.extra()});
}

// No round has the number 0, so neither message confirms anything.
std::optional<Message> Core::sign_of_life(ReplicaId peer) const {
  if (leading() != nullptr) return Message{self(), peer, vote_.term, Heartbeat{0, {}, CommitNews{}}};
  if (leader() == peer) return Message{self(), peer, vote_.term, HeartbeatReply{}};
  return std::nullopt;
}

// Once a leader has committed an entry of its own, it knows all committed entries for as long as there is no
// leader of a later term (6.4).
CommitNews Core::news_for(const Progress& peer) const {
  const Leader& leader = *leading();
  const bool knows = commit_ >= leader.no_op && leader.confirmed_at != MonoTime{};
  return {commit_, knows ? now_ - leader.confirmed_at : microseconds(0),
          knows ? peer.answered_at : std::nullopt};
}

// The leader's clock shows another time than this one's; but what it says was sent after it had heard this
// replica, which knows when that spoke.
void Core::note_commit_news(const CommitNews& news) {
  // Before it started, the clock may have been another one.
  if (!news.heard || *news.heard < started_at_ || *news.heard > now_) return;
  freshness_.note(news.commit, *news.heard - news.age);
}

// A machine that is stopped together with its clocks, as a guest is by its host, can notice that by one thing
// alone: others' clocks have gone on. `at` was read after the round was sent and before now, whatever the
// messages were delayed by; so if it is too late by what earlier answers allow, this clock has lost time.
void Core::compare_clocks(Progress& peer, const HeartbeatReply& reply) {
  if (!reply.at) return;
  const microseconds ahead_least = *reply.at - now_;
  // A peer that was silent for longer may have been restarted on another machine, with another clock.
  const bool is_known = peer.clock_ahead_most && now_ - peer.clocks_compared_at <=
                                                     options_.timing.lease() + options_.timing.drift_margin;
  if (is_known && ahead_least > *peer.clock_ahead_most + options_.timing.drift_margin) {
    if (now_ >= no_lease_until_) out_.clock_stood_still = ahead_least - *peer.clock_ahead_most;
    no_lease_until_ = now_ + options_.timing.no_lease_after_pause;
  }
  const auto sent = leading()->find_round(reply.round);
  if (!sent) return;
  peer.clock_ahead_most = *reply.at - *sent;
  peer.clocks_compared_at = now_;
}

void Core::handle(const Message& message, const HeartbeatReply& reply) {
  // Also one of a later term, which ends this one's.
  if (Progress* sender = peer_of(message.from)) compare_clocks(*sender, reply);
  Progress* peer = hear_peer(message);
  if (peer == nullptr || reply.round <= peer->acked_round || reply.round > leading()->round) return;
  peer->acked_round = reply.round;
  peer->room = reply.room;
  if (const auto sent = leading()->find_round(reply.round)) peer->lease_from = sent;
  if (reply.at) peer->answered_at = reply.at;
  update_lease();
  answer_reads();
}

void Core::update_lease() {
  Leader& leader = *leading();
  leader.lease_until = {};
  // One that removes itself has none: another may lead as soon as that is committed, and be alone.
  if (!membership().has_voter(self())) return;
  std::vector<MonoTime> promised;
  for (const Member& member : membership().members()) {
    if (member.role != MemberRole::kVoter) continue;
    if (member.id == self()) {
      promised.push_back(MonoTime::max());
      continue;
    }
    const auto it = leader.peers.find(member.id);
    if (it != leader.peers.end() && it->second.lease_from) promised.push_back(*it->second.lease_from);
  }
  if (promised.size() < membership().quorum()) return;
  std::sort(promised.begin(), promised.end(), std::greater<>());
  const MonoTime from = promised[membership().quorum() - 1];
  leader.lease_until = from == MonoTime::max() ? from : from + options_.timing.lease();
  last_lease_until_ = leader.lease_until;
  leader.confirmed_at = std::max(leader.confirmed_at, std::min(from, now_));
  if (commit_ >= leader.no_op) freshness_.note(commit_, leader.confirmed_at);
}

bool Core::lease_holds(MonoTime fresh_now) const {
  const Leader* leader = leading();
  if (leader == nullptr || applied_ < leader->no_op || fresh_now < no_lease_until_) return false;
  if (leader->lease_given_up && !broken("lease-kept-in-transfer")) return false;
  return fresh_now < leader->lease_until || broken("read-after-lease");
}

bool Core::has_recent_quorum(const Membership& members, MonoTime as_of) const {
  const Leader& leader = *leading();
  const microseconds timeout = options_.timing.election_max + backoff_.extra();
  std::size_t heard = 0;
  for (const Member& member : members.members()) {
    if (member.role != MemberRole::kVoter) continue;
    const auto it = leader.peers.find(member.id);
    const bool of_late = it != leader.peers.end() && as_of - it->second.heard_at <= timeout;
    if (member.id == self() || of_late) ++heard;
  }
  return heard >= members.quorum();
}

void Core::handle(Read event) {
  Leader* leader = leading();
  const bool is_full =
      leader != nullptr && leader->reads.size() + leader->reads_before_no_op.size() >= options_.bounds.reads;
  if (leader == nullptr || is_full) {
    out_.reads_refused.push_back(event.id);
    return;
  }
  leader->reads_before_no_op.push_back(event.id);
  admit_reads();
}

// A leader knows what is committed only after an entry of its own term is (6.4).
void Core::admit_reads() {
  Leader& leader = *leading();
  if (leader.reads_before_no_op.empty() || commit_ < leader.no_op) return;
  // One round at a time for reads: those that come while it is on its way share the next.
  const bool is_round_on_its_way = !leader.reads.empty();
  for (const std::uint64_t id : std::exchange(leader.reads_before_no_op, {}))
    leader.reads.push_back({id, commit_, leader.round + 1});
  if (!is_round_on_its_way) send_round();
  answer_reads();
}

void Core::answer_reads() {
  Leader& leader = *leading();
  if (leader.reads.empty()) return;
  std::vector<std::uint64_t> rounds;
  for (const Member& member : membership().members()) {
    if (member.role != MemberRole::kVoter) continue;
    const auto it = leader.peers.find(member.id);
    rounds.push_back(member.id == self()        ? leader.round
                     : it == leader.peers.end() ? 0
                                                : it->second.acked_round);
  }
  if (rounds.empty()) return;
  std::sort(rounds.begin(), rounds.end(), std::greater<>());
  const std::uint64_t answered = rounds[membership().quorum() - 1];
  bool any = false;
  while (!leader.reads.empty() && leader.reads.front().round <= answered) {
    out_.reads.push_back({leader.reads.front().id, leader.reads.front().index});
    leader.reads.pop_front();
    any = true;
  }
  // Those that came meanwhile wait for a round that was not sent yet.
  if (any && !leader.reads.empty() && leader.reads.front().round > leader.round) send_round();
}

}  // namespace ringhold::raft
