#include "dataserver/replica/transaction_part.h"

#include <algorithm>

#include "common/command/envelopes.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/store/types/hash/field_deadlines.h"

namespace ringhold {
namespace {

constexpr unsigned kHasReplyShares = 128;
constexpr unsigned kHasOwnTime = 64;

enum class PartWrite : std::uint8_t {
  kCommand = 0,
  kValue = 1,
  kStoreEvent = 2,
  kNamedEvent = 3,
  kFlush = 4
};

void write_arguments(WireWriter& out, CommandArguments command) {
  ByteBuffer encoded;
  if (!command.empty()) encode_arguments(encoded, command);
  out.bytes(encoded.view());
}

struct PartHead {
  std::uint64_t seed = 0;
  RespVersion resp = RespVersion::k2;
  std::uint64_t reply_shares = 1;
  UnixMs time = 0;
  // The encoded arguments of the TRANSACT command, which wraps the commands that this shard executes. Empty
  // if there are none.
  std::string_view transaction;
};

PartHead read_part_head(WireReader& in, const SlotLock& lock) {
  PartHead head{.seed = in.u64(), .time = lock.time};
  const unsigned flags = in.u8();
  if ((flags & ~(kHasReplyShares | kHasOwnTime)) == 3) head.resp = RespVersion::k3;
  if ((flags & kHasReplyShares) != 0) head.reply_shares = in.varint();
  if ((flags & kHasOwnTime) != 0) head.time += static_cast<std::uint32_t>(in.varint());
  head.transaction = in.bytes();
  return head;
}

void add_keys_of_command(std::string_view encoded, std::vector<std::string_view>& keys) {
  std::vector<std::string_view> args;
  const CommandRow* row = decode_arguments(encoded, args) && !args.empty() ? find_command_row(args) : nullptr;
  if (row == nullptr) return;
  std::vector<std::uint32_t> positions;
  for_each_command(*row, args, [&](const CommandRow& inner, CommandArguments command) {
    if (!key_positions(inner, command, positions)) return;
    for (const std::uint32_t at : positions) keys.push_back(command[at]);
  });
}

// Calls visit(kind, first field) for each write of a part. `in` must be positioned just after the part's head.
template <typename Visit>
void for_each_write(WireReader& in, const Visit& visit) {
  while (in.left() > 0) {
    const auto kind = static_cast<PartWrite>(in.u8());
    visit(kind, in.bytes());
    if (kind == PartWrite::kStoreEvent || kind == PartWrite::kNamedEvent) in.u8();
    if (kind == PartWrite::kValue || kind == PartWrite::kNamedEvent) in.bytes();
    if (kind == PartWrite::kFlush) in.u64();
  }
}

// Returns all keys of this shard's work for a transaction. `in` must be positioned just after `head`.
std::vector<std::string_view> keys_of_part(const PartHead& head, WireReader& in) {
  std::vector<std::string_view> keys;
  if (!head.transaction.empty()) add_keys_of_command(head.transaction, keys);
  for_each_write(in, [&keys](PartWrite kind, std::string_view first) {
    if (kind != PartWrite::kFlush)
      kind == PartWrite::kCommand ? add_keys_of_command(first, keys) : keys.push_back(first);
  });
  return keys;
}

const CommandRow& flush_row_named(std::string_view name) {
  return command_row(name == command_row(CommandId::kFlushall).name ? CommandId::kFlushall
                                                                    : CommandId::kFlushdb);
}

// Applies the writes that the coordinating shard has computed for this shard. `context` is the context of
// this shard's whole work for the transaction.
class PartWrites {
 public:
  PartWrites(CommandContext& context, const SlotLock& lock, SlotLocks& locks)
      : context_(context), store_(context.store), lock_(lock), locks_(locks) {}

