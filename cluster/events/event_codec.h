// Encodes and decodes events, for messages and for the events file. README.md has the format.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/process/cluster_event.h"

namespace ringhold::events {

// Returns the event as one encoded record. Records can be concatenated.
std::string encode_event(const ClusterEvent& event);
// Returns nullopt if the records are malformed. Events of kinds that this release does not know are skipped.
std::optional<std::vector<ClusterEvent>> decode_events(std::string_view records);

std::string encode_event_file(std::string_view records);
Result<std::vector<ClusterEvent>> decode_event_file(std::string_view bytes);

}  // namespace ringhold::events
