#include "transfer/export/redis_status.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"

namespace ringhold::transfer {

namespace {

std::string_view info_line_part(std::string_view line, std::string_view name) {
  for (std::string_view part : split_at(line, ',')) {
    if (take_up_to(part, '=') == name) return part;
  }
  return {};
}

}  // namespace

UnixMs RedisStatus::clock_difference(UnixMs lead) const {
  return time - std::clamp(time, asked_at + lead, std::max(asked_at, answered_at) + lead);
}

std::uint64_t RedisStatus::statistic(std::string_view line, std::string_view name) const {
  return parse_uint64(info_line_part(info.text(line), name)).value_or(0);
}

std::vector<RedisStatus::Replica> RedisStatus::replicas() const {
  std::vector<Replica> found;
  for (const auto& [number, line] : info.fields_with("slave")) {
    // Without a port, it is a tool that reads the stream and cannot take over, or a hosted service's placeholder.
    const std::string_view port = info_line_part(line, "port");
    if (!is_all_digits(number) || port == "0") continue;
    found.push_back({.address = fmt::format("{}:{}", info_line_part(line, "ip"), port),
                     .is_online = info_line_part(line, "state") == "online",
                     .offset = parse_uint64(info_line_part(line, "offset")).value_or(0),
                     .silence = std::chrono::seconds(parse_int64(info_line_part(line, "lag")).value_or(0))});
  }
  return found;
}

std::optional<std::int64_t> RedisStatus::free_bytes() const {
  if (info.number("maxmemory") == 0) return std::nullopt;
  const auto bytes = [this](std::string_view name) {
    return static_cast<std::int64_t>(std::min(info.number(name), std::uint64_t{1} << 60U));
  };
  return bytes("maxmemory") + bytes("mem_not_counted_for_evict") - bytes("used_memory");
}

}  // namespace ringhold::transfer
