#include "common/process/acl_log.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/acl/limits.h"
#include "common/resp/double_text.h"

namespace ringhold {

// As in Redis, an event is merged with an equal recent event among the last few entries.
void AclLog::record(const Event& event, std::string client, UnixMs now) {
  constexpr std::size_t kCompared = 10;
  constexpr UnixMs kRecentMs = 60'000;
  const auto cut = [](std::string_view text) {
    return std::string(text.substr(0, limits::kAclLogTextBytesMax));
  };
  Entry entry{cut(event.reason), cut(event.context), cut(event.object), cut(event.user), std::move(client)};
  entry.created_at = entry.updated_at = now;
  const auto subject = [](const Entry& one) {
    return std::tie(one.reason, one.context, one.object, one.user);
  };
  const std::scoped_lock lock(mutex_);
  ++(event.reason == "auth"      ? counts_.auth
     : event.reason == "command" ? counts_.command
     : event.reason == "channel" ? counts_.channel
                                 : counts_.key);
  const auto end = entries_.begin() + static_cast<std::ptrdiff_t>(std::min(kCompared, entries_.size()));
  const auto same = std::find_if(entries_.begin(), end, [&](const Entry& one) {
    return subject(one) == subject(entry) && now - one.updated_at <= kRecentMs;
  });
  if (same == end) {
    entry.id = next_id_++;
  } else {
    entry.id = same->id;
    entry.count = same->count + 1;
    entry.created_at = same->created_at;
    entries_.erase(same);
  }
  entries_.push_front(std::move(entry));
  if (entries_.size() > length_max_) entries_.resize(length_max_);
}

void AclLog::write(ReplyWriter& reply, std::size_t count, UnixMs now) const {
  const auto field = [&reply](std::string_view name) -> ReplyWriter& {
    reply.bulk(name);
    return reply;
  };
  const std::scoped_lock lock(mutex_);
  count = std::min(count, entries_.size());
  reply.array(count);
  for (std::size_t i = 0; i < count; ++i) {
    const Entry& entry = entries_[i];
    reply.map(10);
    field("count").integer(entry.count);
    field("reason").bulk(entry.reason);
    field("context").bulk(entry.context);
    field("object").bulk(entry.object);
    field("username").bulk(entry.user);
    field("age-seconds")
        .number(DoubleText::shortest(static_cast<double>(now - entry.updated_at) / 1000).view());
    field("client-info").bulk(entry.client);
    field("entry-id").integer(entry.id);
    field("timestamp-created").integer(entry.created_at);
    field("timestamp-last-updated").integer(entry.updated_at);
  }
}

void AclLog::reset() {
  const std::scoped_lock lock(mutex_);
  entries_.clear();
}

AclLog::Counts AclLog::counts() const {
  const std::scoped_lock lock(mutex_);
  return counts_;
}

ConfigParameter AclLog::length_parameter() {
  return config_integer(
      "acllog-max-len", {.max = limits::kAclLogEntriesMax},
      [this] {
        const std::scoped_lock lock(mutex_);
        return static_cast<std::int64_t>(length_max_);
      },
      [this](std::int64_t length) {
        const std::scoped_lock lock(mutex_);
        length_max_ = static_cast<std::size_t>(length);
      });
}

}  // namespace ringhold
