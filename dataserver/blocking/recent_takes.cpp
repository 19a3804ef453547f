#include "dataserver/blocking/recent_takes.h"

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/put_back_script.h"
#include "dataserver/blocking/limits.h"

namespace ringhold {

namespace {

template <typename Texts>
std::size_t bytes_of(const Texts& texts) {
  std::size_t bytes = 0;
  for (const auto& text : texts) bytes += sizeof(std::string) + text.size();
  return bytes;
}

// Returns the memory for a key and side, which are stored twice: in `takes_`, and as the key of `returned_`.
std::size_t end_bytes(const std::pair<NamedKey, std::string>& end) {
  return 2 * (end.first.name.size() + end.second.size());
}

}  // namespace

RecentTakes::RecentTakes(const World& world)
    : world_(world), expiry_timer_(world.scheduler.make_timer([this] { forget_expired_pops(); })) {}

void RecentTakes::add(const Stamp& stamp, std::uint64_t number, Expiries expiries, std::string_view reply) {
  if (const auto earlier = pop_by_session_.find(stamp.session); earlier != pop_by_session_.end()) {
    if (earlier->second->stamp.sequence == stamp.sequence) return;  // This is a repeated reply.
    forget(earlier->second);
  }
  if (takes_.size() >= limits::kRecentTakesMax) forget(takes_.begin());
  Take take{stamp, number, world_.clock.turn_time(), std::move(expiries), {}, {}};
  if (!reply.empty()) take.reply = reply.size() <= limits::kRecentTakeBytesMax / 2 ? reply : "";
  reply_bytes_ += take.reply ? take.reply->size() : 0;
  pop_by_session_[stamp.session] = takes_.insert(takes_.end(), std::move(take));
  if (reply_bytes_ > limits::kRecentTakeBytesMax) drop_oldest_replies();
  if (!expiry_timer_->active()) expiry_timer_->start(limits::kTurnKnownFor);
}

// Frees half of the allowed memory, so that the list rarely has to be traversed.
void RecentTakes::drop_oldest_replies() {
  for (Take& take : takes_) {
    if (reply_bytes_ <= limits::kRecentTakeBytesMax / 2) return;
    if (take.reply) reply_bytes_ -= std::exchange(*take.reply, {}).size();
  }
}

std::optional<std::string_view> RecentTakes::reply_to(const Stamp& stamp) const {
  const auto found = pop_by_session_.find(stamp.session);
  if (found == pop_by_session_.end() || found->second->stamp.sequence != stamp.sequence) return std::nullopt;
  return found->second->reply;
}

std::vector<std::string> RecentTakes::extra_put_back_arguments(std::span<const std::string_view> args,
                                                               Database database) {
  if (args.size() <= kPutBackKeyCountAt || args[kPutBackTextAt] != kPutBackScript) return {};
  const std::size_t first = kPutBackKeyCountAt + (args[kPutBackKeyCountAt] == "1" ? 2 : 3);
  if (args.size() <= first + kPutBackItemsAt) return {};
  const auto items = args.subspan(first + kPutBackItemsAt);
  const auto found = pop_by_session_.find(parse_uint64(args[first + kPutBackSessionAt]).value_or(0));
  if (found == pop_by_session_.end() || parse_uint64(args[first + kPutBackCountAt]) != items.size())
    return {};
  Take& take = *found->second;
  const KeySide end(NamedKey{database, std::string(args[1])}, args[first + kPutBackSideAt]);
  const auto expiry = std::ranges::find(take.expiries, hash_of(args[1]), &Expiries::value_type::first);
  std::vector<std::string> added = {std::to_string(expiry == take.expiries.end() ? 0 : expiry->second)};
  if (end.second != "LEFT" && end.second != "RIGHT") return added;
  if (!std::exchange(take.is_returned, true)) record_put_back(take, end, items);
  const auto returned = returned_.find(end);
  if (returned == returned_.end()) return added;
  // The oldest entries have probably been delivered by now, so they are left out first.
  const auto own = returned->second.lower_bound(take.number);
  auto earlier = own;
  for (std::size_t bytes = 0; earlier != returned->second.begin(); --earlier) {
    bytes += bytes_of(std::prev(earlier)->second.elements);
    if (bytes > limits::kEarlierElementsBytesMax) break;
  }
  for (; earlier != own; ++earlier)
    added.insert(added.end(), earlier->second.elements.begin(), earlier->second.elements.end());
  return added;
}

void RecentTakes::record_put_back(Take& take, const KeySide& end,
                                  std::span<const std::string_view> elements) {
  // If elements were put back, and then taken for another client that has also left, they keep their original
  // position.
  if (const auto returned = returned_.find(end); returned != returned_.end()) {
    std::size_t bytes = 0;
    for (auto& [number, earlier] : returned->second) {
      bytes += bytes_of(earlier.elements);
      if (bytes > limits::kEarlierElementsBytesMax) break;
      if (earlier.after >= take.number || !std::ranges::equal(earlier.elements, elements)) continue;
      earlier.after = last_number_;
      take.number = number;
      return;
    }
  }
  const std::size_t needed = bytes_of(elements) + end_bytes(end);
  if (returned_bytes_ + needed > limits::kRecentTakeBytesMax) return;
  if (!returned_[end]
           .try_emplace(take.number, ReturnedElements{{elements.begin(), elements.end()}, last_number_})
           .second)
    return;
  take.returned_to = end;
  returned_bytes_ += needed;
}

void RecentTakes::forget(Takes::iterator take) {
  if (take->reply) reply_bytes_ -= take->reply->size();
  if (take->returned_to) {
    const auto returned = returned_.find(*take->returned_to);
    returned_bytes_ -=
        end_bytes(returned->first) + bytes_of(returned->second.extract(take->number).mapped().elements);
    if (returned->second.empty()) returned_.erase(returned);
  }
  pop_by_session_.erase(take->stamp.session);
  takes_.erase(take);
}

void RecentTakes::forget_expired_pops() {
  const MonoTime now = world_.clock.turn_time();
  while (!takes_.empty() && takes_.front().at + limits::kTurnKnownFor <= now) forget(takes_.begin());
  if (!takes_.empty()) expiry_timer_->start(std::chrono::seconds(1));
}

}  // namespace ringhold
