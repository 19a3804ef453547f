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
  // These two functions write a value of Form::kTimedHash, which needs Redis 7.4: first the header, and then
  // each field. A `deadline` of -1 means that the field does not expire.
  void timed_hash(std::uint64_t fields, std::int64_t earliest);
  void timed_field(std::string_view name, std::string_view value, std::int64_t deadline);
  // Writes a field of Form::kValkeyTimedHash. The header of that form is just the number of fields.
  void valkey_timed_field(std::string_view name, std::string_view value, std::int64_t deadline);

  std::string_view bytes() const { return out_; }
  // Returns the output, and leaves the writer empty.
  std::string take();

 private:
  std::string out_;
  std::int64_t earliest_expiry_ = 0;  // The earliest expiry that was last passed to timed_hash().
};

// Packs the entries of a stream into nodes.
class StreamWriter {
 public:
  // `fields` holds alternating names and values. Precondition: IDs ascend, and `fields` is not empty.
  void add(const EntryId& id, std::span<const std::string_view> fields);
  // Writes the value in the form state.form(), without the type byte. Precondition: each pending entry is
  // released, or belongs to one of its group's consumers.
  void finish(const StreamState& state, Writer& out);
  // Returns true if a field has one of the three sizes that no single encoding makes readable for all
  // versions of Redis and Valkey. Such a field is written as Redis 8.8 writes it. An older server would
  // accept the value and crash when it is read, so the caller must keep the value from such a server.
  bool has_unportable_field() const { return has_unportable_field_; }

 private:
  void close_node();

  Writer nodes_;  // The encoded nodes that are complete.
  std::uint64_t node_count_ = 0;
  std::uint64_t stream_length_ = 0;
  EntryId first_id_;
  bool has_unportable_field_ = false;
  // The following fields describe the node that is being filled.
  EntryId node_base_id_;
  std::vector<std::string> node_field_names_;
  Writer entries_;
  std::size_t entry_count_ = 0;
  std::size_t item_count_ = 0;
};

}  // namespace ringhold::rdb
