#include "dataserver/session/data_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/bug.h"
#include "common/command/key_reach.h"
#include "common/command/scatter_traits.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold {

DataSession::DataSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                         const SessionEnvironment& environment, Reads reads, LocalShard& shard,
                         Dispatcher& dispatcher, Backpressure& backpressure, Forwarder& forwarder,
                         ChannelRegistry& channels, const ServerInfo& info, AdminCommands& admin,
                         DataSessionHost& host)
    : RespSession(id, local, std::move(stream), environment),
      shard_(shard),
      dispatcher_(dispatcher),
      backpressure_(backpressure),
      forwarder_(forwarder),
      channels_(channels),
      info_(info),
      admin_(admin),
      host_(host),
      allows_stale_reads_(reads == Reads::kLocal),
      cluster_(world().scheduler, shard, forwarder, channels, client(), replies()),
      read_gate_(world().scheduler, [this] { resume(); }) {}

DataSession::~DataSession() {
  if (submitted_count_ > 0) shard_.forget(*this);
}

void DataSession::on_gone() {
  cluster_.close();
  returned_commands_.clear();
  if (std::exchange(submitted_count_, 0) > 0) shard_.forget(*this);
}

void DataSession::on_rights_lost() {
  has_lost_rights_ = submitted_count_ > 0;
  cluster_.on_rights_lost();
}

namespace {

// Returns true if the command changes a setting with which its connection's commands are executed.
bool changes_client(const CommandRow& row) {
  return row.id == CommandId::kHello || row.id == CommandId::kAuth || row.id == CommandId::kReset ||
         row.id == CommandId::kSelect || row.id == CommandId::kClientNoTouch;
}

}  // namespace

void DataSession::prepare(std::span<const Args> requests) {
  static_assert(RequestParser::kBatchMax <= kKeysAhead);
  const bool has_shards = sees_one_redis();
  if (has_shards) cluster_.look_ahead(requests, submitted_count_ == 0);
  has_short_pipeline_ = has_shards && requests.size() > 1 && cluster_.is_short();
  if (requests.size() < 2) return shard_.store().read_ahead({});
  std::array<ComingKey, kKeysAhead> keys;
  for (std::size_t i = 0; i < requests.size(); ++i) keys[i] = coming_key(requests[i], client().database);
  shard_.store().read_ahead(std::span(keys).first(requests.size()));
}

bool DataSession::sees_one_redis() const {
  const TopologyPtr& topology = placement_.topology().current();
  if (topology == nullptr || client().knows_cluster) return false;
  // A server whose shard has been removed still forwards commands to the last one.
  if (topology->shards.size() < 2 &&
      (placement_.ownership().count() > 0 || forwarder_.own_shard() != nullptr))
    return false;
  return has_foreign_keys_ || !shard_.cluster_hosts().has(client().address.host);
}

bool DataSession::covers_cluster(const CommandRow& row) const {
  if (row.routing != Routing::kScatter || row.has(kAdminFlag) || !sees_one_redis()) return false;
  return !is_about_all_keys(row) || is_spread();
}

bool DataSession::must_wait(const CommandRow& row) {
  if (backpressure_.must_wait(row, client().database_of(row))) return true;
  if (row.routing == Routing::kScatter) {
    if (changes_migrating_state(row) && backpressure_.awaits_hand_over()) return true;
    // Script management commands are answered or checked without the log, so they could overtake writes.
    if (submitted_count_ > 0 && row.group == CommandGroup::kScripting && !row.passes_scripts()) return true;
  }
  // If this server loses the leadership, the commands that it has not executed are forwarded to the new
  // leader with the client's current settings. So the settings must not change while commands are unanswered.
  if (submitted_count_ > 0 && changes_client(row)) return true;
  // It is safe to wait while a forwarded command is in flight, because its reply will resume this session.
  const bool is_forwarding = !cluster_.idle();
  // SAVE and INFO must reflect all earlier writes of this client.
  if ((row.id == CommandId::kSave || row.id == CommandId::kInfo) && (submitted_count_ > 0 || is_forwarding))
    return true;
  if (row.id == CommandId::kShutdown && (submitted_count_ > 0 || is_forwarding)) return true;
  if (is_forwarding &&
      (cluster_.must_wait(row) || (row.routing == Routing::kScatter && !nothing_to_overtake())))
    return true;
  if (!row.is_for_shards()) return false;
  if (submitted_count_ > 0 && may_be_forwarded(row)) {
    has_held_command_ = row.id == CommandId::kSendMessage || row.routing == Routing::kSplit || row.has(kPush);
    return true;
  }
  if (!row.is_read_only() || shard_.may_read(fresh_time())) return false;
  if (allows_stale_reads_ && shard_.is_current(fresh_time())) return false;
  return !read_gate_.open(shard_, fresh_time(), position(), received());
}

