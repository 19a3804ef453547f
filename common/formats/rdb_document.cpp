#include "common/formats/rdb_document.h"

#include <fmt/format.h>

#include "common/json/canonical.h"
#include "common/json/cbor.h"
#include "common/json/limits.h"

namespace ringhold::rdb {

namespace {

constexpr std::uint64_t kTextEncoding = 3;
constexpr std::uint64_t kCborEncoding = 4;

void refuse_document(Input& in, ValueVisitor& visitor, const Error& error) {
  if (in.options().has_exact_documents && json::is_unsupported_value(error))
    return stop_unless(visitor.unsupported_value(UnsupportedReason::kNotExact,
                                                 "Ringhold cannot hold this JSON document: " + error.message),
                       in);
  if (!error.message.starts_with(limits::kBeyondDocumentLimits))
    return in.fail("a JSON document is damaged: " + error.message);
  stop_unless(visitor.unsupported_value(UnsupportedReason::kTooLarge, limits::kBeyondDocumentLimits), in);
}

}  // namespace

void read_document(Input& in, std::uint64_t encoding, ValueVisitor& visitor) {
  if (encoding < kTextEncoding - 1 || encoding > kCborEncoding) {
    skip_module_parts(in);
    const std::string detail = fmt::format(
        "it is a JSON document in encoding {} of its module, and Ringhold reads 2 to 4", encoding);
    if (in.ok()) stop_unless(visitor.unsupported_value(UnsupportedReason::kOtherType, detail), in);
    return;
  }
  if (in.length() != kStringPart) return in.fail("a JSON document does not begin with a string");
  Text stored;
  in.text(stored);
  stored.keep();
  skip_module_parts(in);
  // Reserve more memory for CBOR, because one byte of CBOR can expand to five bytes of text.
  in.reserve_memory(stored.view().size() * (encoding == kCborEncoding ? 2 : 1));
  if (!in.ok()) return;
  const auto floats =
      in.options().has_exact_documents ? json::PackedFloats::kExact : json::PackedFloats::kShortened;
  const Result<std::string> converted =
      encoding == kCborEncoding ? json::text_of_cbor(stored.view(), floats) : std::string();
  if (!converted) return refuse_document(in, visitor, converted.error());
  const auto document = json::Canonical::of(encoding == kCborEncoding ? *converted : stored.view());
  if (!document) return refuse_document(in, visitor, document.error());
  if (encoding != kCborEncoding && document->text() != stored.view())
    visitor.original_document(stored.view());
  stop_unless(visitor.document(document->text()), in);
}

void write_document(Writer& out, std::string_view text) {
  out.length(module_type_id({std::string(kDocumentModuleType), kTextEncoding}));
  out.length(kStringPart);
  out.text(text);
  out.length(kEndOfParts);
}

}  // namespace ringhold::rdb
