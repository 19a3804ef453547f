// Wave: sends as many of a client's held commands as the rules of order allow, at one moment.
//
// It sees all of them at once, so it knows which reads have a write of their slot behind them. Those become
// kept reads, and with the writes behind them a chain: README.md#chains. Messages that must wait for a write
// stay aside while later commands on keys pass them. Any other command that must wait ends the wave.
//
// Lives on the stack of its ClientPipeline.
#pragma once

#include <bitset>
#include <cstdint>
#include <limits>
#include <vector>

#include "cluster/upstream/request.h"
#include "common/base/slot.h"

namespace ringhold {

class Router;

class Wave {
 public:
  // `ready` is in the client's order. Its requests count as outstanding, and have the state kRouting.
  Wave(ClientPipeline& pipeline, Router& router, std::vector<UpstreamRequest*> ready, bool follows_chain);

  void send();
  // Gives a request with `joins_chain` its place in the chain at the shard that it was routed to. If it
  // cannot follow that chain's last command, it is held again, the wave ends, and the result is false.
  bool link(UpstreamRequest& request, ShardUpstream& upstream);
  bool has_chain() const { return !chain_ends_.empty(); }
  std::size_t kept_reads() const { return kept_reads_; }
  // Whether it has sent other commands than messages.
  bool has_sent_keys() const { return has_sent_keys_; }

 private:
  // Slots of different databases may share a bit, which at worst keeps a read or holds a write needlessly.
  class SlotMask {
   public:
    void add(Slot slot);
    void add(const UpstreamRequest& request);
    bool meets(const UpstreamRequest& request) const;

   private:
    std::bitset<kSlotCount> bits_;
    bool has_any_ = false;
    bool has_all_ = false;
  };
  struct ChainEnd {
    const ShardUpstream* upstream;
    std::uint64_t session;
    std::uint64_t sequence;
  };
  enum class Step : std::uint8_t { kSend, kSendInChain, kSetAside, kStop };

  void record_in_flight(const UpstreamRequest& request);
  void choose_kept_reads();
  // Whether there is any.
  bool mark_kept_reads(bool keeps_wide_reads);
  bool may_be_chained(const UpstreamRequest& request) const;
  bool may_pass_messages(const UpstreamRequest& request) const;
  Step judge(UpstreamRequest& request, bool is_kept) const;
  void send_one(UpstreamRequest& request, bool is_chained);
  void hold(UpstreamRequest& request);

  ClientPipeline& pipeline_;
  Router& router_;
  std::vector<UpstreamRequest*> ready_;
  std::vector<bool> is_kept_;  // by position in ready_
  const bool follows_chain_;   // a chain of an earlier wave is in flight, and may still break
  // The order of the oldest write without a reply.
  std::uint64_t oldest_write_ = std::numeric_limits<std::uint64_t>::max();
  SlotMask unkept_reads_;   // in flight
  SlotMask chained_slots_;  // of this wave
  std::vector<ChainEnd> chain_ends_;
  std::size_t chained_ = 0;
  std::size_t kept_reads_ = 0;
  bool has_sent_keys_ = false;
  bool has_message_aside_ = false;
  bool has_ended_ = false;
};

}  // namespace ringhold
