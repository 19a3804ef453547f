// ClusterEvent: a value that describes something that happened in the cluster, as EVENTS shows it.
// cluster/events stores and distributes events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "common/base/database.h"
#include "common/base/ids.h"

namespace ringhold {

// These two enums are written to disk, so do not renumber them.
enum class EventKind : std::uint8_t {
  kFlush,
  kLeader,
  kServer,
  kEdit,
  kMove,
  kBackup,
  kRestore,
  kUsers,
  kConfig,
};
enum class EventSeverity : std::uint8_t { kInfo, kGood, kWarning, kError };

struct EventCaller {
  std::string user;
  std::string certificate;  // The name in the client's certificate, or empty.
  std::string address;      // In the form HOST:PORT.
  std::string name = {};    // The name given by CLIENT SETNAME.
  bool operator==(const EventCaller&) const = default;
};

struct ClusterEvent {
  EventKind kind = EventKind::kFlush;
  EventSeverity severity = EventSeverity::kInfo;
  std::string text = {};
  // All processes that observe the same occurrence derive the same id. Leave it 0 if only this process
  // observes the event; a random id is then assigned.
  std::uint64_t id = 0;
  // An id that is shared by events that repeat each other, so that they can be merged. If it is 0, it is
  // derived from the text, the tenant and the caller's names.
  std::uint64_t series = 0;
  UnixMs time = 0;  // When the event happened. 0 means the current time.
  UnixMs last = 0;  // The time of the last repetition.
  std::uint64_t count = 1;
  // True if it is unknown whether the command took effect, or if it may have done so only in part.
  bool is_uncertain = false;
  // For a flush, the database as the client names it, or "all". For a backup, the archive.
  std::string database = {};
  std::string shard = {};
  TenantId tenant_id = kNoTenant;
  std::string tenant = {};
  std::optional<EventCaller> by = {};
  // The client's id if only another process knows who the client is (see EventCallers). Otherwise 0.
  std::uint64_t client = 0;
  std::string via = {};  // The process that recorded the event.
  // For a slot migration, the number of slots. For a backup, the time from which the archive covers the data
  // (ArchiveNote::covers_from).
  std::uint64_t amount = 0;
  bool operator==(const ClusterEvent&) const = default;
};

// EventCallers: remembers who recently sent a script or a command of ringhold-transfer. Only the shard sees
// the effects of these commands, and it knows the client only by its id. This table maps the id back to the
// caller. A process has one instance, which all its loops share.
class EventCallers {
 public:
  void add(std::uint64_t client, EventCaller caller);
  std::optional<EventCaller> find(std::uint64_t client) const;

 private:
  // The maximum number of entries in each of the two maps. This is enough because a shard's event arrives
  // within a second, and a client is added at most once a second.
  static constexpr std::size_t kGenerationMax = 2048;

  mutable std::mutex mutex_;
  std::map<std::uint64_t, EventCaller> newer_;
  std::map<std::uint64_t, EventCaller> older_;
};

// The interface through which sessions report events. It may be called from any loop that has sessions.
class EventSink {
 public:
  virtual ~EventSink() = default;
  virtual void report(ClusterEvent event) = 0;
  virtual EventCallers& callers() = 0;
};

}  // namespace ringhold
