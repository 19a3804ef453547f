#include "tests/golden/control_world.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace ringhold::golden {

using namespace control;

std::string text_of(const std::vector<ShardSpec>& specs) {
  std::vector<std::string> shards;
  for (const ShardSpec& spec : specs) {
    std::vector<std::string> replicas;
    for (const Address& address : spec.replicas) replicas.push_back(address.text());
    const std::string weight = spec.weight == 1 ? "" : fmt::format("/{}", spec.weight);
    shards.push_back(fmt::format("{}={}{}", spec.name, fmt::join(replicas, ","), weight));
  }
  return fmt::format("{}", fmt::join(shards, " "));
}

ControlWorld::Server& ControlWorld::add(const Address& address, bool keeps_log) {
  Server& server = servers_[address] = Server{.keeps_log = keeps_log};
  if (keeps_log) server.replica.bytes[0] = static_cast<std::uint8_t>(++replicas_);
  return server;
}

ControlWorld::Server* ControlWorld::find(const Address& address) {
  const auto found = servers_.find(address);
  return found == servers_.end() ? nullptr : &found->second;
}

ServerFacts ControlWorld::facts_of(const Address& address, const Server& server) const {
  ServerFacts facts;
  facts.is_up = server.is_up;
  facts.was_tried = true;
  facts.why_down = "refused";
  facts.down_since = now_;
  if (!server.is_up) return facts;
  const std::uint64_t term = std::max<std::uint64_t>(server.term, server.keeps_log ? 1 : 0);
  facts.leadership = {term, server.leads ? address.text() : "", server.shard};
  facts.leads = server.leads || !server.keeps_log;
  facts.version = server.topology == nullptr ? TopologyVersion{} : server.topology->version;
  facts.remembered = server.remembered;
  facts.remembers = server.remembered != nullptr;
  facts.holds = {server.replica, server.shard, server.shard.is_none() ? 0U : 1U, server.keys};
  return facts;
}

void ControlWorld::hear(const Address& address) {
  const Server& server = servers_.at(address);
  take(ServerSaid{address, facts_of(address, server)});
  const bool is_news = server.is_up && server.topology != nullptr &&
                       (topology_ == nullptr || topology_->version < server.topology->version);
  if (!is_news || !proxy_->servers().contains(address)) return;
  topology_ = server.topology;
  take(TopologyTaken{topology_});
  take(Tick{});
}

void ControlWorld::take(const Event& event) {
  show(proxy_->step(now_, event));
}

void ControlWorld::show(const Output& output) {
  const std::optional<Pending>& pending = proxy_->pending();
  for (const Output::Remark& remark : output.remarks) {
    if (!pending || (remark.text != pending->error && !pending->note.starts_with(remark.text)))
      say("proxy logs: " + remark.text);
  }
  if (output.request) {
    const EditRequest& request = *output.request;
    request_ = request;
    std::string line = fmt::format("proxy asks {}: {}{}", request.to.text(),
                                   request.expected.is_none() ? "found " : "make ", text_of(request.specs));
    if (!request.expected.is_none()) line += fmt::format(" of topology {}", request.expected.text());
    if (request.revision) line += fmt::format(", revision {}", *request.revision);
    if (request.takeover) line += ", in the place of who decided";
    for (const ShardFounder& founder : request.founders)
      line += fmt::format("; {} has a log for '{}'", founder.replica.hex().substr(0, 2), founder.shard_name);
    say(line);
  }
  if (pending != pending_) {
    pending_ = pending;
    if (!pending) {
      say("status: as the file says");
    } else if (pending->error.empty()) {
      say("status: " + pending->note);
    } else {
      say(fmt::format("status: not applied: {}{}", pending->error,
                      pending->note.empty() ? "" : "; " + pending->note));
    }
  }
  if (!output.refusal.empty()) say("refused: " + output.refusal);
  if (const std::string behind = proxy_->behind();
      std::exchange(behind_, behind) != behind && !behind.empty())
    say("status: " + behind);
  if (output.look_again_in) ticks_at_ = now_ + *output.look_again_in;
  if (output.take_up != nullptr) spread(*output.take_up);
}

void ControlWorld::wait(MonoTime::duration time) {
  const MonoTime end = now_ + time;
  while (ticks_at_ && *ticks_at_ <= end) {
    now_ = *std::exchange(ticks_at_, std::nullopt);
    take(Tick{});
  }
  now_ = end;
}

namespace {

std::string text_of(const ServersFile& file) {
  return (file.epoch ? fmt::format("e{} ", *file.epoch) : "") +
         (file.revision ? fmt::format("r{} ", *file.revision) : "") + golden::text_of(file.servers);
}

}  // namespace

