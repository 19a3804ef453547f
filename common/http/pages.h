// Builds the HTTP responses for the pages that are compiled into the program: the dashboard and the manual.
#pragma once

#include <optional>
#include <string_view>

#include "common/http/plan.h"

namespace ringhold {

inline constexpr std::string_view kDashboardPrefix = "/dashboard/";

// Returns the response to a GET of `path`, or nullopt if the path belongs to neither the dashboard nor the
// manual.
std::optional<HttpAnswer> page_answer(std::string_view path, const HttpPages& pages);

}  // namespace ringhold
