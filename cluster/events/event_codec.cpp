#include "cluster/events/event_codec.h"

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"
#include "common/wire/codec.h"

namespace ringhold::events {

namespace {

constexpr std::string_view kEventFileMagic = "RHEVENT1";
constexpr std::uint8_t kIsUncertain = 1;
constexpr std::uint8_t kHasCaller = 2;
constexpr std::uint8_t kHasCallerName = 4;
// Times are clamped to the end of the year 9999, so that their sums and differences cannot overflow.
constexpr std::uint64_t kEventTimeMax = 253'402'300'799'999;

UnixMs read_event_time(WireReader& in) {
  return static_cast<UnixMs>(std::min(in.varint(), kEventTimeMax));
}

ClusterEvent read_event(WireReader& in) {
  ClusterEvent event;
  event.id = in.u64();
  event.series = in.u64();
  event.kind = static_cast<EventKind>(in.u8());
  event.severity = std::min(static_cast<EventSeverity>(in.u8()), EventSeverity::kError);
  const std::uint8_t flags = in.u8();
  event.is_uncertain = (flags & kIsUncertain) != 0;
  event.time = read_event_time(in);
  event.last = read_event_time(in);
  for (std::uint64_t* number : {&event.count, &event.client, &event.amount}) *number = in.varint();
  event.tenant_id = static_cast<TenantId>(in.varint());
  for (std::string* text : {&event.text, &event.database, &event.shard, &event.tenant, &event.via})
    *text = in.bytes();
  if ((flags & kHasCaller) == 0) return event;
  EventCaller& by = event.by.emplace();
  for (std::string* text : {&by.user, &by.certificate, &by.address}) *text = in.bytes();
  if ((flags & kHasCallerName) != 0) by.name = in.bytes();
  return event;
}

}  // namespace

std::string encode_event(const ClusterEvent& event) {
  const bool has_name = event.by && !event.by->name.empty();
  ByteBuffer fields;
  WireWriter out(fields);
  out.u64(event.id);
  out.u64(event.series);
  out.u8(static_cast<std::uint8_t>(event.kind));
  out.u8(static_cast<std::uint8_t>(event.severity));
  out.u8(static_cast<std::uint8_t>((event.is_uncertain ? kIsUncertain : 0) | (event.by ? kHasCaller : 0) |
                                   (has_name ? kHasCallerName : 0)));
  for (const UnixMs time : {event.time, event.last}) out.varint(static_cast<std::uint64_t>(time));
  for (const std::uint64_t number : {event.count, event.client, event.amount}) out.varint(number);
  out.varint(event.tenant_id);
  for (const std::string* text : {&event.text, &event.database, &event.shard, &event.tenant, &event.via})
    out.bytes(*text);
  if (event.by) {
    for (const std::string* text : {&event.by->user, &event.by->certificate, &event.by->address})
      out.bytes(*text);
    if (has_name) out.bytes(event.by->name);
  }
  ByteBuffer record;
  WireWriter(record).bytes(fields.view());
  return std::string(record.view());
}

std::optional<std::vector<ClusterEvent>> decode_events(std::string_view records) {
  std::vector<ClusterEvent> events;
  for (WireReader in(records); in.left() > 0;) {
    WireReader fields(in.bytes());
    ClusterEvent event = read_event(fields);
    if (!fields.ok()) return std::nullopt;
    if (event.kind <= EventKind::kConfig) events.push_back(std::move(event));
  }
  return events;
}

std::string encode_event_file(std::string_view records) {
  ByteBuffer out;
  out.append(kEventFileMagic);
  WireWriter(out).u64(checksum(records));
  out.append(records);
  return std::string(out.view());
}

Result<std::vector<ClusterEvent>> decode_event_file(std::string_view bytes) {
  WireReader in(bytes);
  if (in.raw(kEventFileMagic.size()) != kEventFileMagic) return Error{"it is not a file of events"};
  const std::uint64_t expected = in.u64();
  if (!in.ok() || expected != checksum(in.rest())) return Error{"its checksum is wrong"};
  std::optional<std::vector<ClusterEvent>> events = decode_events(in.rest());
  if (!events) return Error{"it has a malformed event"};
  return std::move(*events);
}

}  // namespace ringhold::events
