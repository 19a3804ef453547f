// A Run holds the commands that one client has sent to one shard in one event-loop turn, and that travel as a
// single request.
//
// A run is sent only once, and never retried as a whole. Its commands have consecutive numbers on the link.
// If the first command has a stamp, they also have consecutive sequences. When anything other than a plain
// reply happens to one of its commands, the run is split (ShardUpstream::take_apart), and each unanswered
// command becomes a separate request. So the rules for retries and ordering need not know about runs.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/command/command_table.h"

namespace ringhold {

// Returns true if the command can share a request with other commands. It must have exactly one reply, go to
// the owner of its keys, and need no state besides its stamp.
inline bool fits_into_run(const CommandRow& row) {
  return ((row.flags & (kInternal | kBlocking | kPubSub | kNotOnKeys)) == 0 && !row.keys.patterns) ||
         row.id == CommandId::kSendMessage;
}

struct RunCommand {
  const CommandRow* row = nullptr;
  // The id that the ReplySink gets back with this command's reply. It is not a hash tag.
  std::uint64_t tag = 0;
  // The command's sequence number among the commands of its client.
  std::uint64_t order = 0;
  std::uint32_t end = 0;  // The offset at which this command's arguments end, within the request's arguments.
  Slot slot;
  bool is_answered = false;
};

class Run {
 public:
  // Returns the commands of the request, or an empty span if the request has only one command.
  std::span<const RunCommand> commands() const { return commands_; }
  std::size_t unanswered() const { return unanswered_; }
  bool has_reads() const { return has_reads_; }
  bool has_writes() const { return has_writes_; }
  // Returns true if one of the commands is a write that later list and stream pushes wait for.
  bool holds_back_pushes() const { return holds_back_pushes_; }
  // Returns the part of the request's arguments that belongs to one command.
  std::string_view arguments_of(std::size_t index, std::string_view all) const {
    const std::size_t start = index == 0 ? 0 : commands_[index - 1].end;
    return all.substr(start, commands_[index].end - start);
  }

  void add(const RunCommand& command) {
    commands_.push_back(command);
    ++unanswered_;
    if (!command.row->has(kPubSub)) (command.row->is_read_only() ? has_reads_ : has_writes_) = true;
    if (!holds_back_pushes_) holds_back_pushes_ = command.row->holds_back_pushes();
  }
  void mark_answered(std::size_t first, std::size_t count) {
    for (RunCommand& command : std::span(commands_).subspan(first, count)) command.is_answered = true;
    unanswered_ -= count;
  }
  void clear() {
    constexpr std::size_t kCommandsKept = 32;
    commands_.clear();
    if (commands_.capacity() > kCommandsKept) commands_.shrink_to_fit();
    unanswered_ = 0;
    has_reads_ = has_writes_ = holds_back_pushes_ = false;
  }

 private:
  std::vector<RunCommand> commands_;
  std::size_t unanswered_ = 0;
  bool has_reads_ = false;
  // True if one of the commands is a write.
  bool has_writes_ = false;
  // True if later pushes have to wait for one of the commands.
  bool holds_back_pushes_ = false;
};

}  // namespace ringhold
