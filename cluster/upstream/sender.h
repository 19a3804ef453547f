// Sender turns commands into requests for the router, and queues the requests that come back for a retry.
//
// No request waits for the reply to another request, so a shard that is down does not delay other shards.
// That suits subscriptions, waits on keys of several slots, and the internal requests of transactions. A
// client's own commands must stay in order, and need a ClientPipeline instead.
//
// Destroying a Sender cancels all its commands. It runs on the router's event loop.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>

#include "cluster/upstream/backlog.h"
#include "cluster/upstream/recent_effects.h"
#include "common/base/slot.h"
#include "common/reactor/limits.h"

namespace ringhold {

class Router;

struct ClientCommand {
  const CommandRow& row;
  std::span<const std::string_view> args;
  RespVersion resp = RespVersion::k2;
  Role role = Role::kClient;
  Stamp stamp = {};  // Set by the client with CLIENT STAMP.
  Database database = {};
  std::uint8_t tracking = 0;  // A combination of TrackingFlags.
  // True if the command may share a request with other commands. The sink must then implement
  // on_run_replies().
  bool may_join_run = false;
  bool no_touch = false;        // True after CLIENT NO-TOUCH ON.
  bool keeps_retrying = false;  // True if a subscription must not fail while its shard is unreachable.
  // True if a blocking command should fail at the usual deadline when its shard is unreachable.
  bool fails_if_unreachable = false;
  std::optional<MonoTime> waits_since = std::nullopt;  // When the client began to block.

  // Returns the settings with which the shard executes the command. The role is at most kAdmin, even for a
  // client with a node's certificate, because a node's rights are only for links between servers.
  ClientContext context() const { return {resp, std::min(role, Role::kAdmin), database, tracking, no_touch}; }
};

class Sender {
 public:
  // `client` is an id that is unique within the process. `router` must outlive the sender.
  Sender(Router& router, std::uint64_t client) : router_(router), client_(client) {}
  virtual ~Sender();
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;

  // Sets the tenant for all commands that are submitted from now on.
  void set_tenant(TenantId tenant) { tenant_ = tenant; }
  // `on_sent` is called when the last held command has been sent. It may submit further commands.
  void set_on_sent(std::function<void()> on_sent) { on_sent_ = std::move(on_sent); }
  // The sender calls `reserve` to obtain memory before it copies a command for many shards, and before it
  // collects their replies.
  void set_reserve(std::function<bool(std::size_t bytes)> reserve) { reserve_memory_ = std::move(reserve); }

  // Sends a command for which is_for_shards() is true. `args` is copied. The sink gets exactly one
  // on_reply(), possibly before this function returns. The caller chooses `tag`, and gets it back with the
  // reply. All other functions identify the command by that number too.
  void submit(const ClientCommand& command, ReplySink& sink, std::uint64_t tag);
  // These two functions send any command to the owner of a slot, or to a named shard.
  virtual void submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink, std::uint64_t tag);
  void submit_to_shard(const ClientCommand& command, const std::string& shard, ReplySink& sink,
                       std::uint64_t tag);

  // Asks for a blocking command to be answered now, with an element or with nil.
  void end_wait(std::uint64_t tag);
  // Like end_wait(), for a client that has disconnected. A pop or move is not sent or retried any more.
  void leave_wait(std::uint64_t tag);
  // Drops a blocking command that pops no elements. No reply follows. Must not be called from a ReplySink
  // callback.
  void cancel_wait(std::uint64_t tag);
  // Redirects the replies of all blocking commands to `sink`, and returns their tags. If there are any, all
  // other commands are cancelled.
  std::vector<std::uint64_t> leave_waits_to(ReplySink& sink);
  // Called when the client has lost rights. `check` is consulted before any of the current commands is sent
  // or retried. It returns an error, or an empty string if the command is still allowed.
  using RightsCheck = std::function<std::string(const UpstreamRequest&)>;
  void recheck_rights(RightsCheck check) {
    rights_check_ = std::move(check);
    rights_check_below_order_ = next_order_;
  }

