#include "common/process/audit_log.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

// "config|set" → "CONFIG SET"
std::string spoken_name(const CommandRow& row) {
  std::string name = to_upper(row.name);
  std::replace(name.begin(), name.end(), '|', ' ');
  return name;
}

// Of CONFIG SET. What is no name could be a value that stands in the wrong place.
bool is_setting_name(std::string_view word) {
  return std::all_of(word.begin(), word.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
  });
}

}  // namespace

std::string describe_caller(const ClientState& client, const PeerInfo& peer) {
  std::string who = peer.has_certificate ? fmt::format("certificate '{}'", printable(peer.common_name))
                                         : std::string("no certificate");
  if (client.user != ClientState().user) who += fmt::format(", user '{}'", printable(client.user));
  return fmt::format("{}, role {}, from {}", who, role_name(client.role), client.address.text());
}

std::string describe_call(const CommandRow& row, std::span<const std::string_view> args) {
  std::string text = spoken_name(row);
  const std::size_t first = row.is_subcommand() ? 2 : 1;
  if (row.audit == Audit::kFirst) return text + " " + printable(args[first]);
  if (row.audit != Audit::kArguments && row.audit != Audit::kSettings) return text;
  const std::size_t step = row.audit == Audit::kSettings ? 2 : 1;
  // Names and values are confused if one is missing.
  if ((args.size() - first) % step != 0) return text;
  std::size_t shown = 0;
  for (std::size_t i = first; i < args.size(); i += step) {
    if (++shown > limits::kAuditArgumentsMax) return text + " ...";
    text += ' ';
    text += step == 1 || is_setting_name(args[i]) ? printable(args[i]) : "?";
  }
  return text;
}

bool AuditLog::admit(Kind kind) {
  return ++calls_[kind] <= limits::kAuditLinesMax;
}

void AuditLog::record(const CommandRow& row, std::span<const std::string_view> args,
                      const ClientState& client, const PeerInfo& peer, bool queued) {
  if (!admit({row.id, false})) return;
  write_(log::Level::kInfo, fmt::format("audit: {}{}; {}", describe_call(row, args),
                                        queued ? " (queued by MULTI)" : "", describe_caller(client, peer)));
}

void AuditLog::record_refusal(const CommandRow& row, std::string_view why, const ClientState& client,
                              const PeerInfo& peer) {
  if (!admit({row.id, true})) return;
  write_(log::Level::kWarn,
         fmt::format("audit: refused {}, {}; {}", spoken_name(row), why, describe_caller(client, peer)));
}

void AuditLog::tick(MonoTime now) {
  if (now - began_ < limits::kAuditPeriod) return;
  end_period();
  began_ = now;
}

void AuditLog::end_period() {
  for (const auto& [kind, calls] : calls_) {
    if (calls <= limits::kAuditLinesMax) continue;
    const auto [command, refused] = kind;
    write_(refused ? log::Level::kWarn : log::Level::kInfo,
           fmt::format("audit: {} more {}{} were left out", calls - limits::kAuditLinesMax,
                       refused ? "refused " : "", spoken_name(command_row(command))));
  }
  calls_.clear();
}

}  // namespace ringhold
