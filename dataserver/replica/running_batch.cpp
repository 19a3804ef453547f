#include "dataserver/replica/running_batch.h"

#include "common/base/check.h"

namespace ringhold {

bool RunningBatch::next(BatchCommand& command) {
  if (inserted_commands_read_ < inserted_.size()) {
    command = inserted_[inserted_commands_read_++].command;
    return true;
  }
  const bool has_more = payload_reader_.next(command);
  INVARIANT(payload_reader_.ok());
  if (has_more) ++payload_commands_read_;
  return has_more;
}

std::size_t RunningBatch::insert(const BatchCommand& command) {
  InsertedCommand& inserted = inserted_.emplace_back(
      InsertedCommand{payload_commands_read_, std::string(command.arguments), command});
  inserted.command.arguments = inserted.arguments;
  return payload_commands_read_ + inserted_.size() - 1;
}

std::string RunningBatch::payload() const {
  BatchWriter writer;
  writer.begin(head());
  BatchReader sent(payload_);
  auto inserted = inserted_.begin();
  std::size_t taken = 0;
  for (BatchCommand command; sent.next(command);) {
    writer.add(command);
    for (++taken; inserted != inserted_.end() && inserted->commands_before == taken; ++inserted)
      writer.add(inserted->command);
  }
  return writer.take();
}

}  // namespace ringhold
