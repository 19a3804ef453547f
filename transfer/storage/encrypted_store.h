// An ObjectStore that encrypts the objects of another store. An archive is either fully encrypted or not
// encrypted at all. Otherwise anyone with write access to the bucket could add a plaintext backup that a
// restore would accept.
//
//   "RHCRYPT1" | 8 bytes key id | 24 bytes random salt | ciphertext | 16 bytes tag
//
// The cipher is AES-256-GCM. Each object has its own key, HMAC-SHA256(secret, "object" | salt), so the nonce
// can be 0. The object's name is authenticated as associated data. The key id is the first 8 bytes of
// HMAC-SHA256(secret, "id").
#pragma once

#include <memory>

#include "transfer/storage/archive_secrets.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// Wraps `store`. Without a secret, objects are stored unchanged. get() fails if an object was encrypted with
// another secret, or if its encryption does not match the presence of a secret. If an object fails
// authentication, get() returns only the magic bytes, so that readers treat it like any other damaged object.
std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> store, ArchiveSecrets secrets);

}  // namespace ringhold::transfer
