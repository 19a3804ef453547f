// The steps of a transaction across shards, as they travel and stand in logs: TRANSACT_STEP kind shard body.
// dataserver/transactions/README.md has the protocol and the layouts.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/ids.h"
#include "common/base/release_level.h"
#include "common/base/stamp.h"
#include "common/resp/reply_writer.h"
#include "common/wire/codec.h"

namespace ringhold {

// The values are part of the log's format.
enum class StepKind : char {
  kLock = 'L',
  kCommit = 'C',
  kUnlock = 'U',
  kForget = 'F',
  kAsk = 'A',
  kReserve = 'R',
  kCopy = 'P'
};
inline constexpr std::size_t kStepKindArgument = 1;
inline constexpr std::size_t kStepBodyArgument = 3;

// Names the attempt that holds a lock, and what it has locked.
struct LockClaim {
  Id128 attempt;
  Id128 home;
  Slot home_slot;
  TopologyVersion version;  // one that has the home
  std::vector<Slot> slots;
};

struct LockStep {
  LockClaim claim;
  bool only_reads = false;
  std::vector<std::string> watched;  // keys, each followed by its state
};

struct SlotLock {
  LockClaim claim;
  // A LOCK that comes again after its UNLOCK gets another token, so that no part is executed twice. Never 0.
  std::uint64_t token = 0;
  UnixMs time = 0;  // at which it was taken
  std::uint64_t value_bytes_max = 0;
};

// What a committed group of transactions has yet to do. A lone transaction is a group of one.
struct TransactionOutcome {
  struct Part {
    Id128 shard;
    Slot slot;  // the first of those that it has locked there
    std::uint64_t token = 0;
    std::string work;  // see transaction_part.h and group_part.h; empty: the shard only unlocks
  };
  // A shard that a member names.
  struct Share {
    std::size_t part = 0;  // its position in `parts`
    bool has_work = false;
    bool operator==(const Share&) const = default;
  };
  struct Member {
    Slot home_slot;
    Stamp stamp;  // of the client's command
    bool is_clients_stamp = false;
    // How the replies of its shares become the client's. Without shares, it is the client's reply.
    std::string reply_shape;
    std::vector<Share> shares;  // empty: it ends with the COMMIT
  };

  Id128 attempt;
  UnixMs time = 0;              // of its COMMIT
  std::vector<Member> members;  // in the order of execution; never empty
  std::vector<Part> parts;

  std::size_t bytes() const;
  // The position of the member that has this stamp.
  std::optional<std::size_t> member_with(const Stamp& stamp) const;
};

// In these three steps, `not_before` is an archive time that the shard's log must have reached.
struct CommitStep {
  UnixMs not_before = 0;
  bool is_refusal = false;  // it has no parts, and its stamp may be used again
  TransactionOutcome outcome;
};

struct UnlockStep {
  UnixMs not_before = 0;
  Id128 attempt;
  std::uint64_t token = 0;  // 0: the attempt was given up
  bool wants_reply = true;
  std::string_view work;
  std::vector<std::uint64_t> forgotten;  // the tokens of earlier locks whose replies are not needed any more
  std::uint64_t first_reply = 0;         // of a group part: the home has the earlier ones
};

struct ForgetStep {
  UnixMs not_before = 0;
  Id128 attempt;
  std::vector<std::string_view> replies;  // for each member; an empty one is too large to be kept
};

struct AskStep {
  Id128 attempt;  // none: a poll, which only asks whether the shard is working
};

// It concerns only the leader, and enters no log.
struct ReserveStep {
  Id128 attempt;
  std::uint64_t bytes = 0;
};

// Asks for a page of copies. It enters no log, and needs kLevelOfGroups.
struct CopyStep {
  Id128 attempt;
  std::uint64_t token = 0;
  std::uint64_t page = 0;
  // Only page 0 names keys.
  std::vector<std::string> keys;
  std::vector<std::string> replaced;  // stand-ins are wanted for these
};

// A LOCK, with what concerns only the leader that gets it.
struct LockRequest {
  LockStep step;
  std::uint64_t wait_ms = 0;  // for other locks; 0: it is refused instead
  RespVersion resp = RespVersion::k2;
  std::uint64_t copy_bytes_max = 0;
  std::vector<std::string> copied;  // keys
  std::vector<std::string> probes;  // reads, by encode_arguments

