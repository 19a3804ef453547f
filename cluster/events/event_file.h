// EventFile stores a data server's events in a file, which is rewritten after each change. It has the same
// lifetime and event loop as its EventLog.
//
// If the file cannot be read or written, the only consequence is a warning, because the peers also have the
// events.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "cluster/events/event_log.h"
#include "cluster/events/pace.h"
#include "common/reactor/file_saver.h"

namespace ringhold::events {

class EventFile {
 public:
  // Reads the file into `log`. This blocks, so use it only at start-up.
  EventFile(const World& world, EventLog& log, std::string path);

  // Saves any unsaved events. `done` is called in a later callback, at the latest after
  // limits::kEventLastSaveTimeout.
  void finish(std::function<void()> done);

 private:
  void read();
  bool has_unsaved_events() const { return saved_digest_ != log_.set().digest(); }
  void schedule();
  void save();
  void on_saved(const Result<void>& outcome, std::uint64_t digest);

  World world_;
  EventLog& log_;
  std::string path_;
  FileSaver saver_;
  Pace pace_{limits::kEventSaveInterval};
  std::unique_ptr<Timer> save_timer_;
  std::unique_ptr<Timer> finish_timer_;  // Null until finish() is called.
  std::uint64_t saved_digest_ = 0;
  bool is_saving_ = false;
  bool has_failed_ = false;  // True if the last save failed.
};

}  // namespace ringhold::events