// As in Redis, a command is not queued in MULTI if it could not be executed now either (BUSY or OOM).
std::string_view DataSession::why_not_queued(const CommandRow& row, Args args) {
  const bool needs_keys = dispatcher_.is_too_busy_for(row) || row.id == CommandId::kPing;
  if (needs_keys && awaits_script()) return kBusy;
  return row.has(kDenyOom) && !shard_.work().is_busy() && !shard_.memory().make_room(args, client().database)
             ? kOutOfMemory
             : std::string_view();
}

bool DataSession::is_read_only_script(const CommandRow& row, std::string_view name) {
  ScriptEngine& scripts = shard_.scripts().of(client().tenant_id);
  return row.id == CommandId::kEvalsha ? scripts.is_read_only_script(name)
                                       : scripts.is_read_only_function(shard_.state().functions(), name);
}

void DataSession::execute(const CommandRow& row, Args args) {
  if (row.has(kPubSub) || row.routing == Routing::kShard) {
    if (is_about_flushes(row) && args[kShardArgument] == kThisServer) {
      return dispatcher_.answer_archive_request(
          {.row = &row, .args = args},
          [done = reply_later()](std::string_view reply) { done(std::string(reply)); });
    }
    if (row.gather == Gather::kMost && client().tenant == nullptr &&
        placement_.topology().current() != nullptr) {
      ReplyWriter writer = replies().write();
      return channels_.answer_cluster_client(row, args, writer);
    }
    forwarder_.reach_itself();
    if (row.id == CommandId::kSendMessage && answer_if_no_receiver(row, args)) return;
    // If this PUBLISH has had to wait for a commit, each further PUBLISH would wait for another commit. So
    // send the client's later writes through the forwarding pipeline, too, where they can overtake messages.
    if (std::exchange(has_held_command_, false)) own_slots_in_pipeline_ = true;
    return forwarder_.can_forward() ? forward(row, args) : cluster_.answer_no_leader();
  }
  if (row.routing == Routing::kKeys || row.routing == Routing::kSplit) return execute_on_keys(row, args);
  row.routing == Routing::kScatter ? execute_on_keyspace(row, args) : execute_about_server(row, args);
}

// Answers a PUBLISH at once if the message has no receiver. Returns false if the message has to be forwarded.
//
// A message normally travels over a link from this server to itself. The link keeps the message in order with
// the messages of scripts, and slows down a fast sender. A message without a receiver needs neither.
bool DataSession::answer_if_no_receiver(const CommandRow& row, Args args) {
  const bool is_next =
      !has_held_command_ && submitted_count_ == 0 && cluster_.idle() && nothing_to_overtake();
  if (!is_next || !shard_.leads() || shard_.follows() || cluster_.awaits_topology() ||
      shard_.locks().is_active() || shard_.work().is_busy() || client().stamp.session != 0)
    return false;
  Call call = make_call(row, args, client().database_of(row));
  if (!dispatcher_.find_keys(call) || !placement_.owns(call) ||
      !channels_.has_no_receiver(
          {static_cast<ChannelKind>(args[2].front()), call.database, std::string(args[1])}))
    return false;
  const Verdict verdict = dispatcher_.admit(call, {client().tenant_id, 0, client().id, 0, client().address});
  verdict.action == Action::kRefuse ? replies().error(verdict.error) : replies().write().integer(0);
  return true;
}

void DataSession::execute_about_server(const CommandRow& row, Args args) {
  if (row.id == CommandId::kPing) return replies().error(kBusy);
  if (waits_for_copies(row)) return cluster_.wait(row, args, shard_.is_durable());
  if (row.id == CommandId::kDebugSleep) return sleep(args);
  if (row.id == CommandId::kShutdown)
    return shut_down(args, std::bind_front(&DataSessionHost::request_shutdown, &host_));
  if (changes_users(row))
    return host_.user_keeper().change(UsersCommand::of(row, args, client(), environment().users),
                                      reply_later());
  admin_.execute({row, args, mutable_client(), replies(), cluster_, guard_});
}

