#include "dataserver/session/data_session.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/text.h"
#include "common/command/scatter_traits.h"
#include "common/command/wait_time.h"
#include "dataserver/session/server_info.h"
#include "dataserver/store/keys_ahead.h"

namespace ringhold {

DataSession::DataSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                         const SessionEnvironment& environment, Node& node, DataSessionHost& host)
    : RespSession(id, local, std::move(stream), environment),
      node_(node),
      host_(host),
      executor_(node),
      reads_(node.world.scheduler, [this] { proceed(); }) {}

DataSession::~DataSession() {
  drop_subscriptions();
  if (submitted_ > 0 && node_.replica != nullptr) node_.replica->forget(*this);
}

void DataSession::listen(std::uint64_t id, ChannelKind kind, std::string_view name) {
  node_.reach_itself();
  if (!node_.can_forward()) return on_listening(id, "-CLUSTERDOWN no topology is known yet\r\n");
  SubscriptionHandler& handler = *this;
  if (listening_ == nullptr)
    listening_ = std::make_unique<RemoteSubscriptions>(node_.router, client().id, handler);
  node_.channels.add_own(subscribed_[id] = {kind, std::string(name)});
  listening_->begin(id, kind, name);
}

void DataSession::stop_listening(std::uint64_t id) {
  if (const auto ended = subscribed_.extract(id)) node_.channels.remove_own(ended.mapped());
  listening_ != nullptr ? listening_->end(id) : on_listening(id, {});
}

void DataSession::drop_subscriptions() {
  for (const auto& [id, name] : std::exchange(subscribed_, {})) node_.channels.remove_own(name);
}

void DataSession::wait_for_copies(Args args) {
  const auto wanted = copies_wanted(args);
  if (!wanted) return error(wanted.error().message);
  node_.reach_itself();
  const Ticket ticket = defer();
  const auto answer = [this, ticket](std::uint64_t copies) {
    // It may be on the stack.
    world().scheduler.destroy_later(std::move(copies_));
    complete(ticket, fmt::format(":{}\r\n", copies));
  };
  copies_ = std::make_unique<WaitCommand>(node_.router, client().id, answer);
  copies_->start(*wanted);
}

void DataSession::leave_wait(const std::function<void()>& done) {
  if (copies_ != nullptr) return done();
  node_.abandoned_waits.take(std::move(channel_), client().database, done);
}

void DataSession::on_gone() {
  copies_.reset();
  listening_.reset();
  drop_subscriptions();
  node_.abandoned_waits.take(std::move(channel_), client().database);
  moved_.clear();
  if (std::exchange(submitted_, 0) > 0) node_.replica->forget(*this);
}

namespace {

// Whether it changes the protocol, the role or the database of its connection.
bool changes_client(const CommandRow& row) {
  return row.id == CommandId::kHello || row.id == CommandId::kAuth || row.id == CommandId::kReset ||
         row.id == CommandId::kSelect;
}

}  // namespace

void DataSession::prepare(std::span<const Args> requests) {
  static_assert(RequestParser::kBatchMax <= kKeysAhead);
  if (requests.size() < 2) return node_.store.read_ahead({});
  std::array<ComingKey, kKeysAhead> keys;
  for (std::size_t i = 0; i < requests.size(); ++i) keys[i] = coming_key(requests[i], client().database);
  node_.store.read_ahead(std::span(keys).first(requests.size()));
}

