// ClientPipeline: a Sender whose commands take effect in the order sent. It asks Order about each command,
// and carries out the verdict: it sends the command alone, in a run or in a chain, or holds it for a later
// wave.
#pragma once

#include "cluster/upstream/order.h"
#include "cluster/upstream/sender.h"

namespace ringhold {

class ClientPipeline final : public Sender {
 public:
  ClientPipeline(Router& router, std::uint64_t client);

  void submit_to_slot(const ClientCommand& command, Slot slot, ReplySink& sink, std::uint64_t tag) override;
  // Whether the client should submit no more for now: too much is unanswered, or some of it cannot be sent.
  bool overloaded() const {
    return backlog_.argument_bytes > limits::kInFlightBytesMax || backlog_.parked > 0 ||
           (!backlog_.queue.empty() && !order().is_route_settled());
  }
  // If true, a command that takes another way to its shard cannot overtake one of these.
  bool settled() const { return order().is_settled(); }

 private:
  Order order() const { return {backlog_, route_}; }
  // Whether a new command that fits into a run may pass held messages. Where there are chains, it is better
  // left to the wave.
  bool passes_at_once() const { return !route_.retries_writes; }
  bool holds(UpstreamRequest& request) override;
  bool awaits_replies() const override { return backlog_.outstanding > 0; }
  bool may_begin_wave() const override { return order().may_begin_wave(); }
  void send_wave(std::span<UpstreamRequest* const> requests) override;
  bool on_routed(UpstreamRequest& request, ShardUpstream& upstream) override;
  void on_chain_broken() override;

  // Adds a command to the run that this client has just begun for its shard, or returns false. `append`
  // writes its arguments, which take about `bytes`, to the buffer that it gets.
  template <typename Append>
  bool join_run(RunCommand command, ClientContext context, const ReplySink& sink, std::size_t bytes,
                const Append& append);
  // Returns a flag for each request.
  std::vector<bool> choose_kept_reads(std::span<UpstreamRequest* const> requests,
                                      bool keeps_wide_reads) const;
  bool may_be_chained(const UpstreamRequest& request) const;
  // See Order::Command.
  bool may_overtake_message(const UpstreamRequest& request);
  void send_or_hold(UpstreamRequest& request, bool is_kept);
  void send(UpstreamRequest& request, bool is_chained);
  void hold_again(UpstreamRequest& request);
  // For a request that has to wait. Returns false if it may go on waiting.
  bool fail_if_overdue(UpstreamRequest& request);

  const RouteState& route_;
  bool may_have_messages_ = false;  // false if no PUBLISH is unanswered
  Wave* wave_ = nullptr;            // while one is being sent
  std::size_t last_run_bytes_ = 0;  // the next run gets that much room at once
  std::size_t chain_commands_max_ = limits::kInFlightCommandsMax;
  // For so many more waves, new commands are held until their session has submitted all that it has. Then the
  // first reads can be kept, too.
  int gathered_waves_ = 0;
};

}  // namespace ringhold
