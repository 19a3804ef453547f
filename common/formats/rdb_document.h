// JSON documents as the modules of Redis and Valkey save them: the module type ReJSON-RL.
//
//   encoding 2   the text, and what an early release knew of a search index
//   encoding 3   the text. Valkey writes it, and Ringhold
//   encoding 4   CBOR (common/json/cbor.h), from Redis 8.8 on
#pragma once

#include <string_view>

#include "common/base/value_type.h"
#include "common/formats/rdb_extensions.h"
#include "common/formats/rdb_value.h"
#include "common/formats/rdb_writer.h"

namespace ringhold::rdb {

inline constexpr std::string_view kDocumentModuleType = type_row(ValueType::kJson).name;

// Reads what follows the module type. The visitor gets canonical text, or learns why the value does not fit.
void read_document(Input& in, std::uint64_t encoding, ValueVisitor& visitor);
// Writes what follows the type byte Form::kModule, and in a file the key.
void write_document(Writer& out, std::string_view text);

}  // namespace ringhold::rdb
