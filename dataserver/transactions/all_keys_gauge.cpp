#include "dataserver/transactions/all_keys_gauge.h"

#include <algorithm>
#include <cstddef>

#include "common/base/sha1.h"
#include "common/base/text.h"
#include "dataserver/replica/transaction_limits.h"

namespace ringhold {

void AllKeysGauge::record(const TransactionPlan& plan, MonoTime since, MonoTime now) {
  constexpr std::size_t kNameBytesMax = 100;  // The name is sent in every pong.
  const auto script = std::ranges::find_if(
      plan.commands, [](const TransactionPlan::Command& one) { return is_script(*one.row); });
  if (script == plan.commands.end()) return;
  if (now - window_began_at_ > limits::kAllKeysWindow) {
    window_began_at_ = since;
    time_by_script_.clear();
  }
  const bool has_text = script->row->id == CommandId::kEval || script->row->id == CommandId::kEvalRo;
  const std::string name =
      has_text ? sha1_hex(script->args[1]) : printable(script->args[1].substr(0, kNameBytesMax));
  if ((time_by_script_[name] += now - since) <= limits::kAllKeysWindow / limits::kAllKeysWindowShare) return;
  named_ = name;
  named_until_ = now + limits::kAllKeysWarningTime;
}

}  // namespace ringhold
