// An ObjectStore that encrypts the objects of another one. An archive is encrypted as a whole, or not at all:
// whoever can write to the bucket must not be able to add a plain backup that a restore would take.
//
//   "RHCRYPT1" | 8 bytes key id | 24 bytes random salt | ciphertext | 16 bytes tag
//
// The cipher is AES-256-GCM. Each object has a key of its own, HMAC-SHA256(secret, "object" | salt), so its
// nonce is 0. The object's name is authenticated with it. The key id is the beginning of HMAC-SHA256(secret,
// "id").
#pragma once

#include <memory>

#include "transfer/storage/archive_secrets.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// Without a secret it stores objects as they are. get() fails if the object needs another secret, or none. Of
// an object that is not authentic it returns only the magic, so that readers treat it like any other damaged
// one.
std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> store, ArchiveSecrets secrets);

}  // namespace ringhold::transfer
