// The numbers in RDB files and DUMP payloads: the forms of values, and the opcodes between them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringhold::rdb {

// The version that Ringhold writes: that of Redis 7.0.
inline constexpr std::uint16_t kVersion = 10;
// That of Redis 7.4, for the payload of a hash whose fields have deadlines.
inline constexpr std::uint16_t kVersionOfTimedHashes = 12;
// That of Redis 8.8, for the payload of a stream with producers or released entries.
inline constexpr std::uint16_t kVersionOfReleasedEntries = 14;
// From this version on, a DUMP payload is Valkey's.
inline constexpr std::uint16_t kFirstValkeyVersion = 80;

// Redis and Valkey have given different meanings to the same numbers, from type 22 on.
enum class Dialect : std::uint8_t { kRedis, kValkey };

// The numbers are those of the forms in which these types are written. kOther is a module's, as
// a JSON document is, or none of Ringhold's.
enum class Type : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kHash = 4,
  kZset = 5,
  kOther = 7,
  kStream = 19
};

// The numbers are Redis's type bytes. In the compact forms, a whole collection is one string.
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
  kStream2 = 19,  // adds counts of entries
  kSetInListpack = 20,
  kStream3 = 21,  // adds when a consumer was active
  kEarlyTimedHash = 22,
  kEarlyTimedHashInListpack = 23,
  kTimedHash = 24,  // its fields may have deadlines
  kTimedHashInListpack = 25,
  kStream4 = 26,  // adds idempotent producers
  kStream5 = 27,  // adds pending entries without a consumer
  kArray = 28,
  kValkeyTimedHash = 128,  // Valkey's 22
};

enum class Opcode : std::uint8_t {
  kEnterpriseIdle = 107,
  kKeyMetadata = 243,  // in Valkey's dialect: a slot import
  kSlotInfo = 244,
  kLibrary = 245,
  kEarlyLibrary = 246,  // of the release candidates of Redis 7.0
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

// Nullopt if the type byte is unknown.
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
