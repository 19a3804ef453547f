#include "transfer/storage/encrypted_store.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <utility>

#include "transfer/storage/hmac.h"

namespace ringhold::transfer {

namespace {

constexpr std::size_t kKeyIdBytes = 8;
constexpr std::size_t kSaltBytes = 24;
constexpr std::size_t kSaltAt = kEncryptedObjectMagic.size() + kKeyIdBytes;
constexpr std::size_t kCiphertextAt = kSaltAt + kSaltBytes;
constexpr int kTagBytes = 16;

unsigned char* bytes_at(std::string& text, std::size_t offset) {
  return reinterpret_cast<unsigned char*>(text.data() + offset);
}

class EncryptedStore final : public ObjectStore {
 public:
  EncryptedStore(std::unique_ptr<ObjectStore> store, ArchiveSecrets secrets)
      : store_(std::move(store)), secrets_(std::move(secrets)) {
    for (const std::string& secret : secrets_)
      key_ids_.push_back(hmac_sha256(secret, "id").substr(0, kKeyIdBytes));
  }

  std::string location() const override { return store_->location(); }
  Result<std::vector<std::string>> list(const std::string& folder) override { return store_->list(folder); }
  void expect(const std::string& name) override { store_->expect(name); }
  Result<void> remove(const std::string& name) override { return store_->remove(name); }
  Result<void> remove_folder(const std::string& folder) override { return store_->remove_folder(folder); }

  Result<void> put(const std::string& name, std::string bytes) override {
    if (secrets_.empty()) return store_->put(name, std::move(bytes));
    bytes.insert(0, std::string(kEncryptedObjectMagic) + key_ids_.front() + std::string(kSaltBytes, '\0'));
    bytes.append(kTagBytes, '\0');
    if (RAND_bytes(bytes_at(bytes, kSaltAt), kSaltBytes) != 1 ||
        !transform(secrets_.front(), name, bytes, /*encrypts=*/true))
      return Error{fmt::format("{}/{} cannot be encrypted: OpenSSL has failed", location(), name)};
    return store_->put(name, std::move(bytes));
  }

  Result<std::optional<std::string>> get(const std::string& name) override {
    Result<std::optional<std::string>> stored = store_->get(name);
    if (!stored || !stored->has_value()) return stored;
    std::string& object = **stored;
    const bool is_encrypted = object.starts_with(kEncryptedObjectMagic);
    if (secrets_.empty() && is_encrypted)
      return Error{fmt::format("{} is encrypted: give its key with --encryption-key FILE", location())};
    if (!secrets_.empty() && object.starts_with(kPlainObjectMagic)) {
      return Error{
          fmt::format("{}/{} is not encrypted: leave out --encryption-key, or begin an encrypted archive in "
                      "another place",
                      location(), name)};
    }
    if (!is_encrypted || object.size() < kCiphertextAt + kTagBytes) return stored;
    const auto id =
        std::find(key_ids_.begin(), key_ids_.end(), object.substr(kEncryptedObjectMagic.size(), kKeyIdBytes));
    // If the key id is unknown, try the first secret, because only the id may be damaged.
    const std::size_t index = id == key_ids_.end() ? 0 : static_cast<std::size_t>(id - key_ids_.begin());
    if (transform(secrets_[index], name, object, /*encrypts=*/false))
      return std::optional(object.substr(kCiphertextAt, object.size() - kCiphertextAt - kTagBytes));
    if (id == key_ids_.end())
      return Error{fmt::format("{}/{} was encrypted with another key than that of --encryption-key",
                               location(), name)};
    return std::optional(std::string(kEncryptedObjectMagic));
  }

 private:
  // Encrypts or decrypts the object's payload in place, and writes or verifies its tag.
  static bool transform(std::string_view secret, std::string name, std::string& object, bool encrypts) {
    constexpr std::array<unsigned char, 12> kNonce{};
    const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                                &EVP_CIPHER_CTX_free);
    EVP_CIPHER_CTX* const cipher = owner.get();
    std::string key = hmac_sha256(secret, "object" + object.substr(kSaltAt, kSaltBytes));
    unsigned char* const text = bytes_at(object, kCiphertextAt);
    unsigned char* const tag = bytes_at(object, object.size() - kTagBytes);
    int size = 0;
    return cipher != nullptr &&
           EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, bytes_at(key, 0), kNonce.data(),
                             encrypts ? 1 : 0) == 1 &&
           EVP_CipherUpdate(cipher, nullptr, &size, bytes_at(name, 0), static_cast<int>(name.size())) == 1 &&
           EVP_CipherUpdate(cipher, text, &size, text, static_cast<int>(tag - text)) == 1 &&
           (encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag) == 1) &&
           EVP_CipherFinal_ex(cipher, tag, &size) == 1 &&
           (!encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_AEAD_GET_TAG, kTagBytes, tag) == 1);
  }

  std::unique_ptr<ObjectStore> store_;
  ArchiveSecrets secrets_;
  std::vector<std::string> key_ids_;  // The key id of each secret.
};

}  // namespace

std::unique_ptr<ObjectStore> with_encryption(std::unique_ptr<ObjectStore> store, ArchiveSecrets secrets) {
  return std::make_unique<EncryptedStore>(std::move(store), std::move(secrets));
}

}  // namespace ringhold::transfer
