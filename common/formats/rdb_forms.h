// The constants of RDB files and DUMP payloads: versions, the type bytes of values, and opcodes.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringhold::rdb {

// The version that Ringhold normally writes, which is that of Redis 7.0.
inline constexpr std::uint16_t kVersion = 10;
// The version of Redis 7.2. It is used for the payload of a stream whose consumers have active times.
inline constexpr std::uint16_t kVersionOfActiveTimes = 11;
// The version of Redis 7.4. It is used for the payload of a hash whose fields can expire.
inline constexpr std::uint16_t kVersionOfTimedHashes = 12;
// The version of Redis 8.8. It is used for the payload of a stream that has idempotent producers (XADD IDMP),
// or pending entries that XNACK has released.
inline constexpr std::uint16_t kVersionOfReleasedEntries = 14;
// A DUMP payload with this version or a higher one comes from Valkey.
inline constexpr std::uint16_t kFirstValkeyVersion = 80;

// The server that wrote the data. Redis and Valkey give different meanings to the type bytes from 22 on.
enum class Dialect : std::uint8_t { kRedis, kValkey };

// The type of a value, regardless of its encoding. Each number is the type byte with which Ringhold writes
// that type. kOther covers module types, including JSON documents, and types that Ringhold lacks.
enum class Type : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kHash = 4,
  kZset = 5,
  kOther = 7,
  kStream = 19
};

// The encoding of a value. The numbers are Redis's type bytes. In the compact forms, a whole collection is
// stored as one string.
enum class Form : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kZsetOfTexts = 3,
  kHash = 4,
  kZset = 5,
  kOldModule = 6,
  kModule = 7,
  kHashInZipmap = 9,
  kListInZiplist = 10,
  kIntset = 11,
  kZsetInZiplist = 12,
  kHashInZiplist = 13,
  kZiplists = 14,
  kStream1 = 15,
  kHashInListpack = 16,
  kZsetInListpack = 17,
  kListpacks = 18,
  kStream2 = 19,  // Adds entry counters.
  kSetInListpack = 20,
  kStream3 = 21,  // Adds the time at which each consumer was last active.
  kEarlyTimedHash = 22,
  kEarlyTimedHashInListpack = 23,
  kTimedHash = 24,  // A hash whose fields can expire.
  kTimedHashInListpack = 25,
  kStream4 = 26,  // Adds idempotent producers.
  kStream5 = 27,  // Adds pending entries that have no consumer.
  kArray = 28,
  kValkeyTimedHash = 128,  // Stored as type byte 22 in Valkey's dialect.
};

enum class Opcode : std::uint8_t {
  kEnterpriseIdle = 107,
  kKeyMetadata = 243,  // In Valkey's dialect, this opcode marks a slot import.
  kSlotInfo = 244,
  kLibrary = 245,
  kEarlyLibrary = 246,  // Written by the release candidates of Redis 7.0.
  kModuleData = 247,
  kIdle = 248,
  kFrequency = 249,
  kField = 250,
  kTableSizes = 251,
  kDeadlineMs = 252,
  kDeadlineSeconds = 253,
  kDatabase = 254,
  kEnd = 255,
};

// Returns nullopt if the type byte is unknown.
constexpr std::optional<Form> form_of(std::uint8_t byte, Dialect dialect) {
  constexpr std::uint8_t kUnused = 8;
  const auto form = static_cast<Form>(byte);
  if (dialect == Dialect::kValkey && form == Form::kEarlyTimedHash) return Form::kValkeyTimedHash;
  const Form last = dialect == Dialect::kValkey ? Form::kStream3 : Form::kArray;
  return byte == kUnused || form > last ? std::nullopt : std::optional(form);
}

// Redis 8.10 can store the names of a hash's fields once, in a template: types 29 to 32, and opcode 242.
constexpr bool is_hash_template(std::uint8_t byte, std::uint64_t version) {
  return version >= 15 && version < kFirstValkeyVersion && ((byte >= 29 && byte <= 32) || byte == 242);
}
inline constexpr std::string_view kHashTemplatesUnknown =
    "Ringhold cannot read the hash templates of Redis 8.10 (RDB version 15), which HIMPORT and the settings "
    "hash-*-template-entries make: turn these off, and create those hashes again with HSET";

constexpr Type type_of(Form form) {
  switch (form) {
    case Form::kString:
      return Type::kString;
    case Form::kList:
    case Form::kListInZiplist:
    case Form::kZiplists:
    case Form::kListpacks:
      return Type::kList;
    case Form::kSet:
    case Form::kIntset:
    case Form::kSetInListpack:
      return Type::kSet;
    case Form::kHash:
    case Form::kHashInZipmap:
    case Form::kHashInZiplist:
    case Form::kHashInListpack:
    case Form::kEarlyTimedHash:
    case Form::kEarlyTimedHashInListpack:
    case Form::kTimedHash:
    case Form::kTimedHashInListpack:
    case Form::kValkeyTimedHash:
      return Type::kHash;
    case Form::kZset:
    case Form::kZsetOfTexts:
    case Form::kZsetInZiplist:
    case Form::kZsetInListpack:
      return Type::kZset;
    case Form::kStream1:
    case Form::kStream2:
    case Form::kStream3:
    case Form::kStream4:
    case Form::kStream5:
      return Type::kStream;
    case Form::kOldModule:
    case Form::kModule:
    case Form::kArray:
      break;
  }
  return Type::kOther;
}

}  // namespace ringhold::rdb