bool DataSession::must_wait(const CommandRow& row) {
  if (node_.must_wait(row, client().database_of(row))) return true;
  if (row.routing == Routing::kScatter) {
    if (changes_what_moves(row) && node_.awaits_hand_over()) return true;
    // These are answered, or checked, without the log.
    if (submitted_ > 0 && row.group == CommandGroup::kScripting && !row.passes_scripts()) return true;
  }
  // Commands that the replica returns are sent to another leader with the client's present settings, so these
  // must not change before.
  if (submitted_ > 0 && changes_client(row)) return true;
  // While the channel is not idle a reply is still to come, and lets this session go on.
  const bool channel_is_busy = channel_ != nullptr && !channel_->idle();
  // These have to show what this client has written before.
  if ((row.id == CommandId::kSave || row.id == CommandId::kInfo) && (submitted_ > 0 || channel_is_busy))
    return true;
  if (row.routing == Routing::kScatter && channel_is_busy && !nothing_to_overtake()) return true;
  if (node_.replica == nullptr || !row.is_for_shards()) return false;
  if (submitted_ > 0 && may_leave_by_channel(row)) return true;
  if (!node_.replica_leads() || !row.is_read_only()) return false;
  const bool may_be_old = node_.options.reads == Reads::kLocal && node_.replica->is_current(fresh_time());
  return !may_be_old && !reads_.open(node_.shard, fresh_time(), position(), received());
}

// As in Redis: the transaction could not be executed now either.
std::string_view DataSession::why_not_queued(const CommandRow& row, Args args) {
  const bool needs_keys = node_.is_too_busy_for(row) || row.id == CommandId::kPing;
  if (needs_keys && node_.work.is_long()) return kBusy;
  return row.has(kDenyOom) && !node_.work.is_busy() && !node_.make_room(args) ? kOutOfMemory
                                                                              : std::string_view();
}

void DataSession::execute(const CommandRow& row, Args args) {
  if (row.id == CommandId::kPing) return error(kBusy);
  if (row.id == CommandId::kWait) return wait_for_copies(args);
  if (row.has(kPubSub)) {
    if (row.gather == Gather::kMost && node_.topology.current() != nullptr) {
      ReplyWriter writer = reply();
      return node_.channels.answer_share(row, args, writer);
    }
    node_.reach_itself();
    return node_.can_forward() ? forward(row, args) : answer_no_leader();
  }
  switch (row.routing) {
    case Routing::kKeys:
    case Routing::kSplit:
      execute_on_keys(row, args);
      return;
    case Routing::kScatter:
      execute_on_keyspace(row, args);
      return;
    case Routing::kProcess:
    case Routing::kCluster:
    case Routing::kMember:
      execute_about_server(row, args);
      return;
    case Routing::kConnection:
      break;
  }
  INVARIANT(false);
}

// Commands that the replica has not answered yet must not be overtaken by one that goes to a leader by the
// channel: because another leads now, because earlier ones are in there, or because its keys are of several
// shards.
bool DataSession::may_leave_by_channel(const CommandRow& row) {
  return !node_.replica_leads() || !nothing_to_overtake() || row.has(kBlocking) ||
         row.group == CommandGroup::kPubsub ||
         (row.routing == Routing::kSplit && node_.ownership.count() < kSlotCount);
}

void DataSession::execute_on_keyspace(const CommandRow& row, Args args) {
  if (node_.topology.remembered() != nullptr) return answer_no_topology();
  const Database database = client().database_of(row);
  // All keys of a whole database are in one place.
  const Slot home{static_cast<std::uint16_t>(first_slot(database))};
  const bool is_elsewhere = is_of_one_shard(row, database) && !node_.ownership.owns(home);
  Call call = make_call(row, args, database);
  const bool leads = node_.leads() && !node_.follows() && !is_elsewhere;
  const Shard* own = !leads && node_.can_forward() ? node_.own_shard() : nullptr;
  if (is_elsewhere && node_.can_forward()) return forward(row, args);
  if (leads || may_answer_as_follower(row) || (own == nullptr && row.is_read_only())) return run_here(call);
  if (own == nullptr) return answer_no_leader();
  own_in_channel_ = true;
  const Ticket ticket = defer();
  channel().submit_to_shard(command(row, args, client().stamp), own->name, *this, ticket);
}

ClientCommand DataSession::command(const CommandRow& row, Args args, const Stamp& stamp) const {
  return {row, args, client().version, client().role, stamp, client().database_of(row)};
}

bool DataSession::may_answer_as_follower(const CommandRow& row) const {
  return row.is_read_only() && (client().readonly || node_.options.reads == Reads::kLocal) &&
         node_.replica != nullptr && node_.replica->is_current(fresh_time()) &&
         !node_.shard.placement().is_misplaced();
}

