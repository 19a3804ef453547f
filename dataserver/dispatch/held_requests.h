// HeldRequests is the interface for requests that a leader holds until something happens: blocking commands,
// subscriptions and WAIT.
//
// A request is identified by its connection's handler and by its number on that connection. Held requests are
// not in the log. A server that loses the leadership or the slot sends them back, and the sender retries them
// at the next leader.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/command/command_table.h"

namespace ringhold {

// The connection that held requests came from.
class HeldRequestHandler {
 public:
  virtual ~HeldRequestHandler() = default;
  // Called when a request ends. Any status other than kDone means that no element was taken, so the request
  // can be sent to another server. Only a subscription may end during the call that cancels it.
  virtual void on_wait_ended(std::uint64_t request, ReplyStatus status, std::string_view reply) = 0;
  // Called when the sender can be told that its request waits. See HeldRequest::is_unannounced.
  virtual void on_waiting(std::uint64_t request) = 0;
  // Called to deliver a Pub/Sub message to the subscriptions whose request numbers are in `requests`.
  virtual void on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                          std::string_view text) = 0;
  // Returns true if the connection has received data recently.
  virtual bool is_alive() const = 0;
  // Returns the number of bytes that wait in the connection's output.
  virtual std::size_t unsent() const = 0;
  // Returns true if the connection comes from a data server, and false if it comes from a proxy.
  virtual bool is_data_server() const = 0;
};

// A request that is about to be held. The views in this struct are valid only during HeldRequests::add.
struct HeldRequest {
  // The arguments as they were received.
  std::span<const std::string_view> args;
  // The arguments in the format of encode_arguments(), after with_last_ids() has resolved `$`.
  std::string_view encoded;
  RespVersion resp = RespVersion::k2;
  Database database;
  Stamp stamp;  // Empty on a cache.
  // Identifies the client that has sent the request.
  std::uint64_t sender = 0;
  UnixMs since = 0;  // When the client began to wait, here or at an earlier leader.
  // True if the sender has not been told yet that the request waits. The request may be a retry for which an
  // element has already been popped. on_waiting() is called as soon as that has been ruled out.
  bool is_unannounced = false;
  bool no_touch = false;  // See Call::no_touch.
};

class HeldRequests {
 public:
  virtual ~HeldRequests() = default;
  // Precondition: the server leads its shard and serves the request's keys.
  virtual void add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) = 0;
  // Ends the request as soon as possible. The request still gets its callback. Does nothing if the request is
  // not held.
  virtual void cancel(HeldRequestHandler& handler, std::uint64_t request) = 0;
  // Drops all requests of a connection that has closed. No callbacks follow.
  virtual void forget(HeldRequestHandler& handler) = 0;
};

// The three objects that hold waiting requests, one for each kind of request.
struct RequestHolders {
  // Returns the object that holds requests with this command.
  HeldRequests& of(const CommandRow& row) const {
    if (row.id == CommandId::kWaitCopies) return acks;
    return row.has(kPubSub) ? channels : blocked;
  }

  // Holds blocking commands, such as BLPOP.
  HeldRequests& blocked;
  // Holds subscriptions.
  HeldRequests& channels;
  // Holds WAIT commands until enough followers have acknowledged the log.
  HeldRequests& acks;
};

}  // namespace ringhold
