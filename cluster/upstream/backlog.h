// Backlog holds one Sender's unanswered requests, and counts them by kind and by state (RequestPlace). It
// makes no decisions.
#pragma once

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/upstream/request.h"

namespace ringhold {

struct Backlog {
  UpstreamRequest* first = nullptr;  // The head of an unordered linked list of all requests.
  // The requests that wait for earlier commands or for a retry, in no particular order.
  std::vector<UpstreamRequest*> queue;
  // A counter that records the order in which requests enter `queue`.
  std::uint64_t next_ticket = 0;
  // The number of unanswered requests.
  std::size_t requests = 0;
  // The number of requests that contain a read.
  std::size_t reads = 0;
  // The number of requests that use more than one link, such as FLUSHALL (rule 3 of order.h).
  std::size_t barriers = 0;
  // The number of requests in `queue` that wait for a retry.
  std::size_t retries = 0;
  // The number of PUBLISH requests in `queue` that wait for earlier commands.
  std::size_t held_messages = 0;
  // The number of requests that are being routed, wait for a connection, or are in flight.
  std::size_t outstanding = 0;
  // The number of requests that wait for a connection or for the first topology.
  std::size_t parked = 0;
  // The number of reads across shards that take no locks, with their parts.
  std::size_t marked_reads = 0;
  // The total size of the arguments of all requests.
  std::size_t argument_bytes = 0;
  // The value of RouteState::changes when the outstanding requests were sent. A different value there means
  // that the topology or a leader has changed since then.
  std::uint64_t route_changes = 0;
  // True if a chain has been sent since the sender last had no outstanding request. In a chain, the shard
  // executes each command only if it has stored the reply to the previous command (rule 5 of order.h).
  bool has_sent_chain = false;
  // True unless the client has had too many unanswered commands since it was last idle (rule 8 of order.h).
  bool is_short = true;
  bool is_routing = false;  // True while requests are being routed further up the call stack.

  bool has_chain() const { return has_sent_chain && outstanding > 0; }
  template <typename Test>
  bool any_of(const Test& test) const {
    const UpstreamRequest* request = first;
    while (request != nullptr && !test(*request)) request = request->next;
    return request != nullptr;
  }

  // Precondition: the request's state is RequestPlace::kNew.
  void add(UpstreamRequest& request) {
    request.previous = nullptr;
    request.next = std::exchange(first, &request);
    if (request.next != nullptr) request.next->previous = &request;
    ++requests;
    argument_bytes += request.arguments.size();
    if (request.has_reads()) ++reads;
    if (request.is_barrier()) ++barriers;
    if (request.is_marked_read()) ++marked_reads;
  }
  void remove(UpstreamRequest& request) {
    move(request, RequestPlace::kNew);
    (request.previous == nullptr ? first : request.previous->next) = request.next;
    if (request.next != nullptr) request.next->previous = request.previous;
    --requests;
    argument_bytes -= request.arguments.size();
    if (request.has_reads()) --reads;
    if (request.is_barrier()) --barriers;
    if (request.is_marked_read()) --marked_reads;
  }

  // Calls `change`, which may change the request's row, arguments and target.
  template <typename Change>
  void update(UpstreamRequest& request, const Change& change) {
    const RequestPlace place = request.place;
    remove(request);
    change();
    add(request);
    move(request, place);
  }
  [[gnu::always_inline]] void move(UpstreamRequest& request, RequestPlace to) {
    if (request.is_outstanding()) --outstanding;
    if (request.place == RequestPlace::kParked) --parked;
    if (request.place == RequestPlace::kRetry) --retries;
    if (request.place == RequestPlace::kHeld && request.is_message()) --held_messages;
    if (request.is_queued()) {
      queue.back()->queue_index = request.queue_index;
      queue[request.queue_index] = queue.back();
      queue.pop_back();
    }
    request.place = to;
    if (request.is_outstanding()) ++outstanding;
    if (to == RequestPlace::kParked) ++parked;
    if (to == RequestPlace::kRetry) ++retries;
    if (to == RequestPlace::kHeld && request.is_message()) ++held_messages;
    if (!request.is_queued()) return;
    request.queue_index = queue.size();
    request.queue_ticket = next_ticket++;
    queue.push_back(&request);
  }
  // Empties the queue. Returns its requests in the client's order, and marks them as RequestPlace::kRouting.
  std::vector<UpstreamRequest*> take_queue() {
    std::vector<UpstreamRequest*> taken = std::exchange(queue, {});
    // If a command was split into several requests, the requests that are retries go first.
    const auto order = [](const UpstreamRequest* request) {
      return std::tuple(request->origin.order, request->place == RequestPlace::kHeld, request->queue_ticket);
    };
    if (!std::ranges::is_sorted(taken, {}, order)) std::ranges::sort(taken, {}, order);
    for (UpstreamRequest* request : taken) request->place = RequestPlace::kRouting;
    outstanding += taken.size();
    retries = held_messages = 0;
    return taken;
  }
};

}  // namespace ringhold
