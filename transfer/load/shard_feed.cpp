#include "transfer/load/shard_feed.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace ringhold::transfer {

ShardFeed::ShardFeed(Cluster& cluster, ShardName shard, Options options)
    : cluster_(cluster),
      shard_(std::move(shard)),
      options_(std::move(options)),
      task_(cluster.tasks().spawn([this] { run(); })),
      heartbeat_task_(cluster.tasks().spawn([this] { keep_alive(); })) {}

void ShardFeed::seal(std::string position) {
  add_step(writer_, std::move(position));
}

// Sends empty batches as a heartbeat. They are needed because a source may take minutes to produce its next
// key, for example while it replays a log.
void ShardFeed::keep_alive() {
  while (!options_.has_ended && !error_ && !has_shard_left_) {
    const std::uint64_t step = options_.next_step;
    cluster_.tasks().sleep(limits::kLoadHeartbeat);
    StepWriter nothing;
    if (step == options_.next_step && unacknowledged_steps_.empty()) add_step(nothing, options_.position);
  }
}

void ShardFeed::add_step(StepWriter& writer, std::string position) {
  const bool needs_memory = writer.needs_memory();
  std::string bytes = writer.take({options_.token, options_.next_step++, position});
  if (has_shard_left_) return;
  unacknowledged_bytes_ += bytes.size();
  unacknowledged_steps_.push_back({std::move(bytes), needs_memory, std::move(position)});
  cluster_.tasks().wake();
}

void ShardFeed::run() {
  Tasks& tasks = cluster_.tasks();
  while (!error_ && !has_shard_left_) {
    tasks.wait([this] { return !unacknowledged_steps_.empty(); });
    const Result<std::unique_ptr<RespConnection>> connection = cluster_.connect();
    const Error why = connection ? send_on(**connection) : connection.error();
    if (unacknowledged_steps_.empty() || error_) continue;
    failing_since_ = failing_since_.value_or(tasks.now());
    if (tasks.now() - *failing_since_ >= options_.timeout) error_ = why;
    tasks.sleep(limits::kTransferRetryPause);
  }
}

Error ShardFeed::send_on(RespConnection& connection) {
  Tasks& tasks = cluster_.tasks();
  std::size_t sent = 0;
  acknowledged_at_ = tasks.now();
  for (bool is_first = true;;) {
    for (; sent < unacknowledged_steps_.size(); ++sent) {
      std::vector<std::string_view> words = {
          "LOAD", unacknowledged_steps_[sent].needs_memory ? "STEP" : "CLEAR", shard_.id};
      const std::string_view bytes = unacknowledged_steps_[sent].bytes;
      for (std::size_t at = 0; at < bytes.size(); at += options_.piece_bytes_max)
        words.push_back(bytes.substr(at, options_.piece_bytes_max));
      connection.send(words);
    }
    const auto has_work = [&] { return sent < unacknowledged_steps_.size() || connection.can_receive(); };
    // Send new batches without waiting for earlier replies. But if no reply has come for a while, stop
    // sending and wait for the reply.
    sent == 0 ? tasks.wait(has_work) : void(tasks.wait_for(has_work, limits::kReplySilenceMax / 2));
    if (sent < unacknowledged_steps_.size() && !connection.can_receive() &&
        (sent == 0 || tasks.now() - acknowledged_at_ < limits::kReplySilenceMax)) {
      if (sent == 0) acknowledged_at_ = tasks.now();
      continue;
    }
    const Result<ReplyValue> reply = connection.receive(limits::kReplySilenceMax);
    if (!reply) return reply.error();
    if (reply->is_error() || sent == 0) return on_error(*reply, is_first);
    is_first = false;
    failing_since_.reset();
    acknowledged_at_ = tasks.now();
    unacknowledged_bytes_ -= unacknowledged_steps_.front().bytes.size();
    options_.position = std::move(unacknowledged_steps_.front().position);
    unacknowledged_steps_.pop_front();
    --sent;
  }
}

// Handles the shard's error reply to a batch. `is_first` is true if the reply is for the first batch on this
// connection, which cannot have overtaken an earlier batch.
Error ShardFeed::on_error(const ReplyValue& reply, bool is_first) {
  Error why = explain(reply, shard_);
  if (is_temporary(reply) || (has_code(reply, kLoadOutOfOrder) && !is_first)) return why;
  if (has_code(reply, "NOSHARD") && options_.may_leave) {
    has_shard_left_ = true;
    unacknowledged_steps_.clear();
    unacknowledged_bytes_ = 0;
    return why;
  }
  if (has_code(reply, "OOM")) {
    if (!failing_since_ || cluster_.tasks().now() - *failing_since_ < limits::kLoadMemoryTimeout) return why;
    why = Error{fmt::format(
        "the memory of shard '{}' is full: raise it (CONFIG SET maxmemory) and repeat the command, "
        "or give up with --abort",
        shard_.name)};
  }
  has_lost_steps_ = has_code(reply, kLoadOutOfOrder) || has_kind(reply, ErrorKind::kValueLost);
  if (has_code(reply, kLoadDisplaced)) {
    ShardLink link(cluster_, shard_);
    const Result<ShardInfo> info = link.info();
    has_lost_steps_ = info && info->life != options_.life;
  }
  error_ = why;
  return why;
}

}  // namespace ringhold::transfer
