#include "cluster/upstream/counted_subscriptions.h"

#include <chrono>
#include <utility>

#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/router.h"
#include "common/command/command_table.h"

namespace ringhold {

namespace {
// This is longer than a round trip between regions, and far shorter than a client's timeout.
constexpr std::chrono::milliseconds kCountedSubscriptionWait{250};
}  // namespace

CountedSubscriptions::CountedSubscriptions(Router& router, std::uint64_t client)
    : subscription_sender_(router, client),
      answer_timer_(router.world().scheduler.make_timer([this] { stop_awaiting_all(); })) {}

void CountedSubscriptions::begin(std::uint64_t id, const ChannelName& name, TenantId tenant, Done done) {
  active_ids_.insert(id);
  await_answer(id, std::move(done));
  const char kind[] = {static_cast<char>(name.kind), '\0'};
  const CommandRow& row = command_row(CommandId::kListen);
  const std::string_view args[] = {row.name, name.text, kind};
  subscription_sender_.set_tenant(tenant);
  subscription_sender_.submit({.row = row, .args = args, .database = name.home, .keeps_retrying = true},
                              *this, id);
}

void CountedSubscriptions::end(std::uint64_t id, Done done) {
  if (active_ids_.erase(id) == 0) return done();
  await_answer(id, std::move(done));
  subscription_sender_.end_wait(id);
}

std::size_t CountedSubscriptions::held_bytes() const {
  return RemoteSubscriptions::bytes_for(subscription_sender_.backlog().requests,
                                        subscription_sender_.backlog().argument_bytes);
}

void CountedSubscriptions::await_answer(std::uint64_t id, Done done) {
  if (pending_callbacks_.empty()) answer_timer_->start(kCountedSubscriptionWait);
  pending_callbacks_[id] = std::move(done);
}

void CountedSubscriptions::stop_awaiting(std::uint64_t id) {
  if (const auto awaited = pending_callbacks_.extract(id)) awaited.mapped()();
}

void CountedSubscriptions::stop_awaiting_all() {
  const Guard::Watch life = guard_.watch();
  for (const auto& [id, done] : std::exchange(pending_callbacks_, {})) {
    if (!life.expired()) done();
  }
}

void CountedSubscriptions::on_waiting(std::uint64_t id) {
  if (active_ids_.contains(id)) stop_awaiting(id);
}

void CountedSubscriptions::on_reply(std::uint64_t id, const TypedReply& /*reply*/,
                                    std::string_view /*arguments*/) {
  active_ids_.erase(id);
  stop_awaiting(id);
}

}  // namespace ringhold
