#include "dataserver/commands/zset_arguments.h"

#include <cmath>
#include <cstdlib>
#include <string>

#include "common/command/zset_options.h"
#include "dataserver/commands/arguments.h"

namespace ringhold {

namespace {

// A double as C's strtod reads one, blanks in front included, but not a NaN. `text` may be empty: that is 0.
// It ends at a NUL.
std::optional<double> parse_bound(std::string_view text) {
  const std::string terminated(text);
  char* end = nullptr;
  const double value = std::strtod(terminated.c_str(), &end);
  if (*end != '\0' || std::isnan(value)) return std::nullopt;
  return value;
}

struct ScoreBound {
  double score;
  bool open;
};
std::optional<ScoreBound> parse_score_bound(std::string_view text) {
  const bool open = text.starts_with('(');
  const auto score = parse_bound(text.substr(open ? 1 : 0));
  if (!score) return std::nullopt;
  return ScoreBound{*score, open};
}

std::optional<NameBound> parse_name_bound(std::string_view text) {
  using Kind = NameBound::Kind;
  if (text.empty()) return std::nullopt;
  switch (text[0]) {
    case '[':
      return NameBound{Kind::kIncluded, text.substr(1)};
    case '(':
      return NameBound{Kind::kExcluded, text.substr(1)};
    case '-':
    case '+':
      // What Redis sees of the text ends at a NUL.
      if (text.size() > 1 && text[1] != '\0') return std::nullopt;
      return NameBound{text[0] == '-' ? Kind::kLowest : Kind::kHighest, {}};
    default:
      return std::nullopt;
  }
}

}  // namespace

std::optional<double> score_argument(CommandContext& context, std::string_view text, std::string_view error) {
  const auto score = parse_score(text);
  if (!score) context.reply.error(error);
  return score;
}

std::optional<ScoreRange> score_range_argument(CommandContext& context, std::string_view min,
                                               std::string_view max) {
  const auto low = parse_score_bound(min);
  const auto high = parse_score_bound(max);
  if (low && high) return ScoreRange{low->score, high->score, low->open, high->open};
  return refuse(context, "ERR min or max is not a float");
}

std::optional<NameRange> name_range_argument(CommandContext& context, std::string_view min,
                                             std::string_view max) {
  const auto low = parse_name_bound(min);
  const auto high = parse_name_bound(max);
  if (low && high) return NameRange{*low, *high};
  return refuse(context, "ERR min or max not valid string range item");
}

const Entry* zset_entry_or_reply(CommandContext& context, std::string_view key, bool& missing) {
  const Place place = find(context, key, Use::kRead);
  missing = !place;
  if (!place || place.entry->type() == ValueType::kZset) return place.entry;
  context.reply.error(errors::kWrongType);
  return nullptr;
}

bool store_members(CommandContext& context, CommandRoom& room, std::string_view key,
                   std::vector<zsets::Member>& members) {
  constexpr std::size_t kBytesOfMember = 96;
  std::uint64_t bytes = 0;
  for (const zsets::Member& member : members) bytes += kBytesOfMember + member.name.size() / 4 * 5;
  if (room.refuses_value(bytes)) return false;
  zsets::replace(context.store, key, members, context.now);
  context.reply.integer(static_cast<std::int64_t>(members.size()));
  return !members.empty();
}

DoubleText score_text(const CommandContext& context, double score) {
  return has_same_results(context) ? DoubleText::shortest(score) : DoubleText::with_17_digits(score);
}

ScoredMembersReply::ScoredMembersReply(CommandContext& context, std::size_t members, bool with_scores)
    : context_(context), with_scores_(with_scores) {
  context.reply.array(with_scores && context.reply.version() == RespVersion::k2 ? 2 * members : members);
}

void ScoredMembersReply::operator()(std::string_view member, double score) {
  if (with_scores_ && context_.reply.version() == RespVersion::k3) context_.reply.array(2);
  context_.reply.bulk(member);
  if (with_scores_) reply_score(context_, score);
}

}  // namespace ringhold
