// CommandOutcomes tracks the commands that a leader has accepted until they end, and reports each outcome to
// the command's client in a later callback. The Replica owns the only instance.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/guard.h"
#include "common/reactor/world.h"
#include "dataserver/commands/memory_bound.h"
#include "dataserver/replica/entry_codec.h"
#include "dataserver/replica/slot_writes.h"
#include "dataserver/replica/touched_slots.h"

namespace ringhold {

// The outcome of a command.
enum class CommandEnd : std::uint8_t {
  // The command was executed, now or when it was first sent. `text` is the reply.
  kDone,
  // The command was not executed now, because its deadline had passed.
  kTooLate,
  // The command was not executed, because another replica is the leader. `text` is its encoded arguments.
  kMoved,
  // The command was not executed, and never will be. `text` is the reason.
  kGivenUp,
  // It is unknown whether the command was executed. `text` is the reason.
  kUnknown,
  // The command was never executed, because an earlier pipelined command on which it depends was not
  // executed. See ReplyStatus::kChainBroken.
  kChainBroken,
};

class ReplicaClient {
 public:
  virtual ~ReplicaClient() = default;
  // Called when a command has ended. `tag` is the number that the client passed when it submitted the
  // command. `text` is valid only during the call. For kMoved, `stamp` is the command's stamp.
  virtual void on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) = 0;
  // Asks the client whether to withdraw a command that has not entered the log yet. If any queued command has
  // missed its deadline, the replica asks about all queued commands in order. Returning true withdraws the
  // command, which then ends with kTooLate.
  virtual bool recall(std::uint64_t /*tag*/, bool /*is_late*/) { return false; }
  // Called when the leader has executed the command before its commit. The leader's keys then show the effect
  // before on_end() is called.
  virtual void on_ran_ahead(std::uint64_t /*tag*/, std::string_view /*reply*/) {}
};

struct ReplicaCommand {
  BatchCommand command;
  // Identifies the client. Its reads follow its writes: see Replica::reads_by_log.
  std::uint64_t sender = 0;
  // The slot of the command's keys. If it is nullopt, the slots are computed from the arguments.
  std::optional<Slot> slot;
  // True if the sender's later reads of these slots must see the effect of the command.
  bool is_followed = true;
  // True if the leader must execute the command before its commit to decide the outcome. This applies to
  // scripts, to pipelined commands that depend on each other, and to commands that may be refused.
  bool runs_ahead = false;
  // How the command may grow the store. It is needed only if memory is limited.
  Growth growth = {};
  // The client that must not get tracking invalidations for this write. See Call::noloop_client.
  std::uint64_t noloop_client = 0;
  // True if the command is a read, which is in the log only to have a place among the writes.
  bool is_read = false;
};

// A command that has been accepted, without its arguments.
struct PendingCommand {
  ReplicaClient* client = nullptr;  // Null if the client is gone or has been answered.
  // The number by which the client recognises the command in its callbacks.
  std::uint64_t tag = 0;
  // When the command began to wait for a majority.
  MonoTime since{};
  // Identifies the client that has sent the command. See ReplicaCommand::sender.
  std::uint64_t sender = 0;
  // The slots that the command writes, as they are counted in CommandOutcomes::writes(). Nullopt if later
  // reads need not wait for the command.
  std::optional<TouchedSlots> counted;
  // The client that must not get tracking invalidations for this write.
  std::uint64_t noloop_client = 0;
  bool is_read = false;
};

class CommandOutcomes {
 public:
  // These functions are called before and after each series of callbacks to clients.
  struct ReportHooks {
    std::function<void()> before;
    std::function<void()> after;
  };
  CommandOutcomes(const World& world, ReportHooks report_hooks)
      : world_(world), report_hooks_(std::move(report_hooks)) {}

  // Starts tracking a command. The caller keeps the result, and later passes it to end().
  PendingCommand begin(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag) {
    PendingCommand pending{
        &client, tag, world_.clock.turn_time(), command.sender, {}, command.noloop_client, command.is_read};
    if (command.is_followed) {
      pending.counted = command.slot ? TouchedSlots::one(*command.slot)
                                     : TouchedSlots::of(command.command.arguments, command.command.database);
      if (!command.is_read) {
        unfinished_writes_.begin(command.sender, *pending.counted);
      } else if (!unfinished_writes_.begin_read(command.sender, *pending.counted)) {
        pending.counted.reset();
      }
    }
    return pending;
  }
  // Ends a command, and copies `text`. If a command is ended twice, only the first outcome is reported.
  void end(PendingCommand& pending, CommandEnd end, std::string_view text, const Stamp& stamp = {});
  // Drops the client's outcomes that have not been reported yet.
  void forget(const ReplicaClient& client);

  // Returns the slots of the commands that have begun and not ended.
  const SlotWrites& writes() const { return unfinished_writes_; }
  // Returns the memory of the outcomes that have not been reported yet.
  std::size_t held_bytes() const { return texts_.size() + large_texts_bytes_; }

 private:
  struct Outcome {
    ReplicaClient* client = nullptr;
    // The number by which the client recognises the command.
    std::uint64_t tag = 0;
    CommandEnd end = CommandEnd::kDone;
    std::size_t text_at = 0;  // The offset of the outcome's text in `texts_`. Not used for a large text.
    std::size_t text_bytes = 0;
  };

  void report_pending_outcomes();

  World world_;
  ReportHooks report_hooks_;
  // The slots of the commands that have begun and not ended.
  SlotWrites unfinished_writes_;
  std::vector<Outcome> pending_outcomes_;  // The outcomes that have not been reported yet.
  std::vector<Outcome> outcomes_being_reported_;
  // The replies and error texts of `pending_outcomes_`, one after the other.
  ByteBuffer texts_;
  // Large texts have their own allocations. Each can then reuse the memory of the elements that its command
  // has removed, and is freed as soon as it has been reported.
  std::deque<std::string> large_texts_;
  std::size_t large_texts_bytes_ = 0;
  // The stamps of the kMoved outcomes in `outcomes_being_reported_` and `pending_outcomes_`, in the same
  // order.
  std::deque<Stamp> moved_stamps_;
  bool is_report_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
