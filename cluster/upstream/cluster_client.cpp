#include "cluster/upstream/cluster_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>

#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/script_texts.h"
#include "cluster/upstream/stream_read.h"
#include "common/base/text.h"
#include "common/command/effects.h"
#include "common/command/script_names.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"
#include "common/session/access.h"
#include "common/tracking/invalidations.h"
#include "common/tracking/read_keys.h"
#include "common/wire/codec.h"

namespace ringhold {

namespace {

// Returns the command's name. See ReplySink for the format of `arguments`.
std::string_view command_name_in(std::string_view arguments) {
  WireReader in(arguments);
  in.varint();
  return in.bytes();
}

// Equivalent to runs_scripts(row), but avoids looking up the row for every reply.
bool has_run_scripts(std::string_view arguments) {
  const std::string_view name = command_name_in(arguments);
  return name.starts_with("call_script") || name == "transact_scripts" || name == "atomic_scripts" ||
         name == "atomic_all";
}

// Sends the client an invalidation for the keys that a command on several slots has read. The shards of those
// keys do not know the client's link. They would never report a change, so the client must not cache the
// keys.
void invalidate_reads(TrackedKeys& tracked, const CommandRow& row, Args args) {
  ByteBuffer keys;
  for_each_read_key(row, args, [&keys](std::string_view key) { append_invalidation(keys, {{}, key, 0}); });
  if (!keys.empty()) tracked.on_invalidations(keys.view());
}

// Returns the script's text if this is the reply to a successful SCRIPT LOAD.
std::optional<std::string_view> loaded_script(std::string_view reply, std::string_view arguments) {
  if (!reply.starts_with("$40\r\n")) [[likely]]
    return std::nullopt;
  WireReader in(arguments);
  if (in.varint() != 3 || !equals_ignore_case(in.bytes(), "script") ||
      !equals_ignore_case(in.bytes(), "load"))
    return std::nullopt;
  return in.bytes();
}

}  // namespace

void ClusterClient::make_pipeline() {
  pipeline_ = std::make_unique<ClientPipeline>(router_, client_.id);
  pipeline_->set_on_sent([this] { replies_.resume(); });
  pipeline_->set_reserve([this](std::size_t bytes) { return replies_.reserve_held(bytes); });
}

// A transaction counts as one command, and CLIENT STAMP belongs to the next one.
bool ClusterClient::is_long_pipeline(std::span<const Args> requests) const {
  if (requests.size() <= router_.ordered_pipeline()) return false;
  bool is_queued = client_.queued >= 0;
  std::size_t commands = 0;
  for (const Args args : requests) {
    if (args.size() == 1)
      is_queued = equals_ignore_case(args[0], "multi") || (is_queued && !equals_ignore_case(args[0], "exec"));
    const bool counts =
        !is_queued && !args.empty() && (args.size() < 5 || !equals_ignore_case(args[0], "client"));
    if (counts && ++commands > router_.ordered_pipeline()) return true;
  }
  return false;
}

void ClusterClient::submit(const CommandRow& row, Args args, const Stamp& stamp, Ticket ticket) {
  const ClientCommand command{row,
                              args,
                              client_.version,
                              client_.role,
                              stamp,
                              client_.database_of(row),
                              client_.tracking,
                              !replies_.has_filter(ticket),
                              client_.no_touch};
  const KeySpec& keys = row.keys;
  if (keys.first == 1 && keys.last == 1 && keys.numkeys_at == 0 && keys.store_flags == 0 &&
      fits_into_run(row)) [[likely]]
    return pipeline().submit_to_slot(command, slot_of(args[1], command.database), *this, ticket);
  submit_general_command(command, ticket);
}

[[gnu::noinline]] void ClusterClient::submit_general_command(const ClientCommand& command, Ticket ticket) {
  const CommandRow& row = command.row;
  const bool has_scripts =
      runs_scripts(row) || row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush;
  if (has_scripts && scripts_ != nullptr) {
    if (!is_transaction(row)) {
      remember_scripts(row, command.args);
    } else if (changes_scripts(row, command.args)) {
      transaction_with_scripts_ = ticket;
    }
  }
  if (row.has(kBlocking)) was_last_wait_spread_ = false;
  if (!chooses_among_keys(row) || !try_spread_wait(command, ticket))
    pipeline().submit(command, *this, ticket);
}

// A stamp from the client covers exactly one write, so a command with such a stamp runs as a transaction
// across shards instead.
bool ClusterClient::try_spread_wait(const ClientCommand& command, Ticket ticket) {
  const CommandRow& row = command.row;
  if (router_.is_unsharded(command.database) || command.stamp.session != 0 ||
      named_slots(row, command.args).size() < 2)
    return false;
  const auto refuse = [&](std::string_view error) {
    replies_.complete_with(ticket, [error](ReplyWriter& writer) { writer.error(error); });
  };
  const Result<PerKeyCommands> keys = PerKeyCommands::parse(row, command.args);
  if (!keys) {
    refuse(keys.error().message);
  } else if (keys->size() > limits::kSpreadKeysMax) {
    refuse(
        fmt::format("ERR a command can choose among at most {} keys of several slots; give them one hash tag",
                    limits::kSpreadKeysMax));
  } else if (!row.has(kBlocking) && row.group != CommandGroup::kStream && !router_.has_old_shard()) {
    return false;
  } else if (!effects_of(row, command.args).is_valid) {
    // A stream ID is invalid. Only the shards can tell whether that or a key of the wrong type is the error
    // to report, so send the non-blocking form.
    std::vector<std::string_view> args(command.args.begin(), command.args.end());
    const CommandRow& plain = command_row(row.is_write() ? CommandId::kXreadgroup : CommandId::kXread);
    args.front() = plain.name;
    pipeline().submit({plain, args, command.resp, command.role}, *this, ticket);
  } else if (const std::size_t bytes = keys->bytes() + keys->size() * limits::kUpstreamRequestBytes;
             bytes >= limits::kCountedStepBytes && !replies_.reserve_held(bytes)) {
    refuse(text_of_error(kNoBufferMemory));
  } else if (row.id == CommandId::kXread && !router_.has_old_shard()) {
    submit_stream_read(command, *keys, ticket);
  } else {
    begin_spread_wait(command, ticket);
  }
  return true;
}

void ClusterClient::submit_stream_read(const ClientCommand& command, const PerKeyCommands& streams,
                                       Ticket ticket) {
  std::deque<std::string> numbers;
  const std::vector<std::string_view> args = transaction_of_stream_read(streams, numbers);
  stream_reads_[ticket] = command.resp;
  pipeline().submit({.row = command_row(CommandId::kTransactRo),
                     .args = args,
                     .resp = command.resp,
                     .role = command.role,
                     .tracking = command.tracking,
                     .no_touch = command.no_touch},
                    *this, ticket);
}

void ClusterClient::begin_spread_wait(const ClientCommand& command, Ticket ticket) {
  if (spread_wait_sender_ == nullptr) spread_wait_sender_ = std::make_unique<Sender>(router_, client_.id);
  spread_wait_sender_->set_tenant(client_.tenant_id);
  was_last_wait_spread_ = true;
  const auto done = [this, ticket](std::string_view reply) {
    if (client_.tracking != 0)
      invalidate_reads(router_.tracked_keys(), spread_wait_->row(), spread_wait_->args());
    scheduler_.destroy_later(std::move(spread_wait_));
    replies_.release(/*resume=*/false);
    replies_.complete(ticket, reply);
  };
  replies_.hold();
  spread_wait_ = std::make_unique<SpreadWait>(
      router_, *spread_wait_sender_, command,
      SpreadWait::Hooks{.may_begin = [this] { return idle() && !is_inquiring_; },
                        .reserve = [this](std::size_t bytes) { return replies_.reserve_held(bytes); },
                        .waits = [this, ticket] { replies_.on_waiting(ticket); },
                        .is_client_gone = [this] { return replies_.stream().has_peer_left(); },
                        .done = done});
}

void ClusterClient::on_slots_spread(const UpstreamRequest& request) {
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  const ClientContext& context = request.context;
  const ClientCommand command{.row = *request.row,
                              .args = args,
                              .resp = context.resp,
                              .role = context.role,
                              .waits_since = request.delivery.began_at};
  // The wait must not take an element before it is known whether the request has taken one.
  const bool may_have_taken = request.delivery.may_have_run && request.row->is_write();
  is_inquiring_ = may_have_taken;
  if (may_have_taken) {
    pipeline_->end_wait_session();
    router_.abandoned_waits().inquire(request, [this, life = inquiry_guard_.watch()](std::string_view reply) {
      return !life.expired() && std::exchange(is_inquiring_, false) && spread_wait_ != nullptr &&
             spread_wait_->adopt(reply);
    });
  }
  INVARIANT(try_spread_wait(command, request.origin.tag));
  if (spread_wait_ == nullptr) {
    is_inquiring_ = false;  // The command was refused.
  } else if (request.delivery.is_ending) {
    spread_wait_->end();
  }
}

void ClusterClient::submit_to_shard(const CommandRow& row, Args args, const Stamp& stamp,
                                    const std::string& shard, Ticket ticket) {
  pipeline().submit_to_shard({row, args, client_.version, client_.role, stamp, client_.database_of(row)},
                             shard, *this, ticket);
}

void ClusterClient::submit_admin(const CommandRow& row, Args args, std::optional<Slot> slot, Ticket ticket) {
  const ClientCommand command{row, args, client_.version, client_.role};
  slot ? pipeline().submit_to_slot(command, *slot, *this, ticket) : pipeline().submit(command, *this, ticket);
}

void ClusterClient::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) {
  if (replies_.was_slow(tag)) replies_.record_slow(tag, sink_arguments(arguments));
  if (scripts_ != nullptr) {
    if (transaction_with_scripts_ == tag) {
      end_transaction_with_scripts(reply, arguments);
    } else if (reply.error == ErrorKind::kScriptInvalid && has_run_scripts(arguments)) {
      forget_refused_scripts(arguments);
    }
    if (const auto text = loaded_script(reply.bytes, arguments))
      scripts_->keep_loaded(client_.tenant_id, *text);
  }
  if (client_.tracking != 0 && command_name_in(arguments).starts_with("atomic")) {
    const std::vector<std::string_view> args = sink_arguments(arguments);
    invalidate_reads(router_.tracked_keys(), *find_command_row(args), args);
  }
  if (spread_wait_ != nullptr) spread_wait_->proceed();
  if (!stream_reads_.empty()) {
    if (const auto read = stream_reads_.extract(tag))
      return replies_.complete(tag, merge_stream_reads(reply.bytes, read.mapped()));
  }
  replies_.complete(tag, reply.bytes);
}

