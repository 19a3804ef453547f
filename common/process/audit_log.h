// AuditLog: writes to the process's log who has used which administrative command (CommandRow::audit), and
// who was refused one. Values and secrets never get into it.
//
// A client in a loop cannot fill the disk: limits::kAuditLinesMax lines for each command in a period, then
// only their number. Commands are counted separately, so that one does not hide another.
//
// One per loop, owned by the data server or by a proxy's worker.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/log.h"
#include "common/command/command_table.h"
#include "common/process/client_state.h"
#include "common/reactor/clock.h"
#include "common/reactor/stream.h"

namespace ringhold {

// "certificate 'ops', role admin, from 10.0.0.7:50123".
std::string describe_caller(const ClientState& client, const PeerInfo& peer);
// "CONFIG SET maxmemory": the name, and as many arguments as the row allows.
std::string describe_call(const CommandRow& row, std::span<const std::string_view> args);

class AuditLog {
 public:
  using Write = std::function<void(log::Level, std::string_view)>;
  explicit AuditLog(Write write = &log::write) : write_(std::move(write)) {}
  ~AuditLog() { end_period(); }
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // Precondition: row.is_audited(). `queued`: after MULTI, so EXEC or DISCARD decides about it.
  void record(const CommandRow& row, std::span<const std::string_view> args, const ClientState& client,
              const PeerInfo& peer, bool queued);
  // `why` continues the sentence "refused SET, ".
  void record_refusal(const CommandRow& row, std::string_view why, const ClientState& client,
                      const PeerInfo& peer);
  // Call it at intervals, from a timer: says how many lines were left out, when their period is over.
  void tick(MonoTime now);

 private:
  using Kind = std::pair<CommandId, bool>;  // true: calls that were refused
  // Whether there is room for another line.
  bool admit(Kind kind);
  void end_period();

  Write write_;
  MonoTime began_{};                     // the period
  std::map<Kind, std::uint64_t> calls_;  // in this period
};

}  // namespace ringhold
