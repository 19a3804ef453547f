// BatchAhead: a batch that the leader has executed before it is in the log, with its replies and the slots
// that it has written to.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/types.h"
#include "common/base/slot.h"
#include "common/command/command_table.h"
#include "dataserver/replica/replicated_store.h"

namespace ringhold {

class BatchAhead final : public OutcomeTaker {
 public:
  // `reply_changes` is ReplyRecords::changes() before the batch.
  BatchAhead(std::uint64_t origin, raft::Term term, std::uint64_t reply_changes)
      : origin_(origin), term_(term), reply_changes_(reply_changes) {}

  std::uint64_t origin() const { return origin_; }
  raft::Term term() const { return term_; }
  std::uint64_t reply_changes_before() const { return reply_changes_; }
  // Records the size and the digest of the batch's entry. The digest must be computed before the next batch
  // changes the store.
  void set_entry(std::size_t bytes, std::uint64_t digest) {
    entry_bytes_ = bytes;
    digest_ = digest;
  }
  std::size_t entry_bytes() const { return entry_bytes_; }
  std::uint64_t digest() const { return digest_; }
  void take(ReplyStatus status, std::string_view reply) override {
    held_bytes_ += reply.size();
    outcomes_.push_back({status, /*is_back=*/false, std::string(reply), {}, {}});
  }
  void take_back(const BatchCommand& command) override {
    outcomes_.push_back(
        {{}, /*is_back=*/true, std::string(command.arguments), command.stamp_as_sent(), command.database});
  }
  void take_messages(const std::vector<SentMessage>& messages) override {
    held_bytes_ += messages.back().bytes_so_far;
    messages_.insert(messages_.end(), messages.begin(), messages.end());
  }
  std::size_t held_bytes() const override { return held_bytes_; }
  // The commands of clients that it consists of.
  void count_command() { ++commands_; }
  std::size_t commands() const { return commands_; }
  // The time that a replay of the batch will not need: its scripts enter the log as their writes.
  void add_unlogged_time(MonoTime::duration time) { unlogged_time_ += time; }
  MonoTime::duration unlogged_time() const { return unlogged_time_; }
  // The last command's reply.
  std::string_view reply() const { return outcomes_.back().text; }
  // The last command's script was ended, and is to have no effect. That ends the batch. The state is spoiled
  // from the command's first write until the writes are taken back.
  void cancel_last() { is_last_cancelled_ = true; }
  bool is_last_cancelled() const { return is_last_cancelled_; }
  void set_spoiled(bool is_spoiled) { is_spoiled_ = is_spoiled; }
  bool is_spoiled() const { return is_spoiled_; }
  // Records the slots that the command writes to.
  void touch(const CommandRow& row, std::span<const std::string_view> args, Database database) {
    if (row.is_read_only()) return;
    const bool has_keys = row.routing == Routing::kKeys || row.routing == Routing::kSplit;
    std::vector<std::uint32_t> keys;
    if (!has_keys || row.keys.patterns || !key_positions(row, args, keys)) {
      touched_.set();
      return;
    }
    for (const std::uint32_t at : keys) touched_.set(slot_of(args[at], database).value);
  }
  bool has_touched(std::optional<Slot> slot) const { return slot ? touched_[slot->value] : touched_.any(); }
  void tell(OutcomeTaker& taker) const {
    if (!messages_.empty()) taker.take_messages(messages_);
    for (const Outcome& outcome : outcomes_) {
      if (outcome.is_back) {
        taker.take_back({RespVersion::k2, outcome.stamp, outcome.text, outcome.database});
      } else {
        taker.take(outcome.status, outcome.text);
      }
    }
  }

 private:
  struct Outcome {
    ReplyStatus status;
    bool is_back;
    std::string text;  // the reply, or the arguments
    Stamp stamp;
    Database database;
  };
  std::uint64_t origin_;
  raft::Term term_;
  std::uint64_t reply_changes_;
  std::size_t entry_bytes_ = 0;
  std::uint64_t digest_ = 0;
  std::vector<Outcome> outcomes_;
  std::vector<SentMessage> messages_;
  std::bitset<kAllSlots> touched_;
  std::size_t held_bytes_ = 0;
  std::size_t commands_ = 0;
  MonoTime::duration unlogged_time_{};
  bool is_last_cancelled_ = false;
  bool is_spoiled_ = false;
};

}  // namespace ringhold
