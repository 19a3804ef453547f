#include "dataserver/blocking/blocked_clients.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/command/wait_time.h"
#include "dataserver/blocking/pushed_keys.h"
#include "dataserver/blocking/stream_waits.h"
#include "dataserver/dispatch/executor.h"
#include "dataserver/node.h"
#include "dataserver/store/lists.h"
#include "dataserver/store/zset_view.h"

namespace ringhold {

namespace {

constexpr std::string_view kReplyNotKept =
    "-UNCERTAIN an element was taken for this client, but the reply was lost and is too large to be kept\r\n";

std::string_view nothing(RespVersion resp) {
  return resp == RespVersion::k3 ? "_\r\n" : "*-1\r\n";
}

}  // namespace

BlockedClients::~BlockedClients() {
  node_.store.stop_observing(*this);
}

// --- who waits ---

void BlockedClients::add(Wait wait, WaitingClient& client, std::uint64_t tag) {
  std::vector<std::string_view> args;
  INVARIANT(decode_arguments(wait.arguments, args));
  const CommandRow& row = *find_command(args).row;
  std::vector<std::uint32_t> keys;
  // Invalid commands get an error like any other.
  if (!key_positions(row, args, keys)) keys.clear();
  if (row.keys.second_flags != 0 && !keys.empty()) keys.resize(1);
  const std::uint64_t session = wait.stamp.session;
  if (session != 0) {
    // The client asks again before its old connection was found to be broken.
    if (const auto had = by_session_.find(session); had != by_session_.end()) {
      const auto old = waiters_.find(had->second);
      old->second.is_called ? record_lost_turn(old->second.wait.stamp)
                            : finish(old, ReplyStatus::kNotLeader, {});
    }
  }
  const std::uint64_t id = next_id_++;
  Waiter waiter{std::move(wait), &client, tag, {}};
  std::set<std::string_view> named;
  for (const std::uint32_t at : keys) {
    if (!named.insert(args[at]).second) continue;
    LineName line = line_for(row, args, {waiter.wait.database, std::string(args[at])});
    if (row.group == CommandGroup::kStream) waiter.behind.push_back(waits_behind(args, at));
    waiter.lines.push_back(std::move(line));
  }
  by_tag_[{&client, tag}] = id;
  if (session != 0) by_session_[session] = id;
  const auto added = waiters_.emplace(id, std::move(waiter)).first;
  stand_in_line(id, added->second);
  listen();
  Waiter& own = added->second;
  own.is_plain = keys.empty() || follows_own_write(own) || row.is_read_only() || is_of_another_type(own) ||
                 is_refused(own, row, args);
  if (own.is_plain || may_have_got(own.wait)) {
    call(added);
  } else {
    // What is there may be for those who came before.
    const std::vector<LineName> lines = own.lines;
    for (const LineName& line : lines) serve(line);
  }
  run_calls();
}

// A turn is on its way through the log, and its client will not hear of the result here.
void BlockedClients::record_lost_turn(const Stamp& stamp) {
  if (stamp.session == 0 || broken(Bug::kPendingTurnOverlooked)) return;
  const MonoTime now = node_.world.clock.turn_time();
  for (; !lost_turns_by_age_.empty() && now - lost_turns_by_age_.front().first > limits::kTurnKnownFor;
       lost_turns_by_age_.pop_front())
    lost_turns_.erase(lost_turns_.find(lost_turns_by_age_.front().second));
  lost_turns_by_age_.emplace_back(now, *lost_turns_.emplace(stamp.session, stamp.sequence));
}

// Whether the client may be asking again for an element that was taken for it, or is about to be. Then it
// begins with a turn: that follows the earlier one in the log, and has the same stamp and so the same reply.
bool BlockedClients::may_have_got(const Wait& wait) {
  if (node_.replica == nullptr || wait.stamp.session == 0) return false;
  return lost_turns_.contains({wait.stamp.session, wait.stamp.sequence}) ||
         node_.replica->has_executed(wait.stamp);
}

void BlockedClients::end(const WaitingClient& client, std::uint64_t tag) {
  const auto found = by_tag_.find({&client, tag});
  if (found == by_tag_.end() || broken(Bug::kPoppedForTheGone)) return;
  const auto waiter = waiters_.find(found->second);
  if (waiter->second.is_called) {
    waiter->second.is_ending = true;
  } else {
    finish(waiter, ReplyStatus::kDone, nothing(waiter->second.wait.resp));
  }
}

std::size_t BlockedClients::release(const WaitingClient& client) {
  std::size_t called = 0;
  for (auto tag = by_tag_.lower_bound({&client, 0}); tag != by_tag_.end() && tag->first.first == &client;) {
    const auto waiter = waiters_.find((tag++)->second);
    if (waiter->second.is_called) {
      ++called;
    } else {
      finish(waiter, ReplyStatus::kNotLeader, {});
    }
  }
  std::erase_if(outcomes_, [&client](const Outcome& outcome) {
    return outcome.client == &client && outcome.status != ReplyStatus::kDone;
  });
  const auto to_tell = std::count_if(outcomes_.begin(), outcomes_.end(),
                                     [&client](const Outcome& outcome) { return outcome.client == &client; });
  return called + static_cast<std::size_t>(to_tell);
}

void BlockedClients::forget(const WaitingClient& client) {
  release(client);
  for (auto tag = by_tag_.lower_bound({&client, 0}); tag != by_tag_.end() && tag->first.first == &client;) {
    Waiter& called = waiters_.find(tag->second)->second;
    called.client = nullptr;
    record_lost_turn(called.wait.stamp);
    tag = by_tag_.erase(tag);
  }
  std::erase_if(outcomes_, [&client](const Outcome& outcome) { return outcome.client == &client; });
}

void BlockedClients::finish(ById::iterator waiter, ReplyStatus status, std::string_view reply) {
  const auto& [id, gone] = *waiter;
  if (!gone.is_called) leave_lines(id, gone);
  if (gone.client != nullptr) {
    by_tag_.erase({gone.client, gone.tag});
    outcomes_.push_back({gone.client, gone.tag, status, std::string(reply)});
    tell_soon();
  }
  if (const auto session = by_session_.find(gone.wait.stamp.session);
      session != by_session_.end() && session->second == id)
    by_session_.erase(session);
  waiters_.erase(waiter);
  listen();
}

void BlockedClients::tell_soon() {
  if (outcomes_.size() > 1) return;
  node_.world.scheduler.defer([this, life = guard_.watch()] {
    if (life.expired()) return;
    // They may ask again, or go.
    while (!outcomes_.empty()) {
      const Outcome outcome = std::move(outcomes_.front());
      outcomes_.pop_front();
      outcome.client->on_turn(outcome.tag, outcome.status, outcome.reply);
      if (life.expired()) return;
    }
  });
}

// --- turns ---

void BlockedClients::call(ById::iterator waiter) {
  auto& [id, called] = *waiter;
  called.is_called = true;
  for (const LineName& name : called.lines) {
    Line& line = lines_.find(name)->second;
    line.waiting.erase({called.wait.since, id});
    ++line.called;
  }
  called_.push_back(id);
}

// One turn may bring another: BLMOVE.
void BlockedClients::run_calls() {
  if (std::exchange(is_running_, true)) return;
  while (!called_.empty()) {
    const std::uint64_t id = called_.front();
    called_.pop_front();
    const auto found = waiters_.find(id);
    Waiter& waiter = found->second;
    // Nothing is taken for a client that may be gone.
    const bool is_gone = waiter.client == nullptr || !waiter.client->is_heard();
    if (is_gone || !node_.leads()) {
      on_end(id, CommandEnd::kMoved, {}, {});
      continue;
    }
    const std::string arguments = waiter.wait.arguments;
    std::vector<std::string_view> args;
    INVARIANT(decode_arguments(arguments, args));
    if (!std::exchange(waiter.is_plain, false)) {
      const std::string_view turn[] = {command_row(CommandId::kTakeTurn).name, waiter.lines.front().key.name};
      args.insert(args.begin(), std::begin(turn), std::end(turn));
    }
    execute(id, args);
  }
  is_running_ = false;
}

void BlockedClients::execute(std::uint64_t id, const std::vector<std::string_view>& args) {
  const Wait& wait = waiters_.find(id)->second.wait;
  const CommandRow& row = *find_command(args).row;
  const Database database = wait.database;
  Executor executor(node_);
  const Result<Call> call = executor.read(row, args, database);
  if (!call) {
    ByteBuffer error;
    ReplyWriter(error, wait.resp).error(call.error().message);
    return on_end(id, CommandEnd::kDone, error.view(), {});
  }
  if (!node_.is_durable() || (row.is_read_only() && reads_here(*call, wait.sender))) {
    ByteBuffer reply;
    ReplyWriter writer(reply, wait.resp);
    executor.run(*call, writer, {});
    return on_end(id, CommandEnd::kDone, reply.view(), {});
  }
  Stamp stamp = wait.stamp;
  // Until then the client can ask again for the result.
  stamp.deadline = node_.log_time() + std::chrono::milliseconds(limits::kTurnKnownFor).count();
  node_.replica->submit({{wait.resp, stamp, executor.encode(args), database},
                         wait.sender,
                         call->slot,
                         /*is_followed=*/false,
                         /*runs_scripts=*/false,
                         executor.growth(*call)},
                        *this, id);
  call_behind(row, args, database);
}

bool BlockedClients::reads_here(const Call& call, std::uint64_t sender) {
  return !Executor(node_).goes_by_log(call, sender) && !node_.must_wait(*call.row, call.database) &&
         node_.replica->may_read(node_.world.clock.now());
}

void BlockedClients::on_end(std::uint64_t id, CommandEnd end, std::string_view text, const Stamp& /*stamp*/) {
  const auto found = waiters_.find(id);
  Waiter& waiter = found->second;
  const std::vector<LineName> lines = waiter.lines;
  for (const LineName& name : lines) --lines_.find(name)->second.called;
  waiter.is_called = false;
  stand_in_line(id, waiter);
  if (end == CommandEnd::kUnknown) record_lost_turn(waiter.wait.stamp);
  if (end == CommandEnd::kTooLate) {
    finish(found, ReplyStatus::kDone, kReplyNotKept);
  } else if (end != CommandEnd::kDone) {
    finish(found, ReplyStatus::kNotLeader, {});
  } else if (!is_nothing(text)) {
    finish(found, ReplyStatus::kDone, text);
  } else if (waiter.client == nullptr || waiter.is_ending) {
    finish(found, ReplyStatus::kDone, nothing(waiter.wait.resp));
  }
  // Some may have been left for the next ones.
  for (const LineName& name : lines) serve(name);
  run_calls();
}

// --- who may be served here ---

void BlockedClients::check_soon() {
  if (waiters_.empty() || broken(Bug::kWaiterLeftBehind) || std::exchange(checks_soon_, true)) return;
  node_.world.scheduler.defer(guard_.wrap([this] {
    checks_soon_ = false;
    check();
  }));
}

// Those whose turn is under way hear what has become of it.
void BlockedClients::check() {
  Executor executor(node_);
  const bool leads = node_.leads();
  for (auto next = waiters_.begin(); next != waiters_.end();) {
    const auto waiter = next++;
    if (waiter->second.is_called) continue;
    std::vector<std::string_view> args;
    INVARIANT(decode_arguments(waiter->second.wait.arguments, args));
    const Result<Call> call = executor.read(*find_command(args).row, args, waiter->second.wait.database);
    if (!leads || (call && !executor.owns(*call)))
      finish(waiter, leads ? ReplyStatus::kNotOwner : ReplyStatus::kNotLeader, {});
  }
}

}  // namespace ringhold
