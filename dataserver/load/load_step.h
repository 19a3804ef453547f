// The format of a step, which is one numbered batch of the operations of a restore or import. LOAD STEP and
// LOAD CLEAR carry a step in one argument, or split over several arguments.
//
//   step       u64 token | v number | bytes position | operation ... to the end
//   operation  u8 1 key      | key | items
//              u8 2 part     | key | bytes temporary name | v items before | u8 1 if it is the last | items
//              u8 3 command  | u8 database | items: its words
//              u8 4 clear    | u8 database | u8 1 and slots, as Redis Cluster has them; or u8 0 for all
//              u8 5 phase    | u8 LoadPhase
//              u8 6 complete
//              u8 7 answer   | v number of the request | bytes refusal
//              u8 8 fail     | bytes why                         only in a log
//              u8 9 users    | u8 LeftOutUsers
//              u8 10 mark    | u8 kind | u64 id | v entry | u32 number | v databases
//   key        u8 database | u8 type | v deadline + 1 | v idle, s | bytes name
//   items      v count | bytes ...                               as in backups (backup_records.h)
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/topology/slot_set.h"
#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/base/release_level.h"
#include "common/wire/codec.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/load/deletion_witness.h"
#include "dataserver/load/load_job.h"

namespace ringhold {

using Items = std::span<const std::string_view>;

// Returns the maximum size of a step (one batch of a restore or import) on a durable shard. A script can
// combine a key, a field and a value that are each of the largest size, and a backup of them must be
// restorable.
inline std::size_t durable_step_bytes_max(ReleaseLevel level) {
  const bool takes_large = level >= kLevelOfLargeCommands;
  return 4 * (takes_large ? limits::durable_value_bytes_max : limits::ordinary_command_bytes_max);
}

// The fields at the beginning of each batch of a restore or import.
struct StepHead {
  // Identifies the process that has sent the batch. See LoadJob::token.
  std::uint64_t token = 0;
  // The sequence number of the batch within its job.
  std::uint64_t number = 0;
  // The position in the backup or the Redis source that the job has reached after this batch.
  std::string_view position;
};

// Describes one part of a large value. The value is built under a temporary name in its slot, and is renamed
// after its last part.
struct ValuePart {
  std::string_view temporary_name;
  // The number of the value's items that earlier parts have carried.
  std::uint64_t items_before = 0;
  bool is_last = false;
};

// Collects and encodes the operations of one step, which is one batch of a restore or import.
class StepWriter {
 public:
  void add_key(const BackupKey& about, std::string_view name, Items items);
  // Adds one piece of a value that is too large for a single batch.
  void add_part(const BackupKey& about, std::string_view name, const ValuePart& part, Items items);
  void add_command(Database database, Items words);
  // Clears the given slots of the database, or the whole database if `slots` is null.
  void add_clear(Database database, const SlotSet* slots);
  void add_phase(LoadPhase phase);
  // Marks this step as the job's last step for the shard.
  void add_complete();
  // Answers the `ringhold import --finish` request with that number. `refusal` is empty if the import
  // finishes.
  void add_answer(std::uint64_t request, std::string_view refusal);
  void add_left_out_users(LeftOutUsers left_out);
  // Adds a change to the status of an earlier flush.
  void add_mark(const FlushMark& mark);

  std::size_t bytes() const { return operations_.size(); }
  // Returns true if the step has an operation that may add data to the store.
  bool needs_memory() const { return needs_memory_; }
  // Returns the encoded step, and starts a new, empty step.
  std::string take(const StepHead& head);

 private:
  void write_key(const BackupKey& about, std::string_view name);
  void write_items(Items items);

  ByteBuffer operations_;
  bool needs_memory_ = false;
};

// One decoded operation of a batch of a restore or import. `kind` decides which fields are set.
struct StepOperation {
  enum class Kind : std::uint8_t {
    kKey = 1,
    kPart,
    kCommand,
    kClear,
    kPhase,
    kComplete,
    kAnswer,
    kFail,
    kUsers,
    kMark
  };
  Kind kind = Kind::kKey;
  // The key's database, type and expiry. For kCommand and kClear, only the database is set.
  BackupKey about;
  // The key's name, the refusal of kAnswer, or the reason of kFail.
  std::string_view text;
  ValuePart part;
  std::vector<std::string_view> items;
  std::optional<SlotSet> slots;
  LoadPhase phase = LoadPhase::kBegun;
  // For kAnswer, the number of the FinishRequest that is answered.
  std::uint64_t request = 0;
  LeftOutUsers left_out_users = LeftOutUsers::kNone;
  FlushMark mark;
};

// Decodes the operations of one batch of a restore or import. The results are views into the encoded batch.
class StepReader {
 public:
  explicit StepReader(std::string_view step);
  const StepHead& head() const { return head_; }
  // Reads the next operation. Returns false at the end of the step, or if the bytes are malformed. In the
  // second case ok() returns false, too.
  bool next(StepOperation& operation);
  bool ok() const { return in_.ok() && is_valid_; }
  // Returns a copy of the step in which a kFail replaces the last operation read and all later operations.
  std::string failing_here(std::string_view why) const;

 private:
  void read_database(StepOperation& operation);
  void read_key(StepOperation& operation);
  void read_items(StepOperation& operation);

  std::string_view step_;
  std::size_t last_operation_offset_ = 0;  // The offset of the operation that was read last.
  WireReader in_;
  StepHead head_;
  bool is_valid_ = true;
};

}  // namespace ringhold
