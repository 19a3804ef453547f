// A StandIn replaces a request, and produces its reply by making other requests. It is owned by the request's
// Sender.
#pragma once

#include <algorithm>

#include "cluster/upstream/router.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

class StandIn : public ReplySink {
 public:
  StandIn(Router& router, const UpstreamRequest& request)
      : router_(router),
        sender_(*request.origin.sender),
        row_(*request.row),
        original_(static_cast<const RequestState&>(request)) {}
  ~StandIn() override { hold(0); }

 protected:
  // Makes a request that inherits the client context, sequence number, retry state and deadline of the
  // replaced request.
  UpstreamRequest& make_request(const CommandRow& row, std::span<const std::string_view> args,
                                const Stamp& stamp, ReplySink& sink, std::uint64_t tag) {
    UpstreamRequest& request =
        sender_.make_part({.row = row, .args = args, .stamp = stamp}, sink, tag, original_.origin.order);
    request.context = original_.context;
    router_.inherit(request, original_.delivery);
    return request;
  }

  // Makes the pipeline count so many bytes for this command.
  void hold(std::size_t bytes) { sender_.count_gathered(std::exchange(held_, bytes), bytes); }

  // Returns the reply to a part if there is room to keep it, and otherwise an error.
  TypedReply fitted(const TypedReply& reply) {
    const std::size_t bytes_max =
        std::min(limits::kGatherBytesMax, router_.world().network.memory().message_bytes_max());
    if (reply.bytes.size() > limits::kSmallReplyBytes &&
        (bytes_ + reply.bytes.size() > bytes_max || !sender_.reserve(reply.bytes.size())))
      return classify_reply(reply_too_large(row_.is_read_only()));
    bytes_ += reply.bytes.size();
    hold(held_ + reply.bytes.size());
    return reply;
  }
  // Destroys this object, and then gives the reply to the replaced request's sink.
  void answer(const TypedReply& reply) {
    const RequestState::Origin origin = original_.origin;
    const ByteBuffer arguments = std::move(arguments_);
    sender_.remove_stand_in(*this);
    origin.sink->on_reply(origin.tag, reply, arguments.view());
  }

  Router& router_;
  Sender& sender_;  // The Sender of the replaced request. It owns this object.
  const CommandRow& row_;
  RequestState original_;  // A copy of the replaced request's state.
  ByteBuffer arguments_;   // The encoded arguments of the replaced request.
  std::size_t bytes_ = 0;  // The size of the replies so far.

 private:
  std::size_t held_ = 0;
};

}  // namespace ringhold
