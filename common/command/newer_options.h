// The level of options that Redis 8.8 and Valkey 9.1 have added to older commands. The parsers of these
// commands are in their handlers, because what they refuse first depends on the keys.
#pragma once

#include <span>
#include <string_view>

#include "common/command/effects.h"

namespace ringhold {

void aggregate_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void geosearch_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void hsetex_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void zscan_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
