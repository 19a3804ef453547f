// A hash of what a store holds, as a client could see it at a log time: keys, values in an order that does
// not depend on their layout, and deadlines; what is due by then is not there.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "common/base/ids.h"
#include "dataserver/store/store.h"

namespace ringhold::sim {

// Returns an item of a stream without the time of its consumer or pending entry.
std::string without_times(std::string_view item);

std::uint64_t hash_of_entry(const Entry& entry, UnixMs now);
std::uint64_t hash_of_state(const Store& store, UnixMs log_time);

// Visits each key that is not due.
void visit_keys(const Store& store, UnixMs now, const std::function<void(Database, const Entry&)>& visit);

// Of each such key, to say where two states differ.
using KeyHashes = std::map<NamedKey, std::uint64_t>;
KeyHashes hashes_of_keys(const Store& store, UnixMs log_time);
// "keys", with the name of one that differs, if there is one.
std::string name_differing_key(const KeyHashes& a, const KeyHashes& b);

}  // namespace ringhold::sim