// Returns true if the command might be forwarded. Such a command must wait until the replica has answered the
// client's earlier commands, because it could overtake them. The main reasons to forward are:
// - Another server is the leader now.
// - Earlier commands of the client were forwarded.
// - The keys may be on several shards. This cannot happen in an unsharded database, and a client that knows
//   Redis Cluster gets an error instead.
// - The command belongs to a short pipeline, and has to wait for the earlier commands on other slots.
// - The command is a push. The forwarding pipeline makes a push wait for earlier writes on other shards, but
//   the pipeline does not know the writes that were submitted to the replica.
bool DataSession::may_be_forwarded(const CommandRow& row) {
  return !shard_.leads() || !nothing_to_overtake() || row.has(kBlocking) ||
         row.group == CommandGroup::kPubsub || row.routing == Routing::kShard ||
         (row.routing == Routing::kScatter && client().tenant != nullptr) || covers_cluster(row) ||
         (orders_slots() && is_spread()) || is_push_after_forwarded(row) ||
         ((row.routing == Routing::kSplit || row.has(kPush)) && placement_.ownership().count() < kSlotCount &&
          !client().database.is_whole() && !client().knows_cluster);
}

// Returns true if the command is a push, and earlier commands of its client are in flight to other shards.
bool DataSession::is_push_after_forwarded(const CommandRow& row) const {
  return !cluster_.idle() && row.has(kPush) && !client().knows_cluster;
}

void DataSession::execute_on_keyspace(const CommandRow& row, Args args) {
  if (placement_.topology().remembered() != nullptr) return cluster_.answer_no_topology();
  const Database database = client().database_of(row);
  // All keys of an unsharded database are on one shard, so any slot of the database identifies that shard.
  const Slot home{static_cast<std::uint16_t>(first_slot(database))};
  const bool is_placed = placement_.is_sharded(database) && is_about_all_keys(row) &&
                         !client().knows_cluster &&
                         places_database_0(placement_.topology().current()->shards);
  const bool is_elsewhere = is_placed ? !shard_.accepts_all_keys()
                                      : is_of_one_shard(row, database) && !placement_.ownership().owns(home);
  // A tenant's command, such as FLUSHALL, may concern other shards, too.
  if (client().tenant != nullptr || covers_cluster(row)) {
    own_slots_in_pipeline_ = true;
    return forwarder_.can_forward() ? forward(row, args) : cluster_.answer_no_leader();
  }
  const bool leads = shard_.leads() && !shard_.follows() && !is_elsewhere;
  const Shard* own = !leads && forwarder_.can_forward() ? forwarder_.own_shard() : nullptr;
  if (forwarder_.can_forward() && (is_elsewhere || (!cluster_.idle() && orders_slots()))) {
    own_slots_in_pipeline_ = own_slots_in_pipeline_ || !is_elsewhere || is_placed;
    return forward(row, args);
  }
  if (leads || may_answer_as_follower(row) || (own == nullptr && row.is_read_only())) {
    Call call = make_call(row, args, database);
    return execute_locally(call);
  }
  if (own == nullptr) return cluster_.answer_no_leader();
  own_slots_in_pipeline_ = true;
  cluster_.submit_to_shard(row, args, client().stamp, own->name, replies().defer());
}

// Returns true if a follower may answer the command from its own keys. A client with tracking is never
// answered by a follower, because a stale value would stay in the client's cache.
bool DataSession::may_answer_as_follower(const CommandRow& row) const {
  return row.is_read_only() && client().tracking == 0 && (client().readonly || allows_stale_reads_) &&
         shard_.is_current(fresh_time()) &&
         shard_.store().tenants().id_of(client().database) == client().tenant_id;
}

