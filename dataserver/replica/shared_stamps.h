// Executes a write over several shards once for each slot: MSET, DEL, UNLINK, FLUSHALL and FLUSHDB.
//
// Such a command is cut into parts by the topology of the moment, so a repetition may be cut differently, and
// the records of one part travel with slots to the shard of another. One record per stamp cannot tell these
// apart. So each execution also records the slots that it has dealt with, and later parts leave those out.
//
// These records are kept in ReplyRecords, under a session that is derived from the command's. So they expire,
// move and stand in snapshots like replies, also at servers that do not know what they mean. A record's
// sequence number consists of the command's number and the record's first unit, which no other record has.
//
//   record   u8 1 | slots (write_slots)                     of a flush
//            u8 2 | (varint slot | varint keys counted)...  of a command on keys
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/database.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

// Whether a shared stamp makes a difference to this write.
bool is_recorded_by_slot(const CommandRow& row, Database database);

// The stamp of the command's record that begins with unit 0.
Stamp first_record_of(const Stamp& stamp);

// ReplyRecords::look_up for a shared stamp. It is new if run_part has to decide.
ReplyRecords::Answer look_up_part(ReplyRecords& records, const Stamp& stamp, UnixMs now);

// run_handler for a command with a shared stamp. `served`: the units of this shard.
void run_part(const CommandRow& row, CommandContext& context, const Stamp& stamp, const SlotSet& served,
              ReplyRecords& records);

}  // namespace ringhold