void ControlWorld::update_file() {
  const std::optional<ServersFile> update = proxy_->update_of_file();
  say(update ? "proxy writes " + text_of(*update) : "proxy leaves the file alone");
  if (update) take(FileRead{*update});
}

void ControlWorld::show_file_to_edit() {
  const ServersFile file = proxy_->file_to_edit();
  const Result<void> harmless = proxy_->check_replacing(file);
  say(harmless ? "a command edits " + text_of(file) : "a command is refused: " + harmless.error().message);
}

void ControlWorld::restart_proxy(bool has_stored_basis) {
  std::string stored = has_stored_basis ? proxy_->stored_basis() : "";
  proxy_.emplace(rng_, std::move(stored));
  behind_.clear();
  topology_ = nullptr;
  pending_.reset();
  ticks_at_.reset();
  request_.reset();
}

bool ControlWorld::decide(bool answers) {
  if (!request_) return false;
  const EditRequest request = *std::exchange(request_, std::nullopt);
  Server& server = servers_.at(request.to);
  EditResultMessage result = decide_as(request.to, server, request, answers);
  if (answers) take(EditAnswered{std::move(result)});
  return true;
}

bool ControlWorld::make_elsewhere(const std::vector<ShardSpec>& specs) {
  const Result<Topology> next = edit_topology(*topology_, {specs}, rng_, /*new_generation=*/false);
  if (!next.ok()) return false;
  for (auto& item : servers_) item.second.topology = std::make_shared<const Topology>(*next);
  return true;
}

EditResultMessage ControlWorld::decide_as(const Address& address, Server& server, const EditRequest& request,
                                          bool answers) {
  const std::string file = format_servers_file({.servers = request.specs, .revision = request.revision});
  const Decider decider{{address, server.keeps_log, server.replica, server.shard},
                        server.topology,
                        server.remembered,
                        server.has_decided};
  const Decision decision = control::decide(
      decider,
      {request.number, request.expected, request.takeover, file, request.founders, request.ask,
       /*payload=*/{}, request.caches, request.change.forgotten, EditMessage::Pace::kAsBefore,
       request.know_databases, /*first_users=*/{}, request.absent_caches},
      rng_);
  const auto end = [&](EditStatus status, const std::string& message) {
    say(fmt::format("{} {}: {}", address.text(), answers ? "answers" : "answers, and is not heard",
                    message.empty() ? "done" : message));
    return EditResultMessage{request.number, status, message, request.ask};
  };
  if (const auto* answer = std::get_if<Answer>(&decision)) {
    // Its topology comes before its answer.
    if (answer->status == EditStatus::kConflict) spread(Topology(*server.topology));
    return end(answer->status, answer->message);
  }
  server.has_decided = true;
  if (const auto* first = std::get_if<Found>(&decision)) {
    say(fmt::format("{} founds the cluster: topology {}", address.text(), first->topology.version.text()));
    spread(first->topology);
    return end(EditStatus::kApplied, "");
  }
  const auto& made = std::get<Succeed>(decision);
  say(fmt::format("{} makes topology {}, decided by '{}'", address.text(), made.next.version.text(),
                  made.next.authority));
  tell_moves(made.next);
  spread(made.next);
  return end(EditStatus::kApplied, "");
}

void ControlWorld::tell_moves(const Topology& topology) {
  std::map<std::pair<std::string, std::string>, int> moves;
  for (std::uint16_t i = 0; i < kSlotCount; ++i) {
    const Shard& from = topology.owner(Slot{i});
    const Shard& to = topology.wanted_owner(Slot{i});
    if (&from != &to) ++moves[{from.name, to.name}];
  }
  for (const auto& [way, slots] : moves)
    say(fmt::format("{} slots are to move from '{}' to '{}', with their keys", slots, way.first, way.second));
}

void ControlWorld::spread(const Topology& topology) {
  topology_ = std::make_shared<const Topology>(topology);
  for (auto& [address, server] : servers_) {
    if (!server.is_up) continue;
    server.topology = topology_;
    server.remembered = nullptr;
    const Part part = part_of(topology, {address, server.keeps_log, server.replica, server.shard});
    if (part == Part::kFounder || part == Part::kJoiner) {
      const Shard& shard = *topology.find_shard_at(address);
      const bool founds = part == Part::kFounder;
      server.shard = shard.id;
      server.term = 1;
      server.leads = founds;
      say(fmt::format("{} {} shard '{}'", address.text(), founds ? "founds" : "joins", shard.name));
    } else if (const std::string trouble = trouble_of(part); !trouble.empty()) {
      say(fmt::format("{} takes no part: {}", address.text(), trouble));
    }
  }
  take(TopologyTaken{topology_});
  for (const auto& item : servers_) hear(item.first);
  take(Tick{});
}

}  // namespace ringhold::golden
