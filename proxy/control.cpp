#include "proxy/control.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/upstream/server_facts.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

namespace {
constexpr std::chrono::milliseconds kFirstUsersPatience{250};

// The reports of all servers come nearly at once, and are added up together.
constexpr std::chrono::milliseconds kReportPause{5};
// A file that cannot be written mostly stays so.
constexpr std::chrono::seconds kUpdateRetryPause{30};

}  // namespace

Control::Control(World world, ControlOptions options)
    : world_(world),
      options_(std::move(options)),
      file_(world_, options_.servers_file,
            [this](const Result<ServersFile>& file, control::Origin origin) { on_file(file, origin); }),
      events_(options_.keeps_events ? std::make_unique<ProxyEvents>(world_, topology_) : nullptr),
      users_(world_, topology_,
             {.file = options_.acl_file,
              .is_standalone = [] { return false; },
              .on_users =
                  [this](const acl::UserSetPtr& users, bool are_first) {
                    if (on_users) on_users(users, are_first);
                  },
              .events = events_.get(),
              .shows_warning = true,
              .passwords = options_.passwords}),
      reconciler_(world_.rng, file_.basis()),
      edits_(world_, file_, reconciler_, topology_, [this](const control::Event& event) { take(event); }),
      spread_timer_(world_.scheduler.make_timer([this] { spread_leaders(); })),
      update_timer_(world_.scheduler.make_timer([this] { update_file(); })),
      tick_timer_(world_.scheduler.make_timer([this] { take(control::Tick{}); })),
      figures_timer_(world_.scheduler.make_timer([this] {
        for (const auto& [address, server] : servers_) server.link->ask_figures();
      })),
      report_timer_(world_.scheduler.make_timer([this] { report_figures(); })),
      retire_timer_(world_.scheduler.make_timer([this] { retired_links_.clear(); })),
      refresh_timer_(world_.scheduler.make_timer([this] { end_refresh(); })),
      users_timer_(world_.scheduler.make_timer([this] { take_first_users(); })) {
  topology_.on_change = [this](const TopologyPtr& before) {
    if (before != nullptr) note_left_shards(*before, *topology_.current());
    // The first topologies may come from replicas that are behind: what lies between them is not news.
    if (before != nullptr && events_ != nullptr && has_users_) events_->on_topology_changed(*before);
    on_topology_changed();
  };
}

Result<void> Control::start() {
  // Saving a file again applies it, if it was refused or not followed after the start.
  file_.on_saved_unchanged([this] {
    const auto& pending = reconciler_.pending();
    if (pending ? !pending->error.empty() : !reconciler_.behind().empty())
      file_.read(control::Origin::kConfirmed);
  });
  Result<ServersFile> file = file_.start();
  if (!file) return file.error();
  if (Result<void> started = users_.start(); !started) return started;
  take(control::FileRead{std::move(*file), control::Origin::kStart});
  return {};
}

// --- what happens ---

void Control::on_file(const Result<ServersFile>& file, control::Origin origin) {
  edits_.on_file_changed();
  if (file) {
    log::info("{} has changed: {} shards", options_.servers_file, file->servers.size());
    return take(control::FileRead{*file, origin});
  }
  log::error("{}", file.error().message);
  // The message names the file, and so does the pending edit.
  std::string_view why = file.error().message;
  if (const std::string prefix = options_.servers_file + ": "; why.starts_with(prefix))
    why.remove_prefix(prefix.size());
  take(control::FileBroken{std::string(why)});
}

void Control::on_file_status() {
  file_.store_basis(reconciler_.stored_basis());
  edits_.on_file_status();
  if (!update_timer_->active() && !reconciler_.behind().empty())
    update_timer_->start(limits::kFileUpdateDelay);
}

void Control::update_file() {
  file_.read_if_new();
  const auto log_behind = [this](const std::string& why_not_updated) {
    const std::string behind = reconciler_.behind();
    if (behind.empty() || std::exchange(logged_behind_, why_not_updated) == why_not_updated) return;
    log::warn("{}: {}; {}", options_.servers_file, behind, why_not_updated);
  };
  if (file_.is_saving()) return update_timer_->start(limits::kFileUpdateDelay);
  const std::optional<ServersFile> update = reconciler_.update_of_file();
  if (!update) return log_behind("it is not updated, since it may have an edit of its own");
  file_.save(
      format_servers_file(*update), control::Origin::kSaved, [this, log_behind](const Result<void>& saved) {
        if (saved) {
          logged_behind_.clear();
          return log::info("{} was behind the running topology, and has been updated", options_.servers_file);
        }
        log_behind(saved.error().message);
        update_timer_->start(kUpdateRetryPause);
      });
}