  std::uint64_t client() const { return client_; }
  TenantId tenant() const { return tenant_; }
  // Returns true if a blocking command is unanswered.
  bool has_waits() const { return !blocking_requests_.empty(); }
  // Returns the session id in the stamps of this sender's blocking commands.
  std::uint64_t wait_session() const { return wait_stamp_.session; }
  const Backlog& backlog() const { return backlog_; }
  bool idle() const { return backlog_.requests == 0; }
  // Returns true if some commands have not been sent yet, or if a shard may still send commands back because
  // it could not store an earlier reply (rule 6 of order.h).
  bool has_unsent() const { return backlog_.queue.size() > backlog_.retries || backlog_.has_chain(); }
  std::size_t held_bytes() const {
    return backlog_.argument_bytes + gathered_bytes_ + recent_effects_.held_bytes() +
           backlog_.requests * limits::kUpstreamRequestBytes;
  }

  // --- for the router ---
  Backlog& backlog() { return backlog_; }
  void move(UpstreamRequest& request, RequestPlace to) { backlog_.move(request, to); }
  void remove(UpstreamRequest& request);
  // Called when the shard reports that the request blocks. If `arguments` is not empty, it replaces the
  // request's arguments. See ReplyStatus::kWaits.
  void on_blocked(UpstreamRequest& request, std::string_view arguments);
  // Called when the request has been routed to `upstream`. Returns false if the request is held again
  // instead.
  virtual bool on_routed(UpstreamRequest& /*request*/, ShardUpstream& /*upstream*/) { return true; }
  // Called when a shard has sent back a command because it had not stored the reply to the previous command.
  virtual void on_chain_broken() {}
  // These two functions send the queued commands that no longer need to wait. release_if_clear() may defer
  // the sending until later in the event-loop turn. If the queue is being sent already, release_if_clear()
  // makes the sender examine the queue once more afterwards.
  void release_if_clear() {
    if (!backlog_.queue.empty() || backlog_.is_routing) release_now_or_soon();
  }
  void release();
  // Makes the router call release() after the current callback has returned.
  void release_soon();
  // Called when a command that was sent has failed at its deadline.
  void record_timeout();
  // Starts the pause before a retry. Returns false if the sender is already waiting for allow_retry().
  bool begin_retry_pause() { return !std::exchange(is_in_retry_pause_, true); }
  // Allows retries to be sent even though the route has not changed.
  void allow_retry() {
    may_retry_ = true;
    is_in_retry_pause_ = false;
  }
  // Makes the sender keep using the same links. Called when a command has ended without its shard's reply,
  // because the link may still hold that command, and later commands must not overtake it.
  void keep_lane() { keeps_lane_ = true; }
  // Gives later blocking commands a new session id in their stamps. Call this if the reply to the last
  // blocking command is still needed, because the next command of the same session would let the shard drop
  // that reply.
  void end_wait_session() { wait_stamp_ = {}; }
  // Fails the request and returns true if the check from recheck_rights() refuses it. Returns false if the
  // request may be routed.
  bool fail_if_forbidden(UpstreamRequest& request);
  // These functions record that the request, or the given commands within it, may have taken effect.
  void record_effect(const UpstreamRequest& request) { recent_effects_.add(scope_of(request)); }
  void record_effects(const UpstreamRequest& request, std::span<const RunCommand> commands,
                      bool is_first_on_link) {
    // If there is no earlier command left to overtake, the individual slots need not be recorded.
    if (is_first_on_link && backlog_.retries == 0 && !has_set_aside_)
      return recent_effects_.add({commands.back().order, request.attempt.shard_index, std::nullopt});
    for (const RunCommand& one : commands)
      recent_effects_.add({one.order, request.attempt.shard_index, one.slot});
  }
  // Returns true if a later command of the client may already have taken effect on the request's slot.
  bool was_overtaken(const UpstreamRequest& request) const;
  // Returns the series number that is sent with each command. If a shard sends a command back as too late, it
  // also sends back the later commands with the same number (README.md#late-commands). Returns 0 if this
  // sender does not keep its commands in order.
  std::uint32_t series() const { return series_; }
  // Called when a shard begins to send back all commands that carry the current series() number. The sender
  // switches to a new number when all those commands have come back.
  void end_series() { has_series_ended_ = true; }
  // Returns the deadline for commands that wait behind a command whose own deadline was extended.
  MonoTime extended_deadline() const { return extended_deadline_; }
  void extend_deadline(MonoTime until) { extended_deadline_ = std::max(extended_deadline_, until); }

