// Replies that the geo commands share.
#pragma once

#include "dataserver/commands/handler.h"
#include "dataserver/store/types/zset/geo.h"

namespace ringhold {

// Writes an array of two elements: the longitude and the latitude.
void reply_position(CommandContext& context, const geo::Position& position);
// Writes the distance with four decimal places.
void reply_distance(CommandContext& context, double distance);

}  // namespace ringhold