std::string DataSession::why_no_leader() const {
  if (node_.shard.placement().is_misplaced())
    return "CLUSTERDOWN this server does not take part in the cluster: " + node_.leadership().trouble;
  return "CLUSTERDOWN this shard has no leader at the moment; the command was not executed";
}

void DataSession::execute_on_keys(const CommandRow& row, Args args) {
  const Database database = client().database;
  // Alone, this is a plain Redis server: keys of several slots are as good as keys of one. So they are in a
  // whole database, wherever that is.
  const bool alone = node_.topology.current() == nullptr;
  const bool is_spread = !alone && !database.is_whole();
  const bool redirects = client().knows_cluster && (is_spread || broken(Bug::kMovedForADatabase));
  if (awaits_topology()) return answer_no_topology();
  Call call = make_call(row, args, database);
  // Waiting commands of direct clients go through a link to this server itself, like those of proxies.
  if (row.has(kBlocking)) {
    node_.reach_itself();
  } else if (node_.dispatcher.takes_any_keys()) {
    return run_here(call);
  }
  if (const Result<void> found = node_.dispatcher.find_keys(call); !found)
    return error(found.error().message);
  const bool is_owned = node_.shard.placement().owns(call);
  const Slot first = call.slot ? *call.slot : slot_of(args[call.keys.front()], database);
  const bool pops_as_follower =
      broken(Bug::kFollowerPops) && is_owned && row.has(kBlocking) && node_.follows();
  if (is_spread && !call.slot && (row.routing == Routing::kKeys || (redirects && !is_owned))) {
    error(kCrossSlot);
  } else if (pops_as_follower || (is_owned && !row.has(kBlocking) && nothing_to_overtake() &&
                                  (node_.leads() || may_answer_as_follower(row)))) {
    run_here(call);
  } else if (redirects && (!is_owned || !node_.leads()) && !is_being_handed_over(first)) {
    redirect(first);
  } else if (!node_.can_forward()) {
    answer_no_leader();
  } else {
    // This includes commands on this server's own slots while earlier ones are still in the channel, which
    // they must not overtake.
    own_in_channel_ = own_in_channel_ || is_owned || !call.slot;
    forward(row, args);
  }
}

// During a hand-over no server serves the slot, so there is none to redirect to.
bool DataSession::is_being_handed_over(Slot slot) const {
  return node_.leads() && node_.ownership.is_awaited(slot);
}

bool DataSession::awaits_topology() const {
  return node_.topology.remembered() != nullptr ||
         (node_.topology.current() == nullptr && node_.ownership.count() == 0 && !node_.can_forward());
}

void DataSession::answer_no_topology() {
  if (const TopologyPtr& remembered = node_.topology.remembered(); remembered != nullptr) {
    return error(
        fmt::format("CLUSTERDOWN this server was restored from a backup and waits until its topology {} is "
                    "confirmed: start a proxy whose servers.json lists {}",
                    remembered->version.text(), node_.self.text()));
  }
  error(fmt::format(
      "CLUSTERDOWN shard '{}' is not part of a cluster yet: add {} to the servers.json of a proxy",
      node_.options.name, node_.self.text()));
}

void DataSession::run_here(Call& call) {
  const Verdict verdict = node_.dispatcher.admit(call);
  if (verdict.action == Action::kRefuse) return error(verdict.error);
  if (verdict.action == Action::kRunScript) return run_script(call);
  if (verdict.action == Action::kLog) {
    ++submitted_;
    return node_.dispatcher.submit(call, *this, defer());
  }
  ReplyWriter writer = reply();
  if (auto rest = node_.dispatcher.execute(call, writer, {this, may_reply_slowly(), fresh_time()})) {
    reply_slowly(std::move(rest));
    host_.on_slow_reply(*this);
  }
}

void DataSession::run_script(const Call& call) {
  const Ticket ticket = defer();
  node_.dispatcher.run_script(call, fresh_time(), guard_.wrap([this, ticket](std::string_view text) {
    if (was_slow(ticket)) record_slow(ticket, {});
    complete(ticket, text);
  }));
}

