#include "dataserver/replica/transaction_part.h"

#include <algorithm>

#include "common/command/envelopes.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/nested_command.h"

namespace ringhold {
namespace {

constexpr unsigned kHasReplyShares = 128;

enum class PartWrite : std::uint8_t { kCommand = 0, kValue = 1, kStoreEvent = 2, kNamedEvent = 3 };

void write_arguments(WireWriter& out, CommandArguments command) {
  ByteBuffer encoded;
  if (!command.empty()) encode_arguments(encoded, command);
  out.bytes(encoded.view());
}

// Executes the writes of a part. `context` is that of the whole part.
class PartWrites {
 public:
  PartWrites(CommandContext& context, SlotLocks& locks)
      : context_(context), store_(context.store), locks_(locks) {}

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
          tell(first, in);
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
    // The home has executed it, so it must not be refused for the size of its reply.
    one.bounds.recorded_reply_bytes_max = limits::kRequestBytesMax;
    run_nested(*row, one);
  }

  // The events follow as writes of their own.
  void put(std::string_view name, std::string_view bundle) {
    KeyEventQueue* const events = store_.event_queue();
    const HashedKey key = store_.hash(name);
    const Place place = store_.find(key, context_.now, Use::kWrite);
    store_.set_event_queue(nullptr);
    if (place) store_.erase(key, place);
    static_cast<void>(unpack_keys(bundle, store_, context_.now));  // the home has made it
    store_.set_event_queue(events);
  }

  void tell(std::string_view key, WireReader& in) {
    const auto which = static_cast<KeyEventClass>(in.u8());
    const std::string_view name = locks_.lasting_name(in.bytes());
    if (!name.empty()) tell_key_event(context_, name, which, key);
  }

  CommandContext& context_;
  Store& store_;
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
  words_.emplace_back(counts_.try_emplace(command.size(), std::to_string(command.size())).first->second);
  words_.insert(words_.end(), command.begin(), command.end());
  ++commands_;
}

void ShareWriter::add_command(CommandArguments command) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kCommand));
  write_arguments(out, command);
}

void ShareWriter::add_value(std::string_view key, const Entry* entry, UnixMs now) {
  KeyBundle bundle;
  if (entry != nullptr) bundle.add(*entry, now);
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kValue));
  out.bytes(key);
  out.bytes(bundle.take());
}

void ShareWriter::add_event(KeyEvent event, std::string_view key) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kStoreEvent));
  out.bytes(key);
  out.u8(static_cast<std::uint8_t>(event));
}

void ShareWriter::add_event(std::string_view name, KeyEventClass which, std::string_view key) {
  WireWriter out(writes_);
  out.u8(static_cast<std::uint8_t>(PartWrite::kNamedEvent));
  out.bytes(key);
  out.u8(static_cast<std::uint8_t>(which));
  out.bytes(name);
}

std::string ShareWriter::encode(const BareTransaction& commands, RespVersion resp, std::uint64_t seed,
                                std::size_t reply_shares) const {
  if (commands.empty() && writes_.empty()) return {};
  ByteBuffer head;
  WireWriter out(head);
  out.u64(seed);
  out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(resp) | (reply_shares > 1 ? kHasReplyShares : 0)));
  if (reply_shares > 1) out.varint(reply_shares);
  write_arguments(out, commands.empty() ? CommandArguments() : commands.arguments());
  return std::string(head.view()).append(writes_.view());
}

std::string execute_part(std::string_view part, const SlotLock& lock, Store& store, SlotLocks& locks,
                         std::size_t logged_reply_bytes_max) {
  WireReader in(part);
  const std::uint64_t seed = in.u64();
  ByteBuffer replies;
  const unsigned resp = in.u8();
  const std::uint64_t reply_shares = (resp & kHasReplyShares) != 0 ? in.varint() : 1;
  ReplyWriter reply(replies, (resp & ~kHasReplyShares) == 3 ? RespVersion::k3 : RespVersion::k2);
  const std::string_view encoded = in.bytes();
  std::vector<std::string_view> args;
  if (encoded.empty() || !decode_arguments(encoded, args)) args.clear();
  CommandContext context{.args = args,
                         .reply = reply,
                         .store = store,
                         .now = lock.time,
                         .seed = seed,
                         .clustered = true,
                         .bounds = {.logged_reply_bytes_max = logged_reply_bytes_max}};
  if (reply_shares > 1)
    context.bounds.logged_reply_bytes_max =
        std::max(reply_bytes_bound(context) / reply_shares, limits::kSmallReplyBytes);
  const std::uint64_t own_value_bytes_max = store.options().value_bytes_max;
  store.set_value_bytes_max(lock.value_bytes_max);
  PartWrites(context, locks).run(in);
  store.select({});
  args.empty() ? reply.array(0) : run_handler(command_row(CommandId::kTransact), context);
  store.set_value_bytes_max(own_value_bytes_max);
  return std::string(replies.view());
}

}  // namespace ringhold
