// Writes the parts of RDB files and DUMP payloads, in plain forms that Redis 7.0 and every Valkey read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/formats/rdb_forms.h"
#include "common/formats/rdb_stream.h"

namespace ringhold::rdb {

class Writer {
 public:
  void opcode(Opcode opcode) { out_ += static_cast<char>(opcode); }
  void type(Type type) { out_ += static_cast<char>(type); }
  void form(Form form) {
    out_ += static_cast<char>(form == Form::kValkeyTimedHash ? Form::kEarlyTimedHash : form);
  }
  void length(std::uint64_t length);
  void text(std::string_view text);
  void score(double score);
  void little(std::uint64_t value, unsigned bytes);
  void big(std::uint64_t value, unsigned bytes);
  void raw(std::string_view bytes) { out_ += bytes; }
  void library(std::string_view code);
  // A value of Form::kTimedHash, which needs Redis 7.4: its head, and then each field. A deadline of -1 is
  // none.
  void timed_hash(std::uint64_t fields, std::int64_t earliest);
  void timed_field(std::string_view name, std::string_view value, std::int64_t deadline);
  // A field of Form::kValkeyTimedHash, whose head is its length.
  void valkey_timed_field(std::string_view name, std::string_view value, std::int64_t deadline);

  std::string_view bytes() const { return out_; }
  // Leaves the writer empty.
  std::string take();

 private:
  std::string out_;
  std::int64_t earliest_ = 0;  // of the last timed_hash
};

// Packs the entries of a stream into nodes.
class StreamWriter {
 public:
  // `fields` has names and values in turn. Precondition: the IDs ascend, and there is a field.
  void add(const EntryId& id, std::span<const std::string_view> fields);
  // Writes the value in state.form(), without that type byte. Precondition: each pending entry is released,
  // or has one of its group's consumers.
  void finish(const StreamState& state, Writer& out);
  // Whether a field has one of the three sizes for which no encoding suits all of Redis and Valkey. It gets
  // that of Redis 7.0.
  bool has_unportable_field() const { return has_unportable_field_; }

 private:
  void close_node();

  Writer nodes_;  // that are closed
  std::uint64_t node_count_ = 0;
  std::uint64_t length_ = 0;
  EntryId first_;
  bool has_unportable_field_ = false;
  // The open node.
  EntryId base_;
  std::vector<std::string> names_;
  Writer entries_;
  std::size_t entry_count_ = 0;
  std::size_t item_count_ = 0;
};

}  // namespace ringhold::rdb
