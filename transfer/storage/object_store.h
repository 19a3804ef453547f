// ObjectStore: where an archive is kept: a directory, or a prefix in an S3 bucket.
//
// A name is a path of letters, digits, '-', '.' and '/'. An object appears whole or not at all, and is
// durable once put() has returned. All methods are called within a task, by several at a time, and wait
// (transfer/base/tasks.h). They try again what may be temporary, for a bounded time. Errors name the object
// and say what to do.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::transfer {

// How the objects of an archive begin (transfer/archive/objects.h, encrypted_store.h).
inline constexpr std::string_view kPlainObjectMagic = "RHARCHV1";
inline constexpr std::string_view kEncryptedObjectMagic = "RHCRYPT1";

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // For messages, and to tell archives apart: an absolute path, or s3://BUCKET/PREFIX. It has no secrets.
  virtual std::string location() const = 0;
  // Replaces an object of that name.
  virtual Result<void> put(const std::string& name, std::string bytes) = 0;
  // Nullopt if there is no such object. One above limits::kObjectBytesMax is an error.
  virtual Result<std::optional<std::string>> get(const std::string& name) = 0;
  // A hint that get() will soon be asked for this object, which never changes and is probably small. It does
  // not wait.
  virtual void expect(const std::string& /*name*/) {}
  // The names of what is directly in the folder ("index", "data/1f"), without the folder's, ascending; also
  // those of folders in it. Empty if there is no such folder.
  virtual Result<std::vector<std::string>> list(const std::string& folder) = 0;
  // It is no error if there is no such object.
  virtual Result<void> remove(const std::string& name) = 0;
  // Removes a folder that has no folders in it, with all its objects, and with what an interrupted put() has
  // left.
  virtual Result<void> remove_folder(const std::string& folder) = 0;
};

// Whether a put() has failed because the disk or the bucket is full.
bool is_lack_of_room(const Error& error);

}  // namespace ringhold::transfer
