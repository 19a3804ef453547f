// Which keys may get new elements from a command, as far as that is known before its execution: for clients
// that wait for elements.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

// Calls `visit` for each key that may get elements, with their maximum number, or with 1 if that is unknown
// beforehand.
void visit_pushed_keys(const CommandRow& row, std::span<const std::string_view> args,
                       const std::function<void(std::string_view key, std::size_t count)>& visit);

}  // namespace ringhold
