// MarkedRead makes one try to answer an ATOMIC without locks (README.md#marked-reads). It sends each shard its keys
// with a mark that the shard has given out before. If no key has changed since, all values held when the parts left.
// If the keys of exactly one shard have changed, and those of the others still have not when they are asked again,
// all values held when that shard read.
//
// A deletion or pop is tried in the same way, and is answered if none of its keys exists.
//
// The request stays in its sender's Backlog meanwhile, so later commands on its keys wait for it. Later marked reads
// do not wait. They are repeated instead if they could have seen older values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/upstream/merge.h"
#include "cluster/upstream/stand_in.h"
#include "common/command/envelopes.h"
#include "common/command/marked_reads.h"

namespace ringhold {

class MarkedRead final : public StandIn {
 public:
  // Returns false, and does nothing, if the command has to take locks. Precondition: the request is being routed,
  // and the router has a topology.
  static bool begin(UpstreamRequest& request);

  MarkedRead(Router& router, UpstreamRequest& request);

  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

 private:
  using Words = std::vector<std::string_view>;

  // What is sent to one shard.
  struct Part {
    std::size_t shard = 0;  // Its index in `topology_`.
    std::string mark;
    Words keys;
    Words command;  // What follows the question.
    std::string reply;
    bool has_changed = false;
  };
  // One of the client's commands. A piece is what one shard executes of it.
  struct Command {
    Gather gather = Gather::kNone;
    std::vector<std::size_t> parts;  // For each piece, the index in `parts_`.
    std::vector<GatherPart> pieces;
  };

  // These return false if the command cannot be divided among the shards.
  bool plan();
  bool plan_queued(Envelope::Args args);
  std::vector<Words> divide(const CommandRow& row, Envelope::Args args, std::span<const std::uint32_t> keys);
  std::size_t part_for(std::size_t shard);

  // Sends the question to the parts that have reported no change.
  void ask(MarkedQuestion question);
  void on_answers();
  void answer_client();
  std::string merged_reply();
  // These destroy this object.
  void read_again(bool takes_locks);
  UpstreamRequest& end();

  UpstreamRequest& request_;
  const TopologyPtr topology_;
  const Words args_;  // Views into the request.
  const KnownCommand command_;
  std::vector<Part> parts_;
  std::vector<Command> commands_;
  std::deque<std::string> numbers_;  // The texts of the counts in `parts_`.
  MarkedQuestion question_ = MarkedQuestion::kRead;
  std::size_t missing_ = 0;
  bool has_failed_check_ = false;
  std::string error_;  // The first error that a shard has given in place of an answer.
  bool is_outdated_ = false;
};

}  // namespace ringhold
