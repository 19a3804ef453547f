// PeerSession: a connection from a proxy, or from a forwarding data server, by ringhold-peer/1.
//
// Life: accepted → Hello (checked: cluster id; older connections of the same link are dropped unheard) →
// commands, pings, topologies and edits, in the order in which they come → closed. Replies are written
// straight into the stream's output, and leave in one TLS write per loop turn.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/guard.h"
#include "common/process/client_state.h"
#include "common/reactor/stream.h"
#include "common/session/command_timer.h"
#include "common/wire/frame.h"
#include "dataserver/dispatch/executor.h"
#include "dataserver/node.h"
#include "dataserver/pubsub/held_messages.h"
#include "dataserver/shard/read_gate.h"

namespace ringhold {

class PeerSession;

class PeerSessionHost {
 public:
  virtual ~PeerSessionHost() = default;
  // `session` has received the Hello for its link: older sessions of that link must not execute anything
  // more.
  virtual void drop_older(const PeerSession& session) = 0;
  virtual void on_peer_closed(PeerSession& session) = 0;
};

class PeerSession final : private StreamHandler,
                          private BytesOwner,
                          private TurnShare::Waiter,
                          private ReplicaClient,
                          private HeldRequestHandler {
 public:
  PeerSession(std::uint64_t id, std::unique_ptr<Stream> stream, Node& node, PeerSessionHost& host);
  ~PeerSession() override;

  std::uint64_t id() const { return client_.id; }
  std::uint64_t link() const { return link_; }
  std::uint64_t link_generation() const { return link_generation_; }
  // The caller's name from its Hello.
  const std::string& name() const { return client_.name; }
  // The caller's release level. Check it before sending anything that older releases do not know.
  ReleaseLevel peer_level() const { return peer_level_; }
  bool has_greeted() const { return greeted_; }

  void start() { process(); }
  // Sends the new topology to the peer before anything else.
  void show_topology();
  // Tells the peer which topology this server has now, so that it need not send it, and what it refuses.
  void report();
  // Tells the peer that its commands have to wait: see BusyMessage.
  void report_busy();
  // Reports a change of the shard's leader.
  void show_leader();
  // The session can go on after Node::must_wait.
  void on_room() { process(); }
  // Answers what has been received, says Goodbye, closes.
  void finish();
  // Executes nothing more, even if it has been received.
  void drop();

 private:
  static Stamp stamp_of(const CommandMessage& message) {
    return {message.session, message.sequence, message.acknowledged_below, message.deadline, message.sharing};
  }
  void on_input() override {
    heard_at_ = node_.world.clock.listening_time();
    process();
  }
  void on_drained() override { process(); }
  void on_closed(const Error& why) override;

  void on_share() override;
  void process();
  void tell_busy();
  void handle_received();
  void look_ahead();
  bool must_wait(const Frame& frame);
  // False if the frame is malformed or unexpected.
  bool handle(const Frame& frame);
  bool handle_hello(std::string_view body);
  bool handle_ping(std::string_view body);
  void write_pong(std::uint64_t ping = 0);
  LeaderMessage leadership() const;
  bool handle_topology(std::string_view body);
  bool handle_command(std::string_view body);
  bool handle_edit(std::string_view body);
  bool handle_join(std::string_view body);
  bool handle_invite(std::string_view body);
  bool handle_script(std::string_view body);
  bool handle_end_wait(std::string_view body);
  struct Verdict {
    std::optional<Call> call;  // nullopt: it is not executed, but answered with the status or the error
    ReplyStatus status = ReplyStatus::kDone;
    std::string error;
    static Verdict refuse(std::string error) { return {std::nullopt, ReplyStatus::kDone, std::move(error)}; }
  };
  Verdict judge(const CommandMessage& message);
  void note_submitted(const Call& call, const CommandMessage& message);
  void run_script(const Call& call, const CommandMessage& message);
  void wait_for_turn(const CommandMessage& message);
  void on_unblocked(std::uint64_t request, ReplyStatus status, std::string_view reply) override;
  bool is_alive() const override;
  void send_message(const CommandMessage& message);
  void send_held(const CommandMessage& message);
  void deliver(const CommandMessage& message);
  bool is_data_server() const override { return client_.name == kDataServerCaller; }
  void on_message(std::vector<std::uint64_t> requests, std::string_view channel,
                  std::string_view text) override;
  void on_unsubscribed(std::uint64_t request, ReplyStatus status) override;
  // Whether everything it received is answered or will never be executed.
  bool is_done();
  void answer(std::uint64_t request, RespVersion resp, const Verdict& verdict);
  void on_end(std::uint64_t request, CommandEnd end, std::string_view text, const Stamp& stamp) override;
  struct Submitted {
    std::uint64_t request = 0;
    const CommandRow* row = nullptr;
    MonoTime since{};
    RespVersion resp = RespVersion::k2;
    std::string arguments;  // kept if the reply is_merged_by_keys
    TopologyVersion version;
    Database database;
  };
  void reply(const Submitted& command, CommandEnd end, std::string_view text);
  void forget_submitted();
  void say_goodbye();
  void run(const Call& call, ReplyWriter& reply);
  LargeBytes take(std::string_view bytes) override;
  void refuse(const std::string& reason);

  std::unique_ptr<Stream> stream_;
  Node& node_;
  PeerSessionHost& host_;
  Executor executor_;
  ClientState client_;  // for the slow log
  FrameParser parser_;
  std::vector<std::string_view> args_;
  std::uint64_t link_ = 0;
  std::uint64_t link_generation_ = 0;
  ReleaseLevel peer_level_ = kFirstLevel;
  TopologyVersion peer_version_;
  TopologyVersion shown_version_;
  TopologyVersion sent_version_;     // the newest topology by which a command on this link was sent
  std::uint64_t sent_term_ = 0;      // likewise
  std::set<std::uint64_t> bounced_;  // clients with a refused command that was sent by it: see judge()
  // Commands that the replica has not answered, in the order in which they came.
  std::deque<Submitted> submitted_;
  std::size_t frames_ahead_ = 0;     // the next frames, whose keys have been read ahead
  std::uint64_t consumed_ = 0;       // bytes of finished frames
  std::uint64_t last_position_ = 0;  // when finishing: frames from here on are not executed
  ReadGate reads_;
  CommandTimer timer_;
  std::unique_ptr<Timer> busy_timer_;            // null: it has never waited for a script
  std::unique_ptr<HeldMessages> held_messages_;  // null: there has never been one
  MonoTime heard_at_{};
  bool in_line_ = false;  // waiting for its share of a later turn (TurnShare)
  bool taken_ = false;    // the current frame's memory was handed on
  bool greeted_ = false;
  bool is_too_old_ = false;  // to join the shard; already logged
  bool finishing_ = false;
  bool closing_ = false;
  bool gone_ = false;
  Guard guard_;
};

}  // namespace ringhold
