// OpenRequests is the table of one link's requests that were accepted and have no reply yet. The table owns
// the copy of each request, and records its memory and its tenant. The component that makes a request wait
// keeps only a handle, and uses the handle to resume or finish the request.
//
//   added by         the request waits for                              removed by
//   start()          the log, a script, the archive or a transaction    finish()
//   hold()           an element, a message or followers (HeldRequests)  finish()
//   await_locks()    its slots (LockGate)                               resume()
//   await_time()     subscribers to find this server (HeldMessages)     resume()
//
// Each PeerSession owns one table. A command that is answered at once never enters the table.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "dataserver/dispatch/held_requests.h"
#include "dataserver/pubsub/held_messages.h"
#include "dataserver/session/link_memory.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

struct OpenRequest {
  enum class Stage : std::uint8_t { kFree, kRunning, kHeld, kAwaitsLocks, kAwaitsTime };
  // A copy of a request that will be executed later.
  struct Copy {
    CommandMessage message;  // The request. Its arguments are a view of `arguments` below.
    std::string arguments;
    // The request's place in the LockGate's queue, if it waits for a locked slot.
    LockGate::Ticket ticket = 0;
    bool is_announced = false;  // True if the sender has been told that the command waits (kWaits).
    std::size_t bytes() const { return arguments.size() + LockGate::kWaiterBytes; }
  };

  std::uint64_t number = 0;  // The number that the sender has given to the request.
  // The id of the client at the proxy or server that has sent the request.
  std::uint64_t client = 0;
  const CommandRow* row = nullptr;
  // When the request was added to the table.
  MonoTime since{};
  // The version of the topology by which the sender has routed the request.
  TopologyVersion version;
  TenantId tenant = kNoTenant;
  Stage stage = Stage::kFree;
  // True if the client uses tracking, and so caches what it reads.
  bool is_tracked = false;
  // True if the request is being cancelled for lack of memory.
  bool is_evicted = false;
  // True if missing the deadline should also send back the client's later commands. See
  // CommandMessage::may_end_series.
  bool may_end_series = false;
  // The status to send if the log reports that the request has missed its deadline.
  ReplyStatus late_status = ReplyStatus::kTooLate;
  // The number that the sender gives to consecutive commands of one client. See EndedSeries.
  std::uint32_t series = 0;
  std::unique_ptr<Copy> copy;  // Null unless the request will be resumed.
};

class OpenRequests {
 public:
  using Handle = std::uint64_t;
  // The owner of the table. Both callbacks receive a request that has just been removed from the table.
  class Session : public HeldRequestHandler {
   public:
    // Executes the request from its copy. `is_late` is true if the request has timed out waiting for a lock.
    virtual void on_resumed(const OpenRequest& request, bool is_late) = 0;
    virtual void on_finished(const OpenRequest& request, ReplyStatus status, std::string_view reply) = 0;
  };

  OpenRequests(const World& world, LockGate& locks, const RequestHolders& holders, LinkMemory::Link& memory,
               Session& session)
      : world_(world), locks_(locks), holders_(holders), memory_(memory), session_(session) {}

  // Adds a request that is being executed, and whose reply will come later.
  Handle start(const CommandMessage& message, const Call& call);
  // Adds a blocking command, subscription or WAIT. Returns the object to which the caller must pass the
  // request, or null if there is no memory for the request.
  HeldRequests* hold(const CommandMessage& message, const Call& call);
  // Adds a request that waits for locked slots. If the command has already waited and its sender has just
  // been sent kWaits, `announced` is the command's previous ticket.
  void await_locks(const CommandMessage& message, const Call& call, LockGate::Ticket announced = 0);
  // Adds a PUBLISH or PUBSUB that must not be executed before `until`. Returns false, and adds nothing, if
  // that time has come and no earlier one is waiting.
  bool await_time(const CommandMessage& message, const Call& call, MonoTime until);

  const OpenRequest& operator[](Handle handle) const { return table_[handle]; }
  // Returns true if the same client has sent a blocking command after `request` that is now waiting here.
  bool is_followed_by_wait(const OpenRequest& request) const;
  // Returns true if the link has to stay open because a request still needs its reply.
  bool owes_replies() const { return owed_replies_ > 0; }

  // Sets the status to send if the log reports that the request has missed its deadline.
  void set_late_status(Handle handle, ReplyStatus status) { table_[handle].late_status = status; }
  // Removes the request from the table, and lets the session execute it from its copy.
  void resume(Handle handle, bool is_late = false) { session_.on_resumed(remove_request(handle), is_late); }
  void finish(Handle handle, ReplyStatus status, std::string_view reply) {
    session_.on_finished(remove_request(handle), status, reply);
  }
  // Finishes the held request with this number. Does nothing if no such request is held.
  void finish_held(std::uint64_t number, ReplyStatus status, std::string_view reply);
  // Ends the wait of a request as soon as possible. The request still gets a reply. Does nothing if the
  // request is not waiting.
  void cancel(std::uint64_t number, bool is_evicted = false);
  // Cancels the requests of deleted tenants, because their databases may be given to other tenants.
  void cancel_dropped(const Ownership& ownership);
  // Drops all requests without replies, because the link has closed.
  void clear();

 private:
  using Stage = OpenRequest::Stage;

  Handle add(const CommandMessage& message, const Call& call, Stage stage);
  OpenRequest::Copy& keep_copy(Handle handle, const CommandMessage& message, const Call& call);
  OpenRequest remove_request(Handle handle);

  const World& world_;
  LockGate& locks_;
  // The objects that hold blocking commands, subscriptions and WAIT commands.
  const RequestHolders holders_;
  LinkMemory::Link& memory_;
  Session& session_;
  std::vector<OpenRequest> table_;  // Indexed by handle.
  std::vector<Handle> free_handles_;
  // Maps the number of each request that can be cancelled to its handle.
  std::map<std::uint64_t, Handle> cancellable_;
  // The number of requests that must be answered before the link may close.
  std::size_t owed_replies_ = 0;
  // The Pub/Sub commands that wait for subscribers to find this server. Null until one has to wait.
  std::unique_ptr<HeldMessages> delayed_publishes_;
};

}  // namespace ringhold
