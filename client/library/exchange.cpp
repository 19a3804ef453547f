#include "client/library/exchange.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/library/reply_conversion.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold::client {

namespace {

std::vector<CommandTraits> traits_of_all(Channel& channel, Commands commands) {
  const bool has_stamped_pipeline = channel.stamper() != nullptr && commands.size() > 1;
  bool is_whole = channel.is_in_whole_database();
  std::vector<CommandTraits> all;
  all.reserve(commands.size());
  for (const auto& command : commands) {
    all.push_back(traits_of(command, has_stamped_pipeline && !is_whole));
    if (all.back().leaves_state) is_whole = false;
  }
  return all;
}

// A command that waits on purpose decides itself how long.
Deadline deadline_of(const std::vector<CommandTraits>& traits, std::chrono::milliseconds timeout) {
  const bool waits = std::any_of(traits.begin(), traits.end(), [](const auto& each) { return each.waits; });
  return deadline_after(waits ? std::chrono::milliseconds(0) : timeout);
}

// What is said of a write before its shard's log is asked whether it knows the stamp.
bool refuses_unseen(std::string_view code) {
  return code == "CLUSTERDOWN" || code == "OOM" || code == "MOVED" || code == "BUSY" || code == "MISCONF" ||
         code == "NOPERM" || code == "TRYAGAIN";
}

std::string name_of(const std::vector<std::string>& command) {
  return command.empty() ? "an empty command" : printable(to_upper(command.front()));
}

}  // namespace

Exchange::Exchange(Channel& channel, Commands commands, std::chrono::milliseconds timeout)
    : channel_(channel),
      commands_(commands),
      traits_(traits_of_all(channel, commands)),
      may_have_run_(commands.size()),
      timeout_(timeout),
      attempts_(channel.attempts(deadline_of(traits_, timeout))) {
  replies_.reserve(commands.size());
}

std::vector<Expected<Reply>> Exchange::run() {
  while (replies_.size() < commands_.size() || may_ask_again()) {
    const auto connection = channel_.ready(attempts_);
    if (!connection) {
      give_up(connection.failure().message);
      break;
    }
    const Commands window = next_window();
    const std::size_t end = replies_.size() + window.size();
    const auto done = send_and_receive(**connection, window);
    if (done) continue;
    const std::string why = describe(done.error());
    channel_.drop();
    note_lost(end);
    if (!may_repeat(end)) give_up(why);
  }
  return std::move(replies_);
}

bool Exchange::has_stamp(std::size_t command) const {
  return channel_.stamper() != nullptr && traits_[command].stampable;
}

const Stamper::Stamp& Exchange::stamp_of(std::size_t command) {
  stamps_.resize(commands_.size());
  Stamper::Stamp& stamp = stamps_[command];
  if (stamp.sequence == 0) stamp = channel_.stamper()->next(attempts_.left(std::chrono::milliseconds(0)));
  return stamp;
}

// Commands are answered in their order, so those before the first unanswered one will not be sent again.
std::uint64_t Exchange::finished_below() const {
  for (std::size_t i = replies_.size(); i < stamps_.size(); ++i) {
    if (stamps_[i].sequence > 0) return stamps_[i].sequence;
  }
  return channel_.stamper()->next_sequence();
}

bool Exchange::may_ask_again() {
  if (commands_.size() != 1 || !has_stamp(0) || attempts_.out_of_time()) return false;
  const auto& reply = replies_.front();
  if (reply || (reply.failure().code != "UNCERTAIN" && reply.failure().code != "CLUSTERDOWN")) return false;
  const auto pause = attempts_.next();
  if (!pause) return false;
  std::this_thread::sleep_for(*pause);
  replies_.clear();
  return true;
}

// With stamps, a write that follows a read waits for another window: if both were lost and sent again, the
// read would see it. A write that spans shards shares its window with no other write.
Commands Exchange::next_window() const {
  const Commands rest = commands_.subspan(replies_.size());
  std::size_t bytes = 0;
  std::size_t count = 0;
  while (count < rest.size() && count < limits::in_flight_commands_max) {
    const std::size_t at = replies_.size() + count;
    if (count > 0 && has_stamp(at) &&
        (!has_stamp(at - 1) || traits_[at].spans_shards || traits_[at - 1].spans_shards))
      break;
    for (const std::string& arg : rest[count]) bytes += arg.size();
    if (count > 0 && bytes > limits::kInFlightBytesMax) break;
    ++count;
  }
  return rest.first(count);
}

Result<void> Exchange::send_and_receive(Connection& connection, Commands window) {
  const std::size_t first = replies_.size();
  for (std::size_t i = 0; i < window.size(); ++i) {
    if (traits_[first + i].leaves_state) channel_.note_state(name_of(window[i]));
    if (has_stamp(first + i)) {
      const Stamper::Stamp& stamp = stamp_of(first + i);
      connection.queue(channel_.stamper()->command(stamp, finished_below()));
    }
    connection.queue(window[i]);
  }
  connection.set_deadline(attempts_.deadline());
  if (const auto flushed = connection.flush(); !flushed) return flushed.error();
  while (replies_.size() < first + window.size()) {
    auto reply = connection.receive();
    // The stamp's own.
    if (reply && has_stamp(replies_.size())) reply = connection.receive();
    if (!reply) return reply.error();
    take(std::move(*reply));
  }
  return {};
}

void Exchange::take(ReplyValue&& reply) {
  const std::size_t at = replies_.size();
  replies_.push_back(to_expected(std::move(reply)));
  if (!has_stamp(at) || replies_.back()) return;
  Failure failure = replies_.back().failure();
  if (failure.outcome_unknown()) {
    may_have_run_[at] = true;
  } else if (may_have_run_[at] && refuses_unseen(failure.code)) {
    failure.kind = Failure::Kind::kUnknownOutcome;
    failure.message += "; but it was sent before, and may have taken effect then";
    replies_.back() = std::move(failure);
  }
}

void Exchange::note_lost(std::size_t end) {
  for (std::size_t i = replies_.size(); i < end; ++i) may_have_run_[i] = true;
}

bool Exchange::may_repeat(std::size_t end) const {
  if (attempts_.out_of_time()) return false;
  for (std::size_t i = replies_.size(); i < end; ++i) {
    if (!traits_[i].repeatable && !has_stamp(i)) return false;
  }
  return true;
}

void Exchange::give_up(const std::string& why) {
  while (replies_.size() < commands_.size()) {
    const std::size_t at = replies_.size();
    const std::string name = name_of(commands_[at]);
    Failure failure{.kind = Failure::Kind::kNotConnected, .message = why, .code = {}};
    if (!may_have_run_[at]) {
      failure.message += "; " + name + " was not sent";
    } else if (traits_[at].repeatable) {
      failure.kind = Failure::Kind::kNoReply;
      failure.message += "; " + name + " got no reply";
    } else {
      failure.kind = Failure::Kind::kUnknownOutcome;
      failure.message += "; whether " + name + " took effect is unknown";
    }
    replies_.push_back(std::move(failure));
  }
}

std::string Exchange::describe(const Error& error) const {
  std::string why = Channel::in_words_of_options(error.message);
  if (!attempts_.out_of_time()) return why;
  return why + " (call_timeout is " + std::to_string(timeout_.count()) + " ms)";
}

}  // namespace ringhold::client
