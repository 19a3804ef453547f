// ObjectStore: the storage of an archive, which is a directory or a prefix in an S3 bucket.
//
// An object's name is a path of letters, digits, '-', '.' and '/'. An object appears atomically, and is
// durable once put() has returned. The methods must be called from a task, and suspend that task (see
// transfer/base/tasks.h). Several tasks may call them concurrently. Temporary failures are retried for a
// limited time. An error names the object and says what to do.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::transfer {

// The first bytes of an archive's objects. See transfer/archive/objects.h and encrypted_store.h.
inline constexpr std::string_view kPlainObjectMagic = "RHARCHV1";
inline constexpr std::string_view kEncryptedObjectMagic = "RHCRYPT1";

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // Returns an absolute path or s3://BUCKET/PREFIX, which identifies the archive. It contains no secrets, so
  // messages may show it.
  virtual std::string location() const = 0;
  // Stores an object, and replaces any existing object with this name.
  virtual Result<void> put(const std::string& name, std::string bytes) = 0;
  // Returns nullopt if there is no such object. An object larger than limits::kObjectBytesMax is an error.
  virtual Result<std::optional<std::string>> get(const std::string& name) = 0;
  // A hint that get() will soon be called for this object, which must be immutable and is probably small.
  // This does not wait.
  virtual void expect(const std::string& /*name*/) {}
  // Returns the sorted names of the objects and subfolders that are directly in `folder`, such as "index" or
  // "data/1f". The names do not include the folder. A missing folder yields an empty list.
  virtual Result<std::vector<std::string>> list(const std::string& folder) = 0;
  // Removing a missing object is not an error.
  virtual Result<void> remove(const std::string& name) = 0;
  // Removes a folder with all its objects, including the remains of an interrupted put(). The folder must
  // have no subfolders.
  virtual Result<void> remove_folder(const std::string& folder) = 0;
};

// True if `error` says that a put() has failed because the disk or the bucket is full.
bool is_lack_of_room(const Error& error);

}  // namespace ringhold::transfer
