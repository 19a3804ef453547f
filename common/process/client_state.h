// ClientState: what a server or proxy knows about one client connection.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "common/base/database.h"
#include "common/base/ids.h"
#include "common/base/stamp.h"
#include "common/command/command_table.h"
#include "common/reactor/address.h"
#include "common/reactor/clock.h"
#include "common/resp/reply_writer.h"
#include "common/tenants/tenants.h"

namespace ringhold {

namespace acl {
class User;
}
class ClientNames;

// How a client has got its rights.
enum class Login : std::uint8_t {
  kRole,         // by the role of its certificate alone, or not at all
  kDefault,      // as the default user, who needs no password
  kCertificate,  // as the user that its certificate names
  kPassword,
  kLocal,  // as a user of --password-file
  kHealthPort,
};

enum class ReplyMode : std::uint8_t { kOn, kOff, kSkipNext, kSkipThis };  // CLIENT REPLY

struct ClientState {
  std::uint64_t id = 0;   // unique within the process, ascending
  Address address;        // of the client
  Address local_address;  // that it connected to
  std::string name;       // CLIENT SETNAME
  std::string lib_name;   // CLIENT SETINFO
  std::string lib_version;
  std::string user = "default";
  std::shared_ptr<const acl::User> rules;  // null: it may do all that its role allows
  std::shared_ptr<const Tenant> tenant;    // of its user, or null; shared with copies of this state
  TenantId tenant_id = kNoTenant;
  std::uint64_t user_created = 0;  // see acl::UserSet::Entry
  MonoTime logged_in_at{};         // none: when it connected
  std::string password_hash;       // with Login::kPassword: of the one that it gave
  std::string certificate_name;
  std::string certificate_key;  // PeerInfo::key_hash
  Login login = Login::kRole;
  Role certificate_role = Role::kNone;  // what its certificate gives; RESET falls back to it
  Role role = Role::kNone;              // kNone: must authenticate first
  RespVersion version = RespVersion::k2;
  ReplyMode reply_mode = ReplyMode::kOn;
  bool no_evict = false;
  bool no_touch = false;
  bool knows_cluster = false;  // has sent CLUSTER, ASKING or READONLY: gets -MOVED instead of forwarding
  bool readonly = false;       // READONLY
  bool asking = false;         // ASKING, for the next command
  Stamp stamp;                 // CLIENT STAMP, for the next command
  Database database;           // that is selected
  Database first_database;     // that SELECT 0 selects, unless it has a tenant
  std::optional<int> lacking_number;  // it was selected before AUTH, and the tenant has no such database
  bool close_after_reply = false;     // QUIT, or killed
  bool is_waiting = false;            // for an element (BLPOP)
  bool is_paused = false;             // by CLIENT PAUSE, when its buffers were measured
  bool has_timeout = false;           // its blocking command has one
  bool is_monitor = false;
  // CLIENT TRACKING
  std::uint8_t tracking = 0;  // TrackingFlags, for the present command; 0: it is off
  bool is_redirect_broken = false;
  std::int64_t tracking_redirect = -1;  // as CLIENT GETREDIR says
  std::size_t tracking_prefixes = 0;
  // The numbers of its subscriptions.
  std::size_t channels = 0;
  std::size_t patterns = 0;
  std::size_t shard_channels = 0;
  std::size_t subscriptions() const { return channels + patterns + shard_channels; }
  MonoTime connected_at{};
  MonoTime last_active_at{};
  const CommandRow* last_command = nullptr;
  std::uint64_t commands = 0;
  // Updated only for CLIENT LIST and INFO.
  std::size_t input_bytes = 0;
  std::size_t output_bytes = 0;
  std::shared_ptr<const ClientNames> names;  // null: it has none; shared with copies of this state
  std::string blocked_on;                    // BlockedCommand::keys_text
  std::int64_t queued = -1;                  // commands between MULTI and EXEC; -1: there was no MULTI
  std::size_t watched = 0;                   // keys

  // A database's number, as the client sees it; and that of the selected one.
  int number_of(Database which) const {
    if (tenant != nullptr) return tenant->number_of(which).value_or(0);
    return which == first_database ? 0 : which.number;
  }
  int database_number() const { return number_of(database); }
  // The database that SELECT selects by that number, if there is one.
  std::optional<Database> database_at(std::int64_t number) const;
  bool sees(Database which) const { return database_at(number_of(which)) == which; }
  // ChannelName::home
  Database channel_database() const;
  // Whether it is shown the clients of that tenant, and what they do.
  bool oversees(TenantId other) const {
    return other == tenant_id || (tenant == nullptr && role >= Role::kAdmin);
  }
  // acl::User::caller_text; empty if it has no restrictions.
  std::string_view caller_text() const;
  // The database in which a command is executed. FLUSHALL clears more than the selected one.
  Database database_of(const CommandRow& row) const {
    // Channels are the same for all databases.
    if (row.group == CommandGroup::kPubsub) return channel_database();
    return row.id == CommandId::kFlushall ? *database_at(0) : database;
  }
};

// One line of CLIENT LIST, as Redis 7 writes it, without the newline.
std::string client_info_line(const ClientState& client, MonoTime now);

}  // namespace ringhold