  // These are sent from kLevelOfGroups on.
  bool is_for_group = false;          // no single slot or watched key fails it: the answer names those
  std::vector<std::string> measured;  // keys whose sizes the home wants to know
};

enum class StepVerdict : std::uint8_t {
  kUnknown,    // it may or may not have taken effect
  kDone,       // locked, reserved, committed, unlocked or forgotten; for ASK, the attempt is over
  kRefused,    // `text` is the error for the client
  kChanged,    // LOCK: a watched key has changed
  kTaken,      // LOCK: another attempt has a slot. COMMIT: another has the stamp. ASK, COPY: not over
  kNotServed,  // a slot is not this shard's, or is being handed over
  kEarly,      // the log has not reached `not_before`, or the time of a part: see is_part_early
  kTooLarge,   // LOCK: locked, but the copies are too large; `text` is the largest key. RESERVE: no room
  kRepeated,   // COMMIT: the stamp has a reply already, which is `text`
  kTooLate,    // COMMIT: the stamp's deadline has passed
  kLost,       // UNLOCK, RESERVE, COPY: there is no such lock, and no reply of its part
};

// Why a step has no verdict.
enum class StepFailure : std::uint8_t {
  kPassing,         // no leader has answered; it may succeed if it is sent again
  kNoBuffer,        // the shard had no memory for the request just now
  kAnswerTooLarge,  // it was executed, but some process had no memory for its answer
  kLasting,         // any other error
};

struct MeasuredKey {
  std::uint64_t bytes = 0;
  std::uint64_t element_bytes = 0;  // on average; for a string or a packed collection, all of its bytes
};

struct CopySize {
  std::uint64_t bytes = 0;  // 0: there is no such key
  bool has_stand_in = false;
};

struct StepAnswer {
  StepVerdict verdict = StepVerdict::kUnknown;
  UnixMs archive_time = 0;  // of the shard, after the step
  std::string text;         // of UNLOCK: the replies of its part, as an array; or a page of replies
  StepFailure failure = StepFailure::kPassing;  // of kUnknown; the receiver sets it

  // The rest is of a LOCK that was granted.
  std::uint64_t token = 0;
  UnixMs lock_time = 0;
  std::uint64_t value_bytes_max = 0;
  ReleaseLevel level = kFirstLevel;  // from kLevelOfGroups on also of other LOCKs, and of polls
  bool is_full = false;              // commands that need room are refused
  std::uint64_t room_bytes = 0;      // up to the ceiling of its memory
  std::uint64_t step_bytes_max = 0;  // that its links take
  std::string copies;                // a KeyBundle; of COPY, some of its pieces
  std::vector<std::string> probe_replies;

  // These are sent from kLevelOfExactCopies on.
  std::uint64_t reserved_bytes = UINT64_MAX;  // what its part may add without a RESERVE
  std::uint64_t answered_after_ms = 0;        // from `lock_time` to this answer, by the shard's time
  std::uint64_t took_ms = 0;                  // from the LOCK's arrival to this answer

  // These concern groups, and are sent with the three above.
  std::vector<std::uint64_t> offenders;  // by position. LOCK: watched keys that have changed. COMMIT: members
  std::vector<Slot> missing;             // the slots that were not locked, in ascending order
  std::vector<Slot> stuck;               // those of them whose locks have outlasted a deadline
  std::vector<MeasuredKey> sizes;
  std::uint64_t reply_room_bytes = 0;  // for the replies of all members
  std::vector<CopySize> copy_sizes;    // for each key to be copied

  // From kLevelOfCommonTime on: next_expiry() of each watched key. Empty if none of them expires.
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

// False if the bytes are malformed. Views point into them.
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

// The reply to a step is a bulk string with its answer. An error is read as a lasting failure, with its text.
void reply_with_answer(ReplyWriter& reply, const StepAnswer& answer);
StepAnswer answer_in_reply(std::string_view reply);

}  // namespace ringhold
