#include "dataserver/session/server_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/checksum.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/process/command_event.h"
#include "dataserver/archive/archive_replies.h"
#include "dataserver/session/peer_control.h"

namespace ringhold {

namespace {

std::pair<std::string_view, EventSeverity> state_of_job(const LoadJob& job) {
  if (job.phase == LoadPhase::kDone) return {"is complete", EventSeverity::kGood};
  if (job.phase == LoadPhase::kAborted) return {"was given up", EventSeverity::kWarning};
  if (!job.error.empty()) return {"has failed", EventSeverity::kError};
  return {"has begun", EventSeverity::kInfo};
}

}  // namespace

ServerEvents::ServerEvents(const World& world, LocalShard& shard) : world_(world), shard_(shard) {
  shard.scripts().hooks.on_flush = [this](const CommandRow& row, Database database) {
    record_script_flush(row, database, shard_.noloop_client() & ~kWithoutNoloop);
  };
}

void ServerEvents::open_file(const std::string& data_dir) {
  file_ = std::make_unique<events::EventFile>(world_, log_, data_dir + "/events");
}

void ServerEvents::finish(std::function<void()> done) {
  file_ != nullptr ? file_->finish(std::move(done)) : world_.scheduler.defer(std::move(done));
}

// --- commands ---

void ServerEvents::report(ClusterEvent event) {
  const bool is_spread = (event.database == "0" && !shard_.accepts_all_keys()) || event.database == "all";
  if (is_spread && event.tenant_id == kNoTenant && shard_.placement().is_sharded({})) {
    event.shard = shard_.placement().shard_name();
    event.text += fmt::format(", only at shard '{}'", event.shard);
  }
  log_.record(std::move(event));
}

void ServerEvents::record_script_flush(const CommandRow& row, Database database, std::uint64_t client) {
  ClusterEvent event = flush_event(row, database, shard_.store().tenants().owner(database));
  event.text += ", in a script";
  event.client = client;
  report(std::move(event));
}

void ServerEvents::on_transfer_command(const Call& call, std::uint64_t client) {
  std::optional<std::uint64_t> run;
  if (call.row->id == CommandId::kArchiveAck) {
    record_backup(call.args[3], client);
  } else if (call.row->id == CommandId::kLoadBegin) {
    if (const std::optional<LoadBegin> begin = decode_load_begin(call.args[4])) run = begin->spec.run;
  } else if (call.row->id == CommandId::kLoadEnd) {
    run = parse_uint64(call.args[3]);
  }
  if (!run) return;
  if (job_clients_.size() > limits::kLoadJobsMax) job_clients_.clear();
  job_clients_[*run] = client;
}

// A backup sends the same token to all shards, so their events get the same id. An export has no backup time,
// and is not recorded. If an event ends a period that can be restored, its `time` is the end of that period,
// and its `last` is the present.
void ServerEvents::record_backup(std::string_view argument, std::uint64_t client) {
  std::string_view encoded_note;
  std::optional<ArchiveAck> ack = decode_archive_ack(argument, &encoded_note);
  if (!ack) return;
  const ArchiveNote note = decode_archive_note(encoded_note);
  const auto record = [&](std::string_view what, std::uint64_t id, EventSeverity severity, UnixMs from,
                          UnixMs to = 0) {
    const UnixMs now = world_.clock.wall_ms();
    log_.record({.kind = EventKind::kBackup,
                 .severity = severity,
                 .text = fmt::format("`ringhold backup{}{}` {}",
                                     note.location.empty() ? "" : " " + shell_word(note.location),
                                     ack->follows ? " --follow" : "", what),
                 .id = id,
                 .series = checksum(ack->archive.hex()),
                 .time = to != 0 ? to : now,
                 .last = to == now ? now + 1 : now,
                 .database = note.location,
                 .client = client,
                 .amount = static_cast<std::uint64_t>(from)});
  };
  if (ack->kind == ArchiveAck::Kind::kRelease && ack->token == 0) {
    const auto& claims = shard_.state().claims().all();
    const auto ended = claims.find(ack->archive);
    if (ended == claims.end() || !ended->second.follows) return;
    ack = ended->second;
    return record("was given up", checksum("end of backup", ack->token), EventSeverity::kWarning, 0,
                  ack->backup_at);
  }
  const std::uint64_t run = checksum("backup", ack->token);
  if (!ack->follows) {
    if (ack->kind == ArchiveAck::Kind::kRelease && ack->backup_at != 0)
      record("is complete", run, EventSeverity::kGood, note.covers_from, ack->backup_at);
    return;
  }
  if (ack->kind == ArchiveAck::Kind::kClaim) record("has begun", run, EventSeverity::kInfo, 0);
  const std::uint64_t period = checksum(std::to_string(note.covers_from), run);
  if (note.covers_from != 0 && std::exchange(recorded_period_, period) != period)
    record("has an archive that can be restored", period, EventSeverity::kInfo, note.covers_from);
}

// --- the shard's state ---

void ServerEvents::tick() {
  if (shard_.serving_term() == 0) return;
  if (shard_.is_durable()) record_leadership();
  record_job_events();
}

void ServerEvents::record_leadership() {
  const std::uint64_t term = shard_.serving_term();
  if (std::exchange(recorded_term_, term) == term) return;
  const std::string name(shard_.placement().shard_name());
  const std::uint64_t series = checksum("leader of " + shard_.served_shard().hex());
  log_.record({.kind = EventKind::kLeader,
               .text = fmt::format("{} leads {} in term {}", shard_.placement().self().text(),
                                   name.empty() ? "its shard" : "shard '" + name + "'", term),
               .id = checksum(std::to_string(term), series),
               .series = series,
               .shard = name});
}

// Records the events of restores and imports. Every shard and every later leader records identical events,
// because their id and time come from the restore or import itself.
void ServerEvents::record_job_events() {
  std::map<std::uint64_t, std::string_view> before = std::exchange(job_states_, {});
  for (const LoadJob& job : shard_.state().loader().jobs()) {
    const auto [state, severity] = state_of_job(job);
    job_states_[job.spec.run] = state;
    if (before[job.spec.run] == state) continue;
    const auto client = job_clients_.find(job.spec.run);
    const std::string why = severity == EventSeverity::kError ? ": " + job.error : "";
    log_.record({.kind = EventKind::kRestore,
                 .severity = severity,
                 .text = fmt::format("`ringhold {}` {}{}", job.spec.title, state, why),
                 .id = checksum(state, job.spec.run),
                 .time = job.changed_at,
                 .client = client != job_clients_.end() ? client->second : 0});
  }
}

// --- proxies ---

bool ServerEvents::on_message(PeerConnection& peer, const EventsMessage& message) {
  const auto send = [&peer](std::string_view records, std::optional<std::uint64_t> digest) {
    if (!peer.is_open()) return;
    write_message(peer.stream->output(), EventsMessage{digest, records});
    peer.stream->flush();
  };
  const auto unsent = [&peer] { return peer.is_open() ? peer.stream->unsent() : 0; };
  if (!exchange_.has(&peer)) exchange_.accept(&peer, {unsent, send});
  return exchange_.receive(&peer, message.records, message.digest);
}

}  // namespace ringhold
