// The part of PeerSession that checks whether a command has reached the right server in time.
#include <fmt/format.h>

#include <algorithm>

#include "cluster/upstream/request.h"
#include "common/acl/limits.h"
#include "common/base/bug.h"
#include "common/command/envelopes.h"
#include "common/command/offers.h"
#include "common/command/scatter_traits.h"
#include "dataserver/session/peer_session.h"

namespace ringhold {

// Finds the call's keys, and checks that the command has reached the right server in time. If a check fails,
// writes the reply and returns false.
bool PeerSession::check_routing(const CommandMessage& message, Call& call) {
  const auto send_back = [&](ReplyStatus status) {
    write_reply(message.request, status);
    return false;
  };
  // An invalid command gets an error reply. Closing the link would affect all other clients on it.
  const auto refuse = [&](std::string_view error) {
    write_error(message, error);
    return false;
  };
  if (message.version > sent_version_ || message.term > sent_term_) {
    sent_version_ = std::max(sent_version_, message.version);
    sent_term_ = message.term;
    refused_clients_.clear();
  }
  // If the command was sent in an earlier term, another leader may have refused earlier commands of the same
  // client.
  if (!shard_.leads_in(message.term)) return send_back(ReplyStatus::kNotLeader);
  const bool ends_series = message.may_end_series && message.deadline < shard_.log_time();
  if ((ends_series || !ended_series_.empty()) && send_back_if_series_ended(message, ends_series))
    return false;
  // A stamped command may have been executed before, so only the log can decide whether it is too late.
  if (!message.may_end_series && (call.stamp->session == 0 || message.term == 0) &&
      is_overdue(message.deadline))
    return send_back(ReplyStatus::kTooLate);
  if (call.args.empty())
    return refuse("ERR no arguments, or too many for the --buffer-memory of the shard's server");
  if (call.row == nullptr) return refuse(find_command(call.args).error);
  const CommandRow& row = *call.row;
  if (placement_.topology().remembered() != nullptr) return send_back(ReplyStatus::kNotOwner);
  if (is_in_chain(message.sharing) && (call.stamp->session == 0 || !is_plain_on_keys(row)))
    return refuse("ERR this command cannot be part of a chain");
  if (message.role < row.role)
    return refuse(fmt::format("NOPERM '{}' needs the role {}", row.name, role_name(row.role)));
  if (const Result<void> keys = dispatcher_.find_keys(call); !keys) return refuse(keys.error().message);
  if (row.routing == Routing::kScatter)
    return serves_keyspace(message, row) || send_back(ReplyStatus::kNotOwner);
  if (row.routing == Routing::kShard) {
    if (!is_own_shard(call.args[kShardArgument])) return refuse(kNoSuchShard);
    if (process_.events != nullptr) process_.events->on_transfer_command(call, message.client);
    return true;
  }
  if (call.keys.empty()) return true;
  return serves_keys(message, call) || is_shard_offer(row, call.args) || send_back(ReplyStatus::kNotOwner);
}

// If this command or an earlier command of its client has missed its deadline (see EndedSeries), sends the
// command back and returns true.
bool PeerSession::send_back_if_series_ended(const CommandMessage& message, bool is_late) {
  const EndedSeries::Command command{message.client, message.series, message.request};
  const std::optional<ReplyStatus> status = ended_series_.check(command, is_late);
  if (status) write_reply(message.request, *status);
  return status.has_value();
}

// Returns true if a submitted command should be sent back, because it or an earlier command of its client has
// missed its deadline. A command is not sent back while a later blocking command of its client waits. The
// blocking command may get its element at any moment, and would then overtake the returned command.
bool PeerSession::recall(std::uint64_t handle, bool is_late) {
  const OpenRequest& request = requests_[handle];
  const EndedSeries::Command command{request.client, request.series, request.number};
  const bool ends_series = is_late && request.may_end_series;
  if ((!ends_series && !ended_series_.has(command)) || requests_.is_followed_by_wait(request)) return false;
  const std::optional<ReplyStatus> status = ended_series_.check(command, ends_series);
  if (status) requests_.set_late_status(handle, *status);
  return status.has_value();
}

// Returns true if a command without CommandMessage::may_end_series must be sent back as late. The commands of
// a burst have nearly the same deadline. If one command is late, the rest of the burst is sent back, too, so
// that no command overtakes the late one and the sender can retry them all.
bool PeerSession::is_overdue(UnixMs deadline) {
  // With a short --deadline, a fixed span would also send back new commands.
  const auto span = std::min(limits::kLinkQueueTime, shard_.locks().deadline() / 8);
  if (deadline >= missed_deadline_ && deadline < missed_deadline_ + span.count()) return true;
  if (deadline >= shard_.log_time()) return false;
  missed_deadline_ = deadline;
  return true;
}

// Returns true if the sender authorised a command with a topology whose users have changed since. The sender
// then checks the command again with the new topology. The required version only rises, so later commands of
// the same client are sent back, too.
bool PeerSession::has_outdated_users(TopologyVersion version) {
  const MonoTime now = world_.clock.turn_time();
  if (min_users_version_ <= version && version < placement_.users_since() && now >= next_users_check_at_) {
    min_users_version_ = placement_.users_since();
    next_users_check_at_ = now + limits::kUsersCheckPause;
  }
  return version < min_users_version_;
}

// Returns true if the shard that a command names is this server's shard. The command names the shard by id,
// because a name may have passed to another shard. A standalone server may also have joined a cluster.
bool PeerSession::is_own_shard(std::string_view shard) const {
  return placement_.topology().current() == nullptr ? shard == kOnlyShard
                                                    : shard == shard_.served_shard().hex();
}

// Returns true if the sender has assumed that this shard has all slots, and the command needs them but they are not
// all here. A sender without a topology assumes that too.
bool PeerSession::lacks_atomic(const CommandMessage& message, const Call& call) const {
  if (shard_.accepts_all_keys() || !placement_.is_sharded(call.database)) return false;
  if (message.version == placement_.topology().version() && !placement_.ownership().has_one_owner())
    return false;
  const CommandRow& row = *call.row;
  return needs_atomic(row, call.args, !call.spans_slots) ||
         (!is_atomic(row) && reach_of(row, call.args, /*on_copies=*/false) != KeyReach::kNamedKeys) ||
         (call.spans_slots && row.has(kBlocking) && row.id != CommandId::kOffer);
}

// Returns true if this server serves all keys of the command.
//
// A command on several keys is refused as a whole, even if this shard still owns some of its slots. Later
// commands of the same client must not overtake it on those slots. So the client is recorded in
// `refused_clients_`, and all its commands are refused until the sender uses a newer topology.
bool PeerSession::serves_keys(const CommandMessage& message, const Call& call) {
  const bool was_refused = refused_clients_.contains(message.client);
  const bool may_span_slots = call.spans_slots || call.row->keys.patterns || is_transaction(*call.row);
  if (!was_refused && !(may_span_slots && lacks_atomic(message, call)) &&
      placement_.owned_since(call, message.version))
    return true;
  // If a slot is being handed over, a newer topology will show the outcome.
  const bool gets_newer_topology =
      message.version < placement_.topology().version() || placement_.is_handing_over();
  // The hand-over has ended without a newer topology, so the client would be refused for ever. Close the
  // link. The sender then repeats the client's commands in order on a new link.
  if (was_refused && !gets_newer_topology && !is_finishing_) {
    world_.scheduler.defer(peer_.guard.wrap([this] {
      if (peer_.is_open()) finish();
    }));
  }
  // If the command has waited here, its sender may already use a newer topology. Do not record the client
  // then.
  if (gets_newer_topology && message.version >= sent_version_) refused_clients_.insert(message.client);
  return false;
}

bool PeerSession::serves_keyspace(const CommandMessage& message, const CommandRow& row) {
  const Ownership& ownership = placement_.ownership();
  const Slot home{static_cast<std::uint16_t>(first_slot(message.database))};
  if (is_of_one_shard(row, message.database) && !ownership.owns(home)) return false;
  const bool is_covered = has_exactly_slots_of(message.version) || broken("scan-over-two-topologies");
  // During a hand-over, no shard has the subscriptions of the slots that move.
  const bool needs_all_slots = changes_migrating_state(row) || row.group == CommandGroup::kPubsub;
  return is_covered && !(needs_all_slots && parts_.backpressure.awaits_hand_over());
}

// Returns true if this server still serves the keys of a command that has waited. Slots that are closed to
// new commands for a hand-over count as served until the log entry that freezes them is applied, because that
// entry waits for commands accepted earlier.
bool PeerSession::still_serves_keys(const CommandMessage& message, const Call& call) {
  if (call.row->routing == Routing::kScatter) return has_exactly_slots_of(message.version);
  const std::optional<Fence>& fence = shard_.state().moves().fence();
  return std::ranges::all_of(call.keys, [&](std::uint32_t at) {
    const Slot slot = slot_of(call.args[at], call.database);
    const bool is_closing =
        placement_.closed()[unit_of(slot)] && placement_.ownership().is_awaited(slot) && !fence;
    return placement_.ownership().owns(slot) || is_closing;
  });
}

// Returns true if the store holds exactly the slots that topology `version` assigns to this shard. A log
// entry drops or adopts keys shortly before its topology comes into use.
bool PeerSession::has_exactly_slots_of(TopologyVersion version) {
  const TopologyPtr& applied = shard_.state().moves().topology();
  return version.is_none() || (placement_.ownership().covers(version) &&
                               (applied == nullptr || applied->version <= placement_.topology().version()));
}

}  // namespace ringhold
