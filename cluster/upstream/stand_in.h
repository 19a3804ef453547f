// A StandIn replaces a request, and produces its reply by making other requests. It is owned by the request's
// Sender.
#pragma once

#include "cluster/upstream/router.h"

namespace ringhold {

class StandIn : public ReplySink {
 public:
  StandIn(Router& router, const UpstreamRequest& request)
      : router_(router),
        sender_(*request.origin.sender),
        row_(*request.row),
        original_(static_cast<const RequestState&>(request)) {}

 protected:
  // Makes a request that inherits the client context, sequence number, retry state and deadline of the
  // replaced request.
  UpstreamRequest& make_request(const CommandRow& row, std::span<const std::string_view> args,
                                const Stamp& stamp, ReplySink& sink, std::uint64_t tag) {
    UpstreamRequest& request = sender_.make_request({.row = row, .args = args, .stamp = stamp}, sink, tag);
    request.context = original_.context;
    request.origin.order = original_.origin.order;
    router_.inherit(request, original_.delivery);
    return request;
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
};

}  // namespace ringhold