void DataSession::execute_on_keys(const CommandRow& row, Args args) {
  if (cluster_.awaits_topology()) return cluster_.answer_no_topology();
  // If this command has waited for a commit, each further command on several keys would wait for another one.
  // The forwarding pipeline avoids these waits.

  const bool must_keep_order = ((has_short_pipeline_ && is_spread()) || !cluster_.idle()) && orders_slots();
  const bool goes_by_pipeline =
      (std::exchange(has_held_command_, false) || is_push_after_forwarded(row) || must_keep_order) &&
      submitted_count_ == 0 && !client().knows_cluster && forwarder_.can_forward();
  Call call = make_call(row, args, client().database);
  // Blocking commands of direct clients go through a link to this server itself, like those of proxies.
  if (row.has(kBlocking)) {
    forwarder_.reach_itself();
  } else if (dispatcher_.ignores_slots()) {
    return execute_locally(call);
  }
  if (const Result<void> found = dispatcher_.find_keys(call); !found)
    return replies().error(found.error().message);
  // A standalone server behaves like a plain Redis server, so one command may name keys of several slots. An
  // unsharded database allows this, too, on whichever shard it is.
  const bool has_shards = placement_.is_sharded(call.database);
  const bool redirects = client().knows_cluster && (has_shards || broken("moved-for-a-database"));
  const bool is_owned = placement_.owns(call);
  const Slot first = call.slot ? *call.slot : slot_of(args[call.keys.front()], call.database);
  const bool pops_as_follower = broken("follower-pops") && is_owned && row.has(kBlocking) && shard_.follows();
  const bool is_split = row.routing == Routing::kSplit && row.id != CommandId::kWatch;
  // A command with a stamp may have begun as a transaction across shards before, and must find that transaction.
  const bool has_all_keys = shard_.accepts_all_keys() && call.stamp->session == 0;
  // A client that knows Redis Cluster may have an old map of the slots, and sends a script without keys anywhere.
  if (has_shards && !is_owned && !row.has(kInternal) && !placement_.ownership().has_owned(first))
    has_foreign_keys_ = true;
  // Only the pipeline can send a script again that turns out to need all keys.
  const bool may_reach_further =
      has_shards && !client().knows_cluster && (row.keys.patterns || is_transaction(row));
  const KeyReach reach = may_reach_further ? reach_of(row, args, /*on_copies=*/false) : KeyReach::kNamedKeys;
  const bool may_need_all_keys =
      reach == KeyReach::kAllDatabases ||
      (is_spread() && (reach == KeyReach::kAllKeys || (runs_scripts(row) && sees_one_redis())));
  if (has_shards && call.spans_slots && redirects && (!is_split || !is_owned)) {
    replies().error(kCrossSlot);
  } else if (may_need_all_keys ||
             (has_shards && !has_all_keys && needs_atomic(row, args, !call.spans_slots))) {
    forward_in_order(call);
  } else if (pops_as_follower || (is_owned && !row.has(kBlocking) && nothing_to_overtake() &&
                                  !goes_by_pipeline && (shard_.leads() || may_answer_as_follower(row)))) {
    execute_locally(call);
  } else if (redirects && (!is_owned || !shard_.leads()) &&
             !(shard_.leads() && placement_.ownership().is_awaited(first))) {
    // A leader whose slot is being handed over does not redirect, because no server serves the slot during
    // that time.
    redirect(first);
  } else if (!forwarder_.can_forward()) {
    cluster_.answer_no_leader();
  } else {
    // A command on this server's own slots is forwarded, too, if it could otherwise overtake earlier commands
    // that are still in flight.
    own_slots_in_pipeline_ = own_slots_in_pipeline_ || is_owned || !call.slot;
    forward(row, args);
  }
}

void DataSession::execute_locally(Call& call) {
  // Only a command that arrives over a link can wait for a lock, so forward the command to this server.
  if (shard_.locks().is_active() && shard_.leads() && shard_.locks().blocks(call)) [[unlikely]]
    return forward_in_order(call);
  const Verdict verdict =
      dispatcher_.admit(call, {client().tenant_id, client().tracking, client().id, 0, client().address});
  if (verdict.action == Action::kRefuse) return replies().error(verdict.error);
  if (verdict.action == Action::kRunScript) return run_script(call);
  if (verdict.action == Action::kLog) {
    // A command with a stamp from its client may be a retry, so it must go through the log.
    const std::string_view reply =
        call.stamp->session == 0 ? dispatcher_.answer_if_unchanged(call, fresh_time()) : std::string_view();
    if (!reply.empty()) return replies().write().raw(reply);
    ++submitted_count_;
    return dispatcher_.submit(call, *this, replies().defer());
  }
  ReplyWriter writer = replies().write();
  // CLIENT PAUSE holds all writers of a standalone server, whose keys then stay as they are.
  const bool keeps_expired_keys = environment().pause.holds_writes(fresh_time()) &&
                                  call.row->is_read_only() && placement_.topology().current() == nullptr;
  if (keeps_expired_keys) shard_.store().set_passive_expiry(false);
  auto rest = dispatcher_.execute(call, writer, {this, replies().may_write_slowly(), fresh_time()});
  if (keeps_expired_keys) shard_.store().set_passive_expiry(true);
  if (rest != nullptr) {
    replies().write_slowly(std::move(rest));
    host_.on_slow_reply(*this);
  }
}

void DataSession::run_script(const Call& call) {
  const Ticket ticket = replies().defer();
  dispatcher_.run_script(call, fresh_time(), guard_.wrap([this, ticket](std::string_view text) {
    if (replies().was_slow(ticket)) replies().record_slow(ticket, {});
    replies().complete(ticket, text);
  }));
}

