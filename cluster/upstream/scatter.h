// Scatter: splits one client command into requests to several shards, and merges their replies.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/upstream/merge.h"
#include "cluster/upstream/stand_in.h"

namespace ringhold {

// Owned by the client's pipeline, which destroys it when it has answered.
class Scatter final : public StandIn {
 public:
  // These replace `request`, which is freed: its parts are routed, and its sink gets the merged reply.
  // Preconditions: the router has a topology; the request is outstanding in its pipeline, and not with any
  // ShardUpstream.
  //
  // For a command whose keys belong to several shards (Routing::kSplit), and that need not or cannot be atomic:
  // see Sender::wraps.
  static void split(Router& router, UpstreamRequest& request, std::span<const std::string_view> args);
  // For Routing::kScatter: sends the command to every shard, or only to the one that the request names or
  // that has its database.
  static void by_shard(Router& router, UpstreamRequest& request, std::span<const std::string_view> args);

  Scatter(Router& router, const UpstreamRequest& request)
      : StandIn(router, request), shard_(request.shard), replaces_libraries_(request.delivery.may_have_run) {}

  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;

  // The reply to a part whose shard has other slots by now. The whole command is then sent again by the new
  // topology, so that it covers each slot; a flush keeps its stamp, and clears no slot twice.
  //
  // A change of functions is about shards, not slots. Its parts are outdated only when their shard has left,
  // and it goes on to shards that have come meanwhile.
  static TypedReply outdated(const UpstreamRequest& part);

 private:
  std::vector<UpstreamRequest*> make_parts(std::span<const std::string_view> args,
                                           std::vector<std::string> shards);
  Stamp stamp_of_part(const std::string& shard);
  bool is_by_shard() const;
  void send_again();

  // False: all shards have been asked.
  bool ask_new_shards();
  void settle_functions();
  std::vector<std::string_view> arguments_to_repeat() const;
  void start_parts(UpstreamRequest& request, std::span<UpstreamRequest* const> requests);

  std::string shard_;               // if the whole command names one
  bool replaces_libraries_;         // a new shard may have inherited them from one that executed this command
  std::vector<std::string> asked_;  // shards
  std::vector<GatherPart> parts_;
  std::size_t missing_ = 0;
};

}  // namespace ringhold
