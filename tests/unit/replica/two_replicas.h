// A leader and a follower without Raft between them: a test hands the leader's entries to both.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/log.h"
#include "dataserver/replica/replicated_store.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/scripts/script_engine.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::testing {

using Words = std::vector<std::string>;
using Replies = std::vector<std::string>;

struct ReplicaState final : ReplyTaker {
  ReplicaState(sim::SimLoop& loop, bool is_leader, const MemoryLimits& memory_limits)
      : leads(is_leader),
        store({.memory_limits = &memory_limits}),
        work(loop.world()),
        state(loop.world(), shard, *this, kOwnLevel, {&scripts, &work, [this] { return memory; }}) {}

  bool is_own(const BatchHead& /*head*/) override { return leads; }
  void take(ReplyStatus status, std::string_view reply) override {
    replies.emplace_back(status == ReplyStatus::kDone ? reply : "too late");
  }
  std::size_t held_bytes() const override {
    std::size_t bytes = 0;
    for (const std::string& reply : replies) bytes += reply.size();
    return bytes;
  }
  void on_topology(std::string_view /*encoded*/) override {}
  void on_log_level(ReleaseLevel /*level*/) override {}
  void on_unknown(const std::string& why) override { FAIL(why); }

  std::string get(std::string_view key) {
    IntText scratch;
    return std::string(strings::get(store, key, state.log_time(), scratch).value);
  }
  // Its keys by name, and what it keeps for WATCH and for retries.
  std::string summary() {
    std::vector<std::string> keys;
    store.scan({}, SIZE_MAX, [&keys](const Entry& entry) { keys.emplace_back(entry.key()); });
    ByteBuffer out;
    encode_arguments(out, std::vector<std::string_view>(keys.begin(), keys.end()));
    WireWriter writer(out);
    shard.changed_keys().write(writer);
    shard.records().write(writer);
    return std::string(out.view());
  }

  bool leads;
  MemoryBound memory;
  Replies replies;
  Store store;
  LongWork work;
  std::function<void()> on_slice_end = [] {};
  ScriptEngine scripts{{.is_full = [] { return false; }, .on_slice_end = [this] { on_slice_end(); }}};
  ShardState shard{store};
  ReplicatedStore state;
};

class TwoReplicas {
 public:
  static constexpr std::size_t kValueBytesMax = 100'000;

  explicit TwoReplicas(ReleaseLevel level = kOwnLevel) {
    log::set_level(log::Level::kOff);
    run([this] {
      leader.emplace(loop_, true, memory_limits);
      follower.emplace(loop_, false, memory_limits);
    });
    commit(encode_level_payload(level));
  }
  ~TwoReplicas() {
    run([this] {
      leader.reset();
      follower.reset();
    });
  }
  TwoReplicas(const TwoReplicas&) = delete;
  TwoReplicas& operator=(const TwoReplicas&) = delete;

  // One batch, which both apply.
  Replies apply(const std::vector<Words>& commands) { return commit(batch_of(commands)); }
  std::string apply_one(const Words& command) { return apply({command}).front(); }
  // One batch, which the leader executes before both apply what it has made of it.
  Replies run_ahead(const std::vector<Words>& commands) { return commit(run_uncommitted(commands)); }
  std::string run_uncommitted(const std::vector<Words>& commands) {
    std::string in_log;
    run([&] { in_log = leader->state.run_ahead(batch_of(commands), term); });
    return in_log;
  }
  Replies commit(std::string payload) {
    last_entry_bytes = payload.size();
    const raft::Entry entry{
        {raft::LogIndex{++index_}, term}, raft::EntryKind::kCommand, raft::make_payload(std::move(payload))};
    run([&] {
      leader->state.apply(entry);
      follower->state.apply(entry);
    });
    return std::exchange(leader->replies, {});
  }
  void run(const std::function<void()>& code) { sim_.run_on(loop_, code); }
  bool agree() { return leader->summary() == follower->summary(); }
  // The follower writes a snapshot, and is restored from it.
  Result<void> restart_follower() {
    std::optional<Result<void>> outcome;
    run([&] {
      follower->state.save(
          "snapshot", [] { return std::string(); }, [&](const Result<void>& saved) { outcome = saved; });
    });
    REQUIRE(sim_.run_until([&] { return outcome.has_value(); }, std::chrono::seconds(10)));
    if (outcome->ok()) run([&] { outcome = follower->state.restore("snapshot"); });
    return *outcome;
  }

  MemoryLimits memory_limits;  // Both replicas use these, and a test may change them at any time.
  std::optional<ReplicaState> leader;
  std::optional<ReplicaState> follower;
  raft::Term term{1};
  UnixMs now = 1000;
  bool stamps = false;                                     // whether commands get one
  std::size_t reply_bytes_max = limits::kRequestBytesMax;  // in the heads of batches
  std::size_t last_entry_bytes = 0;

 private:
  std::string batch_of(const std::vector<Words>& commands) {
    BatchWriter writer;
    writer.begin({.wall_ms = now,
                  .seed = index_ * 1000,
                  .origin = ++batches_,
                  .value_bytes_max = kValueBytesMax,
                  .reply_bytes_max = reply_bytes_max});
    for (const Words& words : commands) {
      ByteBuffer arguments;
      encode_arguments(arguments, std::vector<std::string_view>(words.begin(), words.end()));
      const Stamp stamp{.session = 1, .sequence = ++sequence_, .deadline = now + 1000};
      writer.add({.stamp = stamps ? stamp : Stamp{}, .arguments = arguments.view()});
    }
    return writer.take();
  }

  sim::SimWorld sim_{1};
  sim::SimLoop& loop_ =
      sim_.add_process({.name = "r1", .host = "10.0.0.1", .role = Role::kNode}).add_loop("main");
  std::uint64_t index_ = 0;
  std::uint64_t batches_ = 0;
  std::uint64_t sequence_ = 0;
};

// What EXEC becomes. `watched`: a key and its state, in turn.
inline Words transaction(const std::vector<Words>& commands, const Words& watched = {},
                         const std::string& name = "TRANSACT") {
  Words words = {name, "1", "k", std::to_string(watched.size() / 2)};
  words.insert(words.end(), watched.begin(), watched.end());
  for (const Words& command : commands) {
    words.push_back(std::to_string(command.size()));
    words.insert(words.end(), command.begin(), command.end());
  }
  return words;
}

inline Words script(const std::string& text) {
  return {"CALL_SCRIPT", "k", "EVAL", text, "0"};
}

}  // namespace ringhold::testing
