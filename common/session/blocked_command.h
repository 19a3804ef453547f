// BlockedCommand: manages a client's blocking command, such as BLPOP or WAIT, including its timeout and the
// other ways in which it can end. The client's later commands wait for it. The object is created for the
// client's first blocking command.
//
// A reply with popped elements is held here until it can be written to a connection that is still open. If
// that is not possible, the elements are put back. If the connection is closed while such a reply is still in
// its output, the loss is logged and counted.
#pragma once

#include "common/base/guard.h"
#include "common/reactor/scheduler.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class BlockedCommand final : private ReplyFilter {
 public:
  BlockedCommand(Scheduler& scheduler, ClientState& client, ReplyStream& replies, SessionBackend& backend)
      : scheduler_(scheduler), client_(client), replies_(replies), backend_(backend) {}

  // Returns true while the client's blocking command has not been answered.
  bool is_active() const { return is_active_; }
  // Executes a command with the flag kBlocking. `is_finishing` is true if the session is ending (see
  // finish()).
  void execute(const CommandRow& row, Args args, bool is_finishing);

  // The following functions require is_active().
  bool is_allowed_by(const acl::User& user) const;
  // Returns the awaited keys for CLIENT LIST, percent-encoded and separated by commas. A list that is too
  // long is truncated, and ends with "+".
  std::string keys_text() const;
  // Adds the keys that the command waits for to `names`.
  void add_names(ClientNames& names) const;
  // Implements CLIENT UNBLOCK. Unless an element has arrived, the command is answered now with nil or an
  // error.
  void unblock(bool with_error);
  // Answers now if an element has arrived. Otherwise it closes the connection, because nil would look like a
  // timeout.
  void finish();
  // Called when the client's input has ended. It is like finish(), but a popped element is put back, because
  // TCP does not reveal whether the client is still reading. Pass false for `may_call_upstream` if a callback
  // from the Upstream may be on the stack.
  void leave(bool may_call_upstream);
  // Starts polling for a disconnect. Call it when the connection is not being read, because the disconnect
  // would then go unnoticed.
  void watch_connection();
  // Called when earlier commands have been answered.
  void on_replies();

  // These two functions may be called at any time.
  // Called when the connection has no unsent output.
  void on_output_sent() {
    if (unsent_pops_ > 0 && !replies_.stream().has_dropped_output()) unsent_pops_ = 0;
  }
  void on_closed(const Error& why);

 private:
  // Returns the positions in args_ of the keys that the command waits for.
  std::vector<std::uint32_t> awaited_keys() const;
  void on_deferred(Ticket ticket) override;
  void on_waiting() override { client_.is_waiting = true; }
  bool holds_back(std::string_view reply) override;
  std::string_view on_reply(Ticket ticket, std::string_view reply) override;
  void start_timeout(std::chrono::milliseconds delay);
  // Stops waiting, and lets the command be answered now.
  void end();
  bool pops_elements() const;
  // Returns true for BLMOVE and BRPOPLPUSH, which keep their element in a second list.
  bool moves_element() const;
  // Records that a reply with popped elements enters the output, so that its loss can be reported if the
  // connection closes.
  void record_unsent_pop(std::string_view reply);
  // Returns the elements in `reply` to their key, because the client has left. Returns false if there are
  // none.
  bool put_back(std::string_view reply);
  void release_held_reply();

  Scheduler& scheduler_;
  ClientState& client_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  const CommandRow* row_ = nullptr;  // The command as the client sent it.
  std::vector<std::string> args_;
  // Identifies the command's deferred reply.
  Ticket ticket_{};
  // A reply with popped elements, which is held until the earlier replies have been sent.
  std::string held_reply_;
  // The number of replies with popped elements that may still be in the connection's output.
  std::size_t unsent_pops_ = 0;
  // The first key of the latest command whose popped elements may still be unsent. It is logged if they are
  // lost.
  std::string unsent_key_;
  std::unique_ptr<Timer> disconnect_poll_timer_;  // Polls for a disconnect. See watch_connection().
  std::unique_ptr<Timer> timeout_timer_;          // Null if there is no timeout.
  std::chrono::milliseconds timeout_{0};          // 0 means no timeout.
  bool has_client_left_ = false;                  // True once the client is known to have left.
  bool is_active_ = false;
  // True if the session is ending, so that the connection is closed instead of answering nil.
  bool is_finishing_ = false;
  // True after CLIENT UNBLOCK … ERROR, which replaces nil with an error.
  bool unblocks_with_error_ = false;
  Guard guard_;
};

}  // namespace ringhold
