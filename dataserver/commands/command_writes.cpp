#include "dataserver/commands/command_writes.h"

#include "common/base/bug.h"
#include "common/wire/codec.h"

namespace ringhold {

std::uint64_t CommandWrites::add(Args args) {
  last_at_ = bytes_.size();
  if (broken(Bug::kEffectsInParts) && !bytes_.empty()) return ++seed_;
  WireWriter writer(bytes_);
  writer.varint(args.size());
  for (const std::string_view arg : args) writer.bytes(arg);
  return ++seed_;
}

void CommandWrites::remove_last() {
  bytes_.truncate(last_at_);
  --seed_;
}

bool WrittenCommands::next(CommandWrites::Args& args) {
  if (!ok_ || rest_.empty()) return false;
  WireReader reader(rest_);
  args_.clear();
  // Each takes a byte at least, so nonsense ends soon.
  for (std::uint64_t left = reader.varint(); left > 0 && reader.ok(); --left) args_.push_back(reader.bytes());
  rest_ = reader.rest();
  ok_ = reader.ok() && !args_.empty();
  args = args_;
  return ok_;
}

}  // namespace ringhold
