#include "dataserver/transactions/locked_key_reader.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/base/text.h"
#include "dataserver/backup/key_pieces.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/replica/transaction_part.h"
#include "dataserver/store/types/collection.h"
#include "dataserver/store/types/stream/stream_value.h"
#include "dataserver/transactions/copy_source.h"
#include "dataserver/transactions/element_move.h"
#include "dataserver/transactions/part_check.h"

namespace ringhold {
namespace {

bool is_in_grant(std::string_view key, const StepAnswer& grant) {
  return grant.missing.empty() || !std::ranges::binary_search(grant.missing, slot_of(key));
}

MeasuredKey measure_entry(const Entry* entry) {
  if (entry == nullptr) return {};
  const bool has_elements = entry->payload() == Payload::kTable && entry->type() != ValueType::kString &&
                            entry->type() != ValueType::kJson;
  const std::size_t bytes = expanded_bytes(*entry);
  return {bytes, bytes / std::max<std::size_t>(has_elements ? entry->collection()->size() : 1, 1)};
}

std::vector<UnixMs> expiries_of_watched(Store& store, const std::vector<std::string>& watched, UnixMs now) {
  std::vector<UnixMs> times;
  for (std::size_t i = 0; i < watched.size(); i += 2) times.push_back(next_expiry(store, watched[i], now));
  if (std::ranges::all_of(times, [](UnixMs time) { return time == kNoDeadline; })) times.clear();
  return times;
}

}  // namespace

void LockedKeyReader::read(const LockRequest& request, StepAnswer& grant) {
  Store& store = shard_.store();
  if (request.is_for_group) compare_watched(request.step.watched, grant);
  grant.watched_expiries = expiries_of_watched(store, request.step.watched, grant.lock_time);
  for (const std::string& key : request.measured)
    grant.sizes.push_back(measure_entry(store.peek(store.hash(key, {}))));
  std::size_t probed_bytes = 0;
  for (const std::string& encoded : request.probes) {
    // The reads for the first LMOVE or SMOVE are always answered, however large its element is, so that at
    // least one move can proceed.
    if (probed_bytes > grant.reply_room_bytes && grant.probe_replies.size() >= kProbesOfMoveMax) break;
    probed_bytes += grant.probe_replies.emplace_back(run_probe(encoded, request.resp, grant)).size();
  }
  if (!request.copied.empty()) add_copies(request, grant);
}

void LockedKeyReader::compare_watched(const std::vector<std::string>& watched, StepAnswer& grant) {
  if (watched.empty() || broken("lock-ignores-watch")) return;
  const Database selected = shard_.store().database();
  shard_.store().select({});
  for (std::size_t i = 0; i < watched.size(); i += 2) {
    if (is_in_grant(watched[i], grant) &&
        !shard_.state().changed_keys().is_unchanged(watched[i], watched[i + 1], grant.lock_time))
      grant.offenders.push_back(i / 2);
  }
  shard_.store().select(selected);
}

void LockedKeyReader::add_copies(const LockRequest& request, StepAnswer& grant) {
  Store& store = shard_.store();
  const auto find = [&](const std::string& key) {
    return is_in_grant(key, grant) ? store.find(store.hash(key, {}), grant.lock_time, Use::kWrite) : Place();
  };
  std::uint64_t bytes = 0;
  std::pair<std::size_t, std::string_view> largest;
  for (const std::string& key : request.copied) {
    const Place place = find(key);
    const std::size_t own = place ? expanded_bytes(*place.entry) : 0;
    bytes += own;
    grant.copy_sizes.push_back({own, place && has_stand_in(*place.entry)});
    record_copy(key, own);
    largest = std::max(largest, {own, key});
  }
  if (bytes > request.copy_bytes_max) {
    grant.verdict = StepVerdict::kTooLarge;
    grant.text = printable(largest.second);
    return;
  }
  KeyBundle bundle;
  for (const std::string& key : request.copied) {
    if (const Place place = find(key)) bundle.add(*place.entry, grant.lock_time);
  }
  grant.copies = bundle.take();
}

void LockedKeyReader::record_copy(std::string_view key, std::size_t bytes) {
  if (bytes < limits::kCopyWarningBytes && large_copy_.bytes == 0) return;
  const MonoTime now = clock_.turn_time();
  if (now >= large_copy_until_ || printable(key) == large_copy_.name) large_copy_ = {};
  if (bytes < std::max<std::uint64_t>(limits::kCopyWarningBytes, large_copy_.bytes)) return;
  large_copy_ = {printable(key), bytes};
  large_copy_until_ = now + limits::kCopyWarningTime;
  if (now < next_warning_at_) return;
  next_warning_at_ = now + limits::kCopyWarningPause;
  log::warn("{}", large_copy_.warning());
}

std::string LockedKeyReader::run_probe(std::string_view encoded, RespVersion resp, const StepAnswer& grant) {
  std::vector<std::string_view> args;
  const bool is_decoded = decode_arguments(encoded, args);
  const bool is_check = is_decoded && args.size() > 1 && args[0] == kPartCheck;
  const CommandRow* row = is_decoded ? find_command_row(args) : nullptr;
  if (!is_check &&
      (row == nullptr || !row->has(kReadOnly) || row->has(kInternal) || store_handler(row->id) == nullptr))
    return "-ERR malformed step of a transaction\r\n";
  if (!is_check && row->routing != Routing::kScatter && args.size() > 1 && !is_in_grant(args[1], grant))
    return {};
  // The pop for which this is asked sends no `keymiss` event.
  if (!is_check && (row->id == CommandId::kLlen || row->id == CommandId::kZcard) &&
      shard_.store().peek(shard_.store().hash(args[1], {})) == nullptr)
    return ":0\r\n";
  ByteBuffer bytes;
  ReplyWriter reply(bytes, resp);
  CommandContext context =
      shard_.state().begin_command(args, {}, /*is_write=*/false, grant.lock_time, 0, reply);
  if (is_check) {
    context.clustered = true;
    context.bounds.logged_reply_bytes_max = shard_.state().peer_reply_bytes_max();
    return run_part_check(context);
  }
  run_handler(*row, context);
  return std::string(bytes.view());
}

}  // namespace ringhold
