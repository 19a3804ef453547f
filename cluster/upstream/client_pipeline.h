// ClientPipeline is a Sender whose commands take effect in the order in which they were submitted. It asks
// the class Order whether each command may be sent now or must be held. README.md explains these terms:
// - A run is several commands for one shard that travel as a single request.
// - A wave is one pass that sends the held commands.
// - A chain is a sequence of commands of which each is executed only if the shard has stored the reply to the
//   previous command.
#pragma once

#include "cluster/upstream/order.h"
#include "cluster/upstream/sender.h"

namespace ringhold {

// Sends one client's commands to the shards, so that they take effect in the client's order.
class ClientPipeline final : public Sender {
 public:
  ClientPipeline(Router& router, std::uint64_t client);

  void submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink, std::uint64_t tag) override;
  // Returns true if the client should stop submitting for now, because too much is unanswered or some
  // commands cannot be sent.
  bool overloaded() const {
    return backlog_.argument_bytes > limits::kInFlightBytesMax || backlog_.parked > 0 ||
           (!backlog_.queue.empty() && !order().is_route_settled());
  }
  // Returns true if all commands have been sent and none is expected to be retried. A command that takes
  // another path to its shard then cannot overtake any command of this pipeline.
  bool settled() const { return order().is_settled(); }

  // Returns true while the client's commands take effect in their order on all slots (rule 8 of order.h).
  bool is_short() const { return backlog_.is_short; }
  void set_short(bool is_short) { backlog_.is_short = is_short; }

 private:
  Order order() const { return {backlog_, route_}; }
  // Returns true if a new command on keys may be sent immediately, ahead of PUBLISH commands that are waiting
  // for earlier writes. If some shard is durable, the new command waits instead, and is sent together with
  // the other waiting commands.
  bool may_overtake_messages_now() const { return !route_.retries_writes; }
  bool holds(UpstreamRequest& request) override;
  bool awaits_replies() const override { return backlog_.outstanding > 0; }
  bool may_begin_wave() const override { return order().may_begin_wave(); }
  void send_wave(std::span<UpstreamRequest* const> requests) override;
  bool on_routed(UpstreamRequest& request, ShardUpstream& upstream) override;
  void on_chain_broken() override;

  // Adds a command to the multi-command request (run.h) that this client has just begun for the command's
  // shard. Returns false if there is no suitable request. `append` writes the command's arguments, of about
  // `bytes` bytes, to the buffer that it is given.
  template <typename Append>
  bool try_join_run(RunCommand command, ClientContext context, const ReplySink& sink, std::size_t bytes,
                    const Append& append);
  // Chooses the reads whose replies the shard has to store, so that a retry of the read gets the same reply.
  // The result has one flag for each request.
  std::vector<bool> choose_reads_with_stored_reply(std::span<UpstreamRequest* const> requests,
                                                   bool stores_multi_slot_replies) const;
  // Ends the order across slots if the client has too many unanswered commands.
  void count_unanswered();
  // Returns true if the request can be part of a chain. The comment at the top of this file explains chains.
  bool may_be_chained(const UpstreamRequest& request) const;
  // Returns true if the request may publish a message while an earlier PUBLISH is in flight.
  bool may_overtake_message(const UpstreamRequest& request);
  // Sends a request that has been waiting in the queue, or puts it back if it must still wait. `is_kept` is
  // the request's flag from choose_reads_with_stored_reply().
  void send_or_hold(UpstreamRequest& request, bool is_kept);
  void send(UpstreamRequest& request, bool is_chained);
  // Puts the request back into the queue of commands that wait for earlier commands.
  void hold_again(UpstreamRequest& request);
  // Fails a held request and returns true if the request is overdue. Returns false if it may keep waiting.
  bool fail_if_overdue(UpstreamRequest& request);

  const RouteState& route_;
  // False if it is certain that no PUBLISH of this client is waiting for its reply.
  bool may_have_pending_publish_ = false;
  Wave* wave_ = nullptr;  // The state of the current call of send_wave(), or null outside that call.
  // The size in bytes of the last request that carried several commands. The next such request preallocates
  // this size.
  std::size_t last_run_bytes_ = 0;
  // The maximum number of dependent commands that are sent as one chain. It shrinks when a shard sends a
  // chain back, and doubles with each further chain.
  std::size_t chain_commands_max_ = limits::in_flight_commands_max;
  // While this is positive, new commands are held until the session has submitted everything that it has
  // parsed. That lets the shard store the replies to the first reads of a pipeline too, so that later writes
  // need not wait. It counts down each time that the held commands are sent.
  int batches_left_to_collect_ = 0;
};

}  // namespace ringhold
