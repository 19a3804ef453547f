// Replies that the geo commands share.
#pragma once

#include "dataserver/commands/handler.h"
#include "dataserver/store/geo.h"

namespace ringhold {

// Longitude and latitude, as an array of two.
void reply_position(CommandContext& context, const geo::Position& position);
// With four digits behind the point.
void reply_distance(CommandContext& context, double distance);

}  // namespace ringhold
