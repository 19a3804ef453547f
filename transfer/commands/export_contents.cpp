#include "transfer/commands/export_contents.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <utility>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

// Encodes all keys, and passes them to the sender if there is one.
class EncodingPass final : public RecordSink {
 public:
  EncodingPass(const Context& context, const RedisAbilities& abilities, UnixMs time, RedisSender* sender)
      : context_(context), encoder_(abilities, time, context.request.no_field_deadlines), sender_(sender) {}

  Result<void> take(const Record& record) override {
    Result<std::optional<EncodedKey>> encoded = encoder_.take(record);
    if (!encoded) return encoded.error();
    if (!*encoded) return {};
    EncodedKey& key = **encoded;
    if (key.incompatibility) return take_incompatible(record.database, record.key, *key.incompatibility);
    if (key.has_losses && !std::exchange(has_warned_of_stream_losses_, true))
      context_.progress.warn(stream_losses_warning(record.key));
    ExportContents::KeyCounts& keys = contents_.keys.at(record.database);
    keys = {keys.all + 1, keys.without_expiry + (key.may_expire ? 0 : 1)};
    contents_.bytes += key.commands.largest_argument() + record.key.size();
    return sender_ != nullptr ? sender_->send(record.database, std::move(key.commands)) : Result<void>();
  }
  Result<void> take_library(std::string_view code) override {
    contents_.libraries.emplace_back(code);
    return {};
  }
  Result<void> take_incompatible(SourceDatabase database, std::string_view key,
                                 const Incompatibility& cause) override {
    const bool is_skipped = context_.request.load.selection.skips(cause.reason);
    ++(is_skipped ? contents_.skipped : contents_.incompatible_keys[cause.reason]);
    if (contents_.incompatible_fields.size() >= limits::kIncompatibleKeysNamedMax) return {};
    contents_.incompatible_lines.push_back(fmt::format("{} \"{}\" in database {}: {}",
                                                       is_skipped ? "leaving out" : "cannot export",
                                                       printable(key), database, cause.detail));
    JsonObject& fields = contents_.incompatible_fields.emplace_back();
    fields.text("key", printable(key))
        .number("database", database)
        .text("reason", incompatibility_name(cause.reason));
    return {};
  }

  Result<ExportContents> read(ExportSource& source) {
    const auto counts = source.read(*this, sender_ != nullptr ? "sending" : "checking");
    const Result<void> whole = counts ? encoder_.check_all_complete() : counts.error();
    if (!whole) return whole.error();
    contents_.origins = counts->origins;
    return std::move(contents_);
  }

 private:
  const Context& context_;
  KeyEncoder encoder_;
  RedisSender* sender_;
  ExportContents contents_;
  bool has_warned_of_stream_losses_ = false;
};

std::string incompatibility_advice(IncompatibilityKind reason, std::uint64_t keys) {
  const char* remedy =
      reason == IncompatibilityKind::kModule ? "use a server that has the JSON module"
      : reason == IncompatibilityKind::kFieldDeadlines
          ? "use Redis 7.4 or Valkey 9, say --no-field-deadlines to let the fields last for ever"
      : reason == IncompatibilityKind::kTooLarge
          ? "raise the server's proto-max-bulk-len to that size and its "
            "client-query-buffer-limit to twice as much"
          : "rename the key";
  return fmt::format("{}: {}, or leave {} out with --skip {}", counted(keys, "key"), remedy,
                     keys == 1 ? "it" : "them", incompatibility_name(reason));
}

}  // namespace

Result<ExportContents> read_contents(const Context& context, ExportSource& source,
                                     const RedisAbilities& abilities, RedisSender* sender) {
  return EncodingPass(context, abilities, source.time(), sender).read(source);
}

Report incompatible_keys_report(const ExportContents& contents, const std::string& url) {
  std::vector<std::string> advice;
  for (const auto& [reason, keys] : contents.incompatible_keys)
    advice.push_back(incompatibility_advice(reason, keys));
  Report report{.lines = contents.incompatible_lines};
  report.fields.list("misfits", contents.incompatible_fields);
  report.failure =
      fmt::format("{} cannot hold all keys, and was not changed. For {}", url, fmt::join(advice, ". For "));
  return report;
}

}  // namespace ringhold::transfer
