#include "dataserver/commands/command_writes.h"

#include "common/base/bug.h"
#include "common/command/key_reach.h"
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

void CommandWrites::refuse(std::string error, bool in_script) {
  if (is_cancelled()) return;
  is_refused_ = true;
  error_ = std::move(error);
  if (!in_script) return;
  if (error_.ends_with('.')) error_.pop_back();
  error_ += kScriptHadNoEffect;
}

std::string CommandWrites::error_for(bool is_transaction) const {
  return is_transaction ? "EXECABORT Transaction discarded because of: " + error_ : error_;
}

}  // namespace ringhold
