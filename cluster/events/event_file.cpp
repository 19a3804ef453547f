#include "cluster/events/event_file.h"

#include <utility>

#include "cluster/events/event_codec.h"
#include "common/base/log.h"

namespace ringhold::events {

EventFile::EventFile(const World& world, EventLog& log, std::string path)
    : world_(world),
      log_(log),
      path_(std::move(path)),
      saver_(world.disk),
      save_timer_(world.scheduler.make_timer([this] { save(); })) {
  read();
  log.observe([this] { schedule(); });
  schedule();
}

void EventFile::read() {
  if (!world_.disk.file_exists(path_)) return;
  const Result<std::string> bytes = world_.disk.read_file(path_, limits::kEventFileBytesMax);
  Result<std::vector<ClusterEvent>> events = bytes ? decode_event_file(*bytes) : bytes.error();
  if (!events)
    return log::warn("{} is ignored, and will be replaced by the events of other processes: {}", path_,
                     events.error().message);
  const bool has_others = !log_.set().entries().empty();
  log_.merge(std::move(*events));
  if (!has_others) saved_digest_ = log_.set().digest();
}

void EventFile::schedule() {
  if (has_unsaved_events() && !is_saving_ && !save_timer_->active())
    save_timer_->start(pace_.take_token(world_.clock.turn_time()));
}

void EventFile::save() {
  if (is_saving_) return;
  is_saving_ = true;
  std::string records;
  for (const auto& [id, entry] : log_.set().entries()) records += entry.record;
  saver_.save(
      path_, encode_event_file(records),
      [this, digest = log_.set().digest()](const Result<void>& outcome) { on_saved(outcome, digest); });
}

void EventFile::on_saved(const Result<void>& outcome, std::uint64_t digest) {
  is_saving_ = false;
  if (!outcome && !has_failed_)
    log::warn("{}; until that works again, this server keeps its events only in memory",
              outcome.error().message);
  has_failed_ = !outcome;
  if (outcome) saved_digest_ = digest;
  if (finish_timer_ == nullptr)
    return has_failed_ ? save_timer_->start(limits::kEventSaveRetryPause) : schedule();
  if (!finish_timer_->active()) return;
  has_unsaved_events() && !has_failed_ ? save_timer_->start({}) : finish_timer_->start({});
}

void EventFile::finish(std::function<void()> done) {
  finish_timer_ = world_.scheduler.make_timer(std::move(done));
  if (!has_unsaved_events() && !is_saving_) return finish_timer_->start({});
  finish_timer_->start(limits::kEventLastSaveTimeout);
  save_timer_->start({});
}

}  // namespace ringhold::events
