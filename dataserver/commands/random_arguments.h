// The arguments that HRANDFIELD, SRANDMEMBER and ZRANDMEMBER share.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "dataserver/commands/handler.h"
#include "dataserver/store/types/random_pick.h"

namespace ringhold {

struct RandomArguments {
  std::size_t count = 1;
  bool repeated = false;               // members may be repeated
  bool with_values = false;            // or scores
  const ReplyWriter* reply = nullptr;  // repeated picks stop once it has passed its bound
};

// Parses count [WITHVALUES], from the third argument on. `with_word` is the option's name, or empty if the
// command has none. Nullopt after replying with an error.
std::optional<RandomArguments> random_arguments(CommandContext& context, std::string_view with_word);

// The number of picks from `size` members. Nullopt after replying that there are too many.
std::optional<std::size_t> picks_of(CommandContext& context, const RandomArguments& how, std::size_t size);

// Visits the picks, as const Item*. Precondition: the source is not empty.
template <typename Source, typename Visit>
void pick(const Source& source, const RandomArguments& how, std::uint64_t seed, Visit&& visit) {
  RandomSequence random(seed);
  if (!how.repeated) return pick_distinct(source, how.count, random, visit);
  for (std::size_t i = 0; i < how.count && (how.reply == nullptr || !how.reply->is_beyond_end()); ++i)
    visit(pick_one(source, random));
}

// Visits a few picks as indexes below `size`, which saves hashing all members of a packed value. What an
// index means depends on the value's form, so this is only for commands outside the log. False if it does not
// apply.
template <typename Visit>
bool pick_few_indexes(std::size_t size, const RandomArguments& how, Seed& seed, Visit&& visit) {
  std::array<std::size_t, 16> picked{};
  if (!seed.is_free() || how.count > picked.size() || how.count >= size) return false;
  RandomSequence random(seed.value());
  for (std::size_t count = 0; count < how.count;) {
    const std::size_t index = random.below(size);
    if (!how.repeated && std::count(picked.data(), picked.data() + count, index) > 0) continue;
    picked[count++] = index;
    visit(index);
  }
  return true;
}

}  // namespace ringhold
