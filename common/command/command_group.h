// The groups of commands, as COMMAND DOCS, help and metrics name them.
#pragma once

#include <cstdint>
#include <string_view>

namespace ringhold {

enum class CommandGroup : std::uint8_t {
  kNone,  // No command belongs to this group.
  kBitmap,
  kCluster,
  kConnection,
  kGeneric,
  kGeo,
  kHash,
  kHttp,
  kHyperloglog,
  kJson,
  kList,
  kPubsub,
  kScripting,
  kServer,
  kSet,
  kSortedSet,
  kStream,
  kString,
  kTransactions,
};

constexpr std::string_view group_name(CommandGroup group) {
  switch (group) {
    case CommandGroup::kBitmap:
      return "bitmap";
    case CommandGroup::kCluster:
      return "cluster";
    case CommandGroup::kConnection:
      return "connection";
    case CommandGroup::kGeneric:
      return "generic";
    case CommandGroup::kGeo:
      return "geo";
    case CommandGroup::kHash:
      return "hash";
    case CommandGroup::kHttp:
      return "http";
    case CommandGroup::kHyperloglog:
      return "hyperloglog";
    case CommandGroup::kJson:
      return "json";
    case CommandGroup::kList:
      return "list";
    case CommandGroup::kPubsub:
      return "pubsub";
    case CommandGroup::kScripting:
      return "scripting";
    case CommandGroup::kServer:
      return "server";
    case CommandGroup::kSet:
      return "set";
    case CommandGroup::kSortedSet:
      return "sorted-set";
    case CommandGroup::kStream:
      return "stream";
    case CommandGroup::kString:
      return "string";
    case CommandGroup::kTransactions:
      return "transactions";
    case CommandGroup::kNone:
      break;
  }
  return {};
}

}  // namespace ringhold
