// Snapshots, for replicas that need what is in the log no more (dissertation, chapter 5).
//
// The leader asks its shell for a file, offers it, and sends a window of chunks; the follower says how much
// it has, so after a break they go on where they were. A chunk counts only from the leader of the present
// term. When all is there, the shell of the follower checks and loads it; meanwhile it takes no entries.
#include <algorithm>
#include <utility>

#include "cluster/raft/core.h"
#include "common/base/bug.h"
#include "common/base/check.h"

namespace ringhold::raft {

namespace {

// False if the reply neither acknowledges chunks nor answers an offer. Such a reply must change nothing: else
// one that came twice would be followed by two chunks, for ever.
bool record_stored(SnapshotTransfer& transfer, std::uint64_t offset, std::size_t chunk_bytes, MonoTime now) {
  const std::uint64_t more = offset - std::min(offset, transfer.next_offset);
  const bool ends_chunk =
      more == transfer.in_flight_bytes || (more < transfer.in_flight_bytes && more % chunk_bytes == 0);
  if (more > 0 && ends_chunk) {
    transfer.in_flight_bytes -= more;
  } else if (transfer.offered) {
    transfer.in_flight_bytes = 0;
    transfer.loaded = 0;
    transfer.stage_began = now;
    transfer.stage_from = offset;
  } else {
    return false;
  }
  if (more > 0) transfer.went_on_at = now;
  transfer.offered = false;
  transfer.sent_at = now;
  transfer.next_offset = offset;
  return true;
}

// The number falls once if the follower has to check the file before it loads it.
void record_loaded(SnapshotTransfer& transfer, std::uint64_t loaded, MonoTime now) {
  if (loaded == 0 || loaded == transfer.loaded) return;
  if (transfer.loaded == 0 || loaded < transfer.loaded) {
    transfer.stage_began = now;
    transfer.stage_from = loaded;
  }
  transfer.loaded = loaded;
  transfer.went_on_at = now;
}

}  // namespace

SnapshotMeta Core::describe_applied(Id128 id, std::uint64_t bytes) const {
  const auto term = log_.term_at(applied_);
  INVARIANT(term.has_value());
  const Membership& members =
      broken("snapshot-without-membership") ? log_.snapshot().members : log_.membership_at(applied_);
  return {id, {applied_, *term}, members, bytes};
}

// --- the leader ---

// Only for one that can be heard: the shell keeps a file, and the log behind it, for as long as this takes.
void Core::begin_snapshot(ReplicaId to, Progress& peer) {
  peer.to_probe();
  if (now_ - peer.heard_at > options_.timing.election_max) {
    peer.probing = true;
    peer.probed_at = now_;
    return;
  }
  peer.state = Progress::State::kSnapshot;
  peer.transfer = SnapshotTransfer{};
  peer.transfer->sent_at = now_;
  out_.want_snapshot.push_back({to});
}

void Core::handle(const SnapshotReady& event) {
  Progress* peer = peer_of(event.to);
  if (peer == nullptr || !peer->transfer || peer->transfer->snapshot) {
    out_.transfer_over.push_back(event.to);
    return;
  }
  peer->transfer->snapshot = event.snapshot;
  peer->transfer->went_on_at = peer->transfer->stage_began = now_;
  peer->transfer->window_bytes = options_.bounds.chunk_bytes * options_.bounds.window_chunks;
  offer(event.to, *peer->transfer);
}

void Core::offer(ReplicaId to, SnapshotTransfer& transfer) {
  transfer.offered = true;
  transfer.sent_at = now_;
  say(to, SnapshotChunk{*transfer.snapshot, 0, nullptr});
}

void Core::handle(const SnapshotFailed& event) {
  Progress* peer = peer_of(event.to);
  if (peer != nullptr && peer->transfer) give_up_snapshot(event.to, *peer);
}

// After a silence, the offer, a chunk or its answer was lost. A replica that answers but makes no progress
// for long (its disk is full) is given up, too, because the leader must keep the log after the snapshot
// during the transfer.
void Core::ask_chunk(ReplicaId to, Progress& peer) {
  SnapshotTransfer& transfer = *peer.transfer;
  // A replica that has received the whole snapshot may be silent while it frees its old keys.
  const bool has_all = transfer.snapshot && transfer.in_flight_bytes > 0 &&
                       transfer.next_offset + transfer.in_flight_bytes >= transfer.snapshot->bytes;
  const auto longest = options_.timing.election_max;
  if (now_ - peer.heard_at > (has_all ? 100 : 4) * longest) {
    // The follower may finish installing the snapshot, so the next probe starts behind the snapshot.
    const LogIndex expected = has_all ? transfer.snapshot->position.index : peer.match;
    give_up_snapshot(to, peer);
    peer.next = std::max(peer.next, expected.next());
    return;
  }
  if (transfer.snapshot && now_ - transfer.went_on_at > (has_all ? 1000 : 100) * longest)
    return give_up_snapshot(to, peer);
  if (!transfer.snapshot || transfer.reading || now_ - transfer.sent_at < options_.timing.election_max)
    return;
  offer(to, transfer);
}

void Core::handle(const ChunkRead& event) {
  Progress* peer = peer_of(event.to);
  if (peer == nullptr || !peer->transfer) return;
  SnapshotTransfer& transfer = *peer->transfer;
  if (!transfer.snapshot || transfer.snapshot->id != event.snapshot || !transfer.reading) return;
  transfer.reading = false;
  if (event.data == nullptr || event.data->empty()) return give_up_snapshot(event.to, *peer);
  if (event.offset != transfer.next_offset + transfer.in_flight_bytes) return;
  transfer.in_flight_bytes += event.data->size();
  transfer.sent_at = now_;
  say(event.to, SnapshotChunk{*transfer.snapshot, event.offset, event.data});
  fill_window(event.to, transfer);
}

void Core::fill_window(ReplicaId to, SnapshotTransfer& transfer) {
  const std::uint64_t offset = transfer.next_offset + transfer.in_flight_bytes;
  const bool has_room = transfer.in_flight_bytes + options_.bounds.chunk_bytes <= transfer.window_bytes;
  if (transfer.reading || !has_room || offset >= transfer.snapshot->bytes) return;
  transfer.reading = true;
  out_.read_chunk.push_back({to, *transfer.snapshot, offset, options_.bounds.chunk_bytes});
}

void Core::handle(const Message& message, const SnapshotReply& reply) {
  Progress* receiver = hear_peer(message);
  if (receiver == nullptr || !receiver->transfer || !receiver->transfer->snapshot) return;
  Progress& peer = *receiver;
  SnapshotTransfer& transfer = *peer.transfer;
  if (transfer.snapshot->id != reply.snapshot) return;
  switch (reply.status) {
    case SnapshotReply::Status::kInstalled:
      if (reply.match > log_.last_index()) return;
      end_snapshot(message.from, peer);
      return accepted(message.from, peer, reply.match);
    case SnapshotReply::Status::kUnusable:
      return give_up_snapshot(message.from, peer);
    case SnapshotReply::Status::kGoOn:
      break;
  }
  const std::uint64_t bytes = transfer.snapshot->bytes;
  if (reply.next_offset >= bytes) return record_loaded(transfer, reply.next_offset - bytes, now_);
  if (record_stored(transfer, reply.next_offset, options_.bounds.chunk_bytes, now_))
    fill_window(message.from, transfer);
}

void Core::end_snapshot(ReplicaId to, Progress& peer) {
  out_.transfer_over.push_back(to);
  peer.transfer.reset();
  peer.to_probe();
}

// Later heartbeats try again; a snapshot that could not be taken is not asked for all the time.
void Core::give_up_snapshot(ReplicaId to, Progress& peer) {
  end_snapshot(to, peer);
  peer.probing = true;
  peer.probed_at = now_ + options_.timing.election_max;
}

void Core::handle(const Compacted& event) {
  log_.compact(event.snapshot, event.keep_from);
}

// --- the follower ---

void Core::handle(const Message& message, const SnapshotChunk& chunk) {
  const bool is_leader = hear_leader(message);
  if (!is_leader && !(broken("chunk-of-old-leader") && leading() == nullptr)) {
    say_when(Until::kVoteIsDurable, message.from, SnapshotReply{.snapshot = chunk.snapshot.id});
    return;
  }
  if (stalled_) return;
  if (incoming_ && (incoming_->storing || incoming_->installing)) return handle_while_busy(chunk);
  if (log_.has(chunk.snapshot.position)) commit_to(chunk.snapshot.position.index);
  if (chunk.snapshot.position.index <= commit_) {
    incoming_.reset();
    say_when(Until::kLogIsDurable, message.from,
             SnapshotReply{chunk.snapshot.id, SnapshotReply::Status::kInstalled, 0, commit_});
    return;
  }
  if (!incoming_ || incoming_->snapshot.id != chunk.snapshot.id) incoming_ = Incoming{chunk.snapshot};
  // All of it was durable when this replica stopped.
  if (incoming_->next_offset > 0 && incoming_->next_offset == incoming_->snapshot.bytes)
    return install_incoming();
  if (chunk.data == nullptr || chunk.offset != incoming_->next_offset) {
    say_when(Until::kVoteIsDurable, message.from,
             SnapshotReply{chunk.snapshot.id, SnapshotReply::Status::kGoOn, incoming_->next_offset, {}});
    return;
  }
  incoming_->received = chunk.offset + chunk.data->size();
  store_next(chunk.data);
}

void Core::handle_while_busy(const SnapshotChunk& chunk) {
  Incoming& incoming = *incoming_;
  if (incoming.snapshot.id != chunk.snapshot.id) return;
  if (incoming.loaded > 0)
    return reply_snapshot(
        {chunk.snapshot.id, SnapshotReply::Status::kGoOn, incoming.snapshot.bytes + incoming.loaded, {}});
  const bool is_next = incoming.storing && chunk.data != nullptr && chunk.offset == incoming.received;
  if (!is_next || incoming.queued.size() + 1 >= options_.bounds.window_chunks) return;
  incoming.received += chunk.data->size();
  incoming.queued.push_back(chunk.data);
}

void Core::store_next(Payload data) {
  incoming_->storing = true;
  out_.store_chunk = StoreChunk{incoming_->snapshot, incoming_->next_offset, std::move(data)};
}

void Core::reply_snapshot(SnapshotReply reply) {
  if (const auto to = leader(); to && *to != self()) say_when(Until::kVoteIsDurable, *to, reply);
}

void Core::handle(const ChunkStored& event) {
  if (!incoming_ || incoming_->snapshot.id != event.snapshot || !incoming_->storing) return;
  incoming_->storing = false;
  incoming_->next_offset = event.next_offset;
  if (event.next_offset >= incoming_->snapshot.bytes) return install_incoming();
  reply_snapshot({event.snapshot, SnapshotReply::Status::kGoOn, event.next_offset, {}});
  if (incoming_->queued.empty()) return;
  store_next(incoming_->queued.front());
  incoming_->queued.erase(incoming_->queued.begin());
}

void Core::handle(InstallProgress event) {
  if (incoming_ && incoming_->installing) incoming_->loaded = event.offset;
}

void Core::install_incoming() {
  // The log may have got there meanwhile.
  const Id128 id = incoming_->snapshot.id;
  const Position position = incoming_->snapshot.position;
  if (leading() != nullptr || position.index <= commit_ || log_.has(position)) {
    incoming_.reset();
    const LogIndex match = std::min(commit_, durable_);
    if (match >= position.index) reply_snapshot({id, SnapshotReply::Status::kInstalled, 0, match});
    return;
  }
  incoming_->installing = true;
  if (!std::holds_alternative<Follower>(role_)) become_follower(vote_.term, std::nullopt);
  out_.install = incoming_->snapshot;
}

void Core::handle(const SnapshotInstalled& event) {
  INVARIANT(incoming_ && incoming_->installing && incoming_->snapshot.id == event.snapshot);
  const SnapshotMeta snapshot = incoming_->snapshot;
  // The snapshot may be older than its addition: then it was no member before either.
  removed_ = is_member_at(applied_) && snapshot.members.find(self()) == nullptr;
  incoming_.reset();
  log_ = Log(snapshot);
  commit_ = applied_ = durable_ = snapshot.position.index;
  unsynced_bytes_ = 0;
  // What is still on its way to the disk stands behind nothing any more.
  for (Outstanding& outstanding : outstanding_) outstanding = {outstanding.number, std::nullopt, 0};
  reply_snapshot({snapshot.id, SnapshotReply::Status::kInstalled, 0, snapshot.position.index});
}

void Core::handle(const SnapshotUnusable& event) {
  if (!incoming_ || incoming_->snapshot.id != event.snapshot) return;
  incoming_.reset();
  reply_snapshot({event.snapshot, SnapshotReply::Status::kUnusable, 0, {}});
  apply_committed();
}

}  // namespace ringhold::raft
