// Error texts for damaged files.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::raft_io {

// What an operator can do when a replica's directory is damaged.
inline std::string way_out(std::string_view directory) {
  return fmt::format(
      "This replica may have lost entries that it acknowledged, so it does not start. If the shard has other "
      "replicas, move the directory {} away and start this one again: it then joins as a new replica "
      "(without a proxy: with --join)",
      directory);
}

inline Error with_way_out(const Error& error, std::string_view directory) {
  return Error{fmt::format("{}. {}", error.message, way_out(directory))};
}

inline Error damage(std::string_view path, std::uint64_t offset, std::string_view what,
                    std::string_view directory) {
  return Error{fmt::format("{} is damaged at byte {}: {}. {}", path, offset, what, way_out(directory))};
}

}  // namespace ringhold::raft_io
