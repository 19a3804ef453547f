#include "common/formats/rdb_extensions.h"

#include <fmt/core.h>

namespace ringhold::rdb {

// Nine characters of six bits each, and ten bits of version.
std::string read_module_name(Input& in) {
  constexpr std::string_view kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  const std::uint64_t id = in.length();
  std::string name;
  for (int shift = 58; shift >= 10; shift -= 6) name += kAlphabet[id >> shift & 0x3FU];
  return name;
}

void skip_module_parts(Input& in) {
  enum Part : std::uint64_t { kEnd, kSigned, kUnsigned, kFloat, kDouble, kString };
  for (std::uint64_t part = in.length(); part != kEnd; part = in.length()) {
    if (part == kSigned || part == kUnsigned) {
      in.length();
    } else if (part == kFloat || part == kDouble) {
      in.skip(part == kFloat ? sizeof(float) : sizeof(double));
    } else if (part == kString) {
      in.skip_text();
    } else {
      in.fail(fmt::format("the data of a module has the unknown opcode {}", part));
    }
  }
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
  if (in.length() != 0) in.length();  // where the next element is inserted
  for (; left > 0 && in.ok(); --left) {
    in.length();  // the index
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
  if (in.length() != 0) in.skip_text();  // a description
  return fmt::format("#!{} name={}\n{}", engine, name, next());
}

}  // namespace ringhold::rdb
