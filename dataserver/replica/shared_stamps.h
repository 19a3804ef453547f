// Ensures that a write over several shards (MSET, DEL, UNLINK, FLUSHALL or FLUSHDB) is executed only once
// for each slot.
//
// Such a command is split into parts according to the current topology, and all parts share one stamp. A
// retry may be split differently, and the record of one part may migrate with its slots to the shard of
// another part. A single record for the stamp cannot distinguish these cases. So each execution also records
// the slots that it has handled, and later parts skip those slots.
//
// The records are kept in ReplyRecords, under a session that is derived from the command's session. So they
// expire, migrate and are saved in snapshots like replies, even at servers that do not understand them. A
// record's sequence number combines the command's number with the record's first unit, which makes it unique.
//
//   record   u8 1 | slots (write_slots)                     for a flush
//            u8 2 | (varint slot | varint keys counted)...  for a command on keys
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/database.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

// Returns true if this write must be recorded by slot when its stamp is shared.
bool is_recorded_by_slot(const CommandRow& row, Database database);

// Returns the lowest of the derived stamps under which the command's handled slots are recorded. It belongs
// to a record that begins with slot 0.
Stamp first_record_of(const Stamp& stamp);

// Like ReplyRecords::look_up, for the stamp of a command that was split over several shards. The verdict is
// kNew whenever run_part() has to decide which slots remain.
ReplyRecords::Answer look_up_part(ReplyRecords& records, const Stamp& stamp, UnixMs now);

// Executes FLUSHDB or FLUSHALL, except for the slots and unsharded databases in `spared`, and writes no reply.
// `id` names the flush at all shards.
void flush_all_but(const CommandRow& row, CommandContext& context, const SlotSet& spared, std::uint64_t id);

// Executes this shard's piece of a split command like run_handler(), but skips the slots that earlier pieces
// have handled. `served` holds this shard's slots and unsharded databases.
void run_part(const CommandRow& row, CommandContext& context, const Stamp& stamp, const SlotSet& served,
              ReplyRecords& records);

}  // namespace ringhold
