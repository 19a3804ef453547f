#include "common/session/invalidation_queue.h"

#include <utility>

#include "common/base/bug.h"
#include "common/session/resp_session.h"

namespace ringhold {

namespace {

// A RESP2 client gets the messages only if it has subscriptions, because otherwise it could not tell a
// message from a reply.
void push_invalidations(const ClientState& client, ReplyStream& replies,
                        const std::vector<SharedText>& messages) {
  const bool is_resp2 = client.version == RespVersion::k2;
  if (is_resp2 && client.subscriptions() == 0) return;
  const std::string_view head =
      is_resp2 ? "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n" : ">2\r\n$10\r\ninvalidate\r\n";
  const std::string_view every_key = is_resp2 ? "$-1\r\n" : "_\r\n";
  for (const SharedText& keys : messages) {
    const std::string_view pieces[] = {head, keys != nullptr ? std::string_view(*keys) : every_key};
    replies.push(pieces);
  }
}

}  // namespace

void InvalidationQueue::add(Keys keys, std::uint64_t mark) {
  if (replies_.is_closed()) return;
  SharedText text;
  const bool has_room = bytes_ <= limits::kMessagesWaitingHigh && replies_.reserve_held(kNodeBytes);
  if (has_room && !keys.empty()) {
    ByteBuffer array;
    ReplyWriter writer(array, RespVersion::k2);
    writer.array(keys.size());
    for (const std::string_view key : keys) writer.bulk(key);
    text = environment_.world.network.memory().share(array.view(), BufferMemory::Use::kClient);
  }
  // If there is no room, replace the queued invalidations with a single one for all keys.
  if (!has_room && !messages_by_mark_.empty()) {
    mark = std::max(mark, messages_by_mark_.rbegin()->first);
    clear();
  }
  bytes_ += bytes_of(text);
  messages_by_mark_.emplace(broken("invalidation-before-reply") ? 0 : mark, std::move(text));
  on_replies();
}

void InvalidationQueue::clear() {
  messages_by_mark_.clear();
  bytes_ = 0;
}

bool InvalidationQueue::has_ready_message() const {
  return !messages_by_mark_.empty() && replies_.queue().has_passed(messages_by_mark_.begin()->first);
}

// Sending is deferred, because a reply may be half written.
void InvalidationQueue::on_replies() {
  if (!has_ready_message() || std::exchange(is_send_scheduled_, true)) return;
  environment_.world.scheduler.defer(guard_.wrap([this] { send_ready_messages(); }));
}

void InvalidationQueue::send_ready_messages() {
  is_send_scheduled_ = false;
  std::vector<SharedText> messages;
  while (has_ready_message()) {
    messages.push_back(std::move(messages_by_mark_.extract(messages_by_mark_.begin()).mapped()));
    bytes_ -= bytes_of(messages.back());
  }
  replies_.report_held();
  if (messages.empty()) return;
  client_.tracking_redirect > 0 ? send_to_redirect_target(std::move(messages))
                                : push_invalidations(client_, replies_, messages);
}

void InvalidationQueue::send_to_redirect_target(std::vector<SharedText> messages) {
  const auto deliver = [user = client_.user, messages = std::move(messages)](RespSession& target) {
    if (!target.is_of_user(user)) return false;
    push_invalidations(target.client(), target.replies(), messages);
    return true;
  };
  const std::int64_t id = client_.tracking_redirect;
  environment_.owner.visit(
      static_cast<std::uint64_t>(id), deliver, guard_.wrap([this, id](bool is_delivered) {
        if (is_delivered || id != client_.tracking_redirect) return;
        client_.is_redirect_broken = true;
        const std::string message = fmt::format(">2\r\n$21\r\ntracking-redir-broken\r\n:{}\r\n", id);
        const std::string_view pieces[] = {message};
        if (client_.version == RespVersion::k3) replies_.push(pieces);
      }));
}

}  // namespace ringhold
