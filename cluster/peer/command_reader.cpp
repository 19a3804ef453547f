#include "cluster/peer/command_reader.h"

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/wire/frame.h"

namespace ringhold {

void CommandReader::forget() {
  if (next_index_ > 0) last_popped_ = window_[next_index_ - 1];
  next_index_ = window_size_ = 0;
  constexpr std::size_t kArgumentsKept = 1024;
  if (args_.capacity() > kArgumentsKept) args_ = std::vector<std::string_view>();
}

void CommandReader::read(std::string_view input) {
  // The commands that were decoded ahead are decoded again after each pause. So stop decoding ahead after
  // this many arguments.
  constexpr std::size_t kWindowArguments = 256;
  forget();
  args_.clear();
  std::array<std::size_t, kWindowMax + 1> starts;
  starts[0] = 0;
  while (window_size_ < kWindowMax && args_.size() < kWindowArguments && !input.empty()) {
    const PeerCommand& before = window_size_ == 0 ? last_popped_ : window_[window_size_ - 1];
    PeerCommand& command = window_[window_size_];
    if (!(before.run_bytes_left > 0 ? read_next(input, before, command) : read_first(input, command))) break;
    input.remove_prefix(command.bytes);
    starts[++window_size_] = args_.size();
  }
  for (std::size_t i = 0; i < window_size_; ++i)
    window_[i].args = {args_.data() + starts[i], starts[i + 1] - starts[i]};
}

bool CommandReader::read_first(std::string_view input, PeerCommand& command) {
  FrameParser frames;
  if (frames.next(input) != FrameParser::Status::kFrame) return false;
  const auto type = static_cast<PeerMessage>(frames.frame().type);
  command = {.is_in_run = type == PeerMessage::kRun, .bytes = frames.consumed()};
  if (type != PeerMessage::kCommand && !command.is_in_run) return false;
  if (!read_message(frames.frame().body, command.message)) return false;
  std::string_view& arguments = command.message.arguments;
  const std::size_t args_before = args_.size();
  const std::size_t own_bytes = add_arguments(arguments);
  if (!command.is_in_run) {
    if (own_bytes != arguments.size()) args_.resize(args_before);
    return true;
  }
  command.run_bytes_left = arguments.size() - own_bytes;
  command.bytes -= command.run_bytes_left;
  arguments = arguments.substr(0, own_bytes);
  return own_bytes > 0;
}

bool CommandReader::read_next(std::string_view input, const PeerCommand& before, PeerCommand& command) {
  command = before;
  command.bytes = add_arguments(input.substr(0, before.run_bytes_left));
  command.run_bytes_left -= command.bytes;
  command.message.arguments = {input.data(), command.bytes};
  ++command.message.request;
  if (command.message.session != 0 && !broken("run-shares-stamp")) ++command.message.sequence;
  return command.bytes > 0;
}

std::size_t CommandReader::add_arguments(std::string_view bytes) {
  if (WireReader(bytes).varint() > arguments_max_) return 0;
  WireReader in(bytes);
  return read_arguments(in, args_) ? bytes.size() - in.left() : 0;
}

}  // namespace ringhold
