// The requests ("steps") of a transaction across shards. On links and in logs, a step is the command
// `TRANSACT_STEP kind shard body`. The shard that coordinates a transaction is its "home", one try at the
// transaction is an "attempt", and the work for one shard is a "part". dataserver/transactions/README.md
// describes the protocol and the formats.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/ids.h"
#include "common/base/lock_name.h"
#include "common/base/release_level.h"
#include "common/base/stamp.h"
#include "common/resp/reply_writer.h"
#include "common/wire/codec.h"

namespace ringhold {

// These values are written to the log, so do not change them.
enum class StepKind : char {
  kLock = 'L',
  kCommit = 'C',
  kUnlock = 'U',
  kForget = 'F',
  kAsk = 'A',
  kReserve = 'R',
  kCopy = 'P'
};
// The positions of `kind` and `body` among the arguments of TRANSACT_STEP.
inline constexpr std::size_t kStepKindArgument = 1;
inline constexpr std::size_t kStepBodyArgument = 3;

// Identifies the transaction that holds a lock, the shard that coordinates it, and the slots that it has
// locked.
struct LockClaim {
  // Identifies this try at the transaction. A retry gets a new id.
  Id128 attempt;
  // The id of the shard that coordinates the transaction.
  Id128 home;
  // The slot of the coordinating shard under which the transaction's outcome is stored.
  Slot home_slot;
  TopologyVersion version;  // A topology version that contains the coordinating shard.
  // In ascending order. An unsharded database is listed as its first slot.
  std::vector<Slot> slots;
  // The keys that are locked within `slots`. If this is empty, all keys of the slots are locked.
  LockNames keys = {};
  // True if the transaction only reads, so that other clients may read the keys meanwhile.
  bool admits_reads = false;

  LockNames names() const { return keys.empty() ? whole_slots(slots) : keys; }
};

// Asks a shard to lock slots for a transaction.
struct LockStep {
  LockClaim claim;
  bool only_reads = false;
  std::vector<std::string> watched;  // Each watched key is followed by its state as of WATCH.
};

// A lock that a shard has granted to a transaction.
struct SlotLock {
  LockClaim claim;
  // Identifies the lock, and is never 0. A LOCK that is repeated after its UNLOCK gets a new token, so that
  // the transaction's commands are not executed twice.
  std::uint64_t token = 0;
  UnixMs time = 0;  // When the lock was taken.
  std::uint64_t value_bytes_max = 0;
};

// The work that remains to be done for one or more transactions that were committed together. Each
// transaction is a Member, and each shard's work is a Part.
struct TransactionOutcome {
  struct Part {
    Id128 shard;
    Slot slot;  // The first slot that is locked at this shard.
    std::uint64_t token = 0;
    // The encoded commands and writes for this shard (transaction_part.h, group_part.h). If it is empty, the
    // shard only unlocks.
    std::string work;
  };
  // Refers to a shard on which one of the transactions has keys.
  struct Share {
    std::size_t part = 0;  // The index of the shard in `parts`.
    // False if this transaction has nothing to execute at the shard.
    bool has_work = false;
    bool operator==(const Share&) const = default;
  };
  struct Member {
    Slot home_slot;
    Stamp stamp;  // The stamp of the client's command.
    // True if the client has chosen the stamp with CLIENT STAMP, and false if a proxy has chosen it.
    bool is_clients_stamp = false;
    // Describes how the replies of the shards are combined into the client's reply. If `shares` is empty,
    // this is the reply itself.
    std::string reply_shape;
    // The shards that the transaction uses. Empty if the COMMIT alone finishes the transaction.
    std::vector<Share> shares;
  };

  Id128 attempt;
  // The time of the COMMIT.
  UnixMs time = 0;
  // The transactions in their order of execution. There is at least one.
  std::vector<Member> members;
  std::vector<Part> parts;