  void run(WireReader& in) {
    while (in.left() > 0) {
      const auto kind = static_cast<PartWrite>(in.u8());
      const std::string_view first = in.bytes();
      store_.select({});
      switch (kind) {
        case PartWrite::kCommand:
          replay(first);
          break;
        case PartWrite::kValue:
          put(first, in.bytes());
          break;
        case PartWrite::kStoreEvent:
          store_.notify_event(static_cast<KeyEvent>(in.u8()), store_.hash(first));
          break;
        case PartWrite::kNamedEvent:
          notify_named_event(first, in);
          break;
        case PartWrite::kFlush:
          flush(flush_row_named(first), in.u64());
          break;
      }
    }
  }

 private:
  void replay(std::string_view encoded) {
    const CommandRow* row =
        decode_arguments(encoded, args_) && !args_.empty() ? find_command_row(args_) : nullptr;
    if (row == nullptr) return;
    ignored_.clear();
    ReplyWriter reply(ignored_, context_.reply.version());
    CommandContext one{.args = args_,
                       .reply = reply,
                       .store = store_,
                       .now = context_.now,
                       .seed = context_.seed.split(),
                       .clustered = true,
                       .bounds = context_.bounds};
    // The coordinating shard has already executed the command on a copy of the key, so the command must not
    // be refused here for the size of its reply.
    one.bounds.recorded_reply_bytes_max = limits::kRequestBytesMax;
    run_nested(*row, one);
  }

  // Replaces the key's value without keyspace notifications, because those follow as separate writes.
  void put(std::string_view name, std::string_view bundle) {
    KeyEventQueue* const events = store_.event_queue();
    const HashedKey key = store_.hash(name);
    const Place place = store_.find(key, context_.now, Use::kWrite);
    store_.set_event_queue(nullptr);
    if (place) store_.erase(key, place);
    // The result is ignored, because the coordinating shard has produced the bundle from valid keys.
    static_cast<void>(unpack_keys(bundle, store_, context_.now));
    store_.set_event_queue(events);
  }

  // A slot that has arrived since the LOCK was flushed by its former owner, and may have newer keys.
  void flush(const CommandRow& row, std::uint64_t id) {
    SlotSet spared = ~SlotSet();
    for (const Slot slot : lock_.claim.slots) spared.reset(unit_of(slot));
    flush_all_but(row, context_, spared, id);
  }

  void notify_named_event(std::string_view key, WireReader& in) {
    const auto which = static_cast<KeyEventClass>(in.u8());
    const std::string_view name = locks_.intern_event_name(in.bytes());
    if (!name.empty()) tell_key_event(context_, name, which, key);
  }

  CommandContext& context_;
  Store& store_;
  const SlotLock& lock_;
  SlotLocks& locks_;
  std::vector<std::string_view> args_;
  ByteBuffer ignored_;
};

}  // namespace

BareTransaction::BareTransaction(std::string_view caller)
    : words_{command_row(CommandId::kTransact).name, "0", "0"} {
  if (!caller.empty()) words_.insert(words_.end(), {"2", kAsUser, caller});
}

void BareTransaction::add(CommandArguments command) {
  words_.emplace_back(
      argument_count_texts_.try_emplace(command.size(), std::to_string(command.size())).first->second);
  words_.insert(words_.end(), command.begin(), command.end());
  ++command_count_;
}

void TransactionPartWriter::add_command(CommandArguments command) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kCommand));
  write_arguments(out, command);
}

void TransactionPartWriter::add_value(std::string_view key, const Entry* entry, UnixMs now) {
  KeyBundle bundle;
  if (entry != nullptr) bundle.add(*entry, now);
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kValue));
  out.bytes(key);
  out.bytes(bundle.take());
}

void TransactionPartWriter::add_flush(const CommandRow& row, std::uint64_t id) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kFlush));
  out.bytes(row.name);
  out.u64(id);
}

void TransactionPartWriter::add_event(KeyEvent event, std::string_view key) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kStoreEvent));
  out.bytes(key);
  out.u8(static_cast<std::uint8_t>(event));
}

