// Listening: registers one client's subscriptions at the shards that have to know them.
//
// A channel is registered at the shard that owns its slot; a pattern, and a channel of key events, at every
// shard. Each subscription is a command that waits for as long as the client listens, so it is sent to each
// new leader like other waiting commands.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "cluster/upstream/client_channel.h"
#include "cluster/upstream/pattern_order.h"
#include "common/base/channel_kind.h"

namespace ringhold {

class ListeningHandler {
 public:
  virtual ~ListeningHandler() = default;
  // Called once after begin(): the subscription is active, or `error` is a complete error reply. And once
  // after end(), without an error: the shards that can be reached have dropped it.
  virtual void on_heard(std::uint64_t id, std::string_view error) = 0;
  virtual void on_message_heard(std::uint64_t id, std::string_view channel, std::string_view text) = 0;
};

class Listening final : private ReplySink {
 public:
  // Both outlive it.
  Listening(Router& router, std::uint64_t client, ListeningHandler& handler)
      : router_(router), channel_(router, client), handler_(handler) {}

  void begin(std::uint64_t id, ChannelKind kind, std::string_view name);
  void end(std::uint64_t id);
  // Registers subscriptions at new shards.
  void on_topology_changed();

 private:
  struct One {
    std::string name;
    ChannelKind kind = ChannelKind::kChannel;
    bool is_everywhere = false;
    bool is_heard = false;                      // the handler was told
    std::map<std::string, std::uint64_t> tags;  // by shard, or under "" alone
    std::set<std::uint64_t> missing;            // those that are not answered yet
  };

  void ask(std::uint64_t id, One& one, const std::string& shard, bool is_patient);
  void ask_everywhere(std::uint64_t id, One& one);
  void note_answer(std::uint64_t id, One& one, std::uint64_t tag, std::string_view error);
  void record_end(std::uint64_t tag);
  void on_reply(std::uint64_t tag, std::string_view reply, std::string_view arguments) override;
  void on_waiting(std::uint64_t tag) override;
  void on_event(std::uint64_t tag, std::string_view channel, std::string_view text) override;

  Router& router_;
  // A separate channel, so that the client's commands do not wait for a shard that is down.
  ClientChannel channel_;
  ListeningHandler& handler_;
  std::unique_ptr<PatternOrder> pattern_order_;  // null until the first pattern
  std::map<std::uint64_t, One> all_;
  std::unordered_map<std::uint64_t, std::uint64_t> by_tag_;
  std::unordered_map<std::uint64_t, std::uint64_t> ending_;      // likewise, after end()
  std::unordered_map<std::uint64_t, std::size_t> ends_missing_;  // by subscription
  std::uint64_t next_tag_ = 0;
};

}  // namespace ringhold
