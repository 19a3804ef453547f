#include "dataserver/dispatch/executor.h"

#include <fmt/core.h>

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/slot.h"
#include "common/command/transact_arguments.h"
#include "common/resp/reply_parser.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/functions.h"
#include "dataserver/commands/handler.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/replica/shared_stamps.h"
#include "dataserver/session/server_info.h"
#include "dataserver/store/scan_position.h"

namespace ringhold {

Result<Call> Executor::read(const CommandRow& row, std::span<const std::string_view> args,
                            Database database) {
  Call call{.row = &row, .args = args, .database = database, .keys = {}, .slot = {}};
  if (row.routing != Routing::kKeys && row.routing != Routing::kSplit) return call;
  if (const Result<void> found = key_positions(row, args, positions_); !found) return found.error();
  INVARIANT(!positions_.empty());
  call.keys = positions_;
  const Slot first = node_.store.slot(args[positions_.front()], database);
  const bool one_slot = std::all_of(positions_.begin() + 1, positions_.end(),
                                    [&](std::uint32_t at) { return slot_of(args[at], database) == first; });
  // Keys that nobody knows beforehand may be of any slot where all are in one place.
  const bool is_spread = node_.topology.current() != nullptr && !database.is_whole();
  if (one_slot && (is_spread || !row.keys.patterns)) call.slot = first;
  return call;
}

bool Executor::owns(const Call& call) const {
  if (call.slot) return node_.ownership.owns(*call.slot);
  return std::all_of(call.keys.begin(), call.keys.end(), [&](std::uint32_t at) {
    return node_.ownership.owns(slot_of(call.args[at], call.database));
  });
}

bool Executor::owned_since(const Call& call, const TopologyVersion& version) const {
  if (call.slot) return node_.ownership.owns_since(*call.slot, version);
  return std::all_of(call.keys.begin(), call.keys.end(), [&](std::uint32_t at) {
    return node_.ownership.owns_since(slot_of(call.args[at], call.database), version);
  });
}

// Most of what may be due was so in the log's time too, and is only not erased yet: once it is, the store
// knows.
bool Executor::may_see_due_keys(UnixMs logged, UnixMs now) {
  Store& store = node_.store;
  if (!store.may_have_due(now)) return false;
  if (!store.active_expiry() || store.expire_slice(logged, limits::kExpirySliceKeys).more) return true;
  return store.has_due_since(logged, now);
}

namespace {

// What the log has to be understood at before the command may stand in it.
ReleaseLevel level_of(const Call& call) {
  const ReleaseLevel own = ringhold::level_of(*call.row, call.args);
  ReleaseLevel level = call.database.is_whole() ? std::max(own, kLevelOfDatabases) : own;
  if (!is_transaction(*call.row)) return level;
  TransactArguments arguments(call.args);
  for (std::span<const std::string_view> args; arguments.next(args);) {
    if (const CommandRow* row = find_command(args).row; row != nullptr)
      level = std::max(level, ringhold::level_of(*row, args));
  }
  return level;
}

// Which scripts a server knows, and its parameters, are its own business, not its shard's.
bool is_about_server(const CommandRow& row) {
  return (row.routing == Routing::kScatter && row.group == CommandGroup::kScripting && !row.is_write()) ||
         row.id == CommandId::kSetParameters;
}

}  // namespace

bool Executor::goes_by_log(const Call& call, std::uint64_t sender) {
  const CommandRow& row = *call.row;
  if (is_about_server(row)) return false;
  if (!row.is_read_only() || level_of(call) > node_.log_level() ||
      node_.replica->reads_by_log(sender, call.slot))
    return true;
  if (node_.store.deadlines() == 0) return false;
  const UnixMs logged = node_.replica->log_time();
  const UnixMs now = node_.log_time();
  if (row.routing == Routing::kScatter || row.keys.patterns) return may_see_due_keys(logged, now);
  return std::any_of(call.keys.begin(), call.keys.end(), [&](std::uint32_t at) {
    const std::string_view key = call.args[at];
    return node_.store.is_due_since(key, node_.store.slot(key, call.database), logged, now);
  });
}

std::string Executor::refused(const Call& call, std::size_t bytes, const Stamp& stamp) {
  if (level_of(call) > node_.log_level()) {
    const std::string what = runs_scripts(*call.row)               ? "scripts"
                             : call.row->level > node_.log_level() ? fmt::format("'{}'", call.row->name)
                                                                   : "numbered databases";
    return fmt::format("ERR not all replicas of this shard know {} yet: upgrade the others first", what);
  }
  if (has_too_many_words(call)) return std::string(kTooManyWords);
  if (bytes >
      limits::kReplicaCommandBytesMax + limits::kMiB)  // a value of that size, its key and its options
    return fmt::format("ERR a command to a shard with --data-dir is limited to {} MB",
                       limits::kReplicaCommandBytesMax / limits::kMiB);
  // One that was executed already takes no room, and gets the reply that it had.
  if (!has_room(call) && !node_.replica->has_executed(stamp)) return std::string(no_room_error(*call.row));
  if (call.row->id != CommandId::kFunctionLoad && call.row->id != CommandId::kFunctionRestore) return {};
  if (node_.replica->has_executed(stamp)) return {};
  // Which libraries there will be, only the log knows: it refuses a name that is taken.
  const Result<NewLibraries> added = read_new_libraries(*call.row, call.args, FunctionLibraries());
  return added ? check_new_libraries(*added, node_.functions(), node_.scripts) : added.error().message;
}

Stamp Executor::logged_stamp(const Call& call, Stamp stamp) const {
  if (stamp.sharing == StampSharing::kNone) return stamp;
  const bool is_off = stamp.sharing == StampSharing::kSame && broken(Bug::kPartsShareRecord);
  if (is_off || node_.log_level() < kLevelOfSharedStamps || !is_recorded_by_slot(*call.row, call.database))
    stamp.sharing = StampSharing::kNone;
  return stamp;
}

std::string_view Executor::encode(std::span<const std::string_view> args) {
  constexpr std::size_t kKeptBytes = 64 * limits::kKiB;
  // One for all connections: so it is at hand.
  ByteBuffer& encoded = node_.encoded;
  encoded.clear();
  if (encoded.capacity() > kKeptBytes) encoded.release_if_empty();
  encode_arguments(encoded, args);
  return encoded.view();
}

std::unique_ptr<ReplySource> Executor::run(const Call& call, ReplyWriter& reply, const Caller& caller) {
  if (!has_room(call)) {
    reply.error(no_room_error(*call.row));
    return nullptr;
  }
  node_.store.select(call.database);
  const bool clustered = node_.topology.current() != nullptr && !call.database.is_whole();
  const UnixMs now = node_.execution_time(caller.now);
  ChangedKeys* changed = node_.changed_keys();
  if (!node_.is_durable() && !call.row->is_read_only()) changed->begin_command(now);
  std::vector<SentMessage> messages;
  CommandContext context{.args = call.args,
                         .reply = reply,
                         .store = node_.store,
                         .now = now,
                         .seed = Seed(node_.world.rng),
                         .clustered = clustered,
                         .changed = changed,
                         .scripts = &node_.scripts,
                         .functions = &node_.functions(),
                         .messages = &messages,
                         .bounds = {.memory_ceiling = MemoryBound{node_.options.max_memory, {}}.ceiling()},
                         .owner = caller.owner,
                         .may_reply_slowly = caller.takes_slow_replies};
  if (caller.shared_stamp != nullptr) [[unlikely]] {
    node_.cache_records.advance(now);
    run_part(*call.row, context, *caller.shared_stamp, node_.cache_moves->served(), node_.cache_records);
  } else {
    run_handler(*call.row, context);
  }
  if (!messages.empty()) node_.messenger.send(messages);
  // On a replica only reads come this way.
  if (!node_.is_durable()) node_.waiters.serve();
  return std::move(context.slow_reply);
}

void Executor::run_scan_with_positions(const Call& call, ReplyWriter& reply) {
  ByteBuffer plain;
  ReplyWriter plain_writer(plain, reply.version());
  run(call, plain_writer, {});
  const auto halves = split_aggregate(plain.view());
  if (!halves || halves->size() != 2) {  // an error reply
    reply.raw(plain.view());
    return;
  }
  const auto keys = split_aggregate((*halves)[1]);
  INVARIANT(keys.ok());
  reply.array(2);
  reply.raw((*halves)[0]);
  reply.array(keys->size() * 2);
  for (const std::string_view raw : *keys) {
    const auto key = decode_reply(raw);
    INVARIANT(key.ok());
    const HashedKey hashed = node_.store.hash(key->text, call.database);
    const ScanPosition position = ScanPosition::of(hashed.slot.value, hashed.order);
    reply.raw(raw);
    reply.integer(static_cast<std::int64_t>(position.cursor(call.database)));
  }
}

void Executor::run_randomkey_with_size(const Call& call, ReplyWriter& reply) {
  reply.array(2);
  run(call, reply, {});
  reply.integer(static_cast<std::int64_t>(node_.store.figures(call.database).keys));
}

ClusterCommandContext Executor::cluster_context(const CommandRow& row, std::span<const std::string_view> args,
                                                ReplyWriter& reply) {
  ClusterCommandContext context{row, args, reply, node_.topology.current().get(), false, node_.self};
  context.count_keys_in_slot = [this](Slot slot) { return node_.store.slot_size(slot); };
  context.keys_in_slot = [this](Slot slot, std::size_t count_max) {
    const auto views = node_.store.keys_in_slot(slot, count_max);
    return std::vector<std::string>(views.begin(), views.end());
  };
  context.status = [this] { return cluster_status(node_); };
  if (context.topology != nullptr) context.health = all_health(node_);
  context.cache = &node_.cluster_replies;
  return context;
}

}  // namespace ringhold
