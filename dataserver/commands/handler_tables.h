// Which handler executes which command. Each source of handlers ends with a table of its own, which is named
// after it; store_handler (handler.h) looks into all of them at once.
#pragma once

#include <array>
#include <initializer_list>

#include "common/command/command_id.h"
#include "dataserver/commands/handler.h"

namespace ringhold::handlers {

struct HandlerRow {
  CommandId id;
  Handler handler;
};
using HandlerTable = std::initializer_list<HandlerRow>;

// The handler of a command that is one variant of a function: with<push, ListEnd::kFront, ...> for LPUSH.
template <auto kFunction, auto... kOptions>
void with(CommandContext& context) {
  kFunction(context, kOptions...);
}

// They are constinit so that they are complete before any code runs, whatever the order of linking.
extern constinit const HandlerTable kBitfieldHandlers;
extern constinit const HandlerTable kBitmapsHandlers;
extern constinit const HandlerTable kDumpHandlers;
extern constinit const HandlerTable kExpiryHandlers;
extern constinit const HandlerTable kFunctionsHandlers;
extern constinit const HandlerTable kGeoHandlers;
extern constinit const HandlerTable kGeoSearchHandlers;
extern constinit const HandlerTable kHashExpiryHandlers;
extern constinit const HandlerTable kHashListingHandlers;
extern constinit const HandlerTable kHashesHandlers;
extern constinit const HandlerTable kHyperloglogHandlers;
extern constinit const HandlerTable kIncrexHandlers;
extern constinit const HandlerTable kJsonEditsHandlers;
extern constinit const HandlerTable kJsonGetHandlers;
extern constinit const HandlerTable kJsonReadsHandlers;
extern constinit const HandlerTable kJsonSetHandlers;
extern constinit const HandlerTable kKeysHandlers;
extern constinit const HandlerTable kKeyspaceHandlers;
extern constinit const HandlerTable kLcsHandlers;
extern constinit const HandlerTable kListMovesHandlers;
extern constinit const HandlerTable kListsHandlers;
extern constinit const HandlerTable kLposHandlers;
extern constinit const HandlerTable kMarkedReadsHandlers;
extern constinit const HandlerTable kObjectHandlers;
extern constinit const HandlerTable kRestHandlers;
extern constinit const HandlerTable kScriptingHandlers;
extern constinit const HandlerTable kSetAlgebraHandlers;
extern constinit const HandlerTable kSetPicksHandlers;
extern constinit const HandlerTable kSetsHandlers;
extern constinit const HandlerTable kSortHandlers;
extern constinit const HandlerTable kStreamGroupsHandlers;
extern constinit const HandlerTable kStreamIdempotenceHandlers;
extern constinit const HandlerTable kStreamInfoHandlers;
extern constinit const HandlerTable kStreamPendingHandlers;
extern constinit const HandlerTable kStreamReadsHandlers;
extern constinit const HandlerTable kStreamReleasesHandlers;
extern constinit const HandlerTable kStreamRemovalsHandlers;
extern constinit const HandlerTable kStreamsHandlers;
extern constinit const HandlerTable kStringPartsHandlers;
extern constinit const HandlerTable kStringsHandlers;
extern constinit const HandlerTable kTransactionsHandlers;
extern constinit const HandlerTable kWaitingHandlers;
extern constinit const HandlerTable kZsetAlgebraHandlers;
extern constinit const HandlerTable kZsetRangesHandlers;
extern constinit const HandlerTable kZsetTakesHandlers;
extern constinit const HandlerTable kZsetsHandlers;

inline constexpr std::array kHandlerTables = {
    &kBitfieldHandlers,       &kBitmapsHandlers,       &kDumpHandlers,         &kExpiryHandlers,
    &kFunctionsHandlers,      &kGeoHandlers,           &kGeoSearchHandlers,    &kHashExpiryHandlers,
    &kHashListingHandlers,    &kHashesHandlers,        &kHyperloglogHandlers,  &kIncrexHandlers,
    &kJsonEditsHandlers,      &kJsonGetHandlers,       &kJsonReadsHandlers,    &kJsonSetHandlers,
    &kKeysHandlers,           &kKeyspaceHandlers,      &kLcsHandlers,          &kListMovesHandlers,
    &kListsHandlers,          &kLposHandlers,          &kMarkedReadsHandlers,  &kObjectHandlers,
    &kRestHandlers,           &kScriptingHandlers,     &kSetAlgebraHandlers,   &kSetPicksHandlers,
    &kSetsHandlers,           &kSortHandlers,          &kStreamGroupsHandlers, &kStreamIdempotenceHandlers,
    &kStreamInfoHandlers,     &kStreamPendingHandlers, &kStreamReadsHandlers,  &kStreamReleasesHandlers,
    &kStreamRemovalsHandlers, &kStreamsHandlers,       &kStringPartsHandlers,  &kStringsHandlers,
    &kTransactionsHandlers,   &kWaitingHandlers,       &kZsetAlgebraHandlers,  &kZsetRangesHandlers,
    &kZsetTakesHandlers,      &kZsetsHandlers,
};

}  // namespace ringhold::handlers
