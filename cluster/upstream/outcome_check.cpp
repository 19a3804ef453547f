#include "cluster/upstream/outcome_check.h"

#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "cluster/upstream/router.h"
#include "common/base/check.h"
#include "common/base/slot.h"

namespace ringhold {

namespace {

// SPOP's error for an invalid count, which it returns before it accesses the key. Commands that can be
// split never reply like this.
constexpr std::string_view kNoEffectReply = "-ERR value is out of range";

// In one of the slots that the shard has: another server would send the question back.
std::optional<std::string> key_of(const Topology& topology, const std::string& shard) {
  constexpr int kTries = 200'000;  // for one slot of 16384, about 12 times as many as it takes on average
  if (topology.slots_of(shard) == 0) return std::nullopt;
  for (int i = 0; i < kTries; ++i) {
    std::string key = fmt::format("ringhold:{}", i);
    if (topology.owner(slot_of(key)).name == shard) return key;
  }
  return std::nullopt;
}

}  // namespace

void OutcomeCheck::settle(Router& router, UpstreamRequest& request, const std::string& shard) {
  const std::optional<std::string> key = key_of(*router.topology(), shard);
  if (!key) {
    return router.fail(
        request, Router::not_executed(request, fmt::format("shard '{}' no longer has any slots", shard)));
  }
  ++request.pipeline->outcome_checks_;
  request.pipeline->add_stand_in<OutcomeCheck>(request).ask(request, shard, *key);
}

void OutcomeCheck::ask(UpstreamRequest& request, const std::string& shard, std::string_view key) {
  const std::string_view args[] = {"spop", key, "-1"};
  UpstreamRequest& question =
      make_in_place({*find_command(args).row, args, resp_, role_, request.stamp}, *this, 0);
  question.stamps = std::exchange(request.stamps, nullptr);
  question.may_have_run = true;
  question.is_part = true;
  question.shard = shard;
  question.slot = slot_of(key);
  pipeline_.on_done(request);
  arguments_ = std::move(request.arguments);
  router_.give_way_to_parts(request);
  UpstreamRequest* const one = &question;
  pipeline_.route_all({&one, 1});
}

void OutcomeCheck::on_reply(std::uint64_t /*tag*/, std::string_view reply, std::string_view /*arguments*/) {
  --pipeline_.outcome_checks_;
  reply.starts_with(kNoEffectReply) ? send_again() : answer(reply);
}

// As a new command, in the old one's place.
void OutcomeCheck::send_again() {
  const std::vector<std::string_view> args = sink_arguments(arguments_.view());
  UpstreamRequest& request = make_in_place({row_, args, resp_, role_, {}, {}, tracking_}, sink_, tag_);
  std::vector<std::uint32_t> positions;
  INVARIANT(key_positions(row_, args, positions).ok());
  request.slot = slot_of(args[positions.front()]);
  request.many_slots = true;
  ClientPipeline& pipeline = pipeline_;
  pipeline.remove_stand_in(*this);  // this object is gone from here on
  UpstreamRequest* const one = &request;
  pipeline.route_all({&one, 1});
}

}  // namespace ringhold
