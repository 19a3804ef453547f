// The part of ShardUpstream that handles runs, which are requests with several commands (run.h).
#include "cluster/upstream/sender.h"
#include "cluster/upstream/shard_upstream.h"

#include "common/base/limits.h"

namespace ringhold {

UpstreamRequest* ShardUpstream::open_run(std::uint32_t lane_number, const CommandRow& row) {
  const Lane& lane = lanes_[lane_number];
  if (lane.in_flight.empty() || !lane.parked.empty() || !lane.link->up() || !lane.was_open) return nullptr;
  UpstreamRequest* request = lane.in_flight.back();
  // The time is checked because a frame stays in the output buffer beyond its event-loop turn if the server
  // is not reading.
  if (request == nullptr || !lane.last_frame.can_grow(lane.link->output()) ||
      request->attempt.sent_at != world_.clock.turn_time() || request->commands() >= limits::run_commands_max)
    return nullptr;
  if (!lane.window.admits(lane.next_number()) && lane.link->was_busy_lately()) return nullptr;
  if (request->stamps == nullptr) return row.is_read_only() || !lane.needs_stamps ? request : nullptr;
  // Other connections to the shard take their stamps from the same sequence, so the next stamp may not be
  // consecutive.
  return request->stamps->upcoming() == request->stamp.sequence + request->commands() ? request : nullptr;
}

// In a large translation unit, GCC would reach its inlining limit before it inlines the deque here.
[[gnu::flatten]] void ShardUpstream::extend_run(UpstreamRequest& request, std::string_view arguments) {
  Lane& lane = lanes_[request.attempt.lane];
  ++pending_;
  lane.in_flight.push_back(&request);
  if (request.stamps != nullptr) request.stamps->next();
  ByteBuffer& out = lane.link->output();
  out.append(arguments);
  lane.last_frame.grow(out, static_cast<std::uint8_t>(PeerMessage::kRun));
}

void ShardUpstream::take_apart(UpstreamRequest& request) {
  Lane& lane = lanes_[request.attempt.lane];
  lane.last_frame = {};
  for (UpstreamRequest* part : handler_.split_run(request))
    lane.in_flight[part->attempt.number - lane.first_number] = part;
}

std::size_t ShardUpstream::take_run_replies(UpstreamRequest& request, std::uint64_t number,
                                            std::span<const std::string_view> replies) {
  Lane& lane = lanes_[request.attempt.lane];
  auto place = lane.in_flight.begin() + static_cast<std::ptrdiff_t>(number - lane.first_number);
  std::size_t count = 0;
  for (; count < replies.size() && place != lane.in_flight.end() && *place == &request; ++count)
    *place++ = nullptr;
  const std::size_t first = number - request.attempt.number;
  request.origin.sender->record_effects(request, request.run.commands().subspan(first, count),
                                        number == lane.first_number);
  record_pace(lane, request, number + count);
  drop_answered(lane);
  pending_ -= count;
  latency_.record(static_cast<std::uint64_t>((world_.clock.turn_time() - request.attempt.sent_at).count()),
                  count);
  handler_.on_run_replied(request, first, replies.first(count));
  return count;
}

void ShardUpstream::on_link_replies(PeerLink& link, const RepliesMessage& message) {
  const Lane* lane = lane_of(link);
  const std::span replies(message.replies);
  for (std::size_t at = 0; lane != nullptr && at < replies.size() && link.up();) {
    const std::uint64_t number = message.first + at;
    if (UpstreamRequest* request = in_flight_at(*lane, number); request != nullptr && request->is_run()) {
      at += take_run_replies(*request, number, replies.subspan(at));
    } else {
      on_link_reply(link, {number, ReplyStatus::kDone, replies[at++]});
    }
  }
}

}  // namespace ringhold
