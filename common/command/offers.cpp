#include "common/command/offers.h"

#include "common/command/pop_options.h"
#include "common/command/stream_options.h"

namespace ringhold {

namespace {

const CommandRow& blocking_form_of(const CommandRow& row) {
  if (row.id == CommandId::kLmpop) return command_row(CommandId::kBlmpop);
  if (row.id == CommandId::kZmpop) return command_row(CommandId::kBzmpop);
  return row.has(kBlocking) ? row : command_row(row.twin);
}

std::optional<OfferMode> offer_mode_named(std::string_view word) {
  for (const OfferMode mode : {OfferMode::kFirst, OfferMode::kAgain, OfferMode::kLook, OfferMode::kShard}) {
    if (word.size() == 1 && word.front() == static_cast<char>(mode)) return mode;
  }
  return std::nullopt;
}

}  // namespace

bool is_shard_offer(const CommandRow& row, std::span<const std::string_view> args) {
  return row.id == CommandId::kOffer && offer_mode_named(args[2]) == OfferMode::kShard;
}

WaitingCommand unwrap_waiting(const CommandRow& row, std::span<const std::string_view> args) {
  const bool is_take_turn = row.id == CommandId::kTakeTurn;
  if (!is_take_turn && row.id != CommandId::kOffer) return {&row, args, std::nullopt};
  const auto inner = is_take_turn ? only_command_in(row, args) : args.subspan(kOfferShownArgument + 1);
  const WaitingCommand command{find_command_row(inner), inner,
                               is_take_turn ? std::nullopt : offer_mode_named(args[2]), is_take_turn};
  if (command.row == nullptr || !command.row->has(kBlocking) || !chooses_among_keys(*command.row) ||
      (!is_take_turn && !command.offer))
    return {};
  const Result<PerKeyCommands> keys = PerKeyCommands::parse(*command.row, inner);
  if (!keys || keys->size() == 0 || keys->key(0) != args[1]) return {};
  if (command.offer == OfferMode::kShard) {
    const bool is_pop = command.row->id == CommandId::kBlpop || command.row->id == CommandId::kBzpopmin;
    return is_pop ? command : WaitingCommand();
  }
  const bool stays_in_slot =
      !is_take_turn || (command.row->is_write() && command.row->keys.second_flags == 0);
  return keys->size() == 1 && stays_in_slot ? command : WaitingCommand();
}

Result<PerKeyCommands> PerKeyCommands::parse(const CommandRow& row, std::span<const std::string_view> args) {
  PerKeyCommands parsed;
  parsed.row_ = &row;
  parsed.args_ = args;
  if (row.group == CommandGroup::kStream) {
    const auto read = parse_stream_read(args, row.is_write() ? ReadingAs::kConsumer : ReadingAs::kAlone);
    if (!read) return read.error();
    parsed.keys_ = read->keys;
  } else {
    const Result<PopOptions> pop = parse_pop(row, args);
    if (!pop) return pop.error();
    parsed.keys_ = pop->keys;
  }
  return parsed;
}

std::size_t PerKeyCommands::bytes() const {
  const auto sum = [](std::span<const std::string_view> words) {
    std::size_t bytes = 0;
    for (const std::string_view word : words) bytes += word.size();
    return bytes;
  };
  return 2 * sum(args_) +
         keys_.size() * sum(args_.first(static_cast<std::size_t>(keys_.data() - args_.data())));
}

void PerKeyCommands::append_command(std::size_t index, std::vector<std::string_view>& to) const {
  const auto first_key = args_.begin() + (keys_.data() - args_.data());
  const auto rest = first_key + static_cast<std::ptrdiff_t>(keys_.size());
  to.push_back(blocking_form_of(*row_).name);
  if (row_->keys.numkeys_at > 0) {
    to.insert(to.end(), {"0", "1"});
  } else {
    to.insert(to.end(), args_.begin() + 1, first_key);
  }
  to.push_back(keys_[index]);
  if (row_->group == CommandGroup::kStream) return to.push_back(rest[static_cast<std::ptrdiff_t>(index)]);
  to.insert(to.end(), rest, args_.end());
}

}  // namespace ringhold
