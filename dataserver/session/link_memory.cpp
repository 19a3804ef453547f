#include "dataserver/session/link_memory.h"

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/command/command_table.h"
#include "common/resp/memory_errors.h"
#include "common/wire/frame.h"
#include "dataserver/replica/transaction_steps.h"

namespace ringhold {
namespace {

// Returns true if the command is the UNLOCK that makes a shard execute its writes of a transaction across
// shards. Only the beginning of the command has to be present.
//
// An UNLOCK should not be refused, because its transaction is committed, and the slots stay locked until it
// is executed. The coordinating shard has checked its size, but perhaps against another leader's limits.
bool is_unlock_step(const CommandMessage& command) {
  const auto args = first_arguments(command.arguments);
  return args[0] == command_row(CommandId::kTransactStep).name &&
         args[kStepKindArgument].starts_with(static_cast<char>(StepKind::kUnlock));
}

}  // namespace

LinkMemory::LinkMemory(const World& world)
    : world_(world),
      memory_(world.network.memory()),
      held_memory_(memory_, [this](std::uint64_t link,
                                   std::uint64_t request) { links_.at(link)->hooks_.evict(request); }),
      resume_timer_(world.scheduler.make_timer([this] { resume_paused_links(); })) {}

void LinkMemory::report_waits(WaitReport& waits) const {
  if (!paused_links_.empty())
    waits.add(WaitName("link-memory"), waiting_since_, "commands wait for proxies to read large replies");
}

bool LinkMemory::has_room_for_replies() {
  std::size_t bytes = 0;
  std::erase_if(backlogged_links_, [&](std::uint64_t id) {
    const Stream& stream = links_.at(id)->stream_;
    const std::size_t own = stream.unsent() - stream.unsent_shared();
    if (own <= limits::kOutputHighBytes) return true;
    bytes += own;
    return false;
  });
  return bytes <= limits::link_share(memory_.limit());
}

// Resumes the links in the order in which they were paused. Otherwise the link that has just sent its reply
// would take the free memory again.
void LinkMemory::resume_paused_links() {
  for (std::size_t left = paused_links_.size(); left > 0 && !paused_links_.empty() && has_room_for_replies();
       --left) {
    Link& link = *links_.at(paused_links_.front());
    paused_links_.pop_front();
    waiting_since_ = world_.clock.turn_time();
    link.is_paused_ = false;
    link.may_pass_paused_links_ = true;
    link.hooks_.resume();
  }
  if (!paused_links_.empty()) resume_timer_->start(limits::kMemoryRetryPause);
}

// --- Link ---

LinkMemory::Link::Link(LinkMemory& all, std::uint64_t id, Stream& stream, Hooks hooks)
    : link_memory_(all),
      id_(id),
      stream_(stream),
      hooks_(std::move(hooks)),
      gate_(all.world_, hooks_.resume),
      stall_timer_(all.world_.scheduler.make_timer([this] { close_if_stalled(); })) {
  link_memory_.links_[id_] = this;
  stream_.set_carries_commands();
}

LinkMemory::Link::~Link() {
  forget();
  link_memory_.links_.erase(id_);
}

void LinkMemory::Link::forget() {
  link_memory_.backlogged_links_.erase(id_);
  std::erase(link_memory_.paused_links_, id_);
  gate_.reset();
  stall_timer_->stop();
}

bool LinkMemory::Link::pause_if_needed() {
  if (is_paused_) return true;
  const bool is_next = std::exchange(may_pass_paused_links_, false) || link_memory_.paused_links_.empty();
  if (is_next && link_memory_.has_room_for_replies()) return false;
  if (link_memory_.paused_links_.empty()) link_memory_.waiting_since_ = link_memory_.world_.clock.turn_time();
  link_memory_.paused_links_.push_back(id_);
  is_paused_ = true;
  if (!link_memory_.resume_timer_->active()) link_memory_.resume_timer_->start(limits::kMemoryRetryPause);
  return true;
}

// If a frame with a script's text is skipped, the command that calls the script later gets NOSCRIPT.
std::size_t LinkMemory::Link::await_frame(std::size_t missing) {
  if (gate_.admits(stream_, missing)) {
    if (gate_.is_receiving()) start_stall_timer();
    return 0;
  }
  constexpr std::size_t kCommandHeadBytes = kFrameHeaderBytes + 20 * kVarintBytesMax;
  const std::string_view input = stream_.input().view();
  if (input.size() < kCommandHeadBytes) return 0;
  CommandMessage command;
  if (static_cast<PeerMessage>(input[kFrameHeaderBytes - 1]) == PeerMessage::kCommand &&
      read_message(input.substr(kFrameHeaderBytes), command)) {
    if (is_unlock_step(command) && input.size() + missing <= 2 * limits::ordinary_command_bytes_max) return 0;
    hooks_.refuse(command, gate_.was_short_of_memory() ? kNoBufferMemory : kRequestBeyondBufferMemory);
  }
  gate_.skip(stream_, missing);
  return drop_skipped();
}

void LinkMemory::Link::on_backlog() {
  link_memory_.backlogged_links_.insert(id_);
  stream_.count_memory();
  start_stall_timer();
}

std::string_view LinkMemory::Link::reply_or_memory_error(std::string_view reply, bool has_changed_nothing,
                                                         std::uint64_t spare_bytes) {
  if (reply.size() < limits::kCountedStepBytes) return reply;
  if (!stream_.reserve(reply.size())) {
    stream_.count_memory();
    const std::size_t bytes = link_memory_.memory_.common_bytes() + reply.size();
    const bool has_spare = bytes - std::min(bytes, link_memory_.memory_.limit()) <= spare_bytes;
    if (has_changed_nothing || !has_spare) return reply_too_large(has_changed_nothing);
  }
  link_memory_.backlogged_links_.insert(id_);
  start_stall_timer();
  return reply;
}

bool LinkMemory::Link::send(const EventMessage& event) {
  ByteBuffer head;
  write_event_head(head, event);
  const std::string_view pieces[] = {head.view(), event.text};
  // Small messages have a higher limit, so that a flood of large messages affects only its own subscribers.
  const std::size_t limit = link_memory_.memory_.limit();
  const bool is_small = head.size() + event.text.size() < limits::kCountedStepBytes;
  const bool is_sent =
      stream_.unsent() <= (is_small ? limit : limits::link_share(limit)) && stream_.send_shared(pieces);
  if (stream_.unsent() > limits::kOutputHighBytes) start_stall_timer();
  if (is_sent || event.requests.empty()) return is_sent;
  // Defer the eviction, because the ChannelRegistry is iterating over its subscriptions.
  if (subscriptions_to_end_.empty())
    link_memory_.world_.scheduler.defer(guard_.wrap(
        [this] { std::ranges::for_each(std::exchange(subscriptions_to_end_, {}), hooks_.evict); }));
  subscriptions_to_end_.insert(event.requests.begin(), event.requests.end());
  return true;
}

void LinkMemory::Link::start_stall_timer() {
  if (stall_timer_->active()) return;
  watched_at_ = link_memory_.world_.clock.listening_time();
  input_generation_ = stream_.input().generation();
  input_bytes_ = stream_.input().size();
  unsent_bytes_ = stream_.unsent();
  stall_timer_->start(limits::kStalledLinkTime);
}

// Closes the link if it has made no progress while memory is short. Time in which this server's own loop was
// busy does not count, because the peer could not make progress then.
void LinkMemory::Link::close_if_stalled() {
  const ByteBuffer& input = stream_.input();
  const std::size_t unsent = stream_.unsent();
  const bool lacks_rest =
      gate_.is_receiving() && FrameParser().next(input.view()) != FrameParser::Status::kFrame;
  if (unsent <= limits::kOutputHighBytes && !lacks_rest) return;
  const bool has_moved = unsent < unsent_bytes_ || input.generation() != input_generation_ ||
                         (lacks_rest && (is_paused_ || input.size() != input_bytes_));
  const bool has_listened =
      link_memory_.world_.clock.listening_time() - watched_at_ >= limits::kStalledLinkTime / 2;
  if (has_moved || !has_listened || link_memory_.memory_.common_bytes() <= link_memory_.memory_.limit() / 4)
    return start_stall_timer();
  log::warn("{}: closing the link: it has made no progress for {} s, and --buffer-memory is short",
            stream_.peer().address.text(), limits::kStalledLinkTime.count());
  stream_.abort();
}

}  // namespace ringhold
