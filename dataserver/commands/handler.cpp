#include "dataserver/commands/handler.h"

#include "dataserver/commands/handler_tables.h"

namespace ringhold {

namespace {

std::array<Handler, kCommandCount> join_handler_tables() noexcept {
  std::array<Handler, kCommandCount> joined{};
  for (const handlers::HandlerTable* table : handlers::kHandlerTables) {
    for (const handlers::HandlerRow& row : *table) joined[static_cast<std::size_t>(row.id)] = row.handler;
  }
  return joined;
}

}  // namespace

// The compiler cannot read the tables of other sources, so this is filled when the program starts. As a
// static variable of a function it would cost every command a check of its guard.
const std::array<Handler, kCommandCount> kStoreHandlers = join_handler_tables();

}  // namespace ringhold
