#include "tests/sim/everything/mixed_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/command/offers.h"
#include "dataserver/replica/reply_records.h"
#include "tests/sim/everything/reply_match.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

namespace {

bool chooses_among_keys_of(const Call& call) {
  return call.row->keys.second_flags == 0 && chooses_among_keys(*call.row) && call.keys().size() > 1;
}

// Such a command passes over the keys of a shard that is down. This leaves it those that its reply names.
Call with_served_keys(Call call, const ReplyValue& reply) {
  std::vector<std::uint32_t> positions;
  if (reply.elements.empty() || !key_positions(*call.row, views_of(call.words), positions)) return call;
  if (call.row->group != CommandGroup::kStream) {
    for (const std::uint32_t at : positions) call.words[at] = reply.elements.front().text;
    return call;
  }
  Words keys;
  Words ids;
  for (const std::uint32_t at : positions) {
    const auto names_key = [&](const ReplyValue& one) {
      return (one.elements.empty() ? one : one.elements.front()).text == call.words[at];
    };
    if (std::ranges::none_of(reply.elements, names_key)) continue;
    keys.push_back(call.words[at]);
    ids.push_back(call.words[at + positions.size()]);
  }
  call.words.resize(positions.front());
  call.words.insert(call.words.end(), keys.begin(), keys.end());
  call.words.insert(call.words.end(), ids.begin(), ids.end());
  return call;
}

}  // namespace

