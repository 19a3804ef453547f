#include "transfer/export/key_encoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "dataserver/backup/field_items.h"

namespace ringhold::transfer {

namespace {

void add_restore(const Record& record, UnixMs deadline, dumps::Writer payload, CommandList& out) {
  out.add({"RESTORE", record.key, std::to_string(deadline == kNoDeadline ? 0 : deadline),
           std::move(payload).finish(), "ABSTTL", "IDLETIME", std::to_string(record.idle_s)});
}

// Adds the command that sets the key's expiry. It must follow all commands that build the value, because a
// later command could recreate a key that has expired.
void add_key_deadline(const Record& record, CommandList& out) {
  if (record.deadline != kNoDeadline) out.add({"PEXPIREAT", record.key, std::to_string(record.deadline)});
}

void add_plain_value(const Record& record, ExportedValue& value, CommandList& out) {
  dumps::Writer payload;
  payload.type(exported_type(record.type));
  if (record.type != ValueType::kStream) payload.length(value.count);
  payload.raw(value.body.take());
  add_restore(record, record.deadline, std::move(payload), out);
}

void add_timed_hash(const Record& record, const ExportedValue& hash, CommandList& out) {
  dumps::Writer payload;
  payload.begin(rdb::Type::kHash, hash.count);
  std::map<UnixMs, std::vector<std::string_view>> names_by_deadline;
  for (std::size_t i = 0; i < hash.timed_items.size(); i += 2) {
    const FieldItem field = decode_field_item(hash.timed_items[i]).value();
    payload.text(field.name);
    payload.text(hash.timed_items[i + 1]);
    if (hash.earliest_expiry != kNoDeadline && field.deadline != kNoDeadline)
      names_by_deadline[field.deadline].push_back(field.name);
  }
  add_restore(record, record.deadline, std::move(payload), out);
  for (const auto& [deadline, names] : names_by_deadline) {
    for (std::size_t at = 0; at < names.size(); at += limits::kExportFieldsPerCommand) {
      const Words some =
          Words(names).subspan(at, std::min(limits::kExportFieldsPerCommand, names.size() - at));
      const std::string time = std::to_string(deadline);
      const std::string count = std::to_string(some.size());
      std::vector<std::string_view> words = {"HPEXPIREAT", record.key, time, "FIELDS", count};
      words.insert(words.end(), some.begin(), some.end());
      out.add(words);
    }
  }
}

std::string entry_id_text(const rdb::EntryId& id) {
  return fmt::format("{}-{}", id.ms, id.number);
}

// Adds commands that restore the consumer groups into an empty stream, and then add each entry with XADD, so
// that the server chooses the entries' encoding.
Result<void> add_stream_by_entries(const Record& record, const ExportedValue& value, CommandList& out) {
  rdb::Input in(value.body.bytes(), {.text_bytes_max = value.body.bytes().size()});
  const rdb::Stream stream = rdb::read_stream(in, rdb::Form::kStream2);
  if (!in.ok() || stream.is_too_large) return cannot_export(record.key, "it is too large to be re-encoded");
  dumps::Writer payload;
  payload.type(rdb::Type::kStream);
  rdb::StreamWriter().finish({.last = {}, .max_deleted = {}, .added = stream.added, .groups = stream.groups},
                             payload);
  add_restore(record, kNoDeadline, std::move(payload), out);
  stream.visit_entries([&](const rdb::EntryId& id, std::span<const std::string_view> fields) {
    const std::string text = entry_id_text(id);
    std::vector<std::string_view> words = {"XADD", record.key, text};
    words.insert(words.end(), fields.begin(), fields.end());
    out.add(words);
    return true;
  });
  out.add({"XSETID", record.key, entry_id_text(stream.last), "ENTRIESADDED", std::to_string(stream.added),
           "MAXDELETEDID", entry_id_text(stream.max_deleted)});
  add_key_deadline(record, out);
  return {};
}

Result<void> add_whole_value(const Record& record, ExportedValue& value, CommandList& out) {
  if (value.stream.has_unportable_field()) return add_stream_by_entries(record, value, out);
  if (record.type == ValueType::kJson) {
    if (value.count != 1 || record.items.size() != 1)
      return cannot_export(record.key, "its items are malformed");
    out.add({"JSON.SET", record.key, "$", record.items.front()});
    add_key_deadline(record, out);
  } else if (record.has_field_deadlines) {
    add_timed_hash(record, value, out);
  } else {
    add_plain_value(record, value, out);
  }
  return {};
}

}  // namespace

void CommandList::add(Words words) {
  constexpr std::size_t kLabelBytesMax = 100;
  fmt::format_to(std::back_inserter(bytes_), "*{}\r\n", words.size());
  for (const std::string_view word : words) {
    fmt::format_to(std::back_inserter(bytes_), "${}\r\n", word.size());
    bytes_.append(word).append("\r\n");
    largest_argument_ = std::max(largest_argument_, word.size());
  }
  labels_.push_back(
      fmt::format("{} {}", words[0], words.size() > 1 ? words[1].substr(0, kLabelBytesMax) : ""));
}

void CommandList::append(CommandList more) {
  bytes_ += more.bytes_;
  largest_argument_ = std::max(largest_argument_, more.largest_argument_);
  std::ranges::move(more.labels_, std::back_inserter(labels_));
}

Result<std::optional<EncodedKey>> KeyEncoder::take(const Record& record) {
  Result<std::optional<ExportedValue>> whole = values_.add(record);
  if (!whole) return whole.error();
  if (!*whole) return std::optional<EncodedKey>();
  ExportedValue& value = **whole;
  if (drops_field_deadlines_ && value.earliest_expiry != kNoDeadline) value.drop_field_deadlines(now_);
  if (value.count == 0 && record.type != ValueType::kString) return std::optional<EncodedKey>();
  const bool has_field_deadlines = value.earliest_expiry != kNoDeadline;
  EncodedKey key{.may_expire = record.deadline != kNoDeadline || has_field_deadlines,
                 .has_losses = value.stream.has_losses()};
  if (const Result<void> added = add_whole_value(record, value, key.commands); !added) return added.error();
  key.incompatibility = incompatibility_of(record, has_field_deadlines, key.commands);
  return std::optional(std::move(key));
}

std::optional<Incompatibility> KeyEncoder::incompatibility_of(const Record& record, bool has_field_deadlines,
                                                              const CommandList& commands) const {
  if (record.key == kExportMarker)
    return Incompatibility{IncompatibilityKind::kDatabase, "the export needs this name for its own marker"};
  if (record.type == ValueType::kJson && !abilities_.has_documents)
    return Incompatibility{IncompatibilityKind::kModule, "it is a JSON document"};
  if (has_field_deadlines && !abilities_.has_field_deadlines)
    return Incompatibility{IncompatibilityKind::kFieldDeadlines, "its fields have expiry times"};
  if (commands.largest_argument() > abilities_.argument_bytes_max ||
      commands.bytes().size() > abilities_.request_bytes_max)
    return Incompatibility{IncompatibilityKind::kTooLarge,
                           "it takes " + format_bytes(commands.bytes().size())};
  return std::nullopt;
}

}  // namespace ringhold::transfer
