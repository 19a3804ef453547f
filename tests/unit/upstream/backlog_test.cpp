#include "cluster/upstream/backlog.h"

#include <doctest/doctest.h>

#include <array>

namespace ringhold {
namespace {

TEST_CASE("backlog: requests keep their order when others leave the queue") {
  Backlog backlog;
  std::array<UpstreamRequest, 6> parts;  // of one command, so nothing else orders them
  for (UpstreamRequest& part : parts) {
    part.row = &command_row(CommandId::kSet);
    backlog.add(part);
    backlog.move(part, RequestPlace::kRetry);
  }
  for (const std::size_t index : {0U, 5U, 2U}) backlog.remove(parts[index]);
  CHECK(backlog.retries == 3);
  const bool is_in_order = backlog.take_queue() == std::vector{&parts[1], &parts[3], &parts[4]};
  CHECK(is_in_order);
}

}  // namespace
}  // namespace ringhold
