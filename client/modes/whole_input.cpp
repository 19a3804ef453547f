#include "client/modes/whole_input.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "common/base/limits.h"
#include "common/loop/descriptor.h"

namespace ringhold::client {

namespace {

Result<std::string> read_to_end(int input, std::string_view name) {
  constexpr std::size_t kFirstBytes = 64 * limits::kKiB;
  std::string bytes;
  std::size_t used = 0;
  while (true) {
    if (used == bytes.size()) bytes.resize(std::max(kFirstBytes, used * 2));
    const ssize_t got = ::read(input, bytes.data() + used, bytes.size() - used);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return Error{fmt::format("cannot read {}: {}", name, std::strerror(errno))};
    used += static_cast<std::size_t>(got);
    if (used > limits::kBulkBytesMax) {
      return Error{fmt::format("{} is larger than {} MB, which no argument may be", name,
                               limits::kBulkBytesMax / limits::kMiB)};
    }
    if (got > 0) continue;
    bytes.resize(used);
    return bytes;
  }
}

}  // namespace

Result<std::string> read_whole_input(int input) {
  return read_to_end(input, "the standard input");
}

Result<std::string> read_whole_input(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return Error{fmt::format("cannot read {}: {}", path, std::strerror(errno))};
  return read_to_end(file.get(), path);
}

}  // namespace ringhold::client
