// Encodes and decodes the fields that several steps of a transaction share: times, slots, lists of texts, and
// the claim of a lock. A function that reads returns false if the field is malformed.
#pragma once

#include <string>
#include <vector>

#include "dataserver/replica/transaction_steps.h"

namespace ringhold::step_fields {

void write_time(WireWriter& out, UnixMs time);
bool read_time(WireReader& in, UnixMs& time);
bool read_slot(WireReader& in, Slot& slot);
bool read_home_slot(WireReader& in, Slot& slot);
void write_slot_list(WireWriter& out, const std::vector<Slot>& slots);
bool read_slot_list(WireReader& in, std::vector<Slot>& slots);
void write_texts(WireWriter& out, const std::vector<std::string>& texts);
bool read_texts(WireReader& in, std::vector<std::string>& texts);
void write_claimed_keys(WireWriter& out, const LockClaim& claim);
bool read_claimed_keys(WireReader& in, LockClaim& claim);
void write_claim(WireWriter& out, const LockClaim& claim, bool with_keys);
bool read_claim(WireReader& in, LockClaim& claim);

}  // namespace ringhold::step_fields
