// The frame that wraps every object in an archive. The frame is verified before the body is used. Its fields
// are:
//
// - the text "RHARCHV1"
// - u8: 1 if the body is an LZ4 block, otherwise 0
// - u32: the length of the body before compression
// - the body
// - u64: the XXH3-64 of all preceding bytes, seeded with the hash of the object's name
#pragma once

#include <string>
#include <string_view>

#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

struct PutOptions {
  bool compresses = false;
  bool reads_back = false;
};
// Frames and stores `body`, and returns the size of the stored object.
Result<std::size_t> put_object(ObjectStore& store, const std::string& name, std::string_view body,
                               const PutOptions& options);

// Verifies the frame and returns the body. An error says where and how the object is damaged.
Result<std::string> unframe_object(const std::string& name, std::string object);
// Fetches an object that must exist, and returns its body. An error includes the object's name.
Result<std::string> get_object(ObjectStore& store, const std::string& name);

// Returns an error of the form "/backups/data/... is damaged: WHY".
Error damaged_object(const ObjectStore& store, const std::string& name, std::string_view why);

}  // namespace ringhold::transfer
