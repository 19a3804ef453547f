#include "common/session/client_tracker.h"

#include <utility>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/resp/memory_errors.h"
#include "common/session/resp_session.h"
#include "common/tracking/invalidations.h"
#include "common/tracking/read_keys.h"
#include "common/tracking/tracking_flags.h"

namespace ringhold {

ConfigParameter tracked_keys_parameter(TrackedKeys& keys) {
  return config_integer(
      "tracking-table-max-keys", {.min = 0},
      [&keys] { return static_cast<std::int64_t>(keys.table().keys_max()); },
      [&keys](std::int64_t count) { keys.set_keys_max(static_cast<std::size_t>(count)); });
}

// --- commands ---

void ClientTracker::execute(const CommandRow& row, Args args) {
  if (row.id == CommandId::kClientTracking) return execute_client_tracking(args);
  if (row.id == CommandId::kClientCaching) return execute_client_caching(args[2]);
  row.id == CommandId::kClientGetredir ? replies_.write().integer(client_.tracking_redirect)
                                       : write_tracking_info();
}

void ClientTracker::execute_client_tracking(Args args) {
  const Result<TrackingOptions> next = options_.after(args);
  if (!next) return replies_.error(next.error().message);
  std::vector<std::string_view> added;
  for (const std::string& prefix : next->prefixes) {
    if (!options_.prefixes.contains(prefix)) added.emplace_back(prefix);
  }
  if (!added.empty() &&
      !replies_.reserve_subscriptions(upstream_.subscribed_bytes(),
                                      upstream_.bytes_to_subscribe(ChannelKind::kPrefix, added)))
    return replies_.error(text_of_error(kNoBufferMemory));
  ticket_ = replies_.defer();
  replies_.hold();
  const auto go_on = guard_.wrap([this, options = *next](bool has_target) {
    if (replies_.is_closed()) return;
    if (!has_target) return reply_to_tracking_command(fmt::format("-{}\r\n", kNoRedirectTarget));
    // Start the count at 1, so that subscriptions which are confirmed synchronously do not trigger the reply
    // early.
    unconfirmed_count_ = 1;
    apply_options(options);
    on_subscription_changed(end_subscription_id_, {});
  });
  if (next->redirect == 0) return go_on(true);
  environment_.owner.visit(
      next->redirect, [user = client_.user](RespSession& target) { return target.is_of_user(user); }, go_on);
}

void ClientTracker::apply_options(TrackingOptions options) {
  const TrackingOptions before = std::exchange(options_, std::move(options));
  client_.tracking_redirect = options_.is_on ? static_cast<std::int64_t>(options_.redirect) : -1;
  client_.tracking_prefixes = options_.prefixes.size();
  client_.is_redirect_broken = false;
  set_caching_override(false);
  options_.is_on && !options_.broadcasts ? keys_.join(client_.id, *this) : keys_.leave(client_.id);
  if (!options_.is_on) {
    queue_.clear();
    while (first_subscription_id_ < end_subscription_id_)
      upstream_.close_feed(first_subscription_id_++, ChannelKind::kPrefix);
  }
  for (const std::string& prefix : options_.prefixes) {
    if (before.prefixes.contains(prefix)) continue;
    ++unconfirmed_count_;
    upstream_.open_feed(end_subscription_id_++, ChannelKind::kPrefix, prefix, *this);
  }
}

void ClientTracker::on_subscription_changed(std::uint64_t id, std::string_view error) {
  if (id < first_subscription_id_) return;
  if (!error.empty()) subscription_error_ = error;
  if (--unconfirmed_count_ > 0) return;
  if (subscription_error_.empty()) return reply_to_tracking_command("+OK\r\n");
  turn_off();
  reply_to_tracking_command(std::exchange(subscription_error_, {}));
}

void ClientTracker::reply_to_tracking_command(std::string_view reply) {
  replies_.release(/*resume=*/false);
  replies_.complete(ticket_, reply);
}

void ClientTracker::execute_client_caching(std::string_view word) {
  if (!options_.is_on) {
    return replies_.error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode "
        "enabled");
  }
  const bool is_yes = equals_ignore_case(word, "yes");
  if (!is_yes && !equals_ignore_case(word, "no")) return replies_.error("ERR syntax error");
  if (!(is_yes ? options_.opts_in : options_.opts_out)) {
    return replies_.error(
        fmt::format("ERR CLIENT CACHING {} is only valid when tracking is enabled in {} mode.",
                    to_upper(word), is_yes ? "OPTIN" : "OPTOUT"));
  }
  if (!replies_.is_in_reply()) set_caching_override(true);
  replies_.write().ok();
}

