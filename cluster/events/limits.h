// The limits of events.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// How many of the newest events are kept: per series (the events that repeat each other), per kind (not
// counting the events of tenants), per tenant, and for all tenants together. The limit per series prevents a
// flapping server or a periodic flush from crowding out other events.
inline constexpr std::size_t kEventsOfSeriesMax = 20;
inline constexpr std::size_t kEventsOfKindMax = 200;
inline constexpr std::size_t kEventsOfTenantMax = 25;
inline constexpr std::size_t kEventsOfTenantsMax = kEventsOfTenantMax * 32;  // There are at most 32 tenants.

// This many identical commands within kEventFoldTime are listed individually. Further repeats are only
// counted.
inline constexpr std::size_t kEventsUnfoldedMax = 5;
inline constexpr std::chrono::milliseconds kEventFoldTime = std::chrono::minutes(1);

inline constexpr std::size_t kEventTextBytesMax = 400;  // Enough for a few sentences.
inline constexpr std::size_t kEventNameBytesMax = 128;  // For each of the other text fields.
// The maximum size of the events file. This is more than a full set of the largest events needs.
inline constexpr std::size_t kEventFileBytesMax = 8 * kMiB;
// A message is ended at this size, so that it never has to wait for memory (kSmallFrameBytesMax).
inline constexpr std::size_t kEventMessageBytes = 64 * kKiB;
// A link with more unsent bytes than this gets its events later.
inline constexpr std::size_t kEventUnsentBytesMax = 256 * kKiB;
// A new proxy asks this many servers at a time. After the first answer, the other servers usually have
// nothing to send.
inline constexpr std::size_t kEventOpeningsMax = 4;

// This many consecutive changes are sent and saved immediately. Further changes are sent and saved at these
// intervals.
inline constexpr int kEventBurstMax = 20;
inline constexpr std::chrono::milliseconds kEventSendInterval{250};
inline constexpr std::chrono::milliseconds kEventSaveInterval{5000};
// The pause after a failed save. It is long, because a file that cannot be written usually stays unwritable.
inline constexpr std::chrono::seconds kEventSaveRetryPause{30};
// How long a stopping server waits for the file to be saved.
inline constexpr std::chrono::seconds kEventLastSaveTimeout{1};

inline constexpr std::size_t kEventsListedByDefault = 100;

}  // namespace ringhold::limits
