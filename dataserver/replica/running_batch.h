// RunningBatch: the commands of a batch while the leader runs it ahead of its log. Wake-ups may be inserted
// behind any command, because only then is it known what a script has pushed.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>

#include "dataserver/replica/entry_codec.h"

namespace ringhold {

class RunningBatch {
 public:
  // `payload` must outlive it.
  explicit RunningBatch(std::string_view payload) : payload_(payload), sent_(payload) {}

  const BatchHead& head() const { return sent_.head(); }
  // False at the end. The command's arguments are valid as long as this object.
  bool next(BatchCommand& command);
  // Copies the command. It follows the one that is running, and those that were inserted before. Returns its
  // position in the batch.
  std::size_t insert(const BatchCommand& command);
  bool has_insertions() const { return !inserted_.empty(); }
  // All commands in their order, also those that have not run.
  std::string payload(ReleaseLevel level) const;

  // Called after each command, with its position and its reply. It may insert commands, and may be empty.
  std::function<void(std::size_t position, std::string_view reply)> after_command;

 private:
  struct Inserted {
    std::size_t behind = 0;  // so many commands of the payload
    std::string arguments;
    BatchCommand command;  // has a view of `arguments`
  };

  std::string_view payload_;
  BatchReader sent_;
  std::size_t sent_taken_ = 0;
  std::deque<Inserted> inserted_;
  std::size_t inserted_taken_ = 0;
};

}  // namespace ringhold