  // Turns a FLUSHDB, FLUSHALL, KEYS or DBSIZE into a transaction across shards, if it can act at one instant in
  // no other way. Returns true if it has done so.
  bool wrap_if_on_all_keys(UpstreamRequest& request);
  // Must be called with the reply to a script. Returns true if the script has needed all keys, and the request
  // has been queued again or has failed for that.
  bool handle_script_reply(UpstreamRequest& request, std::string_view reply);

  // --- for a StandIn ---
  UpstreamRequest& make_request(const ClientCommand& command, ReplySink& sink, std::uint64_t tag);
  // Makes a request that belongs to the command with the sequence number `order`.
  UpstreamRequest& make_part(const ClientCommand& command, ReplySink& sink, std::uint64_t tag,
                             std::uint64_t order);
  void route_all(std::span<UpstreamRequest* const> requests);
  // Records that a read across shards will be executed again, and so may see newer values than the later reads
  // that have left.
  void record_repeated_read(UpstreamRequest& request);
  // Returns true if a read across shards that has finished may have seen older values than an earlier read of its keys.
  bool may_have_overtaken_read(const UpstreamRequest& request) const;
  // Creates a StandIn of the type `Kind` that replaces `request`. This sender owns the StandIn.
  template <typename Kind>
  Kind& add_stand_in(UpstreamRequest& request) {
    return static_cast<Kind&>(*stand_ins_.emplace_back(std::make_unique<Kind>(router_, request)));
  }
  void remove_stand_in(const ReplySink& stand_in);
  bool reserve(std::size_t bytes) const { return !reserve_memory_ || reserve_memory_(bytes); }
  // Records that the replies which a StandIn has collected have changed their size from `before` to `now`
  // bytes.
  void count_gathered(std::size_t before, std::size_t now) { gathered_bytes_ += now - before; }
  // next_flush_stamp() returns the stamp for a new FLUSHDB or FLUSHALL, without a sequence number.
  // next_flush_part() returns the sequence number for the flush's next request to a shard.
  Stamp next_flush_stamp();
  std::uint64_t next_flush_part() { return ++flush_stamp_.sequence; }

 protected:
  // Routes a new request, or holds it.
  void start(UpstreamRequest& request);
  // Returns true if commands have timed out one after the other, most recently less than a deadline ago.
  bool keeps_timing_out() const;

  Router& router_;
  Backlog backlog_;
  // The sequence number of the next command.
  std::uint64_t next_order_ = 0;
  // Selects which of the parallel links to each shard this sender uses. See LaneLoads.
  std::uint32_t lane_ = 0;
  // See series().
  std::uint32_t series_ = 0;
  // True if later commands were allowed to overtake a held command since the sender was last idle.
  bool has_set_aside_ = false;

 private:
  // ClientPipeline overrides these four functions to keep the commands in order. holds() returns true if a
  // new request must wait in the queue. may_begin_wave() returns true if the queued requests may be sent now,
  // and send_wave() sends them.
  virtual bool holds(UpstreamRequest& /*request*/) { return backlog_.is_routing || !backlog_.queue.empty(); }
  virtual bool awaits_replies() const { return false; }
  virtual bool may_begin_wave() const { return true; }
  virtual void send_wave(std::span<UpstreamRequest* const> requests);

