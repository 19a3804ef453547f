#include "cluster/upstream/request.h"

#include <algorithm>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/upstream/limits.h"
#include "cluster/upstream/stamps.h"
#include "common/base/check.h"
#include "common/base/slot.h"
#include "common/command/wait_time.h"

namespace ringhold {

void ReplySink::on_slots_spread(const UpstreamRequest& request) {
  on_reply(request.origin.tag, {timeout_reply(request.context.resp)}, request.arguments.view());
}

std::string first_key_of(const UpstreamRequest& request) {
  const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
  std::vector<std::uint32_t> keys;
  return std::string(key_positions(*request.row, args, keys) && !keys.empty() ? args[keys.front()] : args[1]);
}

std::vector<std::string_view> sink_arguments(std::string_view arguments) {
  std::vector<std::string_view> args;
  if (!arguments.empty()) INVARIANT(decode_arguments(arguments, args));
  return args;
}

[[gnu::noinline]] bool UpstreamRequest::may_publish() const {
  if (!is_envelope(*row)) return false;
  bool may = false;
  for_each_command(
      *row, sink_arguments(arguments.view()),
      [&may](const CommandRow& inner, Envelope::Args /*args*/) { may = may || inner.has(kMayPublish); });
  return may;
}

[[gnu::noinline]] SlotSpan UpstreamRequest::slots() const {
  if (row->routing == Routing::kScatter || target.locks_all_keys || (target.many_slots && row->keys.patterns))
    return {};
  if (!target.many_slots) return {&target.slot, 1};
  if (several_slots.empty() && is_atomic(*row))
    several_slots = named_slots(*row, sink_arguments(arguments.view()));
  if (several_slots.empty()) {
    const std::vector<std::string_view> args = sink_arguments(arguments.view());
    std::vector<std::uint32_t> positions;
    INVARIANT(key_positions(*row, args, positions).ok());
    for (const std::uint32_t at : positions) several_slots.push_back(slot_of(args[at], context.database));
    std::sort(several_slots.begin(), several_slots.end());
    several_slots.erase(std::unique(several_slots.begin(), several_slots.end()), several_slots.end());
  }
  return several_slots;
}

[[gnu::noinline]] bool UpstreamRequest::uses_any_of(SlotSpan others, bool only_reads) const {
  const auto is_used = [others](Slot one) {
    return others.size() == 1 ? one == others.front()
                              : others.empty() || std::binary_search(others.begin(), others.end(), one);
  };
  if (is_run()) {
    return std::any_of(run.commands().begin(), run.commands().end(), [&](const RunCommand& one) {
      return is_used(one.slot) && !one.is_answered && (!only_reads || one.row->is_read_only());
    });
  }
  if (only_reads && !row->is_read_only()) return false;
  const SlotSpan own = slots();
  if (own.empty()) return true;
  return others.size() == 1 ? std::binary_search(own.begin(), own.end(), others.front())
                            : std::ranges::any_of(own, is_used);
}

bool UpstreamRequest::shares_keys_with(const UpstreamRequest& other) const {
  if (!uses_any_of(other.slots(), /*only_reads=*/false)) return false;
  // The order of the writes with a client's own stamps is checked by slot.
  if (slots().empty() || other.slots().empty() || has_client_stamp() || other.has_client_stamp()) return true;
  const auto names_of = [](const UpstreamRequest& request) {
    const std::vector<std::string_view> args = sink_arguments(request.arguments.view());
    return is_atomic(*request.row) ? named_locks(*request.row, args)
                                   : awaited_locks(*request.row, args, request.context.database);
  };
  return overlap(names_of(*this), names_of(other));
}

std::chrono::milliseconds UpstreamRequest::time_after_late_attempt() const {
  if (arguments.size() <= limits::kLargeRequestBytes) return extra_time_after_queue(delivery.late_ms);
  return std::min(2 * std::chrono::milliseconds(delivery.late_ms), limits::kLargeRetryTimeMax);
}

void UpstreamRequest::forget_stamp() {
  if (stamp.sharing == StampSharing::kNumbered) stamp.deadline = 0;
  if (stamps != nullptr) std::exchange(stamps, nullptr)->finish(std::exchange(stamp, {}).sequence);
}

}  // namespace ringhold