void ClusterClient::on_run_replies(const UpstreamRequest& request, std::size_t first,
                                   std::span<const std::string_view> replies) {
  const std::span<const RunCommand> commands = request.run.commands().subspan(first, replies.size());
  // The first command has waited longest, so stop at the first that was not slow.
  for (std::size_t i = 0; i < commands.size() && replies_.was_slow(commands[i].tag); ++i)
    replies_.record_slow(commands[i].tag,
                         sink_arguments(request.run.arguments_of(first + i, request.arguments.view())));
  if (spread_wait_ != nullptr) spread_wait_->proceed();
  replies_.complete_all(replies, [commands](std::size_t i) { return commands[i].tag; });
}

// Scripts are remembered before the shard has answered, because the client's next commands may already call
// them.
void ClusterClient::remember_scripts(const CommandRow& row, Args args) {
  if (row.id == CommandId::kScriptLoad) return scripts_->remember(client_.tenant_id, args[2]);
  if (row.id == CommandId::kScriptFlush)
    return is_flush_option(args.subspan(2)) ? scripts_->forget_all(client_.tenant_id) : void();
  for_each_script_text(row, args,
                       [this](std::string_view text) { scripts_->remember(client_.tenant_id, text); });
}

bool ClusterClient::changes_scripts(const CommandRow& transaction, Args args) {
  bool changes = false;
  for_each_command(transaction, args, [&](const CommandRow& row, Args command) {
    changes = changes || row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush;
    for_each_script_text(row, command, [&](std::string_view text) {
      changes = changes || !scripts_->has(client_.tenant_id, text);
    });
  });
  return changes;
}

