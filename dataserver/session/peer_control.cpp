// PeerSession: the messages that are not commands, and what this server tells its callers about itself.
#include "dataserver/session/peer_session.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "dataserver/session/parameters.h"
#include "dataserver/session/server_info.h"

namespace ringhold {

bool PeerSession::handle_hello(std::string_view body) {
  HelloMessage hello;
  if (!read_message(body, hello)) return false;
  if (!node_.topology.compatible(hello.cluster)) {
    refuse(fmt::format(
        "this server belongs to cluster {}{}, the caller to cluster {}", node_.topology.cluster().hex(),
        node_.topology.remembered() != nullptr ? " (according to its backup)" : "", hello.cluster.hex()));
    return true;
  }
  greeted_ = true;
  link_ = hello.link;
  link_generation_ = hello.link_generation;
  peer_version_ = hello.version;
  peer_level_ = hello.level;
  client_.name = hello.name;
  host_.drop_older(*this);
  const std::string& shard = node_.ownership.shard().empty() ? node_.options.name : node_.ownership.shard();
  write_message(stream_->output(), WelcomeMessage{shard, node_.topology.cluster(), node_.topology.version(),
                                                  node_.log_time(), leadership(), node_.options.level});
  if (peer_level_ >= kLevelOfBusy) stream_->set_busy_signal(busy_frame());
  show_topology();
  if (const TopologyPtr& remembered = node_.topology.remembered(); remembered != nullptr) {
    write_message(stream_->output(), node_.topology.remembered_message());
  }
  return true;
}

void PeerSession::show_topology() {
  if (!greeted_ || closing_ || gone_ || node_.topology.current() == nullptr) return;
  const TopologyVersion version = node_.topology.version();
  if (version <= peer_version_ || version == shown_version_) return;
  shown_version_ = version;
  write_message(stream_->output(), node_.topology.message());
  stream_->flush();
}

void PeerSession::report() {
  if (!greeted_ || closing_ || gone_) return;
  write_pong();
  stream_->flush();
}

void PeerSession::report_busy() {
  if (!greeted_ || closing_ || gone_ || peer_level_ < kLevelOfBusy) return;
  write_message(stream_->output(), BusyMessage{});
  stream_->flush();
}

bool PeerSession::handle_ping(std::string_view body) {
  PingMessage ping;
  if (!read_message(body, ping)) return false;
  peer_version_ = ping.version;
  show_topology();
  write_pong(ping.number);
  return true;
}

void PeerSession::write_pong(std::uint64_t ping) {
  const StoreStats& stats = node_.store.stats();
  const std::int64_t average_ttl_ms = node_.store.average_ttl_ms(node_.log_time());
  // A new leader's store may lack the end of its log. Proxies go by no number of keys without `applied`.
  const bool knows_keys =
      node_.replica == nullptr || !node_.replica->leads() || node_.replica->leads_with_all();
  PongMessage pong{node_.topology.version(),
                   node_.log_time(),
                   node_.store.size(),
                   node_.store.used_bytes(),
                   node_.stats.traffic().client_commands(),
                   {stats.hits, stats.misses, stats.expired, stats.evicted},
                   node_.identity().replica,
                   node_.shard_id(),
                   knows_keys ? node_.applied() : 0,
                   node_.info.follower_lags(),
                   node_.store.deadlines(),
                   static_cast<std::uint64_t>(average_ttl_ms),
                   node_.log_level(),
                   node_.mover.why_waiting(),
                   node_.store.whole_figures()};
  if (peer_level_ >= kLevelOfDatabases) {
    pong.max_memory = node_.shard.memory().bytes_max();
    pong.eviction = eviction_name(node_.shard.memory().eviction());
  }
  pong.is_busy = node_.work.is_busy();
  pong.refuses_keys = node_.work.is_long();
  pong.refuses_data = node_.is_full();
  if (node_.replica != nullptr) {
    pong.differs = node_.replica->consistency().differs;
    pong.differences = node_.replica->consistency().differences;
  }
  pong.ping = ping;
  if (ping != 0) pong.resident_bytes = node_.options.probe->usage().resident_bytes;
  write_message(stream_->output(), pong);
}

// A cache leads itself; by which address it goes shows whether it is listed twice.
LeaderMessage PeerSession::leadership() const {
  LeaderMessage message = node_.leadership();
  if (message.term == 0) message.leader = node_.self.text();
  return message;
}

void PeerSession::show_leader() {
  if (!greeted_ || closing_ || gone_) return;
  write_message(stream_->output(), leadership());
  // It may know by now what its shard holds.
  if (node_.replica_leads()) write_pong();
  stream_->flush();
}

bool PeerSession::handle_join(std::string_view body) {
  JoinMessage join;
  if (!read_message(body, join)) return false;
  if (node_.replica != nullptr && node_.replica->leads() && join.level < node_.replica->level_to_join()) {
    // It goes on asking.
    if (!std::exchange(is_too_old_, true))
      log::warn("{} cannot join this shard: its release does not support the shard's log; upgrade it",
                join.address);
    return true;
  }
  if (node_.on_join) node_.on_join(join);
  return true;
}

bool PeerSession::handle_invite(std::string_view body) {
  InviteMessage invite;
  if (!read_message(body, invite)) return false;
  if (node_.on_invite) node_.on_invite(invite.address);
  return true;
}

bool PeerSession::handle_script(std::string_view body) {
  ScriptMessage script;
  if (!read_message(body, script)) return false;
  node_.scripts.learn(script.text, script.is_loaded);
  return true;
}

bool PeerSession::handle_topology(std::string_view body) {
  TopologyMessage message;
  if (!read_message(body, message)) return false;
  peer_version_ = std::max(peer_version_, message.version);
  if (const Result<void> offered = node_.topology.offer(message); !offered) refuse(offered.error().message);
  return true;
}

bool PeerSession::handle_edit(std::string_view body) {
  EditMessage edit;
  if (!read_message(body, edit)) return false;
  const auto reply = guard_.wrap([this](const EditResultMessage& result) {
    if (closing_ || gone_) return;
    // The sender gets the new topology before the answer.
    show_topology();
    write_message(stream_->output(), result);
    stream_->flush();
  });
  edit.ask == EditAsk::kArrival ? node_.arrivals.handle(edit, reply) : node_.authority.handle(edit, reply);
  return true;
}

}  // namespace ringhold
