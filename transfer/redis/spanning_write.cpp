#include "transfer/redis/spanning_write.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/pop_options.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/commands/command_events.h"
#include "transfer/files/store_records.h"
#include "transfer/redis/limits.h"
#include "transfer/redis/write_translator.h"

namespace ringhold::transfer {

namespace {

// The scratch store's time. No key has expired at this time, because only the source expires keys.
constexpr UnixMs kBeforeAllDeadlines = 0;

bool moves_item(const CommandRow& row) {
  return row.id == CommandId::kLmove || row.id == CommandId::kRpoplpush;
}

// Adds one complete key of a store to a batch.
class KeyToBatch final : public RecordSink {
 public:
  KeyToBatch(std::string_view key, std::size_t shard, WriteBatch& batch)
      : key_(key), shard_(shard), batch_(batch) {}

  Result<void> take(const Record& record) override {
    if (record.key != key_) return {};
    if (record.is_first)
      batch_.add_key(shard_, {record.type, record.deadline, 0, {}, record.has_field_deadlines}, key_);
    batch_.add_words(record.items);
    return {};
  }
  Result<void> take_library(std::string_view /*code*/) override { return {}; }
  Result<void> take_incompatible(SourceDatabase /*database*/, std::string_view /*key*/,
                                 const Incompatibility& cause) override {
    return Error{cause.detail};
  }

 private:
  std::string_view key_;
  std::size_t shard_;
  WriteBatch& batch_;
};

Error too_large_to_follow(Words words) {
  return cannot_follow(words,
                       fmt::format("combines more than {} of keys in several slots. That needs an unsharded "
                                   "database, as with --database 0=1",
                                   format_bytes(limits::kFollowedCopyBytesMax)));
}

}  // namespace

std::optional<SpanningWrite> SpanningWrite::of(const CommandRow& row, Words words) {
  SpanningWrite write{.row = &row, .words = words};
  const Effects effects = effects_of(row, words);
  std::vector<std::uint32_t> keys;
  if (!effects.is_valid || !key_positions(row, words, keys)) return std::nullopt;
  if (moves_item(row)) {
    write.destination = words[2];
    write.on_source = {parse_pop(row, words)->from_front ? "LPOP" : "RPOP", words[1]};
    return write;
  }
  const bool renames = row.id == CommandId::kRename || row.id == CommandId::kRenamenx;
  if (renames) write.on_source = {"DEL", words[1]};
  std::size_t destinations = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const std::uint16_t flags = renames && i == 0 ? std::uint16_t{kKeyRo} : effects.flags_of_key(i);
    if ((flags & kKeyOw) == 0) write.inputs.push_back(words[keys[i]]);
    if ((flags & kKeyRo) != 0) continue;
    write.destination = words[keys[i]];
    ++destinations;
  }
  std::ranges::sort(write.inputs);
  write.inputs.erase(std::unique(write.inputs.begin(), write.inputs.end()), write.inputs.end());
  return destinations == 1 ? std::optional(std::move(write)) : std::nullopt;
}

Result<void> SpanningReader::compute(const SpanningWrite& write, WriteBatch& batch) {
  if (moves_item(*write.row)) return move_item(write, batch);
  if (scratch_ == nullptr) {
    scratch_ = std::make_unique<Store>(StoreOptions{});
    scratch_->set_value_bytes_max(limits::kStringBytesMax);
  }
  Result<void> computed = run_on_copies(write, batch);
  scratch_->drop_slot(slot_of(write.destination));
  for (const std::string_view key : write.inputs) scratch_->drop_slot(slot_of(key));
  while (scratch_->free_slice(limits::free_slice_entries)) {
  }
  return computed;
}

// Reads a key from its shard with LOAD READ. The reply includes the shard's stream position, which proves
// that the reply is neither outdated nor from a cache that has restarted.
Result<ReplyValue> SpanningReader::read(std::string_view what, std::string_view key) {
  const std::size_t shard = owner(key);
  const ShardName& name = run_.target().shards[shard].name;
  if (links_[shard] == nullptr) links_[shard] = std::make_unique<ShardLink>(cluster_, name);
  const std::string_view words[] = {"LOAD", "READ", name.id, what, key};
  Result<ReplyValue> reply = links_[shard]->call(words, limits::kFollowShardTimeout);
  if (!reply) return reply;
  if (reply->is_error()) return explain(*reply, name);
  has_lost_steps_ = reply->elements.size() != 2 || reply->elements[0].text != run_.position(shard);
  if (has_lost_steps_)
    return Error{fmt::format("shard '{}' is not where this import has left it", name.name)};
  return std::move(reply->elements[1]);
}

Result<void> SpanningReader::move_item(const SpanningWrite& write, WriteBatch& batch) {
  const PopOptions pop = *parse_pop(*write.row, write.words);
  const Result<ReplyValue> item = read(pop.from_front ? "FIRST" : "LAST", write.words[1]);
  if (!item) return item.error();
  if (item->is_null()) return cannot_follow(write.words, "moves an item that the cluster does not have");
  const std::string_view push[] = {pop.to_front ? "LPUSH" : "RPUSH", write.destination, item->text};
  batch.add_command(owner(write.destination), {}, push);
  return {};
}

Result<void> SpanningReader::run_on_copies(const SpanningWrite& write, WriteBatch& batch) {
  Store& store = *scratch_;
  std::size_t bytes = 0;
  for (const std::string_view key : write.inputs) {
    const Result<ReplyValue> copy = read("VALUE", key);
    if (!copy) return copy.error();
    bytes += copy->text.size();
    if (copy->is_null() || bytes > limits::kFollowedCopyBytesMax) return too_large_to_follow(write.words);
    if (Result<void> unpacked = unpack_keys(copy->text, store, kBeforeAllDeadlines); !unpacked)
      return unpacked;
  }
  ByteBuffer text;
  ReplyWriter reply(text, RespVersion::k2);
  CommandContext context{
      .args = write.words, .reply = reply, .store = store, .now = kBeforeAllDeadlines, .seed = 1};
  run_handler(*write.row, context);
  if (const std::string_view said = text.view(); said.starts_with('-'))
    return cannot_follow(write.words, fmt::format("fails here with {}", said.substr(1, said.find('\r') - 1)));
  const std::size_t shard = owner(write.destination);
  if (store.peek(store.hash(write.destination)) == nullptr) {
    batch.add_command(shard, {}, std::array<std::string_view, 2>{"DEL", write.destination});
    return {};
  }
  KeyToBatch sink(write.destination, shard, batch);
  Result<void> yielded =
      yield_keys(store, SlotSet().set(slot_of(write.destination).value), kBeforeAllDeadlines, sink);
  return yielded && batch.bytes() > limits::kFollowedCopyBytesMax ? too_large_to_follow(write.words)
                                                                  : yielded;
}

}  // namespace ringhold::transfer
