// ClientPipeline is a Sender whose commands take effect in the order in which they were submitted. It asks
// Order about each command, and acts on the verdict. It sends the command alone, in a run or in a chain, or
// holds the command for a later wave. README.md explains runs, chains and waves.
#pragma once

#include "cluster/upstream/order.h"
#include "cluster/upstream/sender.h"

namespace ringhold {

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
  // If this returns true, a command that takes another path to its shard cannot overtake any command of this
  // pipeline.
  bool settled() const { return order().is_settled(); }

 private:
  Order order() const { return {backlog_, route_}; }
  // Returns true if a new command that fits into a run may overtake held messages immediately. If chains are
  // possible, it is better to leave the command to the next wave.
  bool may_overtake_messages_now() const { return !route_.retries_writes; }
  bool holds(UpstreamRequest& request) override;
  bool awaits_replies() const override { return backlog_.outstanding > 0; }
  bool may_begin_wave() const override { return order().may_begin_wave(); }
  void send_wave(std::span<UpstreamRequest* const> requests) override;
  bool on_routed(UpstreamRequest& request, ShardUpstream& upstream) override;
  void on_chain_broken() override;

  // Adds a command to the run that this client has just begun for the command's shard. Returns false if there
  // is no suitable run. `append` writes the command's arguments, of about `bytes` bytes, to the buffer that
  // it is given.
  template <typename Append>
  bool join_run(RunCommand command, ClientContext context, const ReplySink& sink, std::size_t bytes,
                const Append& append);
  // Returns, for each request, whether the shard should keep its reply.
  std::vector<bool> choose_kept_reads(std::span<UpstreamRequest* const> requests,
                                      bool keeps_wide_reads) const;
  bool may_be_chained(const UpstreamRequest& request) const;
  // See Order::Command.
  bool may_overtake_message(const UpstreamRequest& request);
  void send_or_hold(UpstreamRequest& request, bool is_kept);
  void send(UpstreamRequest& request, bool is_chained);
  void hold_again(UpstreamRequest& request);
  // Fails a held request and returns true if the request is overdue. Returns false if it may keep waiting.
  bool fail_if_overdue(UpstreamRequest& request);

  const RouteState& route_;
  bool may_have_messages_ = false;  // False if no PUBLISH is unanswered.
  Wave* wave_ = nullptr;            // Non-null while a wave is being sent.
  std::size_t last_run_bytes_ = 0;  // The size of the last run, which is preallocated for the next run.
  std::size_t chain_commands_max_ = limits::in_flight_commands_max;
  // For this many more waves, new commands are held until the session has submitted everything that it has
  // parsed. That lets the first reads of a pipeline join a chain, too.
  int gathered_waves_ = 0;
};

}  // namespace ringhold