  std::size_t bytes() const;
  // Returns the index in `members` of the transaction that has this stamp, or nullopt.
  std::optional<std::size_t> member_with(const Stamp& stamp) const;
};

// Asks the coordinating shard to commit a transaction. In CommitStep, UnlockStep and ForgetStep, `not_before`
// is a timestamp (ReplicatedStore::archive_time). The request takes effect only after the shard's log has
// reached that time, which keeps point-in-time restores consistent across shards.
struct CommitStep {
  UnixMs not_before = 0;
  // True if the transaction is refused. No shard then has work to do, and the stamp may be used again.
  bool is_refusal = false;
  TransactionOutcome outcome;
};

// Asks a shard to execute its work for a transaction, and to release the transaction's lock.
struct UnlockStep {
  UnixMs not_before = 0;
  Id128 attempt;
  std::uint64_t token = 0;  // The lock's token, or 0 if the transaction was abandoned.
  bool wants_reply = true;
  std::string_view work;
  // The tokens of earlier locks whose replies are no longer needed.
  std::vector<std::uint64_t> forgotten;
  // If `work` covers several transactions, the index of the first reply to return. The coordinating shard
  // already has the earlier replies.
  std::uint64_t first_reply = 0;
};

// Drops the stored outcome of a transaction once all shards have executed their work.
struct ForgetStep {
  UnixMs not_before = 0;
  Id128 attempt;
  // The reply to each transaction of the outcome. A reply that is too large to be kept is empty.
  std::vector<std::string_view> replies;
};

// Asks the coordinating shard whether a transaction is over, so that a lock that was left behind can be
// released.
struct AskStep {
  // The transaction to ask about. If the id is none, the request is a poll, which only asks whether the shard
  // is working.
  Id128 attempt;
};

// Asks a shard's leader to reserve memory for a transaction's writes. This request is not logged.
struct ReserveStep {
  Id128 attempt;
  std::uint64_t bytes = 0;
};

// Asks for one page of the keys that a transaction copies from a shard. This request is not logged.
struct CopyStep {
  Id128 attempt;
  std::uint64_t token = 0;
  // The index of the page to return.
  std::uint64_t page = 0;
  // The keys to copy. A request names keys only if all pages of the earlier keys have been sent.
  std::vector<std::string> keys;
  // Keys that will be overwritten without being read, so that a small placeholder is sent instead of the
  // value.
  std::vector<std::string> replaced;
  // A read of all keys, in the format of encode_arguments. If it is set, the request is answered with its reply
  // instead of a page.
  std::string read = {};
};

// How much free space on a shard's disk a transaction needs.
enum class DiskNeed : std::uint8_t { kNone, kReserve, kRoom };

// A LOCK as it is sent to a leader. The additional fields are not logged.
struct LockRequest {
  LockStep step;
  // How long the LOCK may wait for other locks. If this is 0, the LOCK is refused instead of waiting.
  std::uint64_t wait_ms = 0;
  RespVersion resp = RespVersion::k2;
  std::uint64_t copy_bytes_max = 0;
  std::vector<std::string> copied;  // The keys of which the coordinating shard wants copies.
  std::vector<std::string> probes;  // Reads to execute under the lock, in the format of encode_arguments.

  // If true, an unavailable slot or a changed key does not fail the LOCK. The answer lists them instead.
  bool is_for_group = false;
  // The keys whose sizes the coordinating shard wants to know.
  std::vector<std::string> measured;
  DiskNeed disk_need = DiskNeed::kRoom;
};

enum class StepVerdict : std::uint8_t {
  // The step may or may not have taken effect.
  kUnknown,
  // The request has succeeded. For ASK, the transaction is over.
  kDone,
  // The transaction is refused, and `text` is the error for the client.
  kRefused,
  // LOCK: a watched key has changed.
  kChanged,
  // LOCK: another transaction holds one of the slots. COMMIT: another try at the transaction has the same
  // stamp. ASK and COPY: the transaction is not over.
  kTaken,
  // A slot does not belong to this shard, or is being handed over.
  kNotServed,
  // The log's time has not reached `not_before`, or the transaction's own time (see is_part_early).
  kEarly,
  // LOCK: the slots are locked, but the keys are too large to copy, and `text` names the largest key.
  // RESERVE: there is not enough memory.
  kTooLarge,
  // COMMIT: the stamp already has a reply, which is in `text`.
  kRepeated,
  // COMMIT: the stamp's deadline has passed.
  kTooLate,
  // UNLOCK, RESERVE and COPY: the lock does not exist, and the shard has kept no reply for it.
  kLost,
};

// The reason why a step has the verdict kUnknown.
enum class StepFailure : std::uint8_t {
  // No leader has answered. The step may succeed if it is sent again.
  kTransient,
  // The shard temporarily had no memory for the request.
  kNoBuffer,
  // The step was executed, but some process had no memory for its answer.
  kAnswerTooLarge,
  // The shard has a leader of release 0.4.0, whose log is below kOldestPeerLevel. Only the home sets this.
  kOldLog,
  // Any other error.
  kPermanent,
};

// The size of a key that a LOCK request has asked about. See LockRequest::measured.
struct MeasuredKey {
  std::uint64_t bytes = 0;
  // The average size of an element. For a string or a packed collection, this is the whole size.
  std::uint64_t element_bytes = 0;
};

// The size of a key that a transaction wants to copy from another shard.
struct CopySize {
  std::uint64_t bytes = 0;  // The size is 0 if the key does not exist.
  // True if a small placeholder can replace the value, provided that the transaction overwrites the key
  // without reading it.
  bool has_stand_in = false;
};

// A shard's answer to any request of a transaction.
struct StepAnswer {
  StepVerdict verdict = StepVerdict::kUnknown;
  // The shard's timestamp for point-in-time restores (ReplicatedStore::archive_time) after the request.
  UnixMs archive_time = 0;
  // For UNLOCK, the replies of the shard's commands as an array, or a page of replies. StepVerdict lists the
  // other uses.
  std::string text;
  // Set by the receiver if the verdict is kUnknown.
  StepFailure failure = StepFailure::kTransient;

