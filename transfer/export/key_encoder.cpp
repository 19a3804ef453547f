#include "transfer/export/key_encoder.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "dataserver/backup/field_items.h"
#include "transfer/export/memory_estimate.h"

namespace ringhold::transfer {

namespace {

// Converts an expiry time to the server's clock. Times in the far future stay as they are, because they might
// otherwise exceed what the server accepts.
UnixMs shifted_deadline(UnixMs deadline, UnixMs shift) {
  constexpr UnixMs kFarFuture = UnixMs{1} << 45;
  return deadline == kNoDeadline || deadline > kFarFuture ? deadline : std::max<UnixMs>(deadline + shift, 1);
}

UnixMs end_of_key(const Record& record, const ExportedValue& value) {
  if (value.earliest_expiry == kNoDeadline) return record.deadline;
  UnixMs last = 0;
  for (std::size_t i = 0; i < value.timed_items.size(); i += 2) {
    const UnixMs deadline = decode_field_item(value.timed_items[i]).value().deadline;
    if (deadline == kNoDeadline) return record.deadline;
    last = std::max(last, deadline);
  }
  return earlier_deadline(record.deadline, last);
}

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
  if (record.type == ValueType::kStream) {
    payload.form(value.stream.form());
  } else {
    payload.type(exported_type(record.type));
    payload.length(value.count);
  }
  payload.raw(value.body.take());
  add_restore(record, record.deadline, std::move(payload), out);
}

void add_timed_hash(const Record& record, const ExportedValue& hash, UnixMs shift, CommandList& out) {
  dumps::Writer payload;
  payload.begin(rdb::Type::kHash, hash.count);
  std::map<UnixMs, std::vector<std::string_view>> names_by_deadline;
  for (std::size_t i = 0; i < hash.timed_items.size(); i += 2) {
    const FieldItem field = decode_field_item(hash.timed_items[i]).value();
    payload.text(field.name);
    payload.text(hash.timed_items[i + 1]);
    if (hash.earliest_expiry != kNoDeadline && field.deadline != kNoDeadline)
      names_by_deadline[shifted_deadline(field.deadline, shift)].push_back(field.name);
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
  const rdb::Stream stream = rdb::read_stream(in, value.stream.form());
  if (!in.ok() || stream.is_too_large) return cannot_export(record.key, "it is too large to be re-encoded");
  dumps::Writer payload;
  const rdb::StreamState empty{.last = {},
                               .max_deleted = {},
                               .added = stream.added,
                               .groups = stream.groups,
                               .producers = stream.producers};
  payload.form(empty.form());
  rdb::StreamWriter().finish(empty, payload);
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

Result<void> add_whole_value(const Record& record, ExportedValue& value, UnixMs shift, CommandList& out) {
  if (value.stream.has_unportable_field()) return add_stream_by_entries(record, value, out);
  if (record.type == ValueType::kJson) {
    if (value.count != 1 || record.items.size() != 1)
      return cannot_export(record.key, "its items are malformed");
    out.add({"JSON.SET", record.key, "$", record.items.front()});
    add_key_deadline(record, out);
  } else if (record.has_field_deadlines) {
    add_timed_hash(record, value, shift, out);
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
  RedisAbilities used = options_.abilities;
  if (options_.drops_field_deadlines) used.has_field_deadlines = false;
  unreported_memory_bytes_ += estimate_memory_bytes(record, used);
  if (!*whole) return std::optional<EncodedKey>();
  ExportedValue& value = **whole;
  if (options_.drops_field_deadlines && value.earliest_expiry != kNoDeadline)
    value.drop_field_deadlines(options_.now);
  if (value.count == 0 && record.type != ValueType::kString) return std::optional<EncodedKey>();
  if (record.type == ValueType::kStream) unreported_memory_bytes_ += value.body.bytes().size();
  const bool has_field_deadlines = value.earliest_expiry != kNoDeadline;
  EncodedKey key{.has_deadlines = record.deadline != kNoDeadline || has_field_deadlines,
                 .end = end_of_key(record, value),
                 .memory_bytes = std::exchange(unreported_memory_bytes_, 0),
                 .has_losses = value.stream.has_losses()};
  Record shifted = record;
  shifted.deadline = shifted_deadline(record.deadline, options_.deadline_shift);
  if (const Result<void> added = add_whole_value(shifted, value, options_.deadline_shift, key.commands);
      !added)
    return added.error();
  key.misfit = misfit_of(record, has_field_deadlines, key.commands);
  return std::optional(std::move(key));
}

std::optional<Misfit> KeyEncoder::misfit_of(const Record& record, bool has_field_deadlines,
                                            const CommandList& commands) const {
  const RedisAbilities& abilities = options_.abilities;
  if (record.key == kExportMarker)
    return Misfit{IncompatibilityKind::kDatabase, "the export needs this name for its own marker",
                  "rename the key"};
  if (record.type == ValueType::kJson && !abilities.has_documents)
    return Misfit{IncompatibilityKind::kModule, "it is a JSON document",
                  "use a server that has the JSON module"};
  if (has_field_deadlines && !abilities.has_field_deadlines)
    return Misfit{IncompatibilityKind::kFieldDeadlines, "its fields have expiry times",
                  "use Redis 7.4 or Valkey 9, say --no-field-deadlines to let the fields last for ever"};
  if (commands.largest_argument() > abilities.argument_bytes_max ||
      commands.bytes().size() > abilities.request_bytes_max)
    return Misfit{IncompatibilityKind::kTooLarge, "it takes " + format_bytes(commands.bytes().size()),
                  "raise the server's proto-max-bulk-len to that size and its client-query-buffer-limit to "
                  "twice as much"};
  return std::nullopt;
}

}  // namespace ringhold::transfer
