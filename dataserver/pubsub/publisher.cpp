#include "dataserver/pubsub/publisher.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

namespace {
// The wait is limited, so that a script does not fail because a channel's shard is down. The limit is a
// little longer than the time for which a new leader holds messages back.
constexpr std::chrono::milliseconds kReplyHoldTimeMax{250};
// Beyond this limit, replies do not wait for their messages.
constexpr std::size_t kHeldScriptRepliesBytesMax = 4 * limits::kMiB;
}  // namespace

Publisher::Publisher(const World& world, LocalShard& shard, Forwarder& forwarder,
                     std::chrono::milliseconds deadline)
    : world_(world),
      shard_(shard),
      forwarder_(forwarder),
      hold_time_max_(std::min(kReplyHoldTimeMax, deadline / 4)),
      hold_timer_(world.scheduler.make_timer([this] { release_replies(); })) {}

void Publisher::on_messages(const std::vector<SentMessage>& messages) {
  forwarder_.reach_itself();
  if (!forwarder_.can_forward())
    return log::warn("cannot publish a transaction's message: no topology is known yet");
  for (std::size_t i = 0; i < messages.size(); ++i) {
    unanswered_messages_.emplace_hint(unanswered_messages_.end(), ++last_message_number_,
                                      world_.clock.turn_time());
  }
  const bool awaits_majority = !unsent_messages_.empty();
  if (!awaits_majority && !shard_.may_be_deposed(world_.clock.now())) return send_newest(messages);
  unsent_messages_.append_range(messages);
  if (awaits_majority) return;
  shard_.confirm_reads(guard_.wrap([this](bool still_leads) {
    const std::vector<SentMessage> waiting = std::exchange(unsent_messages_, {});
    still_leads ? send_newest(waiting) : forget_newest(waiting.size());
  }));
}

// The pipeline would retry its messages, for example at this shard's next leader.
void Publisher::on_election() {
  if (unanswered_messages_.empty() || shard_.leads() || !shard_.may_be_deposed(world_.clock.now())) return;
  pipeline_.reset();
  unsent_messages_.clear();
  unanswered_messages_.clear();
}

void Publisher::send_newest(const std::vector<SentMessage>& messages) {
  if (pipeline_ == nullptr) pipeline_ = std::make_unique<ClientPipeline>(forwarder_.router(), /*client=*/0);
  const CommandRow& row = command_row(CommandId::kSendMessage);
  const std::size_t bytes_max = limits::link_share(forwarder_.router().world().network.memory().limit());
  std::uint64_t number = last_message_number_ - messages.size();
  for (const SentMessage& message : messages) {
    if (pipeline_->held_bytes() > bytes_max) {
      forget_newest(last_message_number_ - number);
      return log::warn("dropped messages of scripts or transactions: earlier ones fill --buffer-memory");
    }
    const char kind[] = {static_cast<char>(message.kind), '\0'};
    const std::string_view args[] = {row.name, message.channel, kind, message.text};
    pipeline_->set_tenant(message.tenant);
    pipeline_->submit({.row = row, .args = args, .database = message.home}, *this, ++number);
  }
}

void Publisher::forget_newest(std::size_t count) {
  unanswered_messages_.erase(unanswered_messages_.upper_bound(last_message_number_ - count),
                             unanswered_messages_.end());
}

// A command's messages are sent in the event-loop turn in which it ends, so a command has messages only if
// some were sent in the current turn. If an older message is overdue, the new messages would probably be
// stuck behind it, and holding the reply is pointless.
bool Publisher::is_worth_holding(std::string_view reply) const {
  const MonoTime now = world_.clock.turn_time();
  return unanswered_messages_.rbegin()->second == now &&
         now - unanswered_messages_.begin()->second < hold_time_max_ &&
         held_bytes_ + reply.size() <= kHeldScriptRepliesBytesMax && !broken("reply-before-message");
}

void Publisher::hold(std::string_view reply, SendReply send) {
  held_replies_.push_back(
      {last_message_number_, world_.clock.turn_time() + hold_time_max_, std::string(reply), std::move(send)});
  held_bytes_ += sizeof(HeldReply) + reply.size();
  if (!hold_timer_->active()) hold_timer_->start(hold_time_max_);
}

void Publisher::release_replies() {
  const MonoTime now = world_.clock.turn_time();
  const Guard::Watch life = guard_.watch();
  while (!held_replies_.empty()) {
    const bool is_delivered = unanswered_messages_.empty() ||
                              unanswered_messages_.begin()->first > held_replies_.front().last_message;
    if (!is_delivered && now < held_replies_.front().until)
      return hold_timer_->start(held_replies_.front().until - now);
    const HeldReply first = std::move(held_replies_.front());
    held_replies_.pop_front();
    held_bytes_ -= sizeof(HeldReply) + first.reply.size();
    first.send(first.reply);
    if (life.expired()) return;
  }
}

// This may be called while a command is writing its own reply.
void Publisher::on_reply(std::uint64_t tag, const TypedReply& /*reply*/, std::string_view /*arguments*/) {
  unanswered_messages_.erase(tag);
  if (held_replies_.empty() || std::exchange(is_release_scheduled_, true)) return;
  world_.scheduler.defer(guard_.wrap([this] {
    is_release_scheduled_ = false;
    release_replies();
  }));
}

}  // namespace ringhold
