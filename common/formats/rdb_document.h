// JSON documents as the modules of Redis and Valkey save them: the module type ReJSON-RL.
//
//   encoding 2   The text, followed by search index data that early releases of the module saved.
//   encoding 3   Only the text. Valkey and Ringhold write this encoding.
//   encoding 4   CBOR (common/json/cbor.h). Redis writes this encoding from 8.8 on.
#pragma once

#include <string_view>

#include "common/formats/rdb_extensions.h"
#include "common/formats/rdb_value.h"
#include "common/formats/rdb_writer.h"
#include "common/types/value_type.h"

namespace ringhold::rdb {

inline constexpr std::string_view kDocumentModuleType = type_row(ValueType::kJson).name;

// Reads the data after the module type. The visitor receives the canonical text, or the reason why Ringhold
// cannot store the value.
void read_document(Input& in, std::uint64_t encoding, ValueVisitor& visitor);
// Writes the data that follows the type byte Form::kModule. In an RDB file, the key comes between the two.
void write_document(Writer& out, std::string_view text);

}  // namespace ringhold::rdb
