#include "transfer/archive/objects.h"

#include <fmt/format.h>
#include <lz4.h>

#include <utility>

#include "common/base/checksum.h"
#include "common/wire/codec.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

namespace {

constexpr std::size_t kObjectHeadBytes = kPlainObjectMagic.size() + 1 + sizeof(std::uint32_t);
constexpr std::size_t kObjectFrameBytes = kObjectHeadBytes + sizeof(std::uint64_t);

// Returns `body` compressed with LZ4, or an empty string if compression would not save space.
std::string compressed(std::string_view body) {
  std::string block(body.size(), '\0');
  const int size = static_cast<int>(body.size());
  block.resize(static_cast<std::size_t>(LZ4_compress_default(body.data(), block.data(), size, size)));
  return block;
}

std::string frame_object(const std::string& name, std::string_view body, bool compresses) {
  const std::string block = compresses ? compressed(body) : std::string();
  ByteBuffer numbers;
  WireWriter out(numbers);
  out.u8(block.empty() ? 0 : 1);
  out.u32(static_cast<std::uint32_t>(body.size()));
  std::string object;
  object.reserve(body.size() + kObjectFrameBytes);
  object.append(kPlainObjectMagic).append(numbers.view()).append(block.empty() ? body : block);
  numbers.clear();
  out.u64(checksum(object, checksum(name)));
  return std::move(object.append(numbers.view()));
}

}  // namespace

Result<std::string> unframe_object(const std::string& name, std::string object) {
  if (object.starts_with(kEncryptedObjectMagic))
    return Error{"it is not authentic: it was changed, cut or renamed after it was encrypted"};
  if (object.size() < kObjectFrameBytes) return Error{fmt::format("it ends at byte {}", object.size())};
  if (!object.starts_with(kPlainObjectMagic))
    return Error{"at byte 0: it is not an object of an archive, or one of a newer release"};
  WireReader head(std::string_view(object).substr(kPlainObjectMagic.size()));
  const bool is_compressed = head.u8() != 0;
  const std::size_t size = head.u32();
  const std::string_view checked = std::string_view(object).substr(0, object.size() - sizeof(std::uint64_t));
  const std::string_view stored = checked.substr(kObjectHeadBytes);
  if (!is_compressed && stored.size() < size)
    return Error{fmt::format("it ends at byte {} of {}", object.size(), size + kObjectFrameBytes)};
  if (WireReader(std::string_view(object).substr(checked.size())).u64() != checksum(checked, checksum(name)))
    return Error{fmt::format("the checksum at byte {} is wrong", checked.size())};
  if (!is_compressed) {
    object.resize(checked.size());
    return std::move(object.erase(0, kObjectHeadBytes));
  }
  if (size > limits::kObjectBytesMax) return Error{"at byte 9: its length is too large"};
  std::string body(size, '\0');
  if (LZ4_decompress_safe(stored.data(), body.data(), static_cast<int>(stored.size()),
                          static_cast<int>(size)) != static_cast<int>(size))
    return Error{fmt::format("at byte {}: it cannot be decompressed", kObjectHeadBytes)};
  return body;
}

Error damaged_object(const ObjectStore& store, const std::string& name, std::string_view why) {
  return Error{fmt::format("{}/{} is damaged: {}", store.location(), name, why)};
}

Result<std::size_t> put_object(ObjectStore& store, const std::string& name, std::string_view body,
                               const PutOptions& options) {
  if (body.size() + kObjectFrameBytes > limits::kObjectBytesMax)
    return Error{fmt::format("{}/{} would be larger than an object may be", store.location(), name)};
  std::string object = frame_object(name, body, options.compresses);
  const std::size_t size = object.size();
  const std::uint64_t sum = options.reads_back ? checksum(object) : 0;
  if (const Result<void> stored = store.put(name, std::move(object)); !stored) return stored.error();
  if (!options.reads_back) return size;
  const Result<std::optional<std::string>> read = store.get(name);
  if (!read) return read.error();
  if (!read->has_value() || checksum(**read) != sum)
    return damaged_object(store, name, "it is not what was just written");
  return size;
}

Result<std::string> get_object(ObjectStore& store, const std::string& name) {
  Result<std::optional<std::string>> object = store.get(name);
  if (!object) return object.error();
  if (!object->has_value()) return Error{fmt::format("{}/{} is missing", store.location(), name)};
  Result<std::string> body = unframe_object(name, std::move(**object));
  if (!body) return damaged_object(store, name, body.error().message);
  return body;
}

}  // namespace ringhold::transfer
