// CLIENT: what concerns the client's own connection. CLIENT LIST and CLIENT KILL, which concern others', are
// the server's.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>

#include "common/base/limits.h"
#include "common/base/sha1.h"
#include "common/base/text.h"
#include "common/session/connection_handlers.h"

namespace ringhold {

namespace {
// Until a stamp's deadline its shard keeps the reply, and what is kept is bounded for all clients together.
constexpr std::chrono::seconds kStampTimeMax{120};

// A shard answers a known stamp with the reply that it has kept, so a tenant must not reach others' sessions.
std::uint64_t session_within(TenantId tenant, std::uint64_t session) {
  if (tenant == kNoTenant) return session;
  return std::stoull(sha1_hex(fmt::format("{} {}", tenant, session)).substr(0, 16), nullptr, 16) | 1U;
}
}  // namespace

Result<void> check_client_attribute(std::string_view what, std::string_view text) {
  if (!std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; })) {
    return Error{fmt::format("ERR {} cannot contain spaces, newlines or special characters.", what)};
  }
  if (text.size() > limits::kClientAttributeBytesMax) {
    return Error{
        fmt::format("ERR {} cannot be longer than {} bytes.", what, limits::kClientAttributeBytesMax)};
  }
  return {};
}

// Whoever sends a write a second time says the same stamp again.
void handle_client_stamp(ConnectionContext& context) {
  std::array<std::uint64_t, 4> numbers{};
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const auto number = parse_uint64(context.args[i + 2]);
    if (!number) return context.reply.error("ERR value is not an integer or out of range");
    numbers[i] = *number;
  }
  const auto [session, sequence, acknowledged_below, deadline] = numbers;
  if (session == 0 || sequence < acknowledged_below)
    return context.reply.error("ERR a stamp needs a session, and a sequence that is not acknowledged yet");
  const UnixMs latest = context.wall_ms + std::chrono::milliseconds(kStampTimeMax).count();
  if (deadline > static_cast<std::uint64_t>(latest))
    return context.reply.error(
        fmt::format("ERR the deadline of a stamp is in milliseconds since 1970, and at most {} s from now",
                    kStampTimeMax.count()));
  context.client.stamp = {session_within(context.client.tenant_id, session), sequence, acknowledged_below,
                          static_cast<UnixMs>(deadline), StampSharing::kSame};
  context.reply.ok();
}

void handle_client_reply(ConnectionContext& context) {
  ReplyMode& mode = context.client.reply_mode;
  const std::string_view word = context.args[2];
  if (equals_ignore_case(word, "ON")) {
    mode = ReplyMode::kOn;
  } else if (equals_ignore_case(word, "OFF")) {
    mode = ReplyMode::kOff;
  } else if (equals_ignore_case(word, "SKIP")) {
    if (mode != ReplyMode::kOff) mode = ReplyMode::kSkipNext;
  } else {
    return context.reply.error(kSyntaxError);
  }
  // Whoever sends the reply drops it in any mode but kOn.
  context.reply.ok();
}

void handle_client_setinfo(ConnectionContext& context) {
  const std::string_view attribute = context.args[2];
  const std::string_view value = context.args[3];
  std::string* target = nullptr;
  if (equals_ignore_case(attribute, "LIB-NAME")) target = &context.client.lib_name;
  if (equals_ignore_case(attribute, "LIB-VER")) target = &context.client.lib_version;
  if (target == nullptr) {
    return context.reply.error(fmt::format("ERR Unrecognized option '{}'", printable(attribute)));
  }
  const Result<void> valid = check_client_attribute(to_lower(attribute), value);
  if (!valid) return context.reply.error(valid.error().message);
  *target = value;
  context.reply.ok();
}

void handle_client_setname(ConnectionContext& context) {
  const Result<void> valid = check_client_attribute("Client names", context.args[2]);
  if (!valid) return context.reply.error(valid.error().message);
  context.client.name = context.args[2];
  context.reply.ok();
}

void handle_client_switch(ConnectionContext& context, bool ClientState::*state) {
  const std::string_view word = context.args[2];
  const bool on = equals_ignore_case(word, "ON");
  if (!on && !equals_ignore_case(word, "OFF")) return context.reply.error(kSyntaxError);
  context.client.*state = on;
  context.reply.ok();
}

}  // namespace ringhold
