#include "common/session/blocked_command.h"

#include <fmt/format.h>

#include <utility>

#include "common/acl/user.h"
#include "common/base/bug.h"
#include "common/command/wait_time.h"
#include "common/process/client_names.h"

namespace ringhold {

namespace {

// How long WAIT may continue after its client's input has ended. This is enough for a few commits.
constexpr std::chrono::milliseconds kWaitGraceTime{1000};
constexpr std::chrono::milliseconds kWatchInterval{100};

}  // namespace

void BlockedCommand::execute(const CommandRow& row, Args args, bool is_finishing) {
  is_finishing_ = is_finishing;
  unblocks_with_error_ = has_client_left_ = false;
  row_ = client_.last_command;
  replies_.set_filter(this);
  backend_.execute(row, args);
  replies_.set_filter(nullptr);
  if (!is_active_) return;
  args_.assign(args.begin(), args.end());
  const auto timeout = wait_time(row, args);
  timeout_ = timeout ? *timeout : std::chrono::milliseconds(0);  // The shard reports an invalid timeout.
  client_.has_timeout = timeout_.count() != 0;
  if (client_.has_timeout) start_timeout(timeout_);
}

void BlockedCommand::start_timeout(std::chrono::milliseconds delay) {
  if (timeout_timer_ == nullptr) timeout_timer_ = scheduler_.make_timer([this] { end(); });
  timeout_timer_->start(delay);
}

bool BlockedCommand::is_allowed_by(const acl::User& user) const {
  const std::vector<std::string_view> args(args_.begin(), args_.end());
  return !user.check({*row_, args, client_.database_number()});
}

std::vector<std::uint32_t> BlockedCommand::awaited_keys() const {
  const std::vector<std::string_view> args(args_.begin(), args_.end());
  std::vector<std::uint32_t> positions;
  if (args.empty() || !key_positions(*row_, args, positions)) return {};
  // BLMOVE and BRPOPLPUSH wait only for their source key, not for their destination.
  if (moves_element()) positions.resize(1);
  return positions;
}

void BlockedCommand::add_names(ClientNames& names) const {
  const std::vector<std::uint32_t> positions = awaited_keys();
  ClientNames::Names& keys = names[ClientNames::kAwaited];
  keys.count = positions.size();
  for (const std::uint32_t at : positions) {
    if (!keys.add(client_.database, args_[at])) break;
  }
  if (row_->id == CommandId::kXreadgroup) names[ClientNames::kAwaitedForGroup] = keys;
}

std::string BlockedCommand::keys_text() const {
  // The limit is about twice the length of the rest of the client's line in CLIENT LIST.
  constexpr std::size_t kTextBytesMax = 512;
  const std::vector<std::uint32_t> positions = awaited_keys();
  std::string text;
  for (const std::uint32_t at : positions) {
    if (at != positions.front()) text += ',';
    for (const char c : args_[at]) {
      if (text.size() >= kTextBytesMax) break;
      const bool is_plain = c > ' ' && c <= '~' && std::string_view("%,=+").find(c) == std::string_view::npos;
      text += is_plain ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
    if (text.size() >= kTextBytesMax) return text + '+';
  }
  return text;
}

void BlockedCommand::on_deferred(Ticket ticket) {
  ticket_ = ticket;
  is_active_ = true;
  // Other clients may act on this flag, so it is set only once the shard has registered the wait. WAIT needs
  // no shard, so for WAIT it is set now.
  client_.is_waiting = waits_for_copies(*client_.last_command);
  replies_.hold();
}

void BlockedCommand::unblock(bool with_error) {
  unblocks_with_error_ = with_error;
  backend_.upstream().end_wait(ticket_);
}

void BlockedCommand::finish() {
  is_finishing_ = true;
  backend_.upstream().end_wait(ticket_);
}

void BlockedCommand::leave(bool may_call_upstream) {
  if (has_client_left_) return;
  has_client_left_ = is_finishing_ = true;
  if (waits_for_copies(*row_)) {
    // Give the WAIT command a little more time instead of ending it. It pops nothing, and would report too
    // few replicas if it ended now.
    if (timeout_.count() == 0 || timeout_ > kWaitGraceTime) start_timeout(kWaitGraceTime);
    return;
  }
  if (may_call_upstream) return end();
  scheduler_.defer(guard_.wrap([this, ticket = ticket_] {
    if (is_active_ && ticket_ == ticket) end();
  }));
}

void BlockedCommand::watch_connection() {
  if (has_client_left_ || (disconnect_poll_timer_ != nullptr && disconnect_poll_timer_->active()) ||
      broken("close-unseen"))
    return;
  if (disconnect_poll_timer_ == nullptr) {
    disconnect_poll_timer_ = scheduler_.make_timer([this] {
      if (is_active_)
        replies_.stream().has_peer_left() ? leave(/*may_call_upstream=*/true) : watch_connection();
    });
  }
  disconnect_poll_timer_->start(kWatchInterval);
}

bool BlockedCommand::pops_elements() const {
  return row_->group == CommandGroup::kList || row_->group == CommandGroup::kSortedSet;
}

bool BlockedCommand::moves_element() const {
  return row_->id == CommandId::kBlmove || row_->id == CommandId::kBrpoplpush;
}

void BlockedCommand::record_unsent_pop(std::string_view reply) {
  if (!pops_elements() || moves_element() || is_nothing(reply) || reply.starts_with('-')) return;
  const std::vector<std::uint32_t> positions = awaited_keys();
  if (positions.empty()) return;
  ++unsent_pops_;
  unsent_key_ = std::move(args_[positions.front()]);
}

bool BlockedCommand::holds_back(std::string_view reply) {
  if (!pops_elements() || is_nothing(reply) || reply.starts_with('-') || broken("element-queued"))
    return false;
  if (!replies_.is_closed() && (has_client_left_ || replies_.queue().has_passed(ticket_))) return false;
  held_reply_ = reply;
  return true;
}

void BlockedCommand::release_held_reply() {
  replies_.complete(ticket_, std::exchange(held_reply_, {}));
}

void BlockedCommand::on_replies() {
  if (!held_reply_.empty() && replies_.queue().has_passed(ticket_)) release_held_reply();
}

void BlockedCommand::on_closed(const Error& why) {
  for (; unsent_pops_ > 0 && replies_.stream().has_dropped_output(); --unsent_pops_) {
    backend_.upstream().report_lost_elements(
        unsent_key_, fmt::format("the connection was closed before the reply was sent: {}", why.message));
  }
  if (held_reply_.empty()) return;
  const std::vector<std::string_view> args(args_.begin(), args_.end());
  backend_.upstream().put_back(args, std::exchange(held_reply_, {}), [] {});
}

void BlockedCommand::end() {
  if (!held_reply_.empty()) return release_held_reply();
  has_client_left_ ? backend_.upstream().leave_wait(ticket_) : backend_.upstream().end_wait(ticket_);
}

// Pushes a popped element back for a client that has left. The connection is closed only after the element is
// back, so a client that waits for the close then finds the element.
bool BlockedCommand::put_back(std::string_view reply) {
  if (args_.empty()) return false;  // The command was refused immediately.
  const auto close = guard_.wrap([this] {
    client_.close_after_reply = true;
    replies_.release();
  });
  const std::vector<std::string_view> args(args_.begin(), args_.end());
  return backend_.upstream().put_back(args, reply,
                                      [&scheduler = scheduler_, close] { scheduler.defer(close); });
}

std::string_view BlockedCommand::on_reply(Ticket /*ticket*/, std::string_view reply) {
  scheduler_.destroy_later(std::move(timeout_timer_));
  scheduler_.destroy_later(std::move(disconnect_poll_timer_));
  // The client may have left unnoticed: the loop may not have polled its socket yet, or may have stopped
  // reading it.
  if (pops_elements() && !has_client_left_ && !broken("close-unseen") && replies_.stream().has_peer_left())
    has_client_left_ = is_finishing_ = true;
  const bool is_put_back = has_client_left_ && put_back(reply);
  if (!is_put_back) record_unsent_pop(reply);
  args_ = std::vector<std::string>();
  is_active_ = client_.is_waiting = false;
  if (is_put_back) return {};
  replies_.release(/*resume=*/false);
  if (!is_nothing(reply)) return reply;
  if (is_finishing_) {
    client_.close_after_reply = true;  // Earlier commands are still answered.
    return {};
  }
  return unblocks_with_error_ ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n" : reply;
}

}  // namespace ringhold
