// ReplyStream: orders everything that one client receives. Each command either writes its reply immediately
// or defers it. Pub/Sub messages are sent between replies, never inside a reply. The client's session owns
// the object.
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

// An interface for code that sees a deferred reply before the client does.
class ReplyFilter {
 public:
  virtual ~ReplyFilter() = default;
  virtual void on_deferred(Ticket ticket) = 0;
  // Called when the shard has no data for the command yet, and has blocked it.
  virtual void on_waiting() {}
  // Returns true if the filter keeps the reply and will complete the ticket later. It is also called after
  // ReplyStream::close().
  virtual bool holds_back(std::string_view /*reply*/) { return false; }
  // Returns the reply for the client, or an empty string if the connection is to close without a reply.
  virtual std::string_view on_reply(Ticket ticket, std::string_view reply) = 0;
};

class ReplyStream {
 public:
  // The session that owns the ReplyStream.
  class Owner {
   public:
    // Called when a deferred reply has arrived. The owner flushes the output and executes further requests.
    virtual void on_completed() = 0;
    virtual void resume() = 0;
    virtual void kill() = 0;
    // Reports to the Stream how much memory is currently held for the client.
    virtual void report_held() = 0;

   protected:
    ~Owner() = default;
  };
  // The ticket for the reply to one command inside EXEC. That reply is an element of EXEC's reply, and has no
  // entry of its own in the queue.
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

  // --- within a command: call either write() or defer(), exactly once ---
  ReplyWriter write() {
    INVARIANT(reply_buffer_ == nullptr);
    reply_buffer_ = exec_reply_ != nullptr ? &exec_reply_->reply
                    : queue_.empty()       ? &stream_->output()
                                           : &queue_.push_ready();
    reply_start_ = reply_buffer_->size();
    return {*reply_buffer_, client_.version};
  }
  void error(std::string_view text) { write().error(text); }
  // Reserves the command's place in the order of replies. The caller later passes the result to complete().
  Ticket defer();
  // A large reply may be written in pieces. To do so, call write() without writing anything, and then
  // write_slowly(). The client's next command waits until the whole reply has been sent.
  bool may_write_slowly() const { return queue_.empty() && client_.reply_mode == ReplyMode::kOn; }
  void write_slowly(std::unique_ptr<ReplySource> source);

  // --- deferred replies ---
  void complete(Ticket ticket, std::string_view reply);
  // Completes `ticket_of(i)` with `replies[i]` for each i, and then notifies the session once. Precondition:
  // has_filter() is false for all these tickets.
  template <typename TicketOf>
  [[gnu::flatten]] void complete_all(std::span<const std::string_view> replies, const TicketOf& ticket_of) {
    if (closed_) return;
    const MonoTime now = clock_.turn_time();
    for (std::size_t i = 0; i < replies.size(); ++i) deliver(ticket_of(i), replies[i], now);
    owner_.on_completed();
  }
  // Returns true if a ReplyFilter must see the deferred reply before the client does.
  bool has_filter(Ticket ticket) const { return !closed_ && waiting(ticket).filter != nullptr; }
  // Completes the ticket with the reply that `write` writes to its ReplyWriter argument.
  template <typename Write>
  void complete_with(Ticket ticket, const Write& write) {
    ByteBuffer text;
    ReplyWriter writer(text, client_.version);
    write(writer);
    complete(ticket, text.view());
  }
  // Call these two before complete(). was_slow() returns true if the command belongs in the slow log, and
  // record_slow() adds it. If `args` is empty, the log shows only the command's name.
  bool was_slow(Ticket ticket) const;
  void record_slow(Ticket ticket, Args args);
  // Called when a shard has blocked the command, because it has no data for it yet.
  void on_waiting(Ticket ticket);
  const ReplyQueue& queue() const { return queue_; }
  // After hold(), no later command is executed until release(). Holds can be nested. A caller that is about
  // to complete a reply may pass false for `resume`, because completing resumes the session.
  void hold() { ++hold_count_; }
  void release(bool resume = true);

  // --- before and after a command ---
  void begin_command() {
    reply_buffer_ = nullptr;
    ignores_reply_mode_ = false;
  }
  // Sends the current command's reply in spite of CLIENT REPLY OFF.
  void ignore_reply_mode() { ignores_reply_mode_ = true; }
  // Sets the filter for the next defer(). Null means no filter.
  void set_filter(ReplyFilter* filter) { filter_ = filter; }
  ReplyFilter* filter() const { return filter_; }
  bool has_written() const { return reply_buffer_ != nullptr; }
  std::string_view written() const { return reply_buffer_->view().substr(reply_start_); }
  // Erases the written reply, and returns its buffer so that a replacement can be written.
  ByteBuffer& erase_written();
  // Ends the written reply, and drops it if the client has turned replies off.
  void settle() {
    if (exec_reply_ != nullptr) return;
    if (client_.reply_mode != ReplyMode::kOn && !ignores_reply_mode_) reply_buffer_->truncate(reply_start_);
    stats_.record_output(reply_buffer_->size() - reply_start_);
    if (reply_buffer_ != &stream_->output()) queue_.settle();
  }
  // Writes the error with which the connection ends, regardless of CLIENT REPLY. Call it outside any command.
  void write_fatal(std::string_view text);

  // --- a compound reply (EXEC): until end_compound(), write() appends to the returned buffer ---
  ByteBuffer& begin_compound();
  // Begins the reply to the next command inside EXEC. If that command defers its reply, only `filter`
  // receives the reply, with kPartTicket.
  void begin_part(const CommandRow& row, ReplyFilter& filter);
  void end_compound();

