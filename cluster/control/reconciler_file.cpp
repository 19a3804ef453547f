// The part of the Reconciler that compares servers.json with the running topology. The file may be up to
// date, edited, outdated, or both edited and outdated.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cluster/control/caches.h"
#include "cluster/control/reconciler.h"
#include "common/base/bug.h"

namespace ringhold::control {

std::optional<ServersFile> Reconciler::resolved_file() const {
  if (!file_ || topology_ == nullptr) return std::nullopt;
  Result<ServersFile> resolved = resolve_short_form(*topology_, file_->file);
  return resolved ? std::optional(std::move(*resolved)) : std::nullopt;
}

void Reconciler::begin_basis() {
  const ServersFile first =
      std::exchange(first_file_, std::nullopt).value_or(ServersFile{topology_->specs()});
  const Result<ServersFile> resolved = resolve_short_form(*topology_, first);
  basis_.begin(*topology_, std::exchange(stored_basis_, {}), resolved ? *resolved : first);
}

void Reconciler::tell_basis_of_wanted() {
  if (!wanted_ || wanted_->origin == Origin::kGiven || topology_ == nullptr) return;
  // The last content that was read is applied even if servers.json has become unreadable since. So basis_
  // must learn of that content, or it would take the change for an edit that was made at another proxy.
  const Result<ServersFile> file = resolve_short_form(*topology_, wanted_->file);
  if (!file || (wanted_->origin == Origin::kStart && basis_.is_unedited(*file))) return;
  if (wanted_->origin == Origin::kConfirmed && basis_.is_assumed() && !file->revision) basis_.catch_up(*file);
  // A request whose answer was lost may have been made, although this proxy has not heard of that yet.
  const bool has_lost_request = !lost_.empty() && lost_.front().expected == topology_->version;
  basis_.on_saved(*file, under_way_.has_value() || has_lost_request,
                  wanted_->origin == Origin::kCommand || wanted_->origin == Origin::kConfirmed);
}

bool Reconciler::is_wanted_an_edit() {
  const ServersFile& file = wanted_->file;
  const bool is_at_start = wanted_->origin == Origin::kStart;
  const bool is_higher = file.revision > topology_->revision;
  // A command raises the revision automatically, which does not mean that anyone chose to overwrite other
  // edits.
  const bool may_replace = file.revision && wanted_->origin != Origin::kCommand;
  const auto undone = may_replace ? std::vector<std::string>() : basis_.undone_by(file);
  if (is_higher && undone.empty() && !(is_at_start && broken("revision-ignored-at-start"))) return true;
  if (file.revision < topology_->revision && broken("lower-revision-applied")) wanted_->file.revision.reset();
  if (!differs_from_topology(file)) {
    settle("");
  } else if (is_at_start &&
             (is_only_behind(file) || !only_readdresses_caches(servers_, *topology_, file.servers))) {
    settle_difference_at_start();
  } else if (std::string why = why_revision_refused(*topology_, file); !why.empty()) {
    settle(std::move(why));
  } else if (!undone.empty()) {
    settle(
        fmt::format("it was behind the running topology {} when it was edited, and would undo what was "
                    "changed elsewhere: "
                    "{}; make your edit in what `ringhold cluster show` prints{}",
                    topology_->version.text(), fmt::join(undone, ", "),
                    basis_.is_assumed() ? ", or, if the file is right, run `ringhold cluster apply`" : ""));
  } else {
    return true;
  }
  return false;
}

bool Reconciler::is_only_behind(const ServersFile& file) const {
  return (file.revision && *file.revision < topology_->revision) ||
         (!basis_.is_assumed() && basis_.is_unedited(file));
}

void Reconciler::settle_difference_at_start() {
  const ServersFile& file = wanted_->file;
  if (is_only_behind(file)) return settle("");
  if (std::string why = why_revision_refused(*topology_, file); !why.empty()) return settle(std::move(why));
  settle(fmt::format(
      "it differed from the running topology {} when this proxy started: {}; to apply it, save "
      "the file again, or run `ringhold cluster apply`",
      topology_->version.text(), fmt::join(describe_difference(topology_->specs(), file.servers), ", ")));
}

std::string Reconciler::behind() const {
  const std::optional<ServersFile> file = resolved_file();
  if (!file || (wanted_ && wanted_->origin != Origin::kGiven)) return {};
  const bool is_lower = file->revision && *file->revision < topology_->revision;
  const std::vector<std::string> lacked = describe_difference(file->servers, topology_->specs());
  if (lacked.empty() || (!is_lower && (basis_.is_assumed() || !basis_.has_missed_edits(*file)))) return {};
  return fmt::format(
      "it is behind the running topology {}{}, which has: {}; `ringhold cluster show` prints that",
      topology_->version.text(), is_lower ? fmt::format(" (revision {})", topology_->revision) : "",
      fmt::join(lacked, ", "));
}

ServersFile Reconciler::running_file() const {
  ServersFile file{topology_->specs(), topology_->version.epoch.value};
  if (topology_->revision != 0) file.revision = topology_->revision;
  return file;
}

std::optional<ServersFile> Reconciler::update_of_file() const {
  const std::optional<ServersFile> file = resolved_file();
  if (!file || pending_ || basis_.is_assumed() || !basis_.is_unedited(*file) || behind().empty())
    return std::nullopt;
  ServersFile update = running_file();
  // A file without a revision does not get one, or its next edit would be refused for not raising the
  // revision.
  if (!file->revision) update.revision.reset();
  return update;
}

std::optional<ServersFile> Reconciler::file_with_new_epoch() const {
  if (!file_ || topology_ == nullptr || wanted_ || pending_) return std::nullopt;
  ServersFile file = file_->file;
  const std::uint64_t epoch = topology_->edited_at().epoch.value;
  if (!file.epoch || *file.epoch >= epoch || differs_from_topology(file)) return std::nullopt;
  file.epoch = epoch;
  return file;
}

Result<void> Reconciler::check_replacing(const ServersFile& next) const {
  const std::optional<ServersFile> file = resolved_file();
  const bool is_refused = pending_ && !pending_->error.empty();
  if (file && (!is_refused || describe_difference(file->servers, next.servers).empty())) return {};
  if (file && !basis_.is_assumed() && (file_->origin == Origin::kCommand || basis_.is_unedited(*file)))
    return {};
  return Error{fmt::format("servers.json has an edit that is not applied; finish it, or take it back: {}",
                           is_refused ? pending_->error : "see `ringhold status`")};
}

ServersFile Reconciler::file_to_edit() const {
  const std::optional<ServersFile> file = resolved_file();
  if (!file) return running_file();
  const bool is_waiting =
      wanted_ && (wanted_->origin != Origin::kStart || wanted_->file.revision > topology_->revision);
  ServersFile next = is_waiting && wanted_->origin != Origin::kGiven ? *file
                     : is_waiting                                    ? wanted_->file
                                                                     : running_file();
  // Write the current epoch, which distinguishes this file from an earlier copy that may be open in an
  // editor.
  if (!basis_.has_missed_edits(*file)) next.epoch = topology_->version.epoch.value;
  next.revision.reset();
  if (file->revision) next.revision = std::max(*file->revision, topology_->revision) + 1;
  return next;
}

}  // namespace ringhold::control
