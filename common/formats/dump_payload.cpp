#include "common/formats/dump_payload.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/formats/crc64.h"
#include "common/formats/rdb_extensions.h"

namespace ringhold::dumps {

namespace {

constexpr unsigned kVersionBytes = 2;
constexpr unsigned kChecksumBytes = 8;
constexpr std::size_t kFooterBytes = kVersionBytes + kChecksumBytes;

std::uint64_t payload_version(std::string_view payload) {
  if (payload.size() < kFooterBytes) return 0;
  return rdb::little_endian(payload.substr(payload.size() - kFooterBytes, kVersionBytes));
}

// The oldest version that has the form with which `body` begins.
std::uint16_t version_for(std::string_view body) {
  const auto has_form = [body](rdb::Form form) { return body.starts_with(static_cast<char>(form)); };
  if (has_form(rdb::Form::kStream5)) return rdb::kVersionOfReleasedEntries;
  if (has_form(rdb::Form::kTimedHash)) return rdb::kVersionOfTimedHashes;
  return has_form(rdb::Form::kStream3) ? rdb::kVersionOfActiveTimes : rdb::kVersion;
}

bool is_within(Scope scope, rdb::Form form) {
  return scope == Scope::kAll || (form <= rdb::Form::kStream2 && form != rdb::Form::kHashInZipmap &&
                                  rdb::type_of(form) != Type::kOther);
}

}  // namespace

bool Reader::is_intact() const {
  if (payload_.size() < kFooterBytes) return false;
  if (options_.scope == Scope::kRedis70 && payload_version(payload_) > rdb::kVersion) return false;
  const std::size_t checked = payload_.size() - kChecksumBytes;
  return rdb::little_endian(payload_.substr(checked)) == rdb::crc64(payload_.substr(0, checked));
}

bool Reader::has_implausible_version() const {
  constexpr std::uint64_t kOneByteMax = 255;
  return payload_version(payload_) > kOneByteMax;
}

std::string_view Reader::body() const {
  return payload_.substr(0, payload_.size() - std::min(payload_.size(), kFooterBytes));
}

std::optional<rdb::Form> Reader::read_form(rdb::Input& in) const {
  const bool is_valkey = payload_version(payload_) >= rdb::kFirstValkeyVersion;
  std::uint8_t byte = in.byte();
  if (static_cast<rdb::Opcode>(byte) == rdb::Opcode::kKeyMetadata && !is_valkey &&
      options_.scope == Scope::kAll) {
    rdb::skip_key_metadata(in);
    byte = in.byte();
  }
  const auto form = rdb::form_of(byte, is_valkey ? rdb::Dialect::kValkey : rdb::Dialect::kRedis);
  if (!form || !is_within(options_.scope, *form))
    in.fail(rdb::is_hash_template(byte, payload_version(payload_))
                ? std::string(rdb::kHashTemplatesUnknown)
                : fmt::format("the type {} is unknown", byte));
  return in.ok() ? form : std::nullopt;
}

std::optional<Type> Reader::type() const {
  rdb::Input in(body(), options_);
  const auto form = read_form(in);
  return form ? std::optional(rdb::type_of(*form)) : std::nullopt;
}

Result<void> Reader::read(rdb::ValueVisitor& visitor) const {
  rdb::Input in(body(), options_);
  if (const auto form = read_form(in)) rdb::read_value(in, *form, visitor);
  if (in.is_out_of_memory()) visitor.out_of_memory();
  if (!in.ok()) return in.error();
  return {};
}

void Writer::begin(Type value_type, std::size_t items) {
  type(value_type);
  if (value_type != Type::kString && value_type != Type::kStream) length(items);
}

std::string Writer::finish() && {
  little(version_for(bytes()), kVersionBytes);
  little(rdb::crc64(bytes()), kChecksumBytes);
  return take();
}

std::string write_libraries(std::span<const std::string_view> codes) {
  Writer writer;
  for (const std::string_view code : codes) writer.library(code);
  return std::move(writer).finish();
}

Result<std::vector<std::string>> read_libraries(std::string_view payload, Scope scope) {
  const rdb::ReadOptions options{.text_bytes_max = limits::kScriptTextBytesMax,
                                 .unpacked_bytes_max = 2 * limits::kFunctionBytesMax,
                                 .scope = scope};
  if (!Reader(payload, options).is_intact()) return Error{"ERR DUMP payload version or checksum are wrong"};
  rdb::Input in(payload.substr(0, payload.size() - kFooterBytes), options);
  std::vector<std::string> codes;
  while (!in.rest().empty()) {
    const auto opcode = static_cast<rdb::Opcode>(in.byte());
    if (opcode != rdb::Opcode::kLibrary && (opcode != rdb::Opcode::kEarlyLibrary || scope != Scope::kAll))
      return Error{"ERR given type is not a function"};
    codes.push_back(rdb::read_library(in, opcode));
  }
  if (!in.ok()) return Error{"ERR failed loading functions: Bad data format"};
  return codes;
}

}  // namespace ringhold::dumps
