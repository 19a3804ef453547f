#include "cluster/upstream/spread_wait.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/peer/messages.h"
#include "cluster/upstream/limits.h"
#include "cluster/upstream/router.h"
#include "common/base/bug.h"
#include "common/base/slot.h"
#include "common/command/stream_options.h"
#include "common/command/wait_time.h"
#include "common/resp/memory_errors.h"

namespace ringhold {

SpreadWait::SpreadWait(Router& router, Sender& sender, const ClientCommand& command, Hooks hooks)
    : router_(router),
      request_sender_(sender),
      hooks_(std::move(hooks)),
      row_(command.row),
      resp_(command.resp),
      role_(command.role),
      began_at_(command.waits_since.value_or(router.world().clock.turn_time())),
      is_ending_(!blocks()) {
  encode_arguments(arguments_, command.args);
  args_ = sink_arguments(arguments_.view());
  per_key_commands_ = *PerKeyCommands::parse(row_, args_);
  keys_.resize(per_key_commands_.size());
  // Begin immediately, so that commands which other clients send later do not overtake this command.
  if (hooks_.may_begin()) begin();
}

void SpreadWait::begin() {
  has_begun_ = true;
  watch_unasked_keys();
  proceed();
}

void SpreadWait::proceed() {
  if (std::exchange(is_advance_scheduled_, true)) return;
  router_.world().scheduler.defer(guard_.wrap([this] {
    is_advance_scheduled_ = false;
    advance();
  }));
}

bool SpreadWait::adopt(std::string_view reply) {
  const bool is_adopted = !is_nothing(reply) && !reply.empty() && !has_begun_ && refusal_error_.empty();
  is_adopted ? finish(reply) : proceed();
  return is_adopted;
}

void SpreadWait::end() {
  is_ending_ = true;
  if (popping_key_index_) request_sender_.end_wait(pop_request_tag(*popping_key_index_));
  proceed();
}

void SpreadWait::leave() {
  if (row_.is_write()) refusal_error_ = timeout_reply(resp_);
  if (popping_key_index_) request_sender_.leave_wait(pop_request_tag(*popping_key_index_));
  end();
}

void SpreadWait::leave_to(std::function<void(std::string_view reply)> done) {
  hooks_ = {.may_begin = [] { return true; },
            .reserve = [](std::size_t /*bytes*/) { return true; },
            .waits = [] {},
            .is_client_gone = [] { return true; },
            .done = std::move(done)};
  leave();
}

void SpreadWait::refuse(std::string_view error) {
  refusal_error_ = fmt::format("-{}\r\n", error);
  proceed();
}

void SpreadWait::withdraw() {
  guard_.end();
  if (silent_key_timer_ != nullptr) silent_key_timer_->stop();
  for (std::size_t index = 0; index < keys_.size(); ++index) request_sender_.cancel_wait(index);
  for (const auto& [tag, offer] : shard_offers_) request_sender_.cancel_wait(tag);
}

// --- events and replies from the shards ---

void SpreadWait::on_event(std::uint64_t tag, std::string_view channel, std::string_view text) {
  if (tag >= first_multi_key_tag()) {
    on_shard_event(tag, channel, text);
    return proceed();
  }
  if (tag >= keys_.size() || keys_[tag].state > State::kEmpty) return;
  has_late_element_ = has_late_element_ || (keys_[tag].state == State::kEmpty && channel == kKeyIsOffered);
  keys_[tag].state = channel == kKeyIsOffered && row_.is_write() ? State::kOffered : State::kEmpty;
  proceed();
}

void SpreadWait::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  if (tag >= first_multi_key_tag()) {
    on_shard_reply(tag, reply);
    return proceed();
  }
  const bool is_of_take = tag >= keys_.size();
  KeyWait& key = keys_[tag % keys_.size()];
  if (!is_of_take && key.state > State::kEmpty) return;
  if (is_nothing(reply.bytes)) {
    key.state = State::kFoundNothing;
  } else {
    has_taken_ = has_taken_ || (is_of_take && !reply.is_error());
    const bool was_empty = key.state == State::kEmpty;
    store_key_reply(key, reply);
    key.was_woken = was_empty;
  }
  proceed();
}

// Popped elements exist nowhere else, so the reply is kept regardless of its size.
void SpreadWait::store_key_reply(KeyWait& key, const TypedReply& answer) {
  std::string_view reply = answer.bytes;
  const bool is_counted = reply.size() > limits::kSmallReplyBytes && row_.group == CommandGroup::kStream;
  const std::size_t bytes_max =
      std::min(limits::kGatherBytesMax, router_.world().network.memory().message_bytes_max());
  if (is_counted && (reply_bytes_ + reply.size() > bytes_max || !hooks_.reserve(reply.size())))
    row_.is_write() ? void(refusal_error_ = kNoBufferMemory) : void(reply = reply_too_large(true));
  key = {State::kAnswered, std::string(reply), answer.outcome};
  reply_bytes_ += key.reply.size();
}

