#include "dataserver/transactions/element_move.h"

#include "common/command/pop_options.h"

namespace ringhold {
namespace {

std::optional<PopOptions> options_of_list_move(const CommandRow& row, CommandArguments args) {
  const bool is_move = row.id == CommandId::kLmove || row.id == CommandId::kRpoplpush ||
                       row.id == CommandId::kBlmove || row.id == CommandId::kBrpoplpush;
  if (!is_move) return std::nullopt;
  const Result<PopOptions> pop = parse_pop(row, args);
  return pop ? std::optional(*pop) : std::nullopt;
}

ElementMove::Probe make_probe(std::initializer_list<std::string_view> words) {
  const CommandArguments args(words.begin(), words.size());
  return {args[1], std::string(encoded_arguments(args).view())};
}

}  // namespace

std::vector<ElementMove::Probe> ElementMove::probes(std::size_t taken) const {
  if (from == From::kSet)
    return {make_probe({"scard", source}), make_probe({"scard", target}),
            make_probe({"sismember", source, element})};
  const auto skipped = static_cast<std::int64_t>(taken);
  const std::string index = std::to_string(from == From::kFront ? skipped : -1 - skipped);
  return {make_probe({"lindex", source, index}), make_probe({"llen", target})};
}

std::optional<ElementMove> element_move_of(const CommandRow& row, CommandArguments args) {
  if (row.id == CommandId::kSmove) return ElementMove{ElementMove::From::kSet, args[1], args[2], args[3]};
  const std::optional<PopOptions> pop = options_of_list_move(row, args);
  if (!pop) return std::nullopt;
  return ElementMove{
      pop->from_front ? ElementMove::From::kFront : ElementMove::From::kBack, args[1], args[2], {}};
}

std::vector<std::vector<std::string_view>> split_move(const CommandRow& row, CommandArguments args,
                                                      std::string_view element) {
  if (row.id == CommandId::kSmove) return {{"srem", args[1], args[3]}, {"sadd", args[2], args[3]}};
  const std::optional<PopOptions> pop = options_of_list_move(row, args);
  if (!pop) return {};
  return {{pop->from_front ? "lpop" : "rpop", args[1]},
          {pop->to_front ? "lpush" : "rpush", args[2], element}};
}

}  // namespace ringhold