MixedLoad::MixedLoad(const CallDraw::Options& options, Oracle& oracle_, Oracle::Complain complain_)
    : oracle(oracle_),
      complain(std::move(complain_)),
      calls(options),
      lender(options.seed, options.is_untagged) {
  SimRng rng(options.seed, "load");
  stamp_percent = draw_share(rng, 50);
  wait_percent = draw_share(rng, 20);
  exclusive_percent = rng.one_in(2) ? draw_share(rng, 10) : 0;
  think_us_max = rng.between(1'000, rng.one_in(3) ? 4'000 : 30'000);
}

MixedClient::MixedClient(SimLoop& loop, const Fronts& fronts, MixedLoad& load)
    : loop_(loop),
      load_(load),
      is_at_proxy_(fronts.are_proxies),
      rng_(loop.sim().seed(), loop.name()),
      first_(loop, fronts.first, loop.process().name(), {[this] { begin(); }, load.complain}),
      second_(loop, fronts.second, loop.process().name() + "'", {[this] { send_feed(); }, load.complain}),
      session_(rng_.below(1'000'000'000) + 1) {}

void MixedClient::begin() {
  if (stamped_) return send_stamped();
  if (loan_ || load_.is_over) return;
  if (!borrow()) return first_.rest_for(2'000);
  cuts_at_begin_ = loop_.sim().fabric().cuts();
  if (load_.has_caches) in_doubt_at_begin_ = load_.elements_in_doubt();
  // A stamped or a waiting command would end the transaction for which keys are watched.
  const bool is_free = first_.watched() == nullptr && !loan_->is_exclusive;
  if (is_free && rng_.one_in(200)) {
    first_.part_with(load_.calls.parting(situation()));
    return end(/*is_settled=*/true);
  }
  if (is_free && rng_.percent(load_.wait_percent)) return begin_wait();
  if (!is_free || !rng_.percent(load_.stamp_percent)) return send_pipeline();
  stamped_ = load_.calls.write(situation());
  was_stamped_sent_ = false;
  first_.keep_protocol(true);
  add_stamps({&*stamped_, 1});
  send_stamped();
}

bool MixedClient::borrow() {
  constexpr int kExclusiveAttempts = 50;
  const KeyGroup* watched = first_.watched();
  if (watched != nullptr && !load_.lender.has(*watched)) {
    const Call unwatch{.row = &command_row(CommandId::kReset), .words = {"reset"}};
    first_.part_with(unwatch);
    return false;
  }
  if (exclusive_attempts_ > 0) {
    loan_ = load_.lender.lend_exclusively(loop_.sim().now());
    exclusive_attempts_ = loan_ ? 0 : exclusive_attempts_ - 1;
    return loan_.has_value();
  }
  loan_ = load_.lender.lend(watched, loop_.sim().now());
  if (!loan_ || watched != nullptr || !is_at_proxy_ || !rng_.percent(load_.exclusive_percent))
    return loan_.has_value();
  load_.lender.take_back(*std::exchange(loan_, std::nullopt), /*is_spoiled=*/false);
  exclusive_attempts_ = kExclusiveAttempts;
  return false;
}

CallDraw::Situation MixedClient::situation() {
  return {.groups = loan_->groups,
          .library = loan_->library,
          .is_exclusive = loan_->is_exclusive,
          .is_at_proxy = is_at_proxy_,
          .has_resp3 = first_.connection().resp == RespVersion::k3,
          .watched = first_.watched(),
          .now = loop_.wall_ms()};
}

void MixedClient::end(bool is_settled) {
  load_.lender.take_back(*std::exchange(loan_, std::nullopt), !is_settled);
  first_.rest_for(load_.think_us_max);
}

bool MixedClient::may_be_repeated(const Call& call) const {
  if (!load_.has_caches || !call.may_wait() || !call.writes()) return false;
  // Exempt by docs/queues-and-messages.md: "that were on their way to a consumer stay pending"
  if (call.row->group == CommandGroup::kStream) return loop_.sim().fabric().cuts() != cuts_at_begin_;
  // Exempt by docs/queues-and-messages.md: "A reply is lost between servers, and the shard has not kept
  // it."
  return load_.elements_in_doubt() != in_doubt_at_begin_;
}

bool MixedClient::report(std::span<const Call> calls, const std::optional<Replies>& replies, Caller& caller) {
  bool is_settled = true;
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (!replies || may_be_repeated(calls[i])) {
      load_.oracle.doubt(calls[i]);
      is_settled = is_settled && !calls[i].writes();
      continue;
    }
    const ReplyValue& reply = (*replies)[i];
    // Exempt by docs/errors.md: "A reply above 16 MB is not kept for that"
    const auto was_too_large = [&] {
      return is_uncertain(reply) &&
             load_.oracle.measure_lost_reply(calls[i]) > ReplyRecords::reply_kept_max();
    };
    if (load_.must_be_available && is_at_proxy_ && is_unavailable(reply) && !was_too_large())
      load_.complain(
          fmt::format("'{}' got {} though nothing has failed", calls[i].text(), describe_reply(reply)));
    // Exempt by docs/errors.md: "all keys of a command must be in the same slot."
    if (!is_at_proxy_ && reply.text.starts_with("CROSSSLOT") &&
        (calls[i].row->routing == Routing::kSplit || load_.calls.is_untagged())) {
      if (calls[i].is_transaction()) caller.connection().watched.clear();
      continue;
    }
    // Exempt by docs/queues-and-messages.md: "the client gets nil, even if the key has elements"
    if (calls[i].may_wait() && reply.is_null() && !(load_.must_be_available && is_at_proxy_)) {
      load_.oracle.add_consumers(calls[i]);
      continue;
    }
    // Exempt by docs/queues-and-messages.md: "skips a key whose shard is down, or silent for 1 s"
    const bool may_pass_over = calls[i].may_wait() && load_.calls.is_untagged() &&
                               !calls[i].group.database.is_whole() && chooses_among_keys_of(calls[i]) &&
                               !(load_.must_be_available && is_at_proxy_);
    if (may_pass_over && reply.is_error() && !is_uncertain(reply)) continue;
    if (may_pass_over && !reply.is_error()) load_.oracle.add_consumers(calls[i]);
    is_settled = load_.oracle.take(may_pass_over ? with_served_keys(calls[i], reply) : calls[i], reply,
                                   caller.connection()) &&
                 is_settled;
  }
  return is_settled;
}

// --- pipelines ---

void MixedClient::send_pipeline() {
  std::vector<Call> calls = load_.calls.pipeline(situation());
  if (rng_.percent(load_.stamp_percent)) add_stamps(calls);
  const KeyGroup& group = rng_.pick(loan_->groups);
  if (Words words = load_.oracle.forgettable_keys(group); !words.empty()) {
    words.insert(words.begin(), "del");
    words.resize(std::min(words.size(), limits::arguments_max / 2));
    calls.insert(calls.begin(),
                 {.row = &command_row(CommandId::kDel), .words = std::move(words), .group = group});
  }
  first_.send(calls,
              [this, calls](const std::optional<Replies>& replies) { end(report(calls, replies, first_)); });
}

// --- stamps ---

void MixedClient::add_stamps(std::span<Call> calls) {
  const std::string acknowledged_below = std::to_string(sequence_ + 1);
  for (Call& call : calls) {
    if (!call.takes_stamp()) continue;
    call.stamp = {"CLIENT",
                  "STAMP",
                  std::to_string(session_),
                  std::to_string(++sequence_),
                  acknowledged_below,
                  std::to_string(loop_.wall_ms() + MixedLoad::kStampTimeMs)};
  }
}

void MixedClient::send_stamped() {
  first_.send({*stamped_}, [this](const std::optional<Replies>& replies) { take_stamped(replies); });
}

// Now and then the client acts as if a reply had been lost. After an attempt without a reply, a refusal says
// nothing about the call.
void MixedClient::take_stamped(const std::optional<Replies>& replies) {
  const bool is_repeated = std::exchange(was_stamped_sent_, true);
  const bool is_open = !replies || is_unavailable(replies->front()) || rng_.one_in(4);
  if (is_open && !load_.is_over && !first_.was_stamp_refused()) {
    if (replies) first_.rest_for(load_.think_us_max);
    return;
  }
  const bool is_unknown =
      is_repeated && replies && (first_.was_stamp_refused() || is_refusal(replies->front()));
  first_.keep_protocol(false);
  const Call call = *std::exchange(stamped_, std::nullopt);
  end(report({&call, 1}, is_unknown ? std::nullopt : replies, first_));
}

// --- commands that wait ---

// "$" means another entry, depending on which of the two commands comes first.
void MixedClient::begin_wait() {
  auto [waiter, feed] = load_.calls.wait_and_feed(situation(), rng_.between(1, rng_.one_in(2) ? 30 : 1500));
  const bool is_fed = second_.is_ready() && !waiter.has_word("$") && load_.oracle.would_wait(waiter);
  if (!is_fed) return send_pipeline();
  wait_ = {std::move(waiter), std::move(feed)};
  // Both replies are judged at the end, by the protocols that the connections have then.
  first_.keep_protocol(true);
  second_.keep_protocol(true);
  second_.rest_for(20'000);
  first_.send({wait_->waiter}, [this](std::optional<Replies> replies) {
    wait_->waiter_reply = std::move(replies);
    end_wait_part();
  });
}

void MixedClient::send_feed() {
  if (!wait_ || std::exchange(wait_->is_fed, true)) return;
  ++wait_->in_flight;
  second_.send({wait_->feed}, [this](std::optional<Replies> replies) {
    wait_->feed_reply = std::move(replies);
    end_wait_part();
  });
}

// A wait that has ended with nothing came before the feed, as far as keys can tell; any other after it.
void MixedClient::end_wait_part() {
  if (--wait_->in_flight > 0) return;
  const Wait wait = *std::exchange(wait_, std::nullopt);
  first_.keep_protocol(false);
  second_.keep_protocol(false);
  const bool is_first = !wait.waiter_reply || wait.waiter_reply->front().is_null();
  bool is_settled = !is_first || report({&wait.waiter, 1}, wait.waiter_reply, first_);
  if (wait.is_fed) is_settled = report({&wait.feed, 1}, wait.feed_reply, second_) && is_settled;
  if (!is_first) is_settled = report({&wait.waiter, 1}, wait.waiter_reply, first_) && is_settled;
  end(is_settled);
}

}  // namespace ringhold::sim
