#include "common/formats/rdb_extensions.h"

#include <fmt/format.h>

namespace ringhold::rdb {

namespace {

// A module type's ID consists of nine of these characters, of six bits each, and a ten-bit encoding version.
constexpr std::string_view kModuleAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

}  // namespace

ModuleType read_module_type(Input& in) {
  const std::uint64_t id = in.length();
  ModuleType type{{}, id & 0x3FFU};
  for (int shift = 58; shift >= 10; shift -= 6) type.name += kModuleAlphabet[id >> shift & 0x3FU];
  return type;
}

std::uint64_t module_type_id(const ModuleType& type) {
  std::uint64_t id = 0;
  for (const char letter : type.name) id = id << 6U | kModuleAlphabet.find(letter);
  return id << 10U | type.encoding;
}

std::vector<std::uint64_t> skip_module_parts(Input& in) {
  constexpr std::size_t kNumbersMax = 2;
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t part = in.length(); part != kEndOfParts; part = in.length()) {
    if (part == kSignedPart || part == kUnsignedPart) {
      if (const std::uint64_t number = in.length(); numbers.size() < kNumbersMax) numbers.push_back(number);
    } else if (part == kFloatPart || part == kDoublePart) {
      in.skip(part == kFloatPart ? sizeof(float) : sizeof(double));
    } else if (part == kStringPart) {
      in.skip_text();
    } else {
      in.fail(fmt::format("the data of a module has the unknown opcode {}", part));
    }
  }
  return numbers;
}

void skip_key_metadata(Input& in) {
  constexpr unsigned kClassBytes = 4;
  for (std::uint64_t left = in.length(); left > 0 && in.ok(); --left) {
    in.skip(kClassBytes);
    skip_module_parts(in);
  }
}

void skip_array(Input& in) {
  enum Tag : std::uint64_t { kString, kInteger, kDouble, kShortString };
  std::uint64_t left = in.length();
  if (in.length() != 0) in.length();  // Skip the insertion position.
  for (; left > 0 && in.ok(); --left) {
    in.length();  // Skip the index.
    const std::uint64_t tag = in.length();
    if (tag == kString || tag == kShortString) {
      in.skip_text();
    } else if (tag == kInteger || tag == kDouble) {
      in.skip(sizeof(double));
    } else {
      in.fail("an element of an array has an unknown type");
    }
  }
}

std::string read_library(Input& in, Opcode opcode) {
  Text text;
  const auto next = [&in, &text] {
    in.text(text);
    return std::string(text.view());
  };
  if (opcode == Opcode::kLibrary) return next();
  const std::string name = next();
  const std::string engine = next();
  if (in.length() != 0) in.skip_text();  // Skip the description.
  return fmt::format("#!{} name={}\n{}", engine, name, next());
}

}  // namespace ringhold::rdb