void TransactionPartWriter::add_event(std::string_view name, KeyEventClass which, std::string_view key) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kNamedEvent));
  out.bytes(key);
  out.u8(static_cast<std::uint8_t>(which));
  out.bytes(name);
}

std::string TransactionPartWriter::encode(const BareTransaction& commands, RespVersion resp,
                                          std::uint64_t seed, std::size_t reply_shares,
                                          std::uint64_t after_lock_ms) const {
  if (commands.empty() && writes_.empty()) return {};
  ByteBuffer head;
  WireWriter out(head);
  out.u64(seed);
  out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(resp) | (reply_shares > 1 ? kHasReplyShares : 0) |
                                   (after_lock_ms > 0 ? kHasOwnTime : 0)));
  if (reply_shares > 1) out.varint(reply_shares);
  if (after_lock_ms > 0) out.varint(after_lock_ms);
  write_arguments(out, commands.empty() ? CommandArguments() : commands.arguments());
  return std::string(head.view()).append(writes_.view());
}

std::vector<const CommandRow*> flushes_in_part(std::string_view part) {
  WireReader in(part);
  read_part_head(in, {});
  std::vector<const CommandRow*> rows;
  for_each_write(in, [&rows](PartWrite kind, std::string_view first) {
    if (kind == PartWrite::kFlush) rows.push_back(&flush_row_named(first));
  });
  return rows;
}

UnixMs next_expiry(Store& store, std::string_view key, UnixMs now) {
  const Entry* entry = store.peek(store.hash(key, {}));
  const UnixMs due = store.due_by(now);
  if (entry == nullptr || entry->is_due(due)) return kNoDeadline;
  const UnixMs deadline =
      earlier_deadline(entry->deadline(),
                       entry->has_field_deadlines() ? FieldDeadlines(*entry).first_after(due) : kNoDeadline);
  // The key or field is gone as long after its deadline as `now` is after `due`.
  return deadline == kNoDeadline || deadline == INT64_MAX ? deadline : deadline + (now - due);
}

bool is_part_early(std::string_view part, const SlotLock& lock, Store& store, UnixMs now) {
  WireReader in(part);
  const PartHead head = read_part_head(in, lock);
  if (head.time <= std::max(now, lock.time)) return false;
  return std::ranges::any_of(keys_of_part(head, in), [&](std::string_view key) {
    return has_passed(next_expiry(store, key, now), head.time);
  });
}

std::string execute_part(std::string_view part, const SlotLock& lock, Store& store, SlotLocks& locks,
                         std::size_t logged_reply_bytes_max) {
  WireReader in(part);
  const PartHead head = read_part_head(in, lock);
  ByteBuffer replies;
  ReplyWriter reply(replies, head.resp);
  std::vector<std::string_view> args;
  if (head.transaction.empty() || !decode_arguments(head.transaction, args)) args.clear();
  CommandContext context{.args = args,
                         .reply = reply,
                         .store = store,
                         .now = head.time,
                         .seed = head.seed,
                         .clustered = true,
                         .bounds = {.logged_reply_bytes_max = logged_reply_bytes_max}};
  context.bounds.logged_reply_bytes_max = share_of_reply_bound(context, head.reply_shares);
  const std::uint64_t own_value_bytes_max = store.options().value_bytes_max;
  store.set_value_bytes_max(lock.value_bytes_max);
  // The transaction's time may be ahead of the log's time. is_part_early() has ensured that no key expires
  // early because of that.
  const UnixMs kept_after = store.kept_after();
  if (head.time > lock.time) store.keep_due_after(std::max(kept_after, head.time));
  PartWrites(context, lock, locks).run(in);
  store.select({});
  args.empty() ? reply.array(0) : run_handler(command_row(CommandId::kTransact), context);
  store.keep_due_after(kept_after);
  store.set_value_bytes_max(own_value_bytes_max);
  return std::string(replies.view());
}

}  // namespace ringhold