// Our own part of a split command, and what came after it, travel through the channel: until all of that is
// back, commands on slots of ours take the same way.
bool DataSession::nothing_to_overtake() {
  if (channel_ == nullptr || channel_->idle()) {
    own_in_channel_ = false;
  } else if (channel_version_ != node_.topology.version()) {
    own_in_channel_ = true;  // since then, slots may have become ours
  }
  return !own_in_channel_ && (channel_ == nullptr || channel_->settled());
}

ClientPipeline& DataSession::channel() {
  if (channel_ == nullptr) channel_ = std::make_unique<ClientPipeline>(node_.router, client().id);
  return *channel_;
}

void DataSession::forward(const CommandRow& row, Args args) {
  node_.forwarder.count_forwarded();
  if (channel().idle()) channel_version_ = node_.topology.version();
  const Ticket ticket = defer();
  channel().submit(command(row, args, client().stamp), *this, ticket);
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

// The outcome of a command from the replica.
void DataSession::on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& stamp) {
  --submitted_;
  if (end == CommandEnd::kDone) {
    if (was_slow(tag)) record_slow(tag, {});
    complete(tag, text);
  } else if (end == CommandEnd::kMoved && node_.can_forward()) {
    // Later commands of this client wait until these are sent.
    if (moved_.empty()) hold();
    moved_.push_back({tag, std::string(text), stamp});
  } else {
    complete_with_error(tag, why_not_done(end, text));
  }
  if (submitted_ > 0) return;
  if (!moved_.empty()) {
    send_moved();
    release();
  }
  proceed();
}

// In the order in which the client has sent them, whatever the order in which the replica gave them back.
void DataSession::send_moved() {
  std::vector<Moved> moved = std::exchange(moved_, {});
  std::sort(moved.begin(), moved.end(), [](const Moved& a, const Moved& b) { return a.ticket < b.ticket; });
  own_in_channel_ = true;
  for (const Moved& one : moved) {
    const std::vector<std::string_view> args = sink_arguments(one.arguments);
    const CommandRow& row = *find_command(args).row;
    const ClientCommand command = this->command(row, args, one.stamp);
    const Shard* own = node_.own_shard();
    if (row.routing != Routing::kScatter || is_of_one_shard(row, command.database)) {
      channel().submit(command, *this, one.ticket);
    } else if (own != nullptr) {
      channel().submit_to_shard(command, own->name, *this, one.ticket);
    } else {
      complete_with_error(one.ticket, why_not_done(CommandEnd::kMoved, {}));
    }
  }
}

void DataSession::complete_with_error(Ticket ticket, std::string_view text) {
  ByteBuffer answer;
  ReplyWriter(answer, client().version).error(text);
  complete(ticket, answer.view());
}

void DataSession::on_reply(std::uint64_t tag, std::string_view reply, std::string_view arguments) {
  if (was_slow(tag)) record_slow(tag, sink_arguments(arguments));
  complete(tag, reply);
}

void DataSession::answer_with_leaders(const std::function<void(ReplyWriter&)>& answer) {
  if (node_.leaders.is_known()) {
    ReplyWriter writer = reply();
    return answer(writer);
  }
  // One at a time: a reply may be long.
  hold();
  node_.leaders.when_known(guard_.wrap([this, answer, ticket = defer()] {
    ByteBuffer text;
    ReplyWriter writer(text, client().version);
    answer(writer);
    complete(ticket, text.view());
    release();
  }));
}

void DataSession::redirect(Slot slot) {
  answer_with_leaders([this, slot](ReplyWriter& reply) {
    const Shard& owner = node_.topology.current()->owner(slot);
    const ShardHealth health = node_.info.shard_health(owner);
    const Address& leader = replica_to_ask(owner, health);
    reply.error(leader == node_.self && !health.leader
                    ? why_no_leader()
                    : fmt::format("MOVED {} {}:{}", slot.value, leader.host, leader.port));
  });
}

}  // namespace ringhold
