// The pages that a process has in itself, the dashboard and the manual, as answers. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "common/http/plan.h"

namespace ringhold {

inline constexpr std::string_view kDashboardPrefix = "/dashboard/";

// The answer to a GET of `path`; nullopt if that is not the address of such a page or of its files.
std::optional<HttpAnswer> page_answer(std::string_view path, const HttpPages& pages);

}  // namespace ringhold
