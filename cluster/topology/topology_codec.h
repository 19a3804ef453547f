// The binary format of a topology.
//
//   magic "RHTP" | format u32 | checksum u64 | payload
//
// Integers of the header are little-endian. The checksum is XXH3-64 of the payload and is verified before
// cereal sees a byte of it. The payload is a cereal portable binary archive of plain numbers and byte runs;
// lengths and counts stand in it as numbers of their own and are checked against limits, so that no container
// is ever sized by what a peer claims:
//
//   topology: byte order 1 (little-endian) | cluster 16 bytes | generation u64 | epoch u64 |
//             authority text | shards u32 | each shard | the owners of 16384 slots, u16 each
//             | from format 3 on: version of the last edit, u64 u64 (zeros: this one)
//             | u8 flags: 1, slots have to move; 2, no slot begins to move
//             | with flag 1: the shards that 16384 slots move to, u16 each
//             | from format 6 on: the number of databases for tenants, u8
//             | from format 4 on: the owners of the databases 1 to 16 and of those, u16 each
//             | with flag 1: the shards that they move to, u16 each
//             | from format 5 on: revision u64
//             | from format 6 on: the users, length u32 | bytes (common/acl/README.md)
//             | from format 7 on: the settings, length u32 | bytes (cluster/users/README.md)
//
//   shard: name text | id 16 bytes | weight u32 | replicas u32 | for each: host text, port u16
//          | from format 2 on: founder 16 bytes (zeros: a cache)
//          | from format 3 on: version of the last hand-over, u64 u64 (zeros: none) | u8 1: it leaves
//          | from format 4 on: the databases that servers.json wants there: count u8 | u8 each
//          | from format 6 on: the tenants that it wants there: count u8 | text each
//
//   text: length u16 | bytes
//
// A topology is written in the oldest format that can express it: format 3 only once slots have moved with
// their keys, format 4 once databases have owners, format 5 once it has a revision, format 6 once it has
// users, format 7 once it has settings or places database 0. A format newer than kTopologyFormat is refused with advice to update.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace ringhold {

inline constexpr std::uint32_t kTopologyFormat = 7;             // and those before it, which are read
inline constexpr std::uint32_t kTopologyFormatNoSettings = 6;   // of one without settings
inline constexpr std::uint32_t kTopologyFormatNoUsers = 5;      // ... and without users
inline constexpr std::uint32_t kTopologyFormatNoRevision = 4;   // ... and without a revision
inline constexpr std::uint32_t kTopologyFormatOneDatabase = 3;  // ... whose databases have no owners
inline constexpr std::uint32_t kTopologyFormatAtRest = 2;       // ... and whose slots never moved

// Puts the header before a payload. For encode_topology, and for tests of hostile payloads.
std::string seal_topology_payload(std::string_view payload, std::uint32_t format = kTopologyFormatAtRest);

}  // namespace ringhold
