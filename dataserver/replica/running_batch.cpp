#include "dataserver/replica/running_batch.h"

#include "common/base/check.h"

namespace ringhold {

bool RunningBatch::next(BatchCommand& command) {
  if (inserted_taken_ < inserted_.size()) {
    command = inserted_[inserted_taken_++].command;
    return true;
  }
  const bool has_more = sent_.next(command);
  INVARIANT(sent_.ok());
  if (has_more) ++sent_taken_;
  return has_more;
}

std::size_t RunningBatch::insert(const BatchCommand& command) {
  Inserted& inserted = inserted_.emplace_back(Inserted{sent_taken_, std::string(command.arguments), command});
  inserted.command.arguments = inserted.arguments;
  return sent_taken_ + inserted_.size() - 1;
}

std::string RunningBatch::payload(ReleaseLevel level) const {
  BatchWriter writer;
  writer.begin(head(), level);
  BatchReader sent(payload_);
  auto inserted = inserted_.begin();
  std::size_t taken = 0;
  for (BatchCommand command; sent.next(command);) {
    writer.add(command);
    for (++taken; inserted != inserted_.end() && inserted->behind == taken; ++inserted)
      writer.add(inserted->command);
  }
  return writer.take();
}

}  // namespace ringhold