void Control::on_topology_changed() {
  const TopologyPtr& topology = topology_.current();
  log::info("topology {} of cluster {}: {} shards, authority '{}'", topology->version.text(),
            topology->cluster.hex(), topology->shards.size(), topology->authority);
  for (const auto& [address, server] : servers_) server.link->show_topology();
  // Keys have moved with their slots: nobody should see the new slots beside the old figures for long.
  figures_timer_->start(limits::kHousekeepingInterval);
  take(control::TopologyTaken{topology});
  update_members();
  if (!spread_timer_->active()) spread_timer_->start(limits::kSpreadInterval);
  if (on_topology) on_topology(topology);
  if (has_users_) {
    users_.on_topology_changed();
  } else if (!users_timer_->active()) {
    users_timer_->start(kFirstUsersPatience);
  }
  // From a link's callback: an edit may be sent on that very link, but only after this message has been
  // handled.
  world_.scheduler.defer(guard_.wrap([this] { take(control::Tick{}); }));
}

// The first topology may come from a replica that is behind, and lack a revocation. So clients wait until a
// leader has shown its topology, or the other servers have had time to show theirs.
void Control::take_first_users() {
  has_users_ = true;
  users_timer_->stop();
  users_.on_topology_changed();
}

Control::Server* Control::server_of(const PeerLink& link) {
  const auto found = servers_.find(link.address());
  return found == servers_.end() || found->second.link.get() != &link ? nullptr : &found->second;
}

void Control::on_link_up(PeerLink& link) {
  log::info("{} is up", link.address().text());
  if (Server* server = server_of(link); server != nullptr) {
    server->is_failure_logged = false;
    if (events_ != nullptr) events_->on_link_up(link);
  }
  tell(link);
}

void Control::on_link_down(PeerLink& link) {
  if (link.has_failed()) leader_plan_.on_link_down(link.address());
  if (link.has_failed() && is_warning_)
    log::warn("{} is down: {}", link.address().text(), link.down_reason());
  if (Server* server = server_of(link); server != nullptr) {
    if (events_ != nullptr) events_->on_link_down(link);
    server->pong.reset();
    server->ops = 0;
    server->awaited_ping = 0;
    server->holds_up_refresh = false;
  }
  tell(link);
  end_refresh_if_answered();
}

void Control::on_link_failed(PeerLink& link) {
  Server* server = server_of(link);
  if (server == nullptr) return;
  // `ringhold status` has the present reason.
  if (!std::exchange(server->is_failure_logged, true) && is_warning_)
    log::warn("{} cannot be reached: {}", link.address().text(), link.down_reason());
  tell(link);
}

void Control::on_link_pong(PeerLink& link, const PongMessage& pong) {
  Server* server = server_of(link);
  if (server == nullptr) return;
  const MonoTime now = world_.clock.turn_time();
  // Two reports in quick succession give no useful rate.
  const bool is_first = !server->pong || pong.ops < server->counted_ops;
  if (is_first || now - server->counted_at > limits::kPingInterval / 2) {
    const double seconds = std::chrono::duration<double>(now - server->counted_at).count();
    if (!is_first) server->ops = static_cast<double>(pong.ops - server->counted_ops) / seconds;
    server->counted_ops = pong.ops;
    server->counted_at = now;
  }
  if (!server->pong) record_missing_backup(link.address(), *server, pong);
  server->pong = pong;
  const std::optional<SiteFigures> before = std::exchange(server->site, pong.site);
  if (pong.ping != 0) {
    server->resident_bytes = pong.resident_bytes;
    server->large_slots = pong.large_slots;
  } else if (before) {
    server->site->disk_free_bytes = before->disk_free_bytes;
    server->site->disk_size_bytes = before->disk_size_bytes;
  }
  if (pong.ping == server->awaited_ping) {
    server->awaited_ping = 0;
    server->holds_up_refresh = false;
  }
  if (!has_users_ && link.leads() && facts_of(link, pong).knows_keys() && !pong.version.is_none() &&
      pong.version <= topology_.version())
    take_first_users();
  count_use(link, pong.figures);
  record_members(link, pong);
  tell(link);
  if (on_figures && !report_timer_->active()) report_timer_->start(kReportPause);
  end_refresh_if_answered();
}

