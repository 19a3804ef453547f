// ReplyStream: everything that one client receives, in the right order. Each command either writes its reply
// at once or defers it. Pub/sub messages go between replies, never into one. Owned by the client's session.
#pragma once

#include <algorithm>
#include <limits>
#include <memory>

#include "common/base/check.h"
#include "common/command/command_traits.h"
#include "common/process/client_state.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/reactor/buffer_memory.h"
#include "common/reactor/stream.h"
#include "common/resp/reply_source.h"
#include "common/session/backend.h"

namespace ringhold {

// Sees a deferred reply before the client does.
class ReplyFilter {
 public:
  virtual ~ReplyFilter() = default;
  virtual void on_deferred(Ticket ticket) = 0;
  // The shard has nothing for the command yet, and lets it wait.
  virtual void on_waiting() {}
  // True: the filter has kept the reply, and completes the ticket later. Also asked after close().
  virtual bool holds_back(std::string_view /*reply*/) { return false; }
  // Returns the reply for the client, or an empty text if the connection closes without one.
  virtual std::string_view on_reply(Ticket ticket, std::string_view reply) = 0;
};

class ReplyStream {
 public:
  class Owner {
   public:
    // A deferred reply has come: flush the output, and execute further requests.
    virtual void on_completed() = 0;
    virtual void resume() = 0;
    virtual void kill() = 0;
    // Tells the stream what is held for the client now.
    virtual void report_held() = 0;

   protected:
    ~Owner() = default;
  };
  // The ticket of a part of a compound reply, which has no place of its own in the queue.
  static constexpr Ticket kPartTicket = std::numeric_limits<Ticket>::max();

  ReplyStream(Stream& stream, const ClientState& client, const Clock& clock, ServerStats& stats,
              Slowlog& slowlog, const BufferMemory& memory, Owner& owner)
      : stream_(&stream),
        client_(client),
        clock_(clock),
        stats_(stats),
        slowlog_(slowlog),
        memory_(memory),
        owner_(owner) {}

  // --- within a command: call either write() or defer(), once ---
  ReplyWriter write() {
    INVARIANT(buffer_ == nullptr);
    buffer_ = compound_ != nullptr ? &compound_->reply
              : queue_.empty()     ? &stream_->output()
                                   : &queue_.push_ready();
    start_ = buffer_->size();
    return {*buffer_, client_.version};
  }
  void error(std::string_view text) { write().error(text); }
  Ticket defer();
  // A large reply may be written in pieces: call write_slowly() after write(), which must have written
  // nothing. The client's next command waits until everything has been sent.
  bool may_write_slowly() const { return queue_.empty() && client_.reply_mode == ReplyMode::kOn; }
  void write_slowly(std::unique_ptr<ReplySource> source);

  // --- deferred replies ---
  void complete(Ticket ticket, std::string_view reply);
  // Completes `ticket_of(i)` with `replies[i]`, and lets the session go on once. None of them has_filter().
  template <typename TicketOf>
  [[gnu::flatten]] void complete_all(std::span<const std::string_view> replies, const TicketOf& ticket_of) {
    if (closed_) return;
    const MonoTime now = clock_.turn_time();
    for (std::size_t i = 0; i < replies.size(); ++i) deliver(ticket_of(i), replies[i], now);
    owner_.on_completed();
  }
  bool has_filter(Ticket ticket) const { return !closed_ && waiting(ticket).filter != nullptr; }
  // Completes with what `write` writes to the ReplyWriter that it gets.
  template <typename Write>
  void complete_with(Ticket ticket, const Write& write) {
    ByteBuffer text;
    ReplyWriter writer(text, client_.version);
    write(writer);
    complete(ticket, text.view());
  }
  // Before complete(): whether the command belongs in the slow log. Without `args` the log shows its name.
  bool was_slow(Ticket ticket) const;
  void record_slow(Ticket ticket, Args args);
  void on_waiting(Ticket ticket);
  const ReplyQueue& queue() const { return queue_; }
  // No later command is executed until release(). Holds nest. A caller that completes a reply next need not
  // `resume` the session.
  void hold() { ++holds_; }
  void release(bool resume = true);

  // --- for the code around a command ---
  void begin_command() {
    buffer_ = nullptr;
    ignores_reply_mode_ = false;
  }
  // Sends the current command's reply in spite of CLIENT REPLY OFF.
  void ignore_reply_mode() { ignores_reply_mode_ = true; }
  // The filter for the next defer(); null for none.
  void set_filter(ReplyFilter* filter) { filter_ = filter; }
  ReplyFilter* filter() const { return filter_; }
  bool has_written() const { return buffer_ != nullptr; }
  std::string_view written() const { return buffer_->view().substr(start_); }
  // Erases the written reply, and returns its buffer for another one.
  ByteBuffer& erase_written();
  // Ends the written reply, and drops it if the client has turned replies off.
  void settle() {
    if (compound_ != nullptr) return;
    if (client_.reply_mode != ReplyMode::kOn && !ignores_reply_mode_) buffer_->truncate(start_);
    stats_.record_output(buffer_->size() - start_);
    if (buffer_ != &stream_->output()) queue_.settle();
  }
  // Outside a command: writes the error with which the connection ends, whatever CLIENT REPLY says.
  void write_fatal(std::string_view text);

