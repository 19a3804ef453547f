#include "common/session/invalidation_queue.h"

#include <utility>

#include "common/base/bug.h"
#include "common/session/resp_session.h"

namespace ringhold {

namespace {

using Keys = InvalidationQueue::Keys;

std::size_t bytes_of_message(const Keys& keys) {
  std::size_t bytes = 3 * sizeof(Keys);  // with its node
  for (const std::string& key : keys) bytes += sizeof(std::string) + key.size();
  return bytes;
}

// In RESP2, only a connection that listens to channels can tell a message from a reply.
void push_invalidations(const ClientState& client, ReplyStream& replies, const std::vector<Keys>& messages) {
  const bool is_resp2 = client.version == RespVersion::k2;
  if (is_resp2 && client.subscriptions() == 0) return;
  ByteBuffer out;
  ReplyWriter writer(out, client.version);
  for (const Keys& keys : messages) {
    writer.push(is_resp2 ? 3 : 2);
    if (is_resp2) writer.bulk("message");
    writer.bulk(is_resp2 ? "__redis__:invalidate" : "invalidate");
    keys.empty() ? writer.null() : writer.array(keys.size());
    for (const std::string& key : keys) writer.bulk(key);
  }
  replies.push(out.view());
}

}  // namespace

void InvalidationQueue::add(Keys keys, std::uint64_t mark) {
  if (replies_.is_closed()) return;
  // One message can stand for all.
  if (bytes_ > limits::kMessagesWaitingHigh) {
    mark = std::max(mark, waiting_.rbegin()->first);
    keys.clear();
    clear();
  }
  bytes_ += bytes_of_message(keys);
  waiting_.emplace(broken(Bug::kInvalidationBeforeReply) ? 0 : mark, std::move(keys));
  on_replies();
}

void InvalidationQueue::clear() {
  waiting_.clear();
  bytes_ = 0;
}

bool InvalidationQueue::has_ready() const {
  return !waiting_.empty() && replies_.queue().has_passed(waiting_.begin()->first);
}

// Deferred, because a reply may be half written.
void InvalidationQueue::on_replies() {
  if (!has_ready() || std::exchange(sends_soon_, true)) return;
  environment_.world.scheduler.defer(guard_.wrap([this] { send_ready(); }));
}

void InvalidationQueue::send_ready() {
  sends_soon_ = false;
  std::vector<Keys> messages;
  while (has_ready()) {
    messages.push_back(std::move(waiting_.extract(waiting_.begin()).mapped()));
    bytes_ -= bytes_of_message(messages.back());
  }
  if (messages.empty()) return;
  client_.tracking_redirect > 0 ? redirect(std::move(messages))
                                : push_invalidations(client_, replies_, messages);
}

void InvalidationQueue::redirect(std::vector<Keys> messages) {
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
        if (client_.version == RespVersion::k3)
          replies_.push(fmt::format(">2\r\n$21\r\ntracking-redir-broken\r\n:{}\r\n", id));
      }));
}

}  // namespace ringhold