// A transaction that was not executed has brought no script, and flushed none.
void ClusterClient::end_transaction_with_scripts(const TypedReply& reply, std::string_view arguments) {
  transaction_with_scripts_.reset();
  if (arguments.empty() || !reply.bytes.starts_with('*') || is_nothing(reply.bytes)) return;
  const std::vector<std::string_view> args = sink_arguments(arguments);
  for_each_command(*find_command(args).row, args,
                   [this](const CommandRow& row, Args command) { remember_scripts(row, command); });
}

void ClusterClient::forget_refused_scripts(std::string_view arguments) {
  const std::vector<std::string_view> args = sink_arguments(arguments);
  for_each_script_text(*find_command(args).row, args,
                       [this](std::string_view text) { scripts_->forget(client_.tenant_id, text); });
}

bool ClusterClient::is_read_only_script(const CommandRow& row, std::string_view name) {
  if (row.id == CommandId::kEvalsha) {
    const auto text = scripts_->find(client_.tenant_id, to_lower(name));
    return text != nullptr && declares_no_writes(*text);
  }
  if (read_only_functions_ == nullptr)
    read_only_functions_ =
        std::make_unique<ReadOnlyFunctions>(router_, client_.id, [this] { replies_.resume(); });
  return read_only_functions_->contains(name, client_.commands);
}

