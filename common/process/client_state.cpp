#include "common/process/client_state.h"

#include <fmt/format.h>

#include <chrono>

#include "common/acl/user.h"

namespace ringhold {

namespace {

// Redis's letters; N if there is none to show.
std::string flag_letters(const ClientState& client) {
  std::string letters = client.is_monitor ? "O" : "";
  if (client.channels + client.patterns + client.shard_channels > 0) letters += 'P';
  if (client.queued >= 0) letters += 'x';
  if (client.is_waiting || client.is_paused) letters += 'b';
  if (client.tracking != 0) letters += 't';
  if (client.is_redirect_broken) letters += 'R';
  if (client.tracking_prefixes > 0) letters += 'B';
  if (client.readonly) letters += 'r';
  if (client.close_after_reply) letters += 'c';
  if (client.no_evict) letters += 'e';
  if (client.no_touch) letters += 'T';
  return letters.empty() ? "N" : letters;
}

std::int64_t seconds_between(MonoTime from, MonoTime to) {
  return std::chrono::duration_cast<std::chrono::seconds>(to - from).count();
}

}  // namespace

std::string_view ClientState::caller_text() const {
  return rules != nullptr ? rules->caller_text() : std::string_view();
}

std::optional<Database> ClientState::database_at(std::int64_t number) const {
  if (number < 0 || number >= kSelectableDatabases) return std::nullopt;
  const auto index = static_cast<std::uint8_t>(number);
  if (tenant == nullptr) return index == 0 ? first_database : Database{index};
  return tenant->settings.numbers[index] ? std::optional(tenant->databases[index]) : std::nullopt;
}

Database ClientState::channel_database() const {
  return tenant != nullptr ? tenant->home() : Database();
}

// Fields of features that do not exist here hold what Redis shows for a client that does not use them.
std::string client_info_line(const ClientState& client, MonoTime now) {
  const std::size_t total_bytes = sizeof(ClientState) + client.input_bytes + client.output_bytes;
  return fmt::format(
      "id={} addr={} laddr={} fd=-1 name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={} "
      "watch={} qbuf={} qbuf-free=0 "
      "argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl={} oll=0 omem=0 tot-mem={} events=r cmd={} user={} redir={} "
      "resp={} "
      "lib-name={} lib-ver={}{}{}",
      client.id, client.address.text(), client.local_address.text(), client.name,
      seconds_between(client.connected_at, now), seconds_between(client.last_active_at, now),
      flag_letters(client), client.database_number(), client.channels, client.patterns, client.shard_channels,
      client.queued, client.watched, client.input_bytes, client.output_bytes, total_bytes,
      client.last_command == nullptr ? "NULL" : client.last_command->name, client.user,
      client.tracking_redirect, static_cast<int>(client.version), client.lib_name, client.lib_version,
      client.blocked_on.empty() ? "" : " blocked-on=", client.blocked_on);
}

}  // namespace ringhold
