// PeerSession: a connection from a proxy, or from a forwarding data server, by ringhold-peer/1.
//
// Life: accepted → Hello → commands and other messages, in the order in which they come → closed. It keeps
// each client's commands in order, and leaves the other messages to PeerControl. Replies are written straight
// into the stream's output, and leave in one TLS write per loop turn.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "cluster/peer/command_reader.h"
#include "cluster/peer/reply_frames.h"
#include "common/session/command_timer.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/dispatch/held_requests.h"
#include "dataserver/pubsub/held_messages.h"
#include "dataserver/session/peer_control.h"
#include "dataserver/session/process_state.h"
#include "dataserver/session/refused_writes.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class BlockedClients;
class ChannelRegistry;
class Coordinator;

// The three kinds of HeldRequests.
struct RequestHolders {
  std::array<HeldRequests*, 3> all() const;

  BlockedClients& blocked;
  ChannelRegistry& channels;
  HeldRequests& acks;
};

class PeerSession final : private StreamHandler,
                          private BytesOwner,
                          private TurnShare::Waiter,
                          private ReplicaClient,
                          private HeldRequestHandler {
 public:
  // `closed` is called once, from one of the session's callbacks: destroy the session later.
  PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, const World& world, LocalShard& shard,
              Dispatcher& dispatcher, Backpressure& backpressure, const RequestHolders& holders,
              Coordinator& coordinator, PeerControl& control, ProcessState& process,
              std::function<void()> closed);
  ~PeerSession() override;

  // Handles what has been received. Call it at the start, and when Backpressure lets commands continue.
  void resume();
  // Answers what has been received, says Goodbye, closes.
  void finish();
  // Ends the waiting commands and subscriptions of dropped tenants, whose databases others may get.
  void on_tenants_changed();
  // See KeyTracking::Send.
  void invalidate(std::string_view keys);

 private:
  // A command that is in the log, or whose script runs.
  struct InFlight {
    std::uint64_t request = 0;
    const CommandRow* row = nullptr;
    MonoTime since{};
    RespVersion resp = RespVersion::k2;
    std::string arguments;  // kept if the reply is_merged_by_keys
    TopologyVersion version;
    Database database;
  };

  // --- frames ---
  void on_input() override;
  void on_drained() override { resume(); }
  void on_closed(const Error& why) override;
  void on_share() override;
  LargeBytes take(std::string_view bytes) override;
  void handle_received();
  void read_commands();
  // These take what stands at the front of the input. False if the session cannot go on now.
  bool take_command(const PeerCommand& command);
  bool take_frame();
  void consume(std::size_t bytes);
  bool must_wait(const CommandRow& row, Database database);
  void report_waiting();
  // False if the frame is malformed or unexpected.
  bool handle(const Frame& frame);

  // --- commands ---
  Call call_of(const CommandMessage& message, const CommandRow* row, std::span<const std::string_view> args,
               const Stamp& stamp) const;
  void handle_command(const PeerCommand& command, const CommandRow* row);
  // `is_late`: it has waited for a lock in vain.
  void dispatch(const CommandMessage& message, Call& call, bool is_late = false);
  bool accept(const CommandMessage& message, Call& call);
  bool has_outdated_users(TopologyVersion version);
  bool is_meant(std::string_view shard) const;
  bool serves_keys(const CommandMessage& message, const Call& call);
  bool serves_keyspace(const CommandMessage& message, const CommandRow& row);
  void record_in_flight(const CommandMessage& message, const Call& call);
  std::function<void(std::string_view)> reply_later(std::uint64_t request);
  void on_end(std::uint64_t request, CommandEnd end, std::string_view text, const Stamp& stamp) override;
  void answer(std::uint64_t request, const Call& call);
  void execute(const Call& call, ReplyWriter& reply);
  void write_reply(std::uint64_t request, ReplyStatus status, std::string_view reply = {});
  // Every command that is refused before the log ends here. `reply` is in RESP, and `error` is its text.
  void write_refusal(const CommandMessage& message, std::string_view reply);
  void write_error(const CommandMessage& message, std::string_view error);

  // --- transactions across shards ---
  // False if the command is to be dispatched now; it may have become the one that an ATOMIC carried.
  bool meets_transactions(const CommandMessage& message, Call& call);
  void begin_atomic(const CommandMessage& message, Call& call);
  void wait_for_locks(const CommandMessage& message, const Call& call);
  void go_on_after_locks(const CommandMessage& message, bool is_late);
  bool still_serves(const CommandMessage& message, const Call& call);
  // Answers a request that is counted in `awaited_`.
  void end_awaited(std::uint64_t request, ReplyStatus status, std::string_view reply);

  // --- held requests and messages ---
  void hold(const CommandMessage& message, const Call& call);
  void publish_when_settled(const CommandMessage& message, const Call& call);
  void publish(std::uint64_t request, const Call& call);
  void on_unblocked(std::uint64_t request, ReplyStatus status, std::string_view reply) override;
  void on_unsubscribed(std::uint64_t request, ReplyStatus status) override;
  void on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                  std::string_view text) override;
  bool is_alive() const override;
  std::size_t unsent() const override { return stream_.unsent(); }
  bool is_data_server() const override { return peer_.client.name == kDataServerCaller; }

  // --- the end ---
  void close_if_done();
  void forget_requests();
  void cancel(std::uint64_t request);

  PeerConnection peer_;
  Stream& stream_;
  World world_;
  LocalShard& shard_;
  Placement& placement_;
  Dispatcher& dispatcher_;
  Backpressure& backpressure_;
  RequestHolders holders_;
  Coordinator& coordinator_;
  std::size_t awaited_ = 0;  // commands that wait for locks, ATOMICs, and their steps
  std::map<std::uint64_t, TenantId> held_of_tenants_;  // by request
  PeerControl& control_;
  ProcessState& process_;
  std::function<void()> closed_;
  FrameParser parser_;
  CommandReader commands_;
  ReplyFrames replies_{stream_.output()};
  TopologyVersion sent_version_;        // the newest topology by which a command on this link was sent
  std::uint64_t sent_term_ = 0;         // likewise
  std::set<std::uint64_t> bounced_;     // clients with a refused command that was sent by it: see serves_keys
  std::deque<InFlight> in_flight_;      // in the order in which they came
  std::uint64_t consumed_ = 0;          // bytes of finished commands and other frames
  std::uint64_t last_position_ = 0;     // when finishing: frames from here on are not executed
  std::size_t invalidation_bytes_ = 0;  // at most so many are unsent
  TopologyVersion users_required_;      // commands that were sent by older topologies are sent back
  MonoTime keeps_required_until_{};
  LinkMemory::Link memory_{
      process_.links,
      peer_.client.id,
      stream_,
      {[this] { resume(); }, [this](std::uint64_t request) { cancel(request); },
       [this](const CommandMessage& message, std::string_view reply) { write_refusal(message, reply); }}};
  RefusedWrites refused_{shard_};
  ReadGate reads_;
  CommandTimer timer_;
  std::unique_ptr<Timer> busy_timer_;            // null: it has never waited for a script
  std::unique_ptr<HeldMessages> held_messages_;  // null: there has never been one
  MonoTime received_at_{};
  bool is_queued_ = false;  // waiting for its share of a later turn (TurnShare)
  bool is_taken_ = false;   // the current frame's memory was handed on
  bool is_finishing_ = false;
};

}  // namespace ringhold