// Returns true if a command can be executed here without overtaking a forwarded command of this client.
//
// When a command is split among shards, the part for this server is forwarded, too. Until the pipeline is
// idle again, all commands on this server's slots must then be forwarded.
bool DataSession::nothing_to_overtake() {
  if (cluster_.idle()) {
    own_slots_in_pipeline_ = false;
  } else if (pipeline_version_ != placement_.topology().version()) {
    own_slots_in_pipeline_ = true;  // Slots may have moved to this server since the commands were forwarded.
  }
  return !own_slots_in_pipeline_ && cluster_.settled();
}

void DataSession::forward(const CommandRow& row, Args args) {
  forwarder_.count_forwarded();
  if (cluster_.idle()) pipeline_version_ = placement_.topology().version();
  cluster_.submit(row, args, client().stamp, replies().defer());
}

void DataSession::forward_in_order(const Call& call) {
  const ByteBuffer encoded = encoded_arguments(call.args);
  forwarder_.count_forwarded();
  if (cluster_.idle()) pipeline_version_ = placement_.topology().version();
  if (submitted_count_ > 0 && returned_commands_.empty()) replies().hold();
  returned_commands_.push_back({replies().defer(), std::string(encoded.view()), *call.stamp});
  if (submitted_count_ == 0) forward_returned_commands();
}

namespace {

std::string why_not_done(CommandEnd end, std::string_view text) {
  switch (end) {
    case CommandEnd::kTooLate:
      return "UNCERTAIN the stamp's deadline has passed; if the command was sent before, it may have taken "
             "effect";
    case CommandEnd::kUnknown:
      return fmt::format("UNCERTAIN {}; whether the command took effect is unknown", text);
    case CommandEnd::kGivenUp:
      return fmt::format("CLUSTERDOWN {}; the command was not executed", text);
    default:
      return "CLUSTERDOWN this replica has just lost the leadership of its shard; the command was not "
             "executed";
  }
}

}  // namespace

// Called by the replica with the outcome of a submitted command.
void DataSession::on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) {
  --submitted_count_;
  if (end == CommandEnd::kDone) {
    if (replies().was_slow(tag)) replies().record_slow(tag, {});
    replies().complete(tag, text);
  } else if (end == CommandEnd::kMoved && forwarder_.can_forward()) {
    // Pause the client's later commands until the returned commands have been forwarded.
    if (returned_commands_.empty()) replies().hold();
    returned_commands_.push_back({tag, std::string(text), stamp});
  } else {
    reply_with_failure(tag, end, text);
  }
  if (submitted_count_ > 0) return;
  if (!returned_commands_.empty()) {
    forward_returned_commands();
    replies().release();
  }
  has_lost_rights_ = false;
  resume();
}

// Forwards the commands in `returned_commands_`. The replica may have returned them in any order, so they are first
// sorted into the order in which the client sent them.
void DataSession::forward_returned_commands() {
  std::vector<ReturnedCommand> moved = std::exchange(returned_commands_, {});
  std::sort(moved.begin(), moved.end(),
            [](const ReturnedCommand& a, const ReturnedCommand& b) { return a.ticket < b.ticket; });
  own_slots_in_pipeline_ = true;
  for (const ReturnedCommand& one : moved) {
    const std::vector<std::string_view> args = sink_arguments(one.arguments);
    const CommandRow& row = *find_command(args).row;
    const Shard* own = forwarder_.own_shard();
    const Database database = client().database_of(row);
    const std::string why = has_lost_rights_ ? why_no_longer_allowed(client(), row, args, database) : "";
    if (!why.empty()) {
      replies().complete_with(one.ticket, [&why](ReplyWriter& writer) { writer.error(why); });
    } else if (row.routing != Routing::kScatter || is_of_one_shard(row, database)) {
      cluster_.submit(row, args, one.stamp, one.ticket);
    } else if (own != nullptr) {
      cluster_.submit_to_shard(row, args, one.stamp, own->name, one.ticket);
    } else {
      reply_with_failure(one.ticket, CommandEnd::kMoved, {});
    }
  }
}

void DataSession::reply_with_failure(Ticket ticket, CommandEnd end, std::string_view text) {
  replies().complete_with(ticket, [&](ReplyWriter& writer) { writer.error(why_not_done(end, text)); });
}

void DataSession::redirect(Slot slot) {
  cluster_.answer_with_leaders([this, slot](ReplyWriter& reply) {
    const Shard& owner = placement_.topology().current()->owner(slot);
    const ShardHealth health = info_.shard_health(owner);
    const Address& leader = replica_to_ask(owner, health);
    reply.error(leader == placement_.self() && !health.leader
                    ? cluster_.why_no_leader()
                    : fmt::format("MOVED {} {}:{}", slot.value, leader.host, leader.port));
  });
}

}  // namespace ringhold
