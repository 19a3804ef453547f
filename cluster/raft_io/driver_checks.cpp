// The part of the Driver that compares replicas, and replaces the state of a replica that differs from the
// majority.
#include <utility>

#include "cluster/raft_io/driver.h"
#include "common/base/log.h"

namespace ringhold::raft_io {

Consistency Driver::consistency() const {
  if (check_ == nullptr) return {};
  return {check_->differs(), check_->differences(), refills_};
}

void Driver::begin_checks() {
  check_ = std::make_unique<ConsistencyCheck>(
      world_, *core_, digests_, [this](raft::ReplicaId to, const CheckBody& body) { send_check(to, body); },
      [this](std::vector<raft::ReplicaId> majority, raft::LogIndex last) {
        begin_refill(std::move(majority), last);
      });
  check_->on_applied();
}

void Driver::apply_to_machine(const raft::Entry& entry) {
  // This clock is coarse, but cheap, and its errors cancel out over many entries.
  const MonoTime began = world_.clock.tick();
  machine_.apply(entry);
  replay_.spend(world_.clock.tick() - began);
  digests_.add(entry.position.index, machine_.digest());
  if (check_ != nullptr) check_->on_applied();
}

void Driver::send_check(raft::ReplicaId to, const CheckBody& body) {
  if (!faulty_) transport_->send({core_->self(), to, core_->term(), raft::CheckMessage{encode_check(body)}});
}

void Driver::on_message(raft::Message message) {
  const auto* check = std::get_if<raft::CheckMessage>(&message.body);
  if (check == nullptr) return feed(std::move(message));
  const std::optional<CheckBody> body = check->data ? decode_check(*check->data) : std::nullopt;
  if (!body || faulty_) return;
  if (const auto* question = std::get_if<DigestQuestion>(&*body)) check_->on_message(message.from, *question);
  if (const auto* answer = std::get_if<DigestAnswer>(&*body)) check_->on_message(message.from, *answer);
  if (const auto* request = std::get_if<RefillRequest>(&*body)) serve_refill(message.from, *request);
  const auto* chunk = std::get_if<RefillChunk>(&*body);
  if (chunk != nullptr && refill_ != nullptr) refill_->on_chunk(message.from, *chunk);
}

// No state is kept for the requesting replica. It asks for each chunk, and starts over if there is a newer
// snapshot.
void Driver::serve_refill(raft::ReplicaId to, const RefillRequest& request) {
  if (is_outvoted() || core_->applied() < request.least) return;
  const raft::SnapshotMeta* newest = snapshots_.newest();
  if (newest == nullptr || newest->position.index < request.least) return take_snapshot();
  const std::uint64_t offset = newest->id == request.snapshot ? request.offset : 0;
  if (offset >= newest->bytes) return;
  snapshots_.read_chunk(*newest, offset, options_.bounds.chunk_bytes,
                        [this, to, snapshot = *newest, offset](const raft::Payload& data) {
                          if (data != nullptr) send_check(to, RefillChunk{snapshot, offset, *data});
                        });
}

void Driver::begin_refill(std::vector<raft::ReplicaId> majority, raft::LogIndex last) {
  Refill::Options options{.sources = std::move(majority), .least = last};
  options.send = [this](raft::ReplicaId to, const CheckBody& body) { send_check(to, body); };
  options.may_save = [this] { return may_take_snapshot(); };
  options.on_saved = [this] {
    if (!want_snapshot_.empty()) take_snapshot();
  };
  // A leader's state cannot be replaced, because it has to answer clients.
  options.may_load = [this] {
    return may_take_snapshot() && !snapshots_.saving() && !core_->is_leader() && proposals_.empty() &&
           held_.empty() && machine_.may_change(core_->term(), /*is_urgent=*/false);
  };
  options.on_end = [this](bool load) {
    if (load) digests_.restart(snapshots_.newest()->position.index);
    end_refill(/*is_refilled=*/load);
    load ? rebuild_state() : say_whether_it_may_lead();
  };
  refill_ = std::make_unique<Refill>(world_, *core_, snapshots_, std::move(options));
  say_whether_it_may_lead();
}

void Driver::end_refill(bool is_refilled) {
  check_->start_over();
  if (refill_ == nullptr) return;
  // The Refill may be on the call stack, so it is destroyed later.
  refill_->stop();
  world_.scheduler.destroy_later(std::move(refill_));
  if (!is_refilled)
    return log::error("this replica cannot be refilled: those that outvoted it are no members any more");
  ++refills_;
  log::warn("this replica is refilled: its keys are those of a snapshot from another one");
}

}  // namespace ringhold::raft_io
