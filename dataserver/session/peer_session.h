// PeerSession serves one ringhold-peer/1 connection from a proxy or from a forwarding data server.
//
// The peer first sends Hello, and then commands and other messages, which are handled in their order of
// arrival. The session keeps each client's commands in order, and passes the other messages to PeerControl.
// Replies are written directly into the stream's output, and leave in one TLS write per loop turn.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "cluster/peer/command_reader.h"
#include "cluster/peer/reply_frames.h"
#include "common/session/command_timer.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/session/ended_series.h"
#include "dataserver/session/open_requests.h"
#include "dataserver/session/peer_control.h"
#include "dataserver/session/process_state.h"
#include "dataserver/session/refused_writes.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class BlockedClients;
class ChannelRegistry;
class Coordinator;
class Publisher;

class PeerSession final : private StreamHandler,
                          private BytesOwner,
                          private TurnShare::Waiter,
                          private ReplicaClient,
                          private OpenRequests::Session {
 public:
  // The parts of the server that all sessions share.
  struct Parts {
    LocalShard& shard;
    Dispatcher& dispatcher;
    Backpressure& backpressure;
    BlockedClients& blocked;
    ChannelRegistry& channels;
    // Holds WAIT commands until enough followers have acknowledged the log.
    HeldRequests& acks;
    Coordinator& coordinator;
    PeerControl& control;
    ProcessState& process;
    Publisher& publisher;
  };

  // `closed` is called once, from within one of the session's callbacks, so it must not destroy the session
  // immediately.
  PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, const World& world, const Parts& parts,
              std::function<void()> closed);
  ~PeerSession() override;

  // Handles the received input. Must be called once at the start, and whenever Backpressure lets commands
  // continue.
  void resume();
  // Answers the commands that have been received, sends Goodbye, and closes the connection.
  void finish();
  void on_tenants_changed() { requests_.cancel_dropped(placement_.ownership()); }
  // Sends the peer an invalidation of tracked keys. See KeyTracking::Send.
  void invalidate(std::string_view keys);

 private:
  // --- peer_session.cpp: frames, messages to subscribers, and closing ---
  void on_input() override;
  void on_drained() override { resume(); }
  void on_closed(const Error& why) override;
  void on_share() override;
  bool on_outdated() override;
  LargeBytes take(std::string_view bytes) override;
  void handle_received();
  void decode_next_commands();
  // These two functions handle the first command or frame of the input. They return false if the session
  // cannot continue now.
  bool handle_next_command(const PeerCommand& command);
  bool handle_next_frame();
  void consume_input(std::size_t bytes);
  bool must_wait(const CommandRow& row, Database database);
  void send_pongs_during_script();
  // Returns false if the frame is malformed or unexpected.
  bool handle(const Frame& frame);
  void on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                  std::string_view text) override;
  bool is_alive() const override;
  std::size_t unsent() const override { return stream_.unsent(); }
  bool is_data_server() const override { return peer_.client.name == kDataServerCaller; }
  void close_if_done();
  void forget_requests();

  // --- peer_routing.cpp ---
  // Finds the call's keys, and checks that the command has reached the right server in time. If a check
  // fails, writes the reply and returns false.
  bool check_routing(const CommandMessage& message, Call& call);
  // If this command or an earlier command of its client has missed its deadline, sends the command back
  // unexecuted and returns true. See EndedSeries.
  bool send_back_if_series_ended(const CommandMessage& message, bool is_late);
  bool recall(std::uint64_t handle, bool is_late) override;
  // Returns true if a command with this deadline is late, or was sent together with a late command.
  bool is_overdue(UnixMs deadline);
  // Returns true if the users have changed since topology `version`, so the sender must authorise its command
  // again.
  bool has_outdated_users(TopologyVersion version);
  bool is_own_shard(std::string_view shard) const;
  bool lacks_atomic(const CommandMessage& message, const Call& call) const;
  bool serves_keys(const CommandMessage& message, const Call& call);
  // Returns true if this server may execute a command on all keys, such as SCAN, as the sender has routed it.
  bool serves_keyspace(const CommandMessage& message, const CommandRow& row);
  bool still_serves_keys(const CommandMessage& message, const Call& call);
  // Returns true if the store holds exactly the slots that topology `version` assigns to this shard.
  bool has_exactly_slots_of(TopologyVersion version);

  // --- peer_commands.cpp ---
  Call make_call(const CommandMessage& message, const CommandRow* row, std::span<const std::string_view> args,
                 const Stamp& stamp) const;
  Origin origin_of(const CommandMessage& message) const {
    return {message.tenant, message.tracking, message.client, peer_.client.id, peer_.client.address};
  }
  void handle_command(const PeerCommand& command, const CommandRow* row);
  // Handles a blocking write to a durable shard. Its deadline limits only when the command may arrive.
  void handle_blocking_write(PeerCommand command, const CommandRow& row);
  // `is_late` is true if the command has timed out waiting for a lock. `is_announced` is true if the sender
  // has already received kWaits.
  void dispatch(const CommandMessage& message, Call& call, bool is_late = false, bool is_announced = false);
  // Handles a command that belongs to a transaction across shards, or that must wait for a lock. Returns
  // false if the caller should dispatch the command now. In that case, if `call` was wrapped in the internal
  // command ATOMIC, it is replaced by the wrapped command.
  bool divert_for_transactions(const CommandMessage& message, Call& call);
  // Dispatches a script that returns popped elements to their key. Returns false, and does nothing, for any
  // other script.
  bool dispatch_put_back(const CommandMessage& message, const Call& call);
  void begin_cross_shard_transaction(const CommandMessage& message, Call& call);
  // Executes the command now, and writes its reply directly into the output.
  void answer(std::uint64_t request, const Call& call);
  // Answers a write without the log if the write changes nothing. Returns false if it must still be
  // submitted.
  bool answer_if_unchanged(const CommandMessage& message, const Call& call);
  void record_command_stats(const Call& call, std::string_view reply);
  void execute(const Call& call, ReplyWriter& reply);
  void answer_about_channels(std::uint64_t request, const Call& call);
  void write_reply(std::uint64_t request, ReplyStatus status, std::string_view reply = {});
  // Every command that is refused before it reaches the log is answered by one of these two functions.
  // `reply` is encoded in RESP, whereas `error` is plain text.
  void write_refusal(const CommandMessage& message, std::string_view reply);
  void write_error(const CommandMessage& message, std::string_view error);
  // Makes a blocking command, a subscription or a WAIT command wait at this server.
  void hold(const CommandMessage& message, const Call& call, bool is_announced);
  // Returns true if a blocking command may begin to wait, and may time out, while a transaction has locked
  // its keys.
  bool may_block_while_locked(const Call& call);
  // Adds the request to `requests_`, and returns the function that sends its reply.
  std::function<void(std::string_view)> reply_later(const CommandMessage& message, const Call& call);
  // Sends the reply to an executed request, after any Pub/Sub messages that the request has published.
  void finish_executed(std::uint64_t handle, std::string_view reply);
  // Delays the reply to a script or transaction until the messages that it has published are delivered.
  void finish_after_messages(std::uint64_t handle, std::string_view reply);
  void on_end(std::uint64_t handle, CommandEnd end, std::string_view text, const Stamp& stamp) override;
  void on_wait_ended(std::uint64_t request, ReplyStatus status, std::string_view reply) override {
    requests_.finish_held(request, status, reply);
  }
  void on_waiting(std::uint64_t request) override;
  void on_resumed(const OpenRequest& request, bool is_late) override;
  void on_finished(const OpenRequest& request, ReplyStatus status, std::string_view reply) override;

  PeerConnection peer_;
  Stream& stream_ = *peer_.stream;
  World world_;
  const Parts parts_;
  LocalShard& shard_ = parts_.shard;
  Placement& placement_ = shard_.placement();
  Dispatcher& dispatcher_ = parts_.dispatcher;
  ProcessState& process_ = parts_.process;
  std::function<void()> on_closed_;
  FrameParser parser_;
  // Decodes the commands in the input, several at a time.
  CommandReader commands_;
  ReplyFrames replies_{stream_.output()};
  // The newest topology version with which a command on this link was sent.
  TopologyVersion sent_version_;
  // The Raft term with which the latest commands on this link were sent.
  std::uint64_t sent_term_ = 0;
  // The clients with a command that was sent back because this server does not serve its slots. Their later
  // commands are sent back, too, until the sender uses a newer topology.
  std::set<std::uint64_t> refused_clients_;
  // The number of input bytes that have been handled.
  std::uint64_t consumed_bytes_ = 0;
  // While the connection is closing, frames from this input position on are not executed.
  std::uint64_t final_input_position_ = 0;
  // An upper bound on the total size of the invalidations that are still unsent.
  std::size_t invalidation_bytes_ = 0;
  // Commands that were authorised with an older topology than this are sent back, because the users have
  // changed since.
  TopologyVersion min_users_version_;
  // The earliest time at which `min_users_version_` may be raised again.
  MonoTime next_users_check_at_{};
  // The deadline of the last command that arrived too late. Commands with nearly the same deadline are sent
  // back, too, so that they cannot overtake it.
  UnixMs missed_deadline_ = 0;
  LinkMemory::Link memory_{
      process_.links,
      peer_.client.id,
      stream_,
      {[this] { resume(); },
       [this](std::uint64_t request) { requests_.cancel(request, /*is_evicted=*/true); },
       [this](const CommandMessage& message, std::string_view reply) { write_refusal(message, reply); }}};
  OpenRequests requests_;
  EndedSeries ended_series_;
  RefusedWrites refused_writes_{shard_};
  // Makes reads wait until this server has confirmed that it is still the leader.
  ReadGate read_gate_{world_.scheduler, [this] { resume(); }};
  CommandTimer command_timer_{world_.clock, process_.stats, process_.slowlog};
  // Closes a connection that is being replaced, if unanswered transactions would keep it open.
  std::unique_ptr<Timer> renewal_timer_;
  std::unique_ptr<Timer> busy_timer_;  // Null until a command has had to wait for a script.
  // When input last arrived, measured by Clock::listening_time.
  MonoTime received_at_{};
  // Unless more input arrives, the peer may have given up its blocked commands by this time. It is measured by
  // Clock::turn_time, because the peer's time goes on while this process stands still.
  MonoTime waits_valid_until_{};
  // True while the session has used up its time slice, and waits for a later event-loop turn (TurnShare).
  bool awaits_time_slice_ = false;
  // True if take() has handed the memory of the current frame to a new owner.
  bool is_frame_memory_taken_ = false;
  // True once finish() has been called. The session then answers the commands that it has received, and
  // closes.
  bool is_finishing_ = false;
  // True if the link has carried two-phase commit requests of transactions across shards.
  bool carries_transactions_ = false;
  // True if the connection closes only to be replaced by a new one. See GoodbyeMessage.
  bool is_renewal_ = false;
};

}  // namespace ringhold
