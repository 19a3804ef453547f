#include "transfer/commands/export_contents.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace ringhold::transfer {

namespace {

// Encodes all keys, and passes them to the sender if there is one.
class EncodingPass final : public RecordSink {
 public:
  // `now` is the time by the cluster's clock.
  EncodingPass(const Context& context, const KeyEncoder::Options& options, UnixMs now, RedisSender* sender)
      : context_(context),
        encoder_(options),
        lua_(options.abilities.lua),
        now_(now),
        sender_(sender),
        contents_{ExportMisfits(context.request.load.selection)} {
    contents_.state.keys.fill(KeyTally(now));
  }

  Result<void> take(const Record& record) override {
    Result<std::optional<EncodedKey>> encoded = encoder_.take(record);
    if (!encoded) return encoded.error();
    if (!*encoded) return {};
    EncodedKey& key = **encoded;
    if (key.misfit) {
      contents_.misfits.add_key(record.database, record.key, *key.misfit);
      return {};
    }
    if (key.has_losses && !std::exchange(has_warned_of_stream_losses_, true))
      context_.progress.warn(stream_losses_warning(record.key));
    count(record, key);
    return sender_ != nullptr ? sender_->send(own_database(record.database), std::move(key)) : Result<void>();
  }
  Result<void> take_library(std::string_view code) override {
    if (contents_.misfits.admits_library(code, lua_)) contents_.state.libraries.emplace_back(code);
    return {};
  }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view key,
                                 const Incompatibility& cause) override {
    return cannot_export(key, cause.detail);
  }

  Result<ExportContents> read(ExportSource& source) {
    const auto counts = source.read(*this, sender_ != nullptr ? "sending" : "checking");
    const Result<void> whole = counts ? encoder_.check_all_complete() : counts.error();
    if (!whole) return whole.error();
    contents_.origins = counts->origins;
    return std::move(contents_);
  }

 private:
  void count(const Record& record, const EncodedKey& key) {
    contents_.state.keys.at(record.database).add(key.end);
    contents_.state.has_deadlines = contents_.state.has_deadlines || key.has_deadlines;
    contents_.bytes += key.commands.largest_argument() + record.key.size();
    // The keys of an old archive may have expired, and then take no memory.
    if (key.end == kNoDeadline || key.end > now_) kept_bytes_ += key.memory_bytes;
    // The server also holds a key's commands in the connection's buffer, which matters if the key is large.
    contents_.memory_bytes = std::max(contents_.memory_bytes, kept_bytes_ + key.commands.bytes().size());
    const std::vector<std::string>& labels = key.commands.labels();
    for (std::size_t i = 1; i < labels.size(); ++i)
      contents_.further_commands.insert(labels[i].substr(0, labels[i].find(' ')));
  }

  const Context& context_;
  KeyEncoder encoder_;
  LuaGlobals lua_;
  UnixMs now_;
  RedisSender* sender_;
  ExportContents contents_;
  std::uint64_t kept_bytes_ = 0;  // The memory of the keys so far.
  bool has_warned_of_stream_losses_ = false;
};

}  // namespace

Result<ExportContents> read_contents(const Context& context, ExportSource& source,
                                     const RedisAbilities& abilities, const ExportClocks& clocks,
                                     RedisSender* sender) {
  const KeyEncoder::Options options{.abilities = abilities,
                                    .now = source.time() + clocks.cluster_lead,
                                    .drops_field_deadlines = context.request.no_field_deadlines,
                                    .deadline_shift = clocks.shift};
  return EncodingPass(context, options, context.tasks.wall_ms() + clocks.cluster_lead, sender).read(source);
}

}  // namespace ringhold::transfer
