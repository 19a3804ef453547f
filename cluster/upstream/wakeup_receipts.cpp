#include "cluster/upstream/wakeup_receipts.h"

#include <vector>

#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "common/base/bug.h"

namespace ringhold {

WakeupReceipts::WakeupReceipts(Router& router)
    : receipt_sender_(router, /*client=*/0),
      send_timer_(router.world().scheduler.make_timer([this] { send_receipts(); })) {}

void WakeupReceipts::add(const UpstreamRequest& request, std::size_t reply_bytes) {
  if (broken("wakeup-not-acknowledged")) return;
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  std::vector<std::uint32_t> keys;
  if (!key_positions(*request.row, args, keys) || keys.empty()) return;
  // The shard has already dropped its reply to the client's previous blocking command, when this command
  // arrived. So the new receipt replaces any unsent receipt for that command.
  Receipt& receipt = receipts_[{request.stamp.session, request.attempt.shard_index}];
  reply_bytes_ += reply_bytes - receipt.reply_bytes;
  receipt = {request.stamp.sequence, std::string(args[keys.front()]), request.context.database,
             request.origin.tenant, reply_bytes};
  if (reply_bytes_ >= limits::unacknowledged_bytes_max)
    return send_timer_->start(std::chrono::microseconds(0));
  if (!send_timer_->active()) send_timer_->start(limits::kAcknowledgeAfter);
}

void WakeupReceipts::send_receipts() {
  const CommandRow& row = command_row(CommandId::kScriptWrites);
  reply_bytes_ = 0;
  for (const auto& [origin, receipt] : std::exchange(receipts_, {})) {
    const std::string_view args[] = {row.name, receipt.key, "", ""};
    const Stamp stamp{origin.first, receipt.sequence, receipt.sequence + 1};
    receipt_sender_.set_tenant(receipt.tenant);
    receipt_sender_.submit({row, args, RespVersion::k2, Role::kClient, stamp, receipt.database}, *this, 0);
  }
}

}  // namespace ringhold
