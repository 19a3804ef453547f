// UserSet: the users of a cluster, or of a standalone server, and the certificates that are revoked. A value;
// loops share it as a UserSetPtr. Its text is a field of the topology: see README.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/acl/user.h"
#include "common/base/ids.h"
#include "common/base/job_status.h"
#include "common/base/release_level.h"
#include "common/base/tenants.h"

namespace ringhold::acl {

struct UserSet {
  struct Entry {
    UserPtr user;
    // The change that made it. A user that was deleted and made again is another one, also for a process that
    // has not seen the set between the two.
    std::uint64_t created = 0;
    bool is_edited = false;  // by a command, since a file was last applied
  };

  std::uint64_t change = 0;    // counts the changes; 0: no user has ever been defined
  std::uint64_t revision = 0;  // the highest of a file that was applied
  std::map<std::string, Entry, std::less<>> users;
  TenantTable tenants;
  std::vector<std::string> deleted;            // by commands, since a file was last applied; the oldest first
  std::set<std::string, std::less<>> revoked;  // "sha256:" and the hash of a public key
  std::vector<std::uint64_t> requests;         // see record_request; the oldest first
  bool is_partial = false;  // it has lines of a later release, and must not be changed here

  bool empty() const { return users.empty() && revoked.empty() && tenants.all().empty(); }
  // Whether commands have changed users since a file was last applied.
  bool has_edits() const;
  // Whether somebody has seen to what a restore has left out.
  bool makes_up_for(LeftOutUsers left_out) const;
  // Null if there is none. Unless `default` is defined, it may do everything and needs no password.
  const Entry* find(std::string_view name) const;

  // The commands. Errors are replies; after one, the set must be dropped.
  Result<void> set_user(std::string_view name, Words rules);
  // False if there was no such user.
  Result<bool> delete_user(std::string_view name);
  Result<void> set_tenant(std::string_view name, Words settings);
  // Deletes its users, and keeps its keys. False if there was no such tenant.
  Result<bool> remove_tenant(std::string_view name);
  // Gives up the keys of a tenant that was removed. Likewise.
  Result<bool> drop_tenant(std::string_view name);
  // What must hold for a whole set. The error is a sentence.
  Result<void> check() const;
  // The same for a set that is to replace `before`: it may outgrow limits::kUsersBytesMax only by changes
  // that grant nothing.
  Result<void> check_change_from(const UserSet& before) const;

  // Counts a change, and records its random id and its time.
  void record_request(std::uint64_t id, UnixMs now);
  // When the change that followed number `known` was made, or else the earliest later one with a recorded
  // time.
  std::optional<UnixMs> time_of_change_after(std::uint64_t known) const;

  std::string encode() const;
  // Fails closed: a user whose line is not understood is off, and may do nothing.
  static UserSet decode(std::string_view text);
};

using UserSetPtr = std::shared_ptr<const UserSet>;

// The level that a process needs to read a topology with these encoded users.
ReleaseLevel level_of_users(std::string_view encoded);
Result<void> check_user_name(std::string_view name);
// "sha256:HASH" in its canonical form.
Result<std::string> parse_key_hash(std::string_view text);

}  // namespace ringhold::acl
