// Arguments and replies that the geo commands share.
#pragma once

#include <optional>
#include <string_view>

#include "dataserver/commands/handler.h"
#include "dataserver/store/geo.h"

namespace ringhold {

// These functions return nullopt after replying with an error.
std::optional<geo::Position> position_argument(CommandContext& context, std::string_view longitude,
                                               std::string_view latitude);
// In metres.
std::optional<double> unit_argument(CommandContext& context, std::string_view unit);

// Longitude and latitude, as an array of two.
void reply_position(CommandContext& context, const geo::Position& position);
// With four digits behind the point.
void reply_distance(CommandContext& context, double distance);

}  // namespace ringhold