  // Answers a command with an error before a request has been made for it.
  static void answer_error(const ClientCommand& command, ReplySink& sink, std::uint64_t tag,
                           std::string_view error, ErrorKind kind = ErrorKind::kOther);
  // These functions are in sender_forms.cpp, and decide in which form a command on keys travels.
  void submit_on_keys(const ClientCommand& command, ReplySink& sink, std::uint64_t tag);
  // Returns true if the command has to be wrapped in ATOMIC. `key_positions_` must hold its keys.
  // `must_stay_whole` is true for a write that may have been executed before, and so cannot be split.
  bool wraps(const ClientCommand& command, bool is_one_slot, bool must_stay_whole) const;
  // Submits `command` as a transaction across shards, by wrapping it in the internal command ATOMIC unless it
  // is wrapped already. `key` is the command's first key.
  void submit_atomic(const ClientCommand& command, std::string_view key, std::uint64_t scripts,
                     ReplySink& sink, std::uint64_t tag);
  // Wraps a request that was made without ATOMIC, or gives an ATOMIC the lock on all keys. It keeps its stamp.
  void wrap(UpstreamRequest& request);
  // Sets the request's target from its arguments, which are those of an ATOMIC.
  void aim_atomic(UpstreamRequest& request, std::span<const std::string_view> args);
  // Updates whether the request runs a script that has never finished.
  void mark_first_run(UpstreamRequest& request);
  // Adapts a queued request to the slots that have moved since it was made, and to what is known about its
  // scripts by now. Returns false if the request has been freed.
  bool adapt_to_several_shards(UpstreamRequest& request);
  // Gives a blocking command its stamp and its time limits.
  void prepare_blocking_request(UpstreamRequest& request, const ClientCommand& command);
  // Cancels all commands except the blocking commands.
  void cancel_non_blocking_commands();
  void become_idle();
  // Switches to a new series() number if end_series() was called and no request is outstanding.
  void begin_series_if_due();
  RecentEffects::Command scope_of(const UpstreamRequest& request) const;
  void release_now_or_soon();
  // Returns true if the queue has commands that may be sent now.
  bool may_send_queue() const;

  std::uint64_t client_;
  TenantId tenant_ = kNoTenant;
  bool is_busy_ = false;  // True while LaneLoads counts this sender as having commands in flight.
  // True if the sender must not switch to other links. See keep_lane().
  bool keeps_lane_ = false;
  // True from end_series() until the sender switches to a new series() number.
  bool has_series_ended_ = false;
  // True if retries may be sent although the route has not changed. See allow_retry().
  bool may_retry_ = false;
  // True from begin_retry_pause() until allow_retry().
  bool is_in_retry_pause_ = false;
  bool is_release_scheduled_ = false;  // True if the router is going to call release().
  // True if commands have arrived or ended while the queue was being sent.
  bool needs_another_release_ = false;
  // The total size of the replies collected so far for commands that went to several shards.
  std::size_t gathered_bytes_ = 0;
  // The blocking commands, keyed by tag.
  std::unordered_map<std::uint64_t, UpstreamRequest*> blocking_requests_;
  Stamp wait_stamp_;   // The stamp of the last blocking command.
  Stamp flush_stamp_;  // The stamp of the last request that a FLUSHDB or FLUSHALL sent to a shard.
  std::function<void()> on_sent_;
  std::function<bool(std::size_t)> reserve_memory_;
  RightsCheck rights_check_;
  // `rights_check_` applies only to the commands whose sequence number is lower than this.
  std::uint64_t rights_check_below_order_ = 0;
  RecentEffects recent_effects_;
  MonoTime extended_deadline_{};
  MonoTime first_timeout_at_{};  // When the first of the current consecutive timeouts happened.
  MonoTime last_timeout_at_{};
  // The positions of the keys in the current command. This is a member only to avoid allocations.
  std::vector<std::uint32_t> key_positions_;
  // The objects that produce the reply to one command from several requests. See StandIn.
  std::vector<std::unique_ptr<ReplySink>> stand_ins_;
};

}  // namespace ringhold