void ClientTracker::on_caching_queued(Args args) {
  if (options_.opts_in && equals_ignore_case(args[2], "yes")) set_caching_override(true);
}

void ClientTracker::set_caching_override(bool is_overridden) {
  is_caching_overridden_ = is_overridden;
  client_.tracking = 0;
  if (!options_.is_on) return;
  client_.tracking = kTracks;
  if (options_.no_loop) client_.tracking |= kTracksNoLoop;
  if (!options_.broadcasts && options_.opts_in == is_overridden) client_.tracking |= kTracksReads;
}

void ClientTracker::write_tracking_info() const {
  std::vector<std::string_view> flags = {options_.is_on ? "on" : "off"};
  if (options_.broadcasts) flags.emplace_back("bcast");
  if (options_.opts_in || options_.opts_out) flags.emplace_back(options_.opts_in ? "optin" : "optout");
  if (is_caching_overridden_) flags.emplace_back(options_.opts_in ? "caching-yes" : "caching-no");
  if (options_.no_loop) flags.emplace_back("noloop");
  if (client_.is_redirect_broken) flags.emplace_back("broken_redirect");
  ReplyWriter reply = replies_.write();
  reply.map(3);
  reply.bulk("flags");
  reply.set(flags.size());
  for (const std::string_view flag : flags) reply.bulk(flag);
  reply.bulk("redirect");
  reply.integer(client_.tracking_redirect);
  reply.bulk("prefixes");
  reply.array(options_.prefixes.size());
  for (const std::string& prefix : options_.prefixes) reply.bulk(prefix);
}

// --- reads and invalidations ---

void ClientTracker::on_executed(const CommandRow& row, Args args) {
  last_command_mark_ = replies_.queue().mark();
  const bool records = (client_.tracking & kTracksReads) != 0;
  if (!records && !options_.broadcasts) return;
  for_each_read_key(row, args, [this, records](std::string_view key) {
    last_read_mark_ = replies_.queue().mark();
    has_read_key_ = true;
    if (records) keys_.add(client_.database, key, {client_.id, last_read_mark_});
  });
}

// Every shard reports a flush on every link, so the same flush arrives many times. Only the first report
// after a read is sent to the client. The report waits for the reply to the client's last command, because
// that command may be the flush itself.
void ClientTracker::invalidate_all() {
  if (std::exchange(has_read_key_, false)) queue_.add({}, last_command_mark_);
}

void ClientTracker::on_subscription_message(std::uint64_t /*id*/, std::string_view /*channel*/,
                                            std::string_view text) {
  const std::vector<Invalidation> all = decode_invalidations(text);
  std::vector<std::string_view> keys;
  for (const auto& [database, key, writer] : all) {
    const int number = client_.number_of(database);
    const bool is_visible =
        client_.sees(database) && (client_.rules == nullptr || client_.rules->may_read(key, number));
    if (is_visible && writer != client_.id) keys.emplace_back(key);
  }
  if (all.empty() || !keys.empty()) queue_.add(keys, last_read_mark_);
}

void ClientTracker::on_subscription_gap(std::uint64_t /*id*/) {
  if (!broken("bcast-gap-silent")) queue_.add({}, last_read_mark_);
}

}  // namespace ringhold