  // --- pub/sub messages ---
  // Sends messages that are given in pieces. If there is no memory for them, the client is disconnected.
  void send_messages(std::span<const std::string_view> pieces);
  // Like send_messages(), but also disconnects a client that has left too many messages unread.
  void push(std::span<const std::string_view> pieces);
  // Returns the number of unsent bytes, including the Pub/Sub messages that wait for the end of a reply.
  std::size_t unsent_with_messages() const;
  // From now on, the client gets only replies.
  void drop_messages() { drops_messages_ = true; }

  // --- memory ---
  // Like Stream::reserve(), but the memory stays counted as held until the owner's next report_held().
  [[nodiscard]] bool reserve_held(std::size_t bytes);
  // Reserves `added` bytes for a client whose subscriptions already take `present` bytes. Returns false if
  // they do not fit.
  [[nodiscard]] bool reserve_subscriptions(std::size_t present, std::size_t added);
  // Closes the connection for lack of memory. Use it where no error reply is possible.
  void close_for_memory();
  void report_held() { owner_.report_held(); }

  // --- the connection ---
  Stream& stream() const { return *stream_; }
  void set_stream(Stream& stream) { stream_ = &stream; }
  // Returns true if no further command may be executed until replies have arrived or been sent.
  [[gnu::always_inline]] bool is_full() const {
    if (hold_count_ > 0 || slow_reply_ != nullptr) return true;
    if (queue_.empty()) return false;
    // Fewer commands may be in flight if this client's replies are large.
    return queue_.size() >= limits::in_flight_commands_max ||
           (queue_.size() >= limits::kTightInFlightCommandsMax && memory_.is_tight()) ||
           (queue_.deferred_count() + 1) * expected_reply_bytes_ > limits::kInFlightBytesMax ||
           queue_.bytes() > limits::kOutputHighBytes;
  }
  bool is_writing_slowly() const { return slow_reply_ != nullptr; }
  // Returns true while a reply is partly written, so that no message may be sent.
  bool is_in_reply() const { return slow_reply_ != nullptr || exec_reply_ != nullptr; }
  // Writes the next piece of the large reply that write_slowly() has begun.
  void write_slow_piece();
  std::size_t held_bytes() const;
  // From now on, deferred replies and messages are dropped.
  void close() { closed_ = true; }
  bool is_closed() const { return closed_; }
  void resume() { owner_.resume(); }
  void kill() { owner_.kill(); }
  void clear();

 private:
  // The reply to an EXEC whose commands the session executes one by one.
  struct ExecReply {
    Ticket ticket{};
    ReplyQueue::Waiting part;  // The command that is being executed.
    ByteBuffer reply;
    // The Pub/Sub messages that have arrived during the EXEC. They are sent after its reply.
    ByteBuffer messages;
  };

  // Returns the buffer in which Pub/Sub messages wait for the end of a reply, or null if they can be sent
  // now.
  ByteBuffer* message_buffer();
  // Returns the command's duration in microseconds for the statistics. It is 0 for a blocking command,
  // because waiting is not work.
  static std::int64_t work_usec(const ReplyQueue::Waiting& command, MonoTime now) {
    return command.row->has(kBlocking) ? 0 : (now - command.since).count();
  }
  // Sends a large reply without copying it, and returns true, if it is next in order. If there is no memory
  // for the reply to a read, replaces `reply` with an error.
  bool send_large(Ticket ticket, std::string_view& reply);
  // Puts a deferred reply into its place in the client's output, and records it in the statistics.
  void deliver(Ticket ticket, std::string_view reply, MonoTime now) {
    const bool is_sent = reply.size() >= limits::kSendAtOnceBytesMin && send_large(ticket, reply);
    const ReplyQueue::Waiting command =
        queue_.complete(ticket, is_sent ? std::string_view() : reply, stream_->output());
    expected_reply_bytes_ = std::max(reply.size(), (expected_reply_bytes_ * 7 + reply.size()) / 8);
    stats_.record_call(command.row->id, static_cast<std::uint64_t>(work_usec(command, now)), reply);
    stats_.record_output(reply.size());
    if (is_monitoring(command.row->id)) stats_.record_monitoring_reply(reply.size());
  }
  // Returns the queue's record of the command whose reply is deferred under this ticket.
  const ReplyQueue::Waiting& waiting(Ticket ticket) const {
    return ticket == kPartTicket ? exec_reply_->part : queue_.waiting(ticket);
  }

  Stream* stream_;
  const ClientState& client_;
  const Clock& clock_;
  ServerStats& stats_;
  Slowlog& slowlog_;
  const BufferMemory& memory_;
  Owner& owner_;
  ReplyQueue queue_;
  // The expected size of this client's deferred replies. It jumps to the size of a larger reply, and decays
  // slowly.
  std::size_t expected_reply_bytes_ = limits::kReplyBytesExpected;
  // The buffer with the current command's reply. Null if the reply is deferred or not written yet.
  ByteBuffer* reply_buffer_ = nullptr;
  std::size_t reply_start_ = 0;  // The reply's offset in reply_buffer_.
  // The filter for the next deferred reply, or null.
  ReplyFilter* filter_ = nullptr;
  std::unique_ptr<ExecReply> exec_reply_;
  // The source of a large reply that is being written in pieces, or null.
  std::unique_ptr<ReplySource> slow_reply_;
  ByteBuffer messages_after_slow_reply_;  // Messages that wait until the slow reply has been sent.
  std::size_t pushed_bytes_ = 0;  // An upper bound on the number of bytes from push() that are still unsent.
  // The number of calls of hold() that have not been released yet.
  int hold_count_ = 0;
  bool ignores_reply_mode_ = false;
  bool drops_messages_ = false;
  bool closed_ = false;
};

}  // namespace ringhold