void ClusterClient::wait(const CommandRow& row, Args args, bool is_durable_alone) {
  const auto wanted = copies_wanted(row, args);
  if (!wanted) return replies_.error(wanted.error().message);
  prepare_route();
  const bool is_durable = router_.is_alone()
                              ? is_durable_alone
                              : std::ranges::all_of(router_.topology()->shards, &Shard::is_durable);
  if (wanted->needs_log && !is_durable) return replies_.error(kNoLogToWaitFor);
  // A durable shard syncs each write before it acknowledges it.
  const std::string head =
      row.id == CommandId::kWaitaof ? fmt::format("*2\r\n:{}\r\n", is_durable ? 1 : 0) : "";
  const auto answer = [this, head, ticket = replies_.defer()](std::uint64_t copies) {
    scheduler_.destroy_later(std::move(wait_command_));
    replies_.complete(ticket, fmt::format("{}:{}\r\n", head, copies));
  };
  wait_command_ = std::make_unique<WaitCommand>(router_, client_.id, answer);
  wait_command_->start(wanted->followers);
}

void ClusterClient::end_wait(Ticket ticket) {
  if (wait_command_ != nullptr) return wait_command_->end();
  if (spread_wait_ != nullptr) return spread_wait_->end();
  if (pipeline_ != nullptr) pipeline_->end_wait(ticket);
}

void ClusterClient::leave_wait(Ticket ticket) {
  if (spread_wait_ != nullptr) return spread_wait_->leave();
  wait_command_ == nullptr&& pipeline_ != nullptr ? pipeline_->leave_wait(ticket) : end_wait(ticket);
}

bool ClusterClient::put_back(Args command, std::string_view reply, const std::function<void()>& done) {
  const Sender* sender = was_last_wait_spread_ ? spread_wait_sender_.get() : pipeline_.get();
  return sender != nullptr && router_.abandoned_waits().put_back(PoppingClient::of(*sender, client_.database),
                                                                 command, reply, done);
}

void ClusterClient::report_lost_elements(std::string_view key, std::string_view why) {
  router_.report_lost_elements(key, why);
}

void ClusterClient::abandon_blocked_command() {
  AbandonedWaits& abandoned = router_.abandoned_waits();
  if (spread_wait_ == nullptr) return abandoned.take(std::move(pipeline_), client_.database);
  pipeline_.reset();
  if (spread_wait_->row().group != CommandGroup::kStream)
    return abandoned.take(std::move(spread_wait_sender_), std::move(spread_wait_));
  spread_wait_->withdraw();
  scheduler_.destroy_later(std::move(spread_wait_));
  abandoned.take(std::move(spread_wait_sender_), client_.database);
}