// The cache is not refused, because that is also how a cache whose disk is lost comes back.
void Control::record_missing_backup(const Address& address, Server& server, const PongMessage& pong) {
  if (pong.keys > 0 || (pong.cache && pong.cache->has_loaded_file)) {
    server.unloaded_keys = 0;
    return;
  }
  const control::ServerFacts* known = find(reconciler_.servers(), address);
  if (known == nullptr || !known->held || !known->held->cache || !known->held->cache->has_backup_file ||
      known->held->keys == 0)
    return;
  server.unloaded_keys = known->held->keys;
  server.unloaded_at = world_.clock.turn_time();
  log::warn("{} had {} keys, and has started without its backup file", address.text(), server.unloaded_keys);
}

void Control::report_figures() {
  const auto& known = reconciler_.servers();
  const bool all_know = std::all_of(known.begin(), known.end(), [](const auto& item) {
    return !item.second.holds || !item.second.leads || item.second.knows_keys();
  });
  if (!all_know) return;
  StoreFigures sum = figures();
  sum.peak_bytes = peak_bytes_ = std::max(peak_bytes_, sum.used_bytes);
  on_figures(sum);
}

void Control::on_link_edit_result(PeerLink& /*link*/, const EditResultMessage& result) {
  if (result.request == asked_) {
    const bool is_made = result.status == EditStatus::kApplied;
    answer_asked(is_made ? Result<std::string>(std::string("OK")) : Error{result.message});
  }
  take(control::EditAnswered{result});
}

void Control::on_link_cluster_events(PeerLink& link, const EventsMessage& message) {
  if (events_ != nullptr) events_->on_message(link, message);
}

void Control::review_servers() {
  if (events_ == nullptr) return;
  std::vector<const PeerLink*> links;
  links.reserve(servers_.size());
  for (const auto& [address, server] : servers_) links.push_back(server.link.get());
  events_->review(links);
}

// --- what is done ---

void Control::tell(const PeerLink& link) {
  if (const Server* server = server_of(link); server != nullptr)
    take(control::ServerSaid{link.address(), facts_of(link, server->pong)});
}

void Control::take(const control::Event& event) {
  const control::Output output = reconciler_.step(world_.clock.turn_time(), event);
  for (const auto& remark : output.remarks) {
    remark.is_error ? log::error("{}: {}", options_.servers_file, remark.text)
                    : log::info("{}: {}", options_.servers_file, remark.text);
  }
  if (events_ != nullptr) events_->on_refusal(reconciler_.pending() ? reconciler_.pending()->error : "");
  if (output.servers_changed) sync_links();
  if (output.look_again_in) tick_timer_->start(*output.look_again_in);
  if (output.request) send(*output.request);
  if (output.file_status_changed) on_file_status();
  if (output.take_up != nullptr) topology_.offer(output.take_up);
  if (!reconciler_.awaits(asked_))
    answer_asked(Error{"the connection to the authority was lost before it answered; see `ringhold status`"});
}

void Control::send(const control::EditRequest& request) {
  PeerLink& link = *servers_.at(request.to).link;
  const std::string users = request.expected.is_none() ? users_.first_users() : "";
  write_message(link.output(),
                EditMessage{request.number, request.expected, request.takeover,
                            format_servers_file({.servers = request.specs, .revision = request.revision}),
                            request.founders, request.ask,
                            /*payload=*/{}, request.caches, request.change.forgotten, request.change.pace,
                            request.know_databases, users, request.absent_caches});
  link.flush();
}

void Control::sync_links() {
  std::set<Address> wanted;
  for (const auto& item : reconciler_.servers()) wanted.insert(item.first);
  if (topology() != nullptr) {
    for (const Shard& shard : topology()->shards) {
      for (Address& address : leaving_members(shard)) wanted.insert(std::move(address));
    }
  }
  for (auto it = servers_.begin(); it != servers_.end();) {
    if (wanted.contains(it->first)) {
      ++it;
      continue;
    }
    if (events_ != nullptr) events_->forget(*it->second.link);
    // One of its callbacks may be on the stack, and the server must still learn that it was removed.
    retired_links_.push_back(std::move(it->second.link));
    use_.forget(it->first);
    it = servers_.erase(it);
    retire_timer_->start(limits::kDepartedLinkTime);
  }
  PeerLinkHandler& handler = *this;
  for (const Address& address : wanted) {
    Server& server = servers_[address];
    const bool is_listed = reconciler_.servers().contains(address);
    // The reconciler has forgotten what this link has reported.
    if (std::exchange(server.is_only_member, !is_listed) && is_listed) {
      world_.scheduler.defer(guard_.wrap([this, address] {
        if (const auto found = servers_.find(address); found != servers_.end()) tell(*found->second.link);
      }));
    }
    if (server.link != nullptr) continue;
    server.link =
        std::make_unique<PeerLink>(world_, PeerLinkOptions{address, options_.caller}, topology_, handler);
  }
}

}  // namespace ringhold
