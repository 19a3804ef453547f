#include "tests/sim/everything/caller.h"

#include <fmt/format.h>

#include <utility>

#include "tests/sim/everything/reply_match.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

Caller::Caller(SimLoop& loop, const Address& front, std::string name, Handler handler)
    : Talker(loop, front, derive_seed(loop.sim().seed(), name)),
      handler_(std::move(handler)),
      connection_{std::move(name)} {}

void Caller::on_open() {
  const RespVersion drawn = rng().one_in(2) ? RespVersion::k3 : RespVersion::k2;
  if (!keeps_protocol_) connection_.resp = drawn;
  ask({{"HELLO", connection_.resp == RespVersion::k3 ? "3" : "2"}}, [this](const Replies& replies) {
    if (replies.front().is_error()) return give_up();
    is_ready_ = true;
    rest();
  });
}

void Caller::go_on() {
  if (is_parting_) return give_up();
  if (is_ready()) handler_.on_idle();
}

void Caller::on_lost() {
  is_ready_ = is_parting_ = false;
  database_ = {};
  watched_.reset();
  connection_.watched.clear();
  connection_.may_know_cluster = false;
  if (done_ != nullptr) std::exchange(done_, nullptr)(std::nullopt);
}

void Caller::on_nonsense(const std::string& why) {
  handler_.complain(fmt::format("{} got what is no RESP: {}", connection_.name, why));
}

void Caller::add(const Call& call, std::vector<Command>& commands, std::vector<std::size_t>& places) {
  if (std::exchange(database_, call.group.database) != call.group.database)
    commands.push_back({"SELECT", std::to_string(database_.number)});
  // A stamp may stand before a WATCH, too.
  const bool follows_watch = !commands.empty() && commands.back().front() == "watch" && rng().one_in(2);
  if (!call.stamp.empty()) {
    commands.insert(commands.end() - (follows_watch ? 1 : 0), call.stamp);
    if (follows_watch) ++places.back();
  }
  const bool has_queue = call.is_transaction() || call.row->id == CommandId::kDiscard;
  if (has_queue) {
    commands.push_back({"MULTI"});
    for (const Call& inner : call.inner) commands.push_back(inner.words);
  }
  commands.push_back(call.words);
  places.push_back(commands.size() - 1);
  if (call.row->id == CommandId::kWatch) watched_ = call.group;
  if (has_queue || call.row->id == CommandId::kUnwatch) watched_.reset();
}

void Caller::send(const std::vector<Call>& calls, Done done) {
  std::vector<Command> commands;
  std::vector<std::size_t> places;  // of the calls' own replies
  for (const Call& call : calls) add(call, commands, places);
  done_ = std::move(done);
  was_stamp_refused_ = false;
  ask(commands, [this, commands, places](const Replies& all) {
    check_frames(commands, all);
    Replies replies;
    for (const std::size_t place : places) replies.push_back(all[place]);
    std::exchange(done_, nullptr)(std::move(replies));
  });
}

// Drawn commands are in lower case. A server whose clock is wrong refuses stamps.
void Caller::check_frames(const std::vector<Command>& commands, const Replies& replies) {
  if (replies.size() != commands.size())
    handler_.complain(
        fmt::format("{} got {} replies to {} commands", connection_.name, replies.size(), commands.size()));
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const std::string& name = commands[i].front();
    if (!replies[i].is_error()) continue;
    if (name == "CLIENT") was_stamp_refused_ = true;
    if (name == "SELECT" || name == "MULTI" || replies[i].text.ends_with("please report it"))
      handler_.complain(fmt::format("{} got {} for {}", connection_.name, describe_reply(replies[i]), name));
  }
}

void Caller::part_with(const Call& call) {
  is_ready_ = false;
  is_parting_ = true;
  ask({call.words}, [](const Replies& /*replies*/) {});
  rest();
}

}  // namespace ringhold::sim
