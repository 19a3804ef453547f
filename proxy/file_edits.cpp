#include "proxy/file_edits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>
#include <optional>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

namespace {

// The interval at which the proxy checks whether the cluster has applied the current edit.
constexpr std::chrono::milliseconds kEditPollInterval{10};

// Returns an error if the file is an outdated copy of CLUSTER SHOW's output. Unlike the proxy's own file,
// such a copy may lack edits that were made at this same proxy.
std::string why_outdated(const Topology& running, const ServersFile& copy) {
  if (copy.revision || !copy.epoch || *copy.epoch >= running.edited_at().epoch.value) return {};
  const std::vector<std::string> difference = describe_difference(running.specs(), copy.servers);
  if (difference.empty()) return {};
  return fmt::format(
      "the cluster was edited after this file's epoch {}, and the file would make: {}; make your edit in "
      "what `ringhold cluster show` prints",
      *copy.epoch, fmt::join(difference, ", "));
}

}  // namespace

FileEdits::FileEdits(const World& world, ServersFileKeeper& file, const control::Reconciler& reconciler,
                     const TopologyHolder& topology,
                     std::function<void(const control::Event&)> tell_reconciler)
    : world_(world),
      file_(file),
      reconciler_(reconciler),
      topology_(topology),
      tell_reconciler_(std::move(tell_reconciler)),
      poll_timer_(world.scheduler.make_timer([this] { advance_first_edit(); })) {}

void FileEdits::add(ClusterChange change, Done done) {
  if (edits_.size() == limits::kFileEditsMax)
    return done(Error{fmt::format("{} too many changes of the cluster wait", kTryAgain)});
  edits_.push_back({std::move(change), std::move(done), world_.clock.turn_time() + limits::kEditPatience});
  if (edits_.size() == 1) advance_first_edit();
}

void FileEdits::on_file_changed() {
  if (std::optional<ServersFile> file = std::exchange(renewed_file_, std::nullopt))
    tell_reconciler_(control::EpochRenewed{std::move(*file)});
}

void FileEdits::on_file_status() {
  if (file_reports_at_pending_reply_ && !poll_timer_->active()) poll_timer_->start(kEditPollInterval);
}

void FileEdits::advance_first_edit() {
  if (file_reports_at_pending_reply_ && !reconciler_.has_unsettled_edit() && !file_.is_saving()) {
    if (std::exchange(file_reports_at_pending_reply_, std::nullopt) == file_.reports()) renew_epoch([] {});
  }
  if (edits_.empty()) return;
  poll_timer_->start(kEditPollInterval);
  if (file_.is_saving()) return;
  Edit& edit = edits_.front();
  if (edit.is_submitted) return check_outcome(edit);
  file_.read_if_new();
  edit.running_before = running().specs();
  edit.change.command == CommandId::kClusterApply ? begin_apply(edit) : begin_command(edit);
}

void FileEdits::begin_command(Edit& edit) {
  edit.wanted = reconciler_.file_to_edit();
  Result<std::vector<ShardSpec>> specs = changed(edit.wanted.servers, edit.change);
  if (!specs) return refuse_and_restore_file(specs.error());
  edit.wanted.servers = std::move(*specs);
  if (const Result<void> harmless = reconciler_.check_replacing(edit.wanted); !harmless)
    return refuse_and_restore_file(harmless.error());
  const std::string text = format_servers_file(edit.wanted);
  if (const Result<ServersFile> parsed = parse_servers_file(text); !parsed)
    return refuse_and_restore_file(parsed.error());
  // If this edit builds on a pending edit, retrying or restoring the file would drop the pending edit.
  const bool is_alone = !reconciler_.has_unsettled_edit();
  file_.save(text, control::Origin::kCommand, [this, &edit, is_alone](const Result<void>& saved) {
    if (!saved) return finish(saved.error());
    edit.has_written = is_alone;
    submit_to_reconciler(edit);
  });
}