  // The remaining fields describe a LOCK that was granted.
  std::uint64_t token = 0;
  UnixMs lock_time = 0;
  std::uint64_t value_bytes_max = 0;
  // The shard's level, in the answers to LOCKs, polls and the COMMIT of a group.
  ReleaseLevel level = kFirstLevel;
  // True if the shard refuses commands that need memory.
  bool is_full = false;
  // The free memory up to the shard's ceiling.
  std::uint64_t room_bytes = 0;
  // The size of the largest request that the shard's links accept.
  std::uint64_t step_bytes_max = 0;
  // The copied keys as a KeyBundle. For COPY, the requested page of the bundle.
  std::string copies;
  // The replies to the reads in LockRequest::probes.
  std::vector<std::string> probe_replies;

  // The remaining fields are sent only if `level` is set, and is at least kOldestPeerLevel.
  //
  // The memory that the transaction may add at this shard without a RESERVE request.
  std::uint64_t reserved_bytes = UINT64_MAX;
  // The time from `lock_time` to this answer, by the shard's clock.
  std::uint64_t answered_after_ms = 0;
  // The time from the LOCK's arrival to this answer.
  std::uint64_t took_ms = 0;

  // The next six fields concern groups of transactions that share their locks.
  //
  // For LOCK, the indexes of the watched keys that have changed. For COMMIT, the indexes of the transactions
  // that have failed.
  std::vector<std::uint64_t> offenders;
  // The slots that could not be locked, in ascending order.
  std::vector<Slot> missing;
  // The slots that could not be locked, and whose current locks are older than --deadline.
  std::vector<Slot> stuck;
  // The size of each key in LockRequest::measured.
  std::vector<MeasuredKey> sizes;
  // The number of bytes that are available for the replies of all transactions of the group.
  std::uint64_t reply_room_bytes = 0;
  // The size of each key that is to be copied.
  std::vector<CopySize> copy_sizes;

  // For each watched key, the next time at which the key or one of its fields expires. Empty if no watched
  // key expires.
  std::vector<UnixMs> watched_expiries;
};

void write_step(WireWriter& out, const SlotLock& lock);
void write_step(WireWriter& out, const TransactionOutcome& outcome);
void write_step(WireWriter& out, const LockStep& step);
void write_step(WireWriter& out, const CommitStep& step);
void write_step(WireWriter& out, const UnlockStep& step);
void write_step(WireWriter& out, const ForgetStep& step);
void write_step(WireWriter& out, const AskStep& step);
void write_step(WireWriter& out, const ReserveStep& step);
void write_step(WireWriter& out, const CopyStep& step);
void write_step(WireWriter& out, const LockRequest& request);
void write_step(WireWriter& out, const StepAnswer& answer);

// Each function returns false if the bytes are malformed. Views in the result point into the bytes.
bool read_step(WireReader& in, SlotLock& lock);
bool read_step(WireReader& in, TransactionOutcome& outcome);
bool read_step(WireReader& in, LockStep& step);
bool read_step(WireReader& in, CommitStep& step);
bool read_step(WireReader& in, UnlockStep& step);
bool read_step(WireReader& in, ForgetStep& step);
bool read_step(WireReader& in, AskStep& step);
bool read_step(WireReader& in, ReserveStep& step);
bool read_step(WireReader& in, CopyStep& step);
bool read_step(WireReader& in, LockRequest& request);
bool read_step(WireReader& in, StepAnswer& answer);

template <typename Step>
std::string encode_step(const Step& step) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  write_step(out, step);
  return std::string(bytes.view());
}

template <typename Step>
std::optional<Step> decode_step(std::string_view body) {
  WireReader in(body);
  Step step;
  return read_step(in, step) && in.done() ? std::optional(std::move(step)) : std::nullopt;
}

// The reply to a step is a bulk string that contains the encoded answer. answer_in_reply() turns an error
// reply into StepFailure::kPermanent with the error's text.
void reply_with_answer(ReplyWriter& reply, const StepAnswer& answer);
StepAnswer answer_in_reply(std::string_view reply);

}  // namespace ringhold
