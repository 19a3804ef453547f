#include "common/process/info_writer.h"

#include <array>

namespace ringhold {

std::string human_bytes(std::uint64_t bytes) {
  if (bytes < 1024) return fmt::format("{}B", bytes);
  constexpr std::array kUnits{'K', 'M', 'G', 'T', 'P', 'E'};
  std::size_t unit = 0;
  double value = static_cast<double>(bytes) / 1024;
  while (value >= 1024 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  return fmt::format("{:.2f}{}", value, kUnits[unit]);
}

void InfoWriter::line(std::string_view name, std::string_view value) {
  text_.append(name).push_back(':');
  text_.append(value).append("\r\n");
}

void InfoWriter::bytes(std::string_view name, std::uint64_t value) {
  field(name, value);
  text_ += name;
  line("_human", human_bytes(value));
}

}  // namespace ringhold
