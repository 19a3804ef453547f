#include "dataserver/commands/command_writes.h"

#include "common/base/bug.h"
#include "common/wire/codec.h"

namespace ringhold {

std::uint64_t CommandWrites::add(Args args) {
  last_at_ = bytes_.size();
  if (broken("effects-in-parts") && !bytes_.empty()) return ++seed_;
  WireWriter writer(bytes_);
  writer.varint(args.size());
  for (const std::string_view arg : args) writer.bytes(arg);
  return ++seed_;
}

void CommandWrites::remove_last() {
  bytes_.truncate(last_at_);
  --seed_;
}

}  // namespace ringhold