  // --- a compound reply (EXEC): until its end, write() appends to the returned buffer ---
  ByteBuffer& begin_compound();
  // If the next command defers its reply, only `filter` gets that, with kPartTicket.
  void begin_part(const CommandRow& row, ReplyFilter& filter);
  void end_compound();

  // --- pub/sub messages ---
  // Sends messages, given in pieces. A client for which they have no room is disconnected.
  void send_messages(std::span<const std::string_view> pieces);
  // The same; but so is a client that has left too much unread.
  void push(std::span<const std::string_view> pieces);
  std::size_t unsent_with_messages() const;
  // From now on, the client gets only replies.
  void drop_messages() { drops_messages_ = true; }

  // --- memory ---
  // Stream::reserve, for memory that counts as held until the owner next reports that.
  [[nodiscard]] bool reserve_held(std::size_t bytes);
  // Whether a client whose subscriptions have `present` bytes may add so many.
  [[nodiscard]] bool reserve_subscriptions(std::size_t present, std::size_t added);
  // For memory that no error reply can stand for.
  void close_for_memory();
  void report_held() { owner_.report_held(); }

  // --- the connection ---
  Stream& stream() const { return *stream_; }
  void set_stream(Stream& stream) { stream_ = &stream; }
  // Whether no further command may be executed until replies have come or left.
  [[gnu::always_inline]] bool is_full() const {
    if (holds_ > 0 || slow_ != nullptr) return true;
    if (queue_.empty()) return false;
    // Fewer commands may be in flight if this client's replies are large.
    return queue_.size() >= limits::kInFlightCommandsMax ||
           (queue_.size() >= limits::kTightInFlightCommandsMax && memory_.is_tight()) ||
           (queue_.size() + 1) * bytes_expected_ > limits::kInFlightBytesMax ||
           queue_.bytes() > limits::kOutputHighBytes;
  }
  bool is_writing_slowly() const { return slow_ != nullptr; }
  bool is_in_reply() const { return slow_ != nullptr || compound_ != nullptr; }
  void write_slow_piece();
  std::size_t held_bytes() const;
  // From now on, deferred replies and messages are dropped.
  void close() { closed_ = true; }
  bool is_closed() const { return closed_; }
  void resume() { owner_.resume(); }
  void kill() { owner_.kill(); }
  void clear();

 private:
  struct Compound {
    Ticket ticket{};
    ReplyQueue::Waiting part;  // the command that is being executed
    ByteBuffer reply;
    ByteBuffer messages;  // that have come meanwhile
  };

  ByteBuffer* message_buffer();
  // The time that a command spends blocked does not count as work.
  static std::int64_t work_usec(const ReplyQueue::Waiting& command, MonoTime now) {
    return command.row->has(kBlocking) ? 0 : (now - command.since).count();
  }
  // Sends a reply without a copy if it is the next one. Replaces it by an error if it has no room.
  bool send_large(Ticket ticket, std::string_view& reply);
  void deliver(Ticket ticket, std::string_view reply, MonoTime now) {
    const bool is_sent = reply.size() >= limits::kSendAtOnceBytesMin && send_large(ticket, reply);
    const ReplyQueue::Waiting command =
        queue_.complete(ticket, is_sent ? std::string_view() : reply, stream_->output());
    bytes_expected_ = std::max(reply.size(), (bytes_expected_ * 7 + reply.size()) / 8);
    stats_.record_call(command.row->id, static_cast<std::uint64_t>(work_usec(command, now)), reply);
    stats_.record_output(reply.size());
    if (is_monitoring(command.row->id)) stats_.record_monitoring_reply(reply.size());
  }
  const ReplyQueue::Waiting& waiting(Ticket ticket) const {
    return ticket == kPartTicket ? compound_->part : queue_.waiting(ticket);
  }

  Stream* stream_;
  const ClientState& client_;
  const Clock& clock_;
  ServerStats& stats_;
  Slowlog& slowlog_;
  const BufferMemory& memory_;
  Owner& owner_;
  ReplyQueue queue_;
  // The expected size of this client's deferred replies: rises at once to the largest, and falls slowly.
  std::size_t bytes_expected_ = limits::kReplyBytesExpected;
  ByteBuffer* buffer_ = nullptr;  // has the current command's reply; null: not written, or deferred
  std::size_t start_ = 0;         // the reply's offset there
  ReplyFilter* filter_ = nullptr;
  std::unique_ptr<Compound> compound_;
  std::unique_ptr<ReplySource> slow_;
  ByteBuffer after_slow_;         // messages that wait until the slow reply is sent
  std::size_t pushed_bytes_ = 0;  // at most so much of push() is unsent
  int holds_ = 0;
  bool ignores_reply_mode_ = false;
  bool drops_messages_ = false;
  bool closed_ = false;
};

}  // namespace ringhold
