// BlockedCommand: a client's blocking command (BLPOP, WAIT, …), its timeout, and the other reasons for it to
// end. The client's later commands wait for it. Created for the client's first such command.
//
// A reply with popped elements stays here until it can be written to a connection that is still open. In all
// other cases the elements are put back.
#pragma once

#include "common/base/guard.h"
#include "common/reactor/scheduler.h"
#include "common/session/reply_stream.h"

namespace ringhold {

class BlockedCommand final : private ReplyFilter {
 public:
  BlockedCommand(Scheduler& scheduler, ClientState& client, ReplyStream& replies, SessionBackend& backend)
      : scheduler_(scheduler), client_(client), replies_(replies), backend_(backend) {}

  bool is_active() const { return is_active_; }
  // Executes a command with kBlocking. `is_finishing`: the session is ending, see finish().
  void execute(const CommandRow& row, Args args, bool is_finishing);

  // The rest requires is_active().
  bool is_allowed_by(const acl::User& user) const;
  // The keys that it waits for, for CLIENT LIST: percent-encoded, with commas between them. Of many keys and
  // long names, "+" stands for the rest.
  std::string keys_text() const;
  void add_names(ClientNames& names) const;
  // Answers now, with nil or an error unless an element has come (CLIENT UNBLOCK).
  void unblock(bool with_error);
  // Answers now if an element has come, and otherwise closes the connection: nil would look like a timeout.
  void finish();
  // The client sends no more. Like finish(), but an element is put back: TCP does not tell whether the client
  // still reads. `may_call_upstream` is false where a callback of the upstream may be on the stack.
  void leave(bool may_call_upstream);
  // The connection is not being read, so its end has to be looked for.
  void watch_connection();
  // Earlier commands have been answered.
  void on_replies();
  void on_closed();

 private:
  // The positions in args_ of the keys that it waits for.
  std::vector<std::uint32_t> awaited_keys() const;
  void on_deferred(Ticket ticket) override;
  void on_waiting() override { client_.is_waiting = true; }
  bool holds_back(std::string_view reply) override;
  std::string_view on_reply(Ticket ticket, std::string_view reply) override;
  void end_after(std::chrono::milliseconds delay);
  void end();
  bool takes_elements() const;
  bool put_back(std::string_view reply);
  void release_held_reply();

  Scheduler& scheduler_;
  ClientState& client_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  const CommandRow* row_ = nullptr;  // as the client has sent it
  std::vector<std::string> args_;
  Ticket ticket_{};
  std::string held_reply_;                // has elements, and waits for earlier replies
  std::unique_ptr<Timer> watch_timer_;    // see watch_connection()
  std::unique_ptr<Timer> timer_;          // null: no timeout
  std::chrono::milliseconds timeout_{0};  // 0: none
  bool has_left_ = false;                 // leave() was called
  bool is_active_ = false;
  bool is_finishing_ = false;
  bool with_error_ = false;
  Guard guard_;
};

}  // namespace ringhold
