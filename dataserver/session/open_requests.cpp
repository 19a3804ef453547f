#include "dataserver/session/open_requests.h"

#include <algorithm>

#include "common/session/outcome.h"
#include "dataserver/session/merged_replies.h"

namespace ringhold {

namespace {

// Returns true if the request must be answered before its link closes. Other requests need no reply, because
// the Goodbye message tells the sender that they were not executed.
bool is_reply_owed(const OpenRequest& request) {
  return request.stage == OpenRequest::Stage::kRunning ||
         (request.stage == OpenRequest::Stage::kAwaitsLocks && !request.row->has(kBlocking));
}

}  // namespace

OpenRequests::Handle OpenRequests::add(const CommandMessage& message, const Call& call, Stage stage) {
  const Handle handle = free_handles_.empty() ? table_.size() : free_handles_.back();
  free_handles_.empty() ? void(table_.emplace_back()) : free_handles_.pop_back();
  table_[handle] = {.number = message.request,
                    .client = message.client,
                    .row = call.row,
                    .since = world_.clock.turn_time(),
                    .version = message.version,
                    .tenant = message.tenant,
                    .stage = stage,
                    .is_tracked = message.tracking != 0,
                    .may_end_series = message.may_end_series,
                    .series = message.series};
  if (is_reply_owed(table_[handle])) ++owed_replies_;
  if (stage != Stage::kRunning) cancellable_[message.request] = handle;
  return handle;
}

// Copies the arguments and the stamp's session id from the call, because they may differ from the message. A
// read does not keep the stamp of the frame that it shared with writes, and a transaction may have been taken
// out of its ATOMIC wrapper.
OpenRequest::Copy& OpenRequests::keep_copy(Handle handle, const CommandMessage& message, const Call& call) {
  OpenRequest::Copy& copy = *(table_[handle].copy = std::make_unique<OpenRequest::Copy>());
  copy = {message, std::string(encoded_arguments(call.args).view())};
  copy.message.arguments = copy.arguments;
  copy.message.session = call.stamp->session;
  return copy;
}

OpenRequests::Handle OpenRequests::start(const CommandMessage& message, const Call& call) {
  const Handle handle = add(message, call, Stage::kRunning);
  if (is_merged_by_keys(*call.row)) keep_copy(handle, message, call);
  return handle;
}

HeldRequests* OpenRequests::hold(const CommandMessage& message, const Call& call) {
  if (!memory_.hold(message, bytes_to_hold(*call.row, call.args))) return nullptr;
  add(message, call, Stage::kHeld);
  return &holders_.of(*call.row);
}

// A blocking command waits in two stages: see "Blocking commands" in transactions/README.md.
void OpenRequests::await_locks(const CommandMessage& message, const Call& call, LockGate::Ticket announced) {
  const Handle handle = add(message, call, Stage::kAwaitsLocks);
  OpenRequest::Copy& copy = keep_copy(handle, message, call);
  LockGate::Waiter waiter = locks_.waiter_for(call);
  waiter.until = locks_.wait_limit_for(message.deadline);
  copy.is_announced = announced != 0;
  waiter.waits_for_stuck_locks = call.row->has(kBlocking) && !call.keys.empty();
  if (waiter.waits_for_stuck_locks && message.deadline == 0)
    waiter.until = locks_.first_look_until(waiter, message.waited);
  if (copy.is_announced) waiter.until = MonoTime::max();
  if (copy.is_announced || call.row->id == CommandId::kOffer) waiter.sender.reset();
  waiter.go = [this, handle](bool is_late) { resume(handle, is_late); };
  copy.ticket = locks_.add(std::move(waiter), announced);
  if (!memory_.hold(message, copy.bytes())) cancel(message.request, /*is_evicted=*/true);
}

bool OpenRequests::await_time(const CommandMessage& message, const Call& call, MonoTime until) {
  if (until <= world_.clock.turn_time() && (delayed_publishes_ == nullptr || delayed_publishes_->empty()))
    return false;
  if (delayed_publishes_ == nullptr)
    delayed_publishes_ = std::make_unique<HeldMessages>(world_, [this](Handle due) { resume(due); });
  const Handle handle = add(message, call, Stage::kAwaitsTime);
  const std::size_t bytes = keep_copy(handle, message, call).bytes();
  if (world_.network.memory().is_tight() || !memory_.hold(message, bytes)) delayed_publishes_->expire();
  delayed_publishes_->add({handle, bytes, until});
  return true;
}

bool OpenRequests::is_followed_by_wait(const OpenRequest& request) const {
  return std::any_of(cancellable_.upper_bound(request.number), cancellable_.end(), [&](const auto& one) {
    const OpenRequest& later = table_[one.second];
    return later.client == request.client && later.series != 0 && later.row->has(kBlocking);
  });
}

OpenRequest OpenRequests::remove_request(Handle handle) {
  constexpr std::size_t kKeptEntries = 1024;
  OpenRequest request = std::move(table_[handle]);
  table_[handle].stage = Stage::kFree;
  free_handles_.push_back(handle);
  if (is_reply_owed(request)) --owed_replies_;
  if (request.stage != Stage::kRunning) {
    if (request.stage == Stage::kAwaitsLocks) locks_.remove(request.copy->ticket);
    cancellable_.erase(request.number);
    memory_.release(request.client, request.number);
  }
  if (free_handles_.size() > kKeptEntries && free_handles_.size() == table_.size()) {
    table_ = std::vector<OpenRequest>();
    free_handles_ = std::vector<Handle>();
  }
  return request;
}

void OpenRequests::finish_held(std::uint64_t number, ReplyStatus status, std::string_view reply) {
  const auto found = cancellable_.find(number);
  if (found != cancellable_.end() && table_[found->second].stage == Stage::kHeld)
    finish(found->second, status, reply);
}

void OpenRequests::cancel(std::uint64_t number, bool is_evicted) {
  const auto found = cancellable_.find(number);
  if (found == cancellable_.end()) return;
  OpenRequest& request = table_[found->second];
  request.is_evicted = request.is_evicted || is_evicted;
  if (request.stage == Stage::kHeld) return holders_.of(*request.row).cancel(session_, number);
  if (request.stage == Stage::kAwaitsTime) return delayed_publishes_->expire();
  // A write may be a retry, whose outcome only the log knows. So the write is resumed, and the log refuses it
  // unless it was executed before.
  if (!request.row->has(kBlocking)) return locks_.expire(request.copy->ticket);
  if (!is_evicted && !request.copy->is_announced) return finish(found->second, ReplyStatus::kTooLate, {});
  finish(found->second, ReplyStatus::kDone, timeout_reply(request.copy->message.resp));
}

void OpenRequests::cancel_dropped(const Ownership& ownership) {
  for (auto next = cancellable_.begin(); next != cancellable_.end();) {
    const auto [number, handle] = *next;
    const TenantId tenant = table_[handle].tenant;
    if (tenant != kNoTenant && ownership.tenants().find(tenant) == nullptr) cancel(number);
    next = cancellable_.upper_bound(number);
  }
}

void OpenRequests::clear() {
  for (HeldRequests* holder : {&holders_.blocked, &holders_.channels, &holders_.acks})
    holder->forget(session_);
  delayed_publishes_.reset();
  for (Handle handle = 0; handle < table_.size(); ++handle) {
    if (table_[handle].stage != Stage::kFree) remove_request(handle);
  }
}

}  // namespace ringhold
