#include "common/formats/rdb_file.h"

#include <fmt/format.h>

#include <limits>

#include "common/base/text.h"
#include "common/command/foreign_types.h"
#include "common/formats/rdb_extensions.h"

namespace ringhold::rdb {

namespace {

class FileParser {
 public:
  FileParser(Input& in, FileVisitor& visitor) : in_(in), visitor_(visitor) {}

  Result<std::uint64_t> read() {
    if (Result<void> header = read_header(); !header) return header.error();
    for (auto byte = in_.byte(); in_.ok() && static_cast<Opcode>(byte) != Opcode::kEnd; byte = in_.byte()) {
      if (const std::optional<Form> form = form_of(byte, dialect_)) {
        if (Result<void> key = read_key(*form); !key) return key.error();
      } else {
        read_opcode(static_cast<Opcode>(byte));
      }
    }
    return read_checksum();
  }

 private:
  Result<void> read_header() {
    constexpr std::size_t kHeaderBytes = 9;
    in_.raw(kHeaderBytes, name_);
    const std::string_view header = name_.view();
    if (header.starts_with("\x1F\x8B")) return Error{"at byte 0: this is a gzip file; unpack it first"};
    dialect_ = header.starts_with('V') ? Dialect::kValkey : Dialect::kRedis;
    const std::string_view magic = dialect_ == Dialect::kValkey ? "VALKEY" : "REDIS";
    bool is_rdb = magic.starts_with(header.substr(0, magic.size()));
    for (std::size_t i = magic.size(); i < header.size(); ++i) {
      is_rdb = is_rdb && header[i] >= '0' && header[i] <= '9';
      version_ = version_ * 10 + (header[i] - '0');
    }
    if (is_rdb && !in_.ok()) return in_.error();
    if (is_rdb && version_ > 0) return {};
    return Error{fmt::format(
        "at byte 0: this is not an RDB file: it begins with \"{}\", not with REDIS or VALKEY and a version",
        printable(header))};
  }

  Result<void> read_key(Form form) {
    in_.text(name_);
    if (!in_.ok()) return in_.error();
    name_.keep();
    key_.name = name_.view();
    key_.type = type_of(form);
    visitor_.begin_key(key_);
    read_value(in_, form, visitor_);
    if (in_.ok()) stop_unless(visitor_.end_key(), in_);
    if (!in_.ok())
      return Error{fmt::format("{} (in the key \"{}\")", in_.error().message, printable(key_.name))};
    key_.deadline.reset();
    key_.idle_s = 0;
    return {};
  }

  void read_opcode(Opcode opcode) {
    switch (opcode) {
      case Opcode::kDeadlineMs:
        key_.deadline = static_cast<std::int64_t>(in_.little(8));
        if (key_.deadline == -1) key_.deadline.reset();  // Redis treats -1 as no expiry.
        return;
      case Opcode::kDeadlineSeconds:
        key_.deadline = with_sign(in_.little(4), 4) * 1000;
        return;
      case Opcode::kIdle:
        key_.idle_s = in_.length();
        return;
      case Opcode::kFrequency:
        return in_.skip(1);
      case Opcode::kDatabase:
        return read_database();
      case Opcode::kTableSizes:
        return skip_lengths(2);
      case Opcode::kSlotInfo:
        return skip_lengths(3);
      case Opcode::kField:
        return read_field();
      default:
        return read_extension(opcode);
    }
  }

  void read_extension(Opcode opcode) {
    if (opcode == Opcode::kLibrary || opcode == Opcode::kEarlyLibrary) {
      const std::string code = read_library(in_, opcode);
      if (in_.ok()) stop_unless(visitor_.library(code), in_);
    } else if (opcode == Opcode::kModuleData) {
      skip_module_data();
    } else if (opcode == Opcode::kKeyMetadata && dialect_ == Dialect::kRedis) {
      skip_key_metadata(in_);
      if (in_.ok()) visitor_.skipped("the metadata that modules attach to keys");
    } else if (opcode == Opcode::kKeyMetadata) {
      in_.fail(
          "Valkey saved this while it was importing slots, whose keys are incomplete; save it again "
          "afterwards");
    } else if (is_hash_template(static_cast<std::uint8_t>(opcode), static_cast<std::uint64_t>(version_))) {
      in_.fail(std::string(kHashTemplatesUnknown));
    } else if (opcode == Opcode::kEnterpriseIdle) {
      in_.fail("the type 107 is unknown: the data is damaged, or from Redis Enterprise on flash");
    } else {
      in_.fail(fmt::format("the type {} is unknown: the data is damaged, or from a newer {} (RDB version {})",
                           static_cast<int>(opcode), dialect_ == Dialect::kValkey ? "Valkey" : "Redis",
                           version_));
    }
  }

  void skip_module_data() {
    const std::string name = read_module_type(in_).name;
    // The first number says whether the data was saved before or after the keys. In Redis's search module,
    // the second is the number of indexes.
    const std::vector<std::uint64_t> numbers = skip_module_parts(in_);
    if (!in_.ok()) return;
    if (name != "ft_index0" || numbers.size() < 2) {
      const bool is_search = foreign_type_of_module(name) == &search_indexes();
      return visitor_.skipped(is_search ? "the definition of any search index"
                                        : "the global data of the module type " + name);
    }
    if (numbers[1] > 0)
      visitor_.skipped(
          fmt::format("the definition of {} search index{}", numbers[1], numbers[1] > 1 ? "es" : ""));
  }

  void read_database() {
    const std::uint64_t number = in_.length();
    if (number > std::uint64_t{std::numeric_limits<std::int32_t>::max()})
      in_.fail(fmt::format("no Redis has a database {}", number));
    key_.database = static_cast<std::uint32_t>(number);
  }

  void skip_lengths(int count) {
    for (; count > 0; --count) in_.length();
  }

  void read_field() {
    Text value;
    in_.text(name_);
    name_.keep();
    in_.text(value);
    if (in_.ok()) visitor_.field(name_.view(), value.view());
  }

  Result<std::uint64_t> read_checksum() {
    constexpr int kFirstVersionWithChecksum = 5;
    const std::uint64_t offset = in_.offset();
    const std::uint64_t checksum = in_.checksum();
    const std::uint64_t stored = version_ >= kFirstVersionWithChecksum ? in_.little(sizeof checksum) : 0;
    if (!in_.ok()) return in_.error();
    // A stored checksum of zero means that the file was written with `rdbchecksum no`.
    if (stored != 0 && stored != checksum)
      return Error{fmt::format("at byte {}: the checksum is wrong: the data before it is damaged", offset)};
    return checksum;
  }

  Input& in_;
  FileVisitor& visitor_;
  Dialect dialect_ = Dialect::kRedis;
  int version_ = 0;
  Key key_;
  Text name_;
};

}  // namespace

Result<std::uint64_t> read_file(Input& in, FileVisitor& visitor) {
  return FileParser(in, visitor).read();
}

}  // namespace ringhold::rdb
