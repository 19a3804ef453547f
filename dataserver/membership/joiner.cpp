#include "dataserver/membership/joiner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cluster/raft_io/file_names.h"
#include "common/base/limits.h"
#include "common/base/log.h"
#include "common/reactor/draw_id.h"

namespace ringhold {

namespace {

constexpr std::string_view kRefusesToJoin =
    "this shard has keys from outside this cluster, and does not join it. To keep them, remove it from "
    "servers.json, stop all its servers, run `ringhold cluster forget` if it still has slots, and start them "
    "again";

// A snapshot contains the topology of the cluster that it came from. A proxy that learnt that topology from
// this server would connect to the other cluster, and write there.
Result<void> refuse_copied_snapshot(Disk& disk, const std::string& directory) {
  const auto names = disk.list_directory(directory);
  if (!names) return names.error();
  for (const std::string& name : *names) {
    if (!name.starts_with("snapshot-") || !name.ends_with(".rh")) continue;
    return Error{
        fmt::format("{0}/{1} was copied from another replica, and would lead into that one's cluster: move "
                    "it out of {0}, "
                    "start this server empty, and load the file with `ringhold restore FILE`",
                    directory, name)};
  }
  return {};
}

// Returns true if `test` holds for any slot that the topology assigns to another shard. A shard that applies
// the topology deletes its keys in those slots.
template <typename Test>
bool any_foreign_slot(const Topology& topology, const Id128& own, const Test& test) {
  for (std::uint32_t number = 0; number < kAllSlots; ++number) {
    const Slot slot{static_cast<std::uint16_t>(number)};
    if (topology.has_owner(slot) && topology.owner(slot).id != own && test(slot)) return true;
  }
  return false;
}

}  // namespace

Joiner::Joiner(const World& world, const DataServerOptions& options, DurableShard& shard)
    : world_(world),
      options_(options),
      shard_(shard),
      placement_(shard.placement()),
      join_address_(options.join),
      directory_(options.data_dir + "/raft"),
      members_(world, options, shard, identity_) {}

Joiner::~Joiner() {
  shard_.close_replica();
}

// --- identity and start ---

void Joiner::start(const Done& done) {
  if (const Result<void> opened = open_directory(); !opened) return end_start(done, opened);
  if (!identity_.replica.value.is_none()) return on_identity_saved(done);
  identity_.replica.value = draw_id(world_.rng);
  identity_saver_ = std::make_unique<raft_io::IdentitySaver>(world_.disk, directory_);
  identity_saver_->save(identity_, [this, done](const Result<void>& saved) {
    saved.ok() ? on_identity_saved(done) : done(saved);
  });
}

void Joiner::end_start(const Done& done, const Result<void>& outcome) {
  world_.scheduler.post(guard_.wrap([done, outcome] { done(outcome); }));
}

Result<void> Joiner::open_directory() {
  Disk& disk = world_.disk;
  const std::string& data_dir = options_.data_dir;
  // If the server used this path, the directory would look empty, as if the keys had been lost.
  if (disk.file_exists(raft_io::identity_path(data_dir))) {
    return Error{fmt::format(
        "{} is a subdirectory of a data directory: pass its parent directory as --data-dir", data_dir)};
  }
  if (auto made = disk.make_directory(directory_); !made)
    return Error{fmt::format("--data-dir: {}", made.error().message)};
  auto attempt = disk.lock_file(data_dir + "/lock");
  if (!attempt) return attempt.error();
  if (attempt->lock == nullptr) {
    return Error{fmt::format(
        "{} is in use by another process{}: stop that one, or give each server its own --data-dir", data_dir,
        attempt->holder.empty() ? "" : fmt::format(" ({})", attempt->holder))};
  }
  directory_lock_ = std::move(attempt->lock);
  const auto found = raft_io::read_identity(disk, directory_);
  if (!found) return found.error();
  if (found->has_value()) identity_ = **found;
  return identity_.has_log ? Result<void>() : refuse_copied_snapshot(disk, directory_);
}

void Joiner::on_identity_saved(const Done& done) {
  shard_.set_replica_id(identity_.replica.value);
  has_identity_ = true;
  if (identity_.has_log && options_.bootstrap) {
    return end_start(done, Error{fmt::format("{} already holds a replica of shard {}: no shard was created",
                                             options_.data_dir, identity_.shard.hex())});
  }
  if (identity_.has_log) return start_replica({}, done);
  const bool is_standalone = options_.name.empty() && join_address_.empty();
  if (is_standalone || options_.bootstrap) {
    if (identity_.shard.is_none()) identity_.shard = draw_id(world_.rng);
    identity_.shard_name = options_.name;
    return start_replica(membership_of_self(), done);
  }
  log::info("{} is empty: this server waits {}", options_.data_dir,
            join_address_.empty()
                ? fmt::format("until the servers.json of a proxy lists {}", placement_.self().text())
                : fmt::format("for the shard at {} to add it", join_address_));
  apply_new_topology();
  end_start(done, {});
}

raft::Membership Joiner::membership_of_self() const {
  return raft::Membership({{identity_.replica, placement_.self().text(), raft::MemberRole::kVoter}});
}

// If this server has no shard yet, the topology may assign it to one.
void Joiner::apply_new_topology() {
  const TopologyPtr& topology = placement_.topology().current();
  // New slots are served only once the topology is in the log.
  if (shard_.leads()) write_topology();
  if (replica() != nullptr || topology == nullptr || shard_.identity().replica.is_none()) return;
  const control::Part part = part_of(*topology, shard_.identity());
  const bool bootstraps = part == control::Part::kFounder;
  if (!bootstraps && part != control::Part::kJoiner) return;
  const Shard* shard = topology->find_shard_at(placement_.self());
  identity_.cluster = topology->cluster;
  identity_.shard = shard->id;
  identity_.shard_name = shard->name;
  log::info("this server {} shard '{}' ({})", bootstraps ? "creates" : "asks to join", shard->name,
            shard->id.hex());
  start_replica(bootstraps ? membership_of_self() : raft::Membership());
}

// The shard must exist first, because the topology is written to the shard's log. If this is interrupted, the
// next attempt continues with the same cluster id.
void Joiner::bootstrap_cluster(Topology topology, std::function<void(bool)> done) {
  if (first_topology_ || shard_.identity().replica.is_none() || (replica() != nullptr && !replica()->leads()))
    return done(false);
  Shard& own = topology.shards[static_cast<std::size_t>(topology.find_shard_at(placement_.self()) -
                                                        topology.shards.data())];
  if (!identity_.shard.is_none()) own.id = identity_.shard;
  if (replica() != nullptr && (may_get_foreign_keys(topology) || has_foreign_keys(topology)))
    return done(false);
  if (!identity_.cluster.is_none()) topology.cluster = identity_.cluster;
  own.founder = identity_.replica.value;
  identity_.cluster = topology.cluster;
  identity_.shard = own.id;
  identity_.shard_name = own.name;
  log::info("creating cluster {}; shards: {}", topology.cluster.hex(), topology.shards.size());
  first_topology_ = FirstTopology{std::move(topology), std::move(done)};
  shard_.set_creates_cluster(true);
  if (replica() != nullptr) return write_first_topology();
  start_replica(membership_of_self());
}

void Joiner::write_first_topology() {
  const auto finish = guard_.wrap([this] {
    if (!first_topology_) return;
    const auto done = std::move(first_topology_->done);
    first_topology_.reset();
    shard_.set_creates_cluster(false);
    done(placement_.topology().current() != nullptr);
  });
  // Deferred, so that the topology that has just been applied is adopted first.
  replica()->propose_topology({}, encode_topology(first_topology_->topology),
                              guard_.wrap([this, finish] { world_.scheduler.defer(finish); }));
}

// `initial` has the members of a shard that this replica creates, and is otherwise empty. If `done` is empty,
// an error stops the server.
void Joiner::start_replica(const raft::Membership& initial, const Done& done) {
  shard_.open_replica(directory_, identity_, initial, [this, done](const Result<void>& outcome) {
    // A standalone shard, or one made with --bootstrap, serves everything until there is a topology.
    if (outcome.ok() && identity_.cluster.is_none() && placement_.topology().current() == nullptr)
      placement_.ownership().serve_alone();
    shard_.observers().notify(&ShardObserver::on_members_changed);
    if (done) return done(outcome);
    if (!outcome.ok()) shard_.fail(outcome.error().message);
  });
}

void Joiner::on_election() {
  if (const bool leads = replica()->leads(); leads != std::exchange(was_leader_, leads)) {
    log::info("this server {} {} in term {}", leads ? "leads" : "is no longer the leader of",
              identity_.shard_name.empty() ? "its shard" : "shard '" + identity_.shard_name + "'",
              replica()->leadership().term);
  }
  if (on_leadership_transferred_ && !replica()->leads()) std::exchange(on_leadership_transferred_, nullptr)();
  if (first_topology_ && replica()->leads_with_all()) write_first_topology();
}

// --- members ---

// A replica that was removed while it was down learns of its removal from other replicas, because its own log
// still lists it.
bool Joiner::is_member() const {
  const raft::Core* core = replica()->core();
  if (core == nullptr || core->removed()) return false;
  const raft::Member* self = core->membership().find(identity_.replica);
  return self != nullptr && self->address == placement_.self().text();
}

// Returns true if the log lists this replica as a member, but the entry has not been applied. The entry may
// be uncommitted, and could be lost in a failover.
bool Joiner::is_joining() const {
  const raft::Core& core = *replica()->core();
  return core.membership().find(identity_.replica) != nullptr &&
         core.log().membership_at(core.applied()).find(identity_.replica) == nullptr;
}

// A replica without a leader may have been removed without knowing it.
bool Joiner::has_joined() const {
  return is_member() && !is_joining() && replica()->core()->leader();
}

// A removed replica asks to join again only if the topology lists it or another replica invites it. --join is
// not enough: the flag may be left over, and the replica may not know that its removal is committed.
bool Joiner::should_rejoin() const {
  const raft::Core& core = *replica()->core();
  const bool has_moved = !core.removed() && core.membership().find(identity_.replica) != nullptr;
  return has_moved || is_invited_ || !placement_.ownership().shard().empty();
}

void Joiner::tick() {
  const MonoTime now = world_.clock.turn_time();
  if (!has_identity_ || now < next_check_at_) return;
  next_check_at_ = now + limits::kJoinInterval;
  if (on_leadership_transferred_ && now >= transfer_deadline_)
    std::exchange(on_leadership_transferred_, nullptr)();
  check_directory_exists();
  if (replica() == nullptr) {
    apply_new_topology();
    if (replica() == nullptr && !join_address_.empty()) connect_to_members();
    return;
  }
  if (replica()->core() == nullptr) return;
  warn_if_leaderless(now);
  // --join counts as an invitation while the log is empty.
  is_invited_ = !has_joined() && (is_invited_ || replica()->core()->membership().empty() || is_joining());
  if (!is_member() && should_rejoin() && !placement_.is_misplaced()) {
    ask_to_join();
  } else {
    join_links_.clear();
  }
  if (shard_.leads()) write_topology();
  members_.tick();
}

// Detects that the data directory was deleted. Nothing else would notice, because open files can still be
// written. The server stops, since no majority may rely on these files. But the only replica of a shard keeps
// running, because its memory holds the last copy of the keys.
void Joiner::check_directory_exists() {
  if (shard_.has_lost_directory() || world_.disk.file_exists(raft_io::identity_path(directory_))) return;
  shard_.lose_directory();
  const raft::Core* core = replica() != nullptr ? replica()->core() : nullptr;
  if (core == nullptr || core->membership().voters() != 1 || !core->membership().has_voter(core->self())) {
    return shard_.fail(
        fmt::format("{} was deleted or moved away; started again, this server gets the keys from its shard's "
                    "other replicas",
                    options_.data_dir));
  }
  log::error(
      "{} was deleted or moved away, and this is the only replica: it takes no more writes, and loses its "
      "keys when "
      "it stops. Save them first: remove the shard from servers.json, so that they move, or read them with "
      "DUMP",
      options_.data_dir);
}

std::string Joiner::why_not_caught_up() const {
  const bool is_opening = replica() != nullptr && replica()->core() == nullptr;
  if (is_opening && replica()->is_log_stalled()) return "its disk is full, or reports errors";
  if (!has_identity_ || is_opening) return "it is reading its data directory";
  const TopologyPtr& topology = placement_.topology().current();
  const bool is_listed = topology != nullptr && topology->find_shard_at(placement_.self()) != nullptr;
  if (replica() == nullptr)
    return is_listed || !join_address_.empty() ? "it has not joined its shard yet" : "";
  if (topology != nullptr && !is_listed) return {};
  if (!has_joined() || !replica()->core()->is_settled_voter(identity_.replica))
    return "it has no leader, or no vote in its shard yet";
  const bool is_current =
      replica()->leads() ? replica()->leads_with_all() : replica()->is_current(world_.clock.now());
  return is_current ? "" : "it has not caught up with its shard";
}

void Joiner::report_waits(WaitReport& waits) const {
  if (leaderless_since_) {
    return waits.add(WaitName("election"), *leaderless_since_,
                     "the shard has no leader: a majority of its replicas must run, and reach each other");
  }
  if (refuses_topology_ && shard_.leads() && replica()->topology_version().is_none())
    return waits.add_ongoing(WaitName("edit"), 0, "{}", kRefusesToJoin);
  // A replica that was removed, or that is listed for another shard, is not expected to catch up.
  const bool has_log = replica() != nullptr && replica()->core() != nullptr;
  if (placement_.is_misplaced() || (has_log && !is_member() && !should_rejoin())) return;
  if (const std::string why = why_not_caught_up(); !why.empty())
    waits.add_ongoing(WaitName("catch-up"), 0, "this replica cannot stand in for another: {}", why);
}

// The warning names the voters, because servers.json may not list them any more.
void Joiner::warn_if_leaderless(MonoTime now) {
  if (!is_member() || !replica()->leadership().leader.empty()) {
    leaderless_since_.reset();
    is_leaderless_logged_ = false;
    return;
  }
  if (!leaderless_since_) leaderless_since_ = now;
  if (is_leaderless_logged_ || now - *leaderless_since_ < limits::kRecallPatience) return;
  is_leaderless_logged_ = true;
  const raft::Membership& members = replica()->core()->membership();
  std::vector<std::string> voters;
  for (const raft::Member& one : members.members()) {
    if (one.role == raft::MemberRole::kVoter) voters.push_back(one.address);
  }
  log::warn("this replica's shard has no leader: {} of its replicas must run: {}",
            voters.size() == members.quorum() ? "all" : fmt::format("at least {}", members.quorum()),
            fmt::join(voters, ", "));
}

bool Joiner::has_foreign_keys(const Topology& topology) const {
  return any_foreign_slot(topology, identity_.shard,
                          [this](Slot slot) { return shard_.store().slot_size(slot) > 0; });
}

// Returns true if writes that are not applied yet may add keys to slots of other shards.
bool Joiner::may_get_foreign_keys(const Topology& topology) const {
  return (!replica()->leads_with_all() || replica()->has_unapplied_commands()) &&
         any_foreign_slot(topology, identity_.shard, [](Slot /*slot*/) { return true; });
}

// Writes this server's topology to the log, if the log's topology is older.
void Joiner::write_topology() {
  const TopologyVersion version = placement_.topology().version();
  if (version <= replica()->topology_version() || version == version_being_written_) return;
  // A shard that started outside a cluster has the only copy of its keys, so its first topology must not
  // delete any.
  const bool is_first = replica()->topology_version().is_none();
  const Topology& topology = *placement_.topology().current();
  if (is_first && may_get_foreign_keys(topology)) return;
  version_being_written_ = version;
  refuses_topology_ = is_first && has_foreign_keys(topology);
  if (refuses_topology_) return log::error("{}", kRefusesToJoin);
  replica()->propose_topology({}, placement_.topology().message().payload,
                              guard_.wrap([this] { version_being_written_ = {}; }));
}

void Joiner::connect_to_members() {
  std::vector<Address> wanted;
  if (const TopologyPtr& topology = placement_.topology().current(); topology != nullptr) {
    const Shard* shard = topology->find_shard_at(placement_.self());
    if (shard != nullptr) wanted = shard->replicas;
  }
  if (const auto join = parse_address(join_address_); join.ok()) wanted.push_back(*join);
  // Only the leader can add this replica, and the other replicas know the leader.
  for (const auto& link : join_links_) {
    if (const auto leader = parse_address(link->leadership().leader); link->up() && leader.ok())
      wanted.push_back(*leader);
  }
  std::erase(wanted, placement_.self());
  std::erase_if(join_links_, [&wanted](const auto& link) {
    return std::find(wanted.begin(), wanted.end(), link->address()) == wanted.end();
  });
  PeerLinkHandler& handler = *this;
  for (const Address& address : wanted) {
    const bool is_there = std::any_of(join_links_.begin(), join_links_.end(),
                                      [&address](const auto& link) { return link->address() == address; });
    if (is_there) continue;
    // Any replica of the shard can answer the request, so --join may name a load balancer.
    const auto is_of_shard = [this](const WelcomeMessage& server, bool is_alias) {
      if (!identity_.shard.is_none()) return server.leadership.shard == identity_.shard;
      const bool has_name = !options_.name.empty() && server.shard_name == options_.name;
      return !server.leadership.shard.is_none() && (has_name || is_alias);
    };
    PeerLinkOptions link{.address = address, .name = "data server", .accepts_other = is_of_shard};
    join_links_.push_back(
        std::make_unique<PeerLink>(world_, std::move(link), placement_.topology(), handler));
  }
}

void Joiner::ask_to_join() {
  const JoinMessage join{identity_.shard, identity_.replica.value, placement_.self().text(), options_.level};
  // This replica may be the leader, at a new address.
  if (shard_.leads()) return members_.on_join(join);
  connect_to_members();
  for (const auto& link : join_links_) {
    if (!link->up()) continue;
    write_message(link->output(), join);
    link->flush();
  }
}

// With --join, this server learns the id of its shard from the first pong.
void Joiner::on_link_pong(PeerLink& /*link*/, const PongMessage& pong) {
  if (replica() != nullptr || join_address_.empty() || pong.shard.is_none()) return;
  identity_.shard = pong.shard;
  identity_.shard_name = options_.name;
  world_.scheduler.defer(guard_.wrap([this] {
    if (replica() != nullptr) return;
    start_replica({});
  }));
}

void Joiner::on_invite(const std::string& address) {
  if (!has_identity_ || (is_invited_ && join_address_ == address)) return;
  const bool is_taken =
      replica() == nullptr ? !join_address_.empty() : replica()->core() == nullptr || has_joined();
  if (is_taken) return;
  log::info("the replica at {} asks this server to join its shard", address);
  join_address_ = address;
  is_invited_ = true;
}

void Joiner::transfer_leadership(std::function<void()> done) {
  const bool asked = replica() != nullptr && replica()->leads() &&
                     replica()->core()->membership().voters() > 1 &&
                     replica()->transfer(std::nullopt).empty();
  if (!asked || !replica()->leads()) return done();
  on_leadership_transferred_ = std::move(done);
  transfer_deadline_ = world_.clock.turn_time() + limits::kHandOverPatience;
}

}  // namespace ringhold