void ClusterClient::subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                              SubscriptionHandler& handler) {
  const Database hidden = client_.first_database == kOneRedis ? Database() : kOneRedis;
  if (subscriptions_ == nullptr)
    subscriptions_ = std::make_unique<RemoteSubscriptions>(router_, client_.id, handler, hidden);
  const auto begin = [this, id, kind, name = std::string(name)] {
    subscriptions_->begin(id, kind, name, client_.tenant_id, client_.channel_database());
  };
  if (!is_counted(kind, name)) return begin();
  if (counted_subscriptions_ == nullptr)
    counted_subscriptions_ = std::make_unique<CountedSubscriptions>(router_, client_.id);
  counted_subscriptions_->begin(id, {kind, client_.database, std::string(name)}, client_.tenant_id, begin);
}

bool ClusterClient::is_counted(ChannelKind kind, std::string_view name) const {
  return client_.database.is_whole() && client_.database != client_.channel_database() &&
         !router_.is_alone() && !RemoteSubscriptions::is_everywhere(kind, name);
}

void ClusterClient::unsubscribe(std::uint64_t id, SubscriptionHandler& handler) {
  if (subscriptions_ == nullptr) return handler.on_subscription_changed(id, {});
  counted_subscriptions_ != nullptr ? counted_subscriptions_->end(id, [this, id] { subscriptions_->end(id); })
                                    : subscriptions_->end(id);
}

void ClusterClient::open_feed(std::uint64_t id, ChannelKind kind, std::string_view name,
                              SubscriptionHandler& handler) {
  prepare_route();
  feeds_.try_emplace(kind, router_, client_.id, handler)
      .first->second.begin(id, kind, name, client_.tenant_id, client_.channel_database());
}

void ClusterClient::close_feed(std::uint64_t id, ChannelKind kind) {
  if (const auto feed = feeds_.find(kind); feed != feeds_.end()) feed->second.end(id);
}

TrackedKeys& ClusterClient::tracked_keys() {
  return router_.tracked_keys();
}

std::size_t ClusterClient::bytes_to_subscribe(ChannelKind kind, Args names) const {
  constexpr std::size_t kOtherWordsBytes = 32;
  const std::size_t shards = router_.topology() == nullptr ? 1 : router_.topology()->shards.size();
  std::size_t bytes = 0;
  for (const std::string_view name : names) {
    const std::size_t of_channel = is_counted(kind, name) ? 2 : 1;
    bytes += (RemoteSubscriptions::is_everywhere(kind, name) ? shards : of_channel) *
             RemoteSubscriptions::bytes_for(1, name.size() + kOtherWordsBytes);
  }
  return bytes;
}

std::size_t ClusterClient::subscribed_bytes() const {
  std::size_t bytes = subscriptions_ != nullptr ? subscriptions_->held_bytes() : 0;
  if (counted_subscriptions_ != nullptr) bytes += counted_subscriptions_->held_bytes();
  for (const auto& [kind, feed] : feeds_) bytes += feed.held_bytes();
  return bytes;
}

void ClusterClient::on_topology_changed() {
  for (auto& [kind, feed] : feeds_) feed.on_topology_changed();
  if (subscriptions_ != nullptr) subscriptions_->on_topology_changed();
  if (subscribed_bytes() > 0) replies_.report_held();
}

// The check captures a copy of the client's state, because AbandonedWaits may keep the pipeline after the
// client is gone.
void ClusterClient::on_rights_lost() {
  if (spread_wait_ != nullptr && !spread_wait_->row().has(kBlocking)) {
    const std::string why =
        why_no_longer_allowed(client_, spread_wait_->row(), spread_wait_->args(), Database());
    if (!why.empty()) spread_wait_->refuse(why);
  }
  if (pipeline_ == nullptr) return;
  pipeline_->recheck_rights([client = client_](const UpstreamRequest& request) {
    return why_no_longer_allowed(client, *request.row, sink_arguments(request.arguments.view()),
                                 request.context.database);
  });
}

void ClusterClient::close() {
  wait_command_.reset();
  counted_subscriptions_.reset();
  subscriptions_.reset();
  feeds_.clear();
  abandon_blocked_command();
}

}  // namespace ringhold
