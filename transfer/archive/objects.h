// The frame of every object in an archive. It is checked before anything in it is read.
//
//   "RHARCHV1" | u8 1 if the body is a block of LZ4, else 0 | u32 length of the body as it was | body
//   | u64 XXH3-64 of all before it, seeded with that of the object's name
#pragma once

#include <string>
#include <string_view>

#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

struct PutOptions {
  bool compresses = false;
  bool reads_back = false;
};
// Returns the size of the object.
Result<std::size_t> put_object(ObjectStore& store, const std::string& name, std::string_view body,
                               const PutOptions& options);

// The body of an object. The error says where and why it is damaged.
Result<std::string> unframe_object(const std::string& name, std::string object);
// The body of one that an index names. Errors name it.
Result<std::string> get_object(ObjectStore& store, const std::string& name);

// "/backups/data/... is damaged: WHY"
Error damaged_object(const ObjectStore& store, const std::string& name, std::string_view why);

}  // namespace ringhold::transfer
