#include "cluster/upstream/outcome_check.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "cluster/upstream/router.h"
#include "common/base/slot.h"

namespace ringhold {

namespace {

// Returns a key that the shard owns. The shard would send back a command on any other key.
std::optional<std::string> key_of(const Topology& topology, const std::string& shard) {
  // About 12 times the average number of tries for a shard with a single slot.
  constexpr int kTries = 200'000;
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
    router.handle(request, DeliveryEvent::kUnreachable,
                  fmt::format("shard '{}' no longer has any slots", shard));
    return;
  }
  Sender& sender = *request.origin.sender;
  ++sender.backlog().outcome_checks;
  auto& check = sender.add_stand_in<OutcomeCheck>(request);
  // SPOP refuses this count before it accesses the key. No command that can be split has the same error.
  const std::string_view args[] = {"spop", *key, "-1"};
  UpstreamRequest& question = check.make_request(*find_command_row(args), args, request.stamp, check, 0);
  question.stamps = std::exchange(request.stamps, nullptr);
  question.shard = shard;
  question.target.slot = slot_of(*key);
  router.replace(request, &check.arguments_);
  sender.route_all(std::array{&question});
}

void OutcomeCheck::on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view /*arguments*/) {
  Sender& sender = sender_;
  --sender.backlog().outcome_checks;
  if (reply.error != ErrorKind::kOutOfRange) return answer(reply);
  original_.delivery.may_have_run = false;
  UpstreamRequest& request =
      make_request(row_, sink_arguments(arguments_.view()), {}, *original_.origin.sink, original_.origin.tag);
  request.target = original_.target;
  sender.remove_stand_in(*this);  // This destroys `this`.
  sender.route_all(std::array{&request});
}

}  // namespace ringhold
