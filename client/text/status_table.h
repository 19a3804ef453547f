// The table of `ringhold status`. It has one row for each replica, and one row of totals.
#pragma once

#include <string>
#include <vector>

#include "client/text/status_fields.h"
#include "client/text/status_view.h"

namespace ringhold::client {

// Renders the table with as many columns as fit. The least important columns are dropped first.
std::string render_shards(const std::vector<Json>& shards, const StatusStyle& style);

}  // namespace ringhold::client