void FileEdits::begin_apply(Edit& edit) {
  if (edit.change.epoch && *edit.change.epoch < running().edited_at().epoch.value)
    return finish(
        Error{fmt::format("the cluster was edited after epoch {}; nothing was changed", *edit.change.epoch)});
  if (edit.change.text.empty()) {
    file_.read(control::Origin::kConfirmed);
    return submit_to_reconciler(edit);
  }
  Result<ServersFile> file = parse_servers_file(edit.change.text);
  if (!file) return finish(file.error());
  for (std::string why : {why_revision_refused(running(), *file), why_outdated(running(), *file)}) {
    if (!why.empty()) return finish(Error{std::move(why)});
  }
  edit.wanted = std::move(*file);
  file_.save(edit.change.text, control::Origin::kConfirmed, [this, &edit](const Result<void>& saved) {
    // A file with a revision is applied even if it cannot be saved. The revision keeps the older file, and
    // any older copy that arrives later, from undoing the edit.
    if (!saved && !edit.wanted.revision) return finish(saved.error());
    if (!saved) tell_reconciler_(control::FileRead{edit.wanted, control::Origin::kGiven});
    edit.has_written = saved.ok();
    submit_to_reconciler(edit);
  });
}

void FileEdits::submit_to_reconciler(Edit& edit) {
  edit.is_submitted = true;
  edit.reports = file_.reports();
}

void FileEdits::check_outcome(Edit& edit) {
  const std::optional<control::Pending>& pending = reconciler_.pending();
  const bool is_late = world_.clock.turn_time() >= edit.deadline;
  const bool is_refused = pending && !pending->error.empty();
  if (reconciler_.has_unsettled_edit() && !is_refused) {
    if (!is_late) return;
    if (edit.has_saved()) file_reports_at_pending_reply_ = edit.reports;
    return finish(fmt::format("{} {}", kEditPending, pending ? pending->note : "being applied"));
  }
  // The file has changed again, so the reconciler's result does not refer to this edit.
  if (file_.reports() != edit.reports) {
    if (is_in_effect(edit)) return finish(std::string("OK"));
    return finish(Error{"servers.json was changed again meanwhile; see `ringhold cluster show`"});
  }
  if (!is_refused) return finish_with_ok();
  const bool is_overtaken = running().specs() != edit.running_before;
  if (is_overtaken && edit.has_written && edit.change.command != CommandId::kClusterApply && !is_late) {
    edit.is_submitted = false;
    return advance_first_edit();
  }
  refuse_and_restore_file(Error{fmt::format("servers.json: {}", pending->error)});
}

bool FileEdits::is_in_effect(const Edit& edit) const {
  if (edit.change.command != CommandId::kClusterApply) return has_change(running().specs(), edit.change);
  if (edit.change.text.empty()) return !reconciler_.pending();
  const Result<ServersFile> resolved = resolve_short_form(running(), edit.wanted);
  return resolved && describe_difference(running().specs(), resolved->servers).empty();
}

void FileEdits::finish_with_ok() {
  if (!edits_.front().has_saved()) return finish(std::string("OK"));
  renew_epoch([this] { finish(std::string("OK")); });
}

void FileEdits::renew_epoch(const std::function<void()>& done) {
  renewed_file_ = reconciler_.file_with_new_epoch();
  if (!renewed_file_) return done();
  const auto on_saved = [this, done](const Result<void>& saved) {
    // If the save has failed because an editor has replaced the file, the new epoch still counts, and this
    // read records it. If the file is unchanged, its old epoch remains valid.
    if (!saved) file_.read_if_new();
    renewed_file_.reset();
    done();
  };
  file_.save(format_servers_file(*renewed_file_), control::Origin::kRenewed, on_saved);
}

// Fails the current edit, and restores the file so that it does not keep the refused edit.
void FileEdits::refuse_and_restore_file(const Error& why) {
  const Edit& edit = edits_.front();
  if (!edit.has_written || file_.reports() != edit.reports) return finish(why);
  ServersFile file = reconciler_.running_file();
  if (!edit.wanted.revision) file.revision.reset();
  file_.save(format_servers_file(file), control::Origin::kSaved,
             [this, why](const Result<void>& /*saved*/) { finish(why); });
}

void FileEdits::finish(const Result<std::string>& outcome) {
  const Done done = std::move(edits_.front().done);
  edits_.pop_front();
  done(outcome);
}

}  // namespace ringhold
