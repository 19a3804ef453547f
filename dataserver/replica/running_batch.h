// RunningBatch supplies the commands of a batch while the leader executes the batch before its commit.
// Commands that wake blocked clients can be inserted after any command, because the elements that a script
// pushes are known only once it has run.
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
  // `payload` must outlive this object.
  explicit RunningBatch(std::string_view payload) : payload_(payload), payload_reader_(payload) {}

  const BatchHead& head() const { return payload_reader_.head(); }
  // Reads the next command, or returns false at the end. The command's arguments stay valid as long as this
  // object.
  bool next(BatchCommand& command);
  // Inserts a copy of the command after the running command and after earlier insertions. Returns its
  // position in the batch.
  std::size_t insert(const BatchCommand& command);
  bool has_insertions() const { return !inserted_.empty(); }
  // Encodes all commands in their order, including the commands that have not run.
  std::string payload() const;

  // Called after each command with its position and its reply. The function may insert commands, and may be
  // empty.
  std::function<void(std::size_t position, std::string_view reply)> after_command;

 private:
  struct InsertedCommand {
    std::size_t commands_before = 0;  // The number of the payload's commands that precede this command.
    std::string arguments;
    BatchCommand command;  // The command, whose arguments are a view of `arguments`.
  };

  std::string_view payload_;
  BatchReader payload_reader_;
  std::size_t payload_commands_read_ = 0;
  std::deque<InsertedCommand> inserted_;
  std::size_t inserted_commands_read_ = 0;
};

}  // namespace ringhold
