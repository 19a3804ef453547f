#include "cluster/upstream/inquiry.h"

#include <array>
#include <utility>

#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

Inquiry::Inquiry(Router& router, const UpstreamRequest& request)
    : router_(router),
      popping_client_{request.origin.sender->client(), request.origin.tenant, request.context.database,
                      request.stamp.session},
      original_state_(request),
      arguments_(request.arguments.view()),
      key_(first_key_of(request)),
      inquiry_sender_(router, popping_client_.client),
      retry_timer_(router.world().scheduler.make_timer([this] { send_inquiry(); })) {
  inquiry_sender_.set_tenant(popping_client_.tenant);
  original_state_.delivery.record_missed_reply(router.world().clock.turn_time());
}

Inquiry::~Inquiry() {
  if (retry_timer_ != nullptr) router_.report_lost_elements(key_, "this process is stopping");
}

void Inquiry::start(Done done) {
  done_ = std::move(done);
  retry_timer_->start(std::chrono::milliseconds(0));
}

void Inquiry::send_inquiry() {
  const CommandRow& row = command_row(CommandId::kBlpop);
  const std::string_view args[] = {row.name, key_, "-1"};
  UpstreamRequest& request = inquiry_sender_.make_request(
      {row, args, original_state_.context.resp, Role::kClient, {}, popping_client_.database}, *this, 0);
  request.target.slot = original_state_.target.slot;
  request.attempt.lane = original_state_.attempt.lane;
  request.stamp = original_state_.stamp;
  Delivery& delivery = request.delivery;
  delivery.takes_elements = false;
  delivery.may_have_run = delivery.is_ending = delivery.is_inquiry = true;
  delivery.reply_keeper = original_state_.delivery.reply_keeper;
  delivery.reply_kept_until = original_state_.delivery.reply_kept_until;
  inquiry_sender_.route_all(std::array{&request});
}

void Inquiry::on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view /*arguments*/) {
  if (!reply.is_error()) return finish(reply.bytes);
  // The shard gives these errors only if it has kept no reply under the stamp.
  if (reply.bytes.starts_with("-ERR timeout") || reply.bytes.starts_with("-WRONGTYPE") ||
      is_database_closed(reply))
    return finish({});
  if (router_.world().clock.turn_time() + limits::kInquiryPause < original_state_.delivery.reply_kept_until)
    return retry_timer_->start(limits::kInquiryPause);
  router_.report_lost_elements(
      key_, "it is unknown what was taken for a client: " + std::string(text_of_error(reply.bytes)));
  finish({});
}

void Inquiry::finish(std::string_view reply) {
  retry_timer_.reset();
  done_(reply);
}

}  // namespace ringhold