// --- actions ---

void SpreadWait::advance() {
  if (!has_begun_) {
    if (hooks_.may_begin()) refusal_error_.empty() ? begin() : finish(refusal_error_);
    return;
  }
  if (popping_key_index_ && keys_[*popping_key_index_].state == State::kTaking &&
      !broken("two-offers-accepted"))
    return;
  row_.group == CommandGroup::kStream ? serve_all_streams() : serve_first_key();
}

void SpreadWait::serve_first_key() {
  const std::optional<std::size_t> taken = std::exchange(popping_key_index_, std::nullopt);
  if (taken && keys_[*taken].state == State::kAnswered) return finish(keys_[*taken].reply);
  if (!refusal_error_.empty()) return finish(refusal_error_);
  if (std::exchange(has_late_element_, false)) recheck_earlier_keys();
  end_released_offers();
  watch_unasked_keys();
  for (std::size_t index = 0; index < keys_.size(); ++index) {
    const KeyWait& key = keys_[index];
    if (key.state == State::kAnswered) return finish(key.reply);
    if (key.state == State::kOffered)
      return blocks() && hooks_.is_client_gone() ? finish(timeout_reply(resp_)) : pop_from_key(index);
    if (key.state == State::kUnanswered && is_worth_awaiting(index)) return;
  }
  continue_waiting();
}

// Asks again about the empty keys that come before the first key with an element. A transaction may have
// pushed to several keys, and its shards need not execute it at the same moment. The new request waits for
// the transaction's lock.
void SpreadWait::recheck_earlier_keys() {
  const auto offered = std::ranges::find(keys_, State::kOffered, &KeyWait::state);
  for (auto key = keys_.begin(); key != offered && offered != keys_.end(); ++key) {
    if (key->state != State::kEmpty) continue;
    if (key->shard_offer == 0) {
      watch_key_again(static_cast<std::size_t>(key - keys_.begin()));
    } else if (shard_offers_.at(key->shard_offer).is_over) {
      // The shared request stays open, so that its element remains reserved for this client.
      release_key(*key, key->shard_offer, /*needs_own_offer=*/false);
    } else {
      release_keys(key->shard_offer, /*need_own_offers=*/false);
    }
  }
}

// An XREAD may name the same stream twice. Each mention has its own request, and the two replies need not
// arrive together. A request that reads from "$" has also been woken, so its reply is awaited. A request that
// reads from an ID may be waiting for a later entry, so it is sent again.
void SpreadWait::await_duplicate_streams() {
  std::set<std::string_view> woken;
  for (std::size_t index = 0; index < keys_.size(); ++index) {
    if (std::exchange(keys_[index].was_woken, false)) woken.insert(per_key_commands_.key(index));
  }
  for (std::size_t index = 0; index < keys_.size() && !woken.empty(); ++index) {
    if (keys_[index].state != State::kEmpty || !woken.contains(per_key_commands_.key(index))) continue;
    mark_asked(keys_[index], 0);
    if (args_[args_.size() - keys_.size() + index] != "$") watch_key_again(index);
  }
}

// The streams are read one after the other. The stamp of each read lets the shard drop its stored reply to
// the previous read, so that reply must have arrived first.
void SpreadWait::serve_all_streams() {
  if (!row_.is_write() && blocks()) await_duplicate_streams();
  const std::optional<std::size_t> taken = std::exchange(popping_key_index_, std::nullopt);
  if (taken && keys_[*taken].outcome == CommandOutcome::kUnknown) {
    // With NOACK, the entries already taken would be lost, so they are returned. Without NOACK they stay
    // pending, and the error tells the client that there may be more.
    const bool would_lose = has_taken_ && parse_stream_read(args_, ReadingAs::kAny)->acknowledges;
    return finish(would_lose ? merged_streams() : keys_[*taken].reply);
  }
  for (std::size_t index = 0; index < keys_.size() && !has_taken_; ++index) {
    if (keys_[index].reply.starts_with('-')) return finish(keys_[index].reply);
    if (keys_[index].state == State::kUnanswered && is_worth_awaiting(index)) return;
  }
  if (!refusal_error_.empty()) return finish(has_taken_ ? merged_streams() : refusal_error_);
  const auto offered = std::ranges::find(keys_, State::kOffered, &KeyWait::state);
  if (offered != keys_.end()) return pop_from_key(static_cast<std::size_t>(offered - keys_.begin()));
  reply_bytes_ > 0 ? finish(merged_streams()) : continue_waiting();
}

