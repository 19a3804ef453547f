#include "tests/sim/traffic/pipeliner.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "common/base/limits.h"
#include "common/base/slot.h"

namespace ringhold::sim {

namespace {

OwnKeys::Text text_of_reply(const ReplyValue& reply) {
  if (reply.is_null()) return std::nullopt;
  return reply.kind == ReplyValue::Kind::kInteger ? std::to_string(reply.integer) : reply.text;
}

// The commands around the one at `index`.
std::string describe_neighbours(const DrawnPipeline& pipeline, std::size_t index) {
  constexpr std::size_t kAround = 8;
  constexpr std::size_t kWordBytesShown = 60;
  std::string text;
  for (std::size_t i = index - std::min(index, kAround);
       i < std::min(pipeline.commands.size(), index + kAround); ++i) {
    text += fmt::format("\n  {} {:3}", i == index ? '>' : ' ', i);
    for (const std::string& word : pipeline.commands[i].words)
      text.append(" ").append(word, 0, kWordBytesShown);
  }
  return text;
}

bool is_write(const KeyAccess& access) {
  return access.kind != KeyAccess::Kind::kGet && access.kind != KeyAccess::Kind::kLength;
}

// Exempt by cluster/upstream/README.md: "an `MGET` or a similar read of several slots"
// Exempt by cluster/upstream/README.md: "is a transaction, and takes three commits"
std::size_t barriers_across_slots(const DrawnPipeline& pipeline) {
  std::set<Slot> written;
  for (const DrawnCommand& command : pipeline.commands) {
    for (const KeyAccess& access : command.accesses | std::views::filter(is_write))
      written.insert(slot_of(access.key));
  }
  const auto is_in_written_slot = [&](const KeyAccess& access) {
    return written.contains(slot_of(access.key));
  };
  std::size_t barriers = 0;
  for (const DrawnCommand& command : pipeline.commands) {
    const auto is_elsewhere = [&command](const KeyAccess& access) {
      return slot_of(access.key) != slot_of(command.accesses.front().key);
    };
    if (std::ranges::any_of(command.accesses, is_elsewhere) &&
        std::ranges::any_of(command.accesses, is_in_written_slot))
      barriers += is_write(command.accesses.front()) ? 3 : 1;
  }
  return barriers;
}

}  // namespace

Pipeliner::Pipeliner(Stage& stage, const std::string& name, const PipelinerOptions& options)
    : TrafficClient(stage, name, options.database),
      options_(options),
      draw_(name, options.style, rng().next()) {
  const auto& phrases = options.style.phrases;
  if (std::find(phrases.begin(), phrases.end(), Phrase::kWriteAndPublish) != phrases.end())
    audience_.emplace(stage, name, options.database);
}

void Pipeliner::act() {
  if (options_.is_at_leader && moves_to_leader_of(draw_.first_key())) return;
  pipeline_ = draw_.draw(rng().one_in(2) ? options_.depth_max : rng().below(options_.depth_max) + 1);
  std::vector<Command> commands;
  commands.reserve(pipeline_.commands.size());
  for (const DrawnCommand& command : pipeline_.commands) commands.push_back(command.words);
  if (!options_.database.is_whole() && stage().is_spread())
    pipeline_.barriers += barriers_across_slots(pipeline_);
  const std::size_t barriers = options_.is_paced ? pipeline_.barriers : commands.size() - 1;
  const Cost cost{barriers + barriers_of_session(commands.size()), pipeline_.bytes};
  is_new_ = false;
  run_errand(
      commands, cost, [this](const Replies& /*replies*/) { think(); }, rng().one_in(4));
}

// A session has only so many commands in flight; fewer if it expects large replies, as it does at first. Each
// further round is a pipeline of its own, with two commits.
std::size_t Pipeliner::barriers_of_session(std::size_t commands) const {
  const std::size_t reply_bytes =
      is_new_ ? limits::kReplyBytesExpected : std::max<std::size_t>(options_.style.large_bytes, 1);
  return 2 *
         ((commands - 1) / std::min(limits::in_flight_commands_max, limits::kInFlightBytesMax / reply_bytes));
}

void Pipeliner::think() {
  pipeline_ = {};
  std::int64_t idle_us = 0;
  if (const std::int64_t beat = options_.beat_us; beat > 0)
    idle_us = beat * rng().between(1, 2) - std::chrono::microseconds(now().time_since_epoch()).count() % beat;
  rest(idle_us + 1, idle_us + options_.think_us_max);
}

void Pipeliner::on_connection_lost() {
  pipeline_ = {};
  keys_ = {};
  draw_.change_keys();
  is_new_ = true;
}

void Pipeliner::on_reply(std::size_t index, const ReplyValue& reply) {
  if (pipeline_.commands.empty()) return;
  const std::string wrong =
      index < pipeline_.commands.size() ? check(pipeline_.commands[index], reply) : "got a reply too many";
  if (!wrong.empty())
    stage().referee.complain(
        fmt::format("{} at {} {}{}", name(), front().text(), wrong, describe_neighbours(pipeline_, index)));
}

std::string Pipeliner::check(const DrawnCommand& command, const ReplyValue& reply) {
  if (reply.is_error()) {
    if (reply.text.starts_with("CLUSTERDOWN")) return {};
    for (const KeyAccess& access : command.accesses) keys_.in_doubt(access);
    return {};
  }
  if (command.notice != 0 && !command.accesses.empty()) audience_->on_written(command.notice);
  if (command.notice != 0 && reply.integer > 0) audience_->on_published(command.notice);
  switch (command.reply) {
    case DrawnCommand::Reply::kWhole:
      return keys_.answered(command.accesses.front(), text_of_reply(reply));
    case DrawnCommand::Reply::kSaysNothing:
      for (const KeyAccess& access : command.accesses) keys_.executed(access);
      return {};
    case DrawnCommand::Reply::kElementForEach:
      break;
  }
  if (reply.elements.size() != command.accesses.size())
    return fmt::format("got {} elements instead of {}", reply.elements.size(), command.accesses.size());
  for (std::size_t i = 0; i < reply.elements.size(); ++i) {
    std::string wrong = keys_.answered(command.accesses[i], text_of_reply(reply.elements[i]));
    if (!wrong.empty()) return wrong;
  }
  return {};
}

}  // namespace ringhold::sim