void SpreadWait::continue_waiting() {
  if (is_ending_) return finish(timeout_reply(resp_));
  for (std::size_t index = 0; index < keys_.size(); ++index) {
    if (keys_[index].state == State::kFoundNothing) watch_key_again(index);
  }
  hooks_.waits();
}

// While one shard is down, the other keys are still served. But the command waits for a failover, to preserve
// the priority of the keys. For a non-blocking command, the request's deadline limits the wait instead.
bool SpreadWait::is_worth_awaiting(std::size_t index) {
  if (!blocks()) return true;
  const auto waited = router_.world().clock.turn_time() - keys_[index].asked_at;
  const ShardUpstream* upstream = router_.upstream_of(slot_of(per_key_commands_.key(index)));
  if (waited >= limits::kFirstLookTime || (upstream != nullptr && upstream->is_down())) return false;
  if (silent_key_timer_ == nullptr)
    silent_key_timer_ = router_.world().scheduler.make_timer([this] { proceed(); });
  if (!silent_key_timer_->active()) silent_key_timer_->start(limits::kSilentKeyPause);
  return true;
}

void SpreadWait::watch_key(std::size_t index) {
  const OfferMode mode = keys_[index].was_checked ? OfferMode::kAgain : OfferMode::kFirst;
  std::vector<std::string_view> args;
  per_key_commands_.append_command(index, args);
  mark_asked(keys_[index], 0);
  send_offer(index, blocks() ? mode : OfferMode::kLook, std::move(args), index);
}

void SpreadWait::mark_asked(KeyWait& key, std::uint64_t shard_offer) {
  key.state = State::kUnanswered;
  key.shard_offer = shard_offer;
  key.asked_at = router_.world().clock.turn_time();
}

void SpreadWait::send_offer(std::size_t index, OfferMode mode, std::vector<std::string_view> args,
                            std::uint64_t tag) {
  const CommandRow& row = command_row(CommandId::kOffer);
  const char letter = static_cast<char>(mode);
  const std::string_view shown =
      index == 0 && !std::exchange(is_reported_to_monitor_, true) ? arguments_.view() : "";
  args.insert(args.begin(), {row.name, per_key_commands_.key(index), {&letter, 1}, shown});
  ClientCommand command{row, args, resp_, role_};
  command.waits_since = began_at_;
  command.fails_if_unreachable = !blocks();
  request_sender_.submit(command, *this, tag);
}

void SpreadWait::watch_key_again(std::size_t index) {
  request_sender_.cancel_wait(index);
  keys_[index].was_checked = true;
  watch_key(index);
  proceed();
}

void SpreadWait::pop_from_key(std::size_t index) {
  const bool moves = row_.keys.second_flags != 0;
  const CommandRow& row = command_row(moves ? CommandId::kAtomic : CommandId::kTakeTurn);
  std::vector<std::string_view> args = {row.name, per_key_commands_.key(index)};
  per_key_commands_.append_command(index, args);
  keys_[index].state = State::kTaking;
  keys_[index].shard_offer = 0;
  popping_key_index_ = index;
  ClientCommand command{row, args, resp_, role_};
  command.fails_if_unreachable = !blocks();
  request_sender_.submit(command, *this, pop_request_tag(index));
  if (is_ending_ && blocks()) request_sender_.end_wait(pop_request_tag(index));
  // A pop reserves its element itself. A move runs as a transaction, which does not. So for a move, the
  // request that has reserved the element stays open.
  if (!moves) request_sender_.cancel_wait(index);
  decline_shard_offers();
}

// Each reply is an array, or in RESP3 a map, with exactly one stream.
std::string SpreadWait::merged_streams() const {
  constexpr std::size_t kHeadBytes = 4;
  const auto has_entries = [](const KeyWait& key) {
    return !key.reply.empty() && !key.reply.starts_with('-');
  };
  std::string reply = fmt::format("{}{}\r\n", resp_ == RespVersion::k3 ? '%' : '*',
                                  std::ranges::count_if(keys_, has_entries));
  for (const KeyWait& key : keys_) {
    if (has_entries(key)) reply.append(key.reply, std::min(kHeadBytes, key.reply.size()));
  }
  return reply;
}

void SpreadWait::finish(std::string_view reply) {
  withdraw();
  hooks_.done(reply);
}

}  // namespace ringhold
