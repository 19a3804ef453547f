// UserSet: the users of a cluster or a standalone server, and the revoked certificates. It is a value type,
// which event loops share as a UserSetPtr. The encoded set is a field of the topology (see README.md).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/acl/user.h"
#include "common/base/ids.h"
#include "common/status/job_status.h"
#include "common/tenants/tenants.h"

namespace ringhold::acl {

struct UserSet {
  struct Entry {
    UserPtr user;
    // The value of UserSet::change when the user was created. With it, a process can tell that a user was
    // deleted and created again, even if the process never saw the set in between.
    std::uint64_t created = 0;
    bool is_edited = false;  // True if a command has changed the user since the users file was last applied.
  };

  std::uint64_t change = 0;    // The number of changes so far. It is 0 if no user has ever been defined.
  std::uint64_t revision = 0;  // The highest revision of any users file that was applied.
  std::map<std::string, Entry, std::less<>> users;
  TenantTable tenants;
  // The users that commands have deleted since the users file was last applied, oldest first.
  std::vector<std::string> deleted;
  // The names of users that are gone, oldest first. A line of --password-file with such a name admits nobody,
  // because the user's rules no longer limit it. See is_retired().
  std::vector<std::string> retired;
  // The names of certificates that have lost their user, oldest first. Such a certificate would otherwise have
  // the rights of `default`, or all rights of its role.
  std::vector<std::string> retired_certificates;
  // The revoked public keys, each as "sha256:" and the key's hash.
  std::set<std::string, std::less<>> revoked;
  // The ids and times of recent changes, oldest first. See record_request().
  std::vector<std::uint64_t> requests;
  // True if the set had lines that only a later release understands. This process must not change such a set.
  bool is_partial = false;

  bool empty() const {
    return users.empty() && revoked.empty() && tenants.all().empty() && deleted.empty() && retired.empty() &&
           retired_certificates.empty();
  }
  // Returns true if a user of this name was deleted, and has not been defined again.
  bool is_retired(std::string_view name) const;
  bool is_retired_certificate(std::string_view name) const;
  // Returns true if every client certificate may log in as `default`.
  bool is_default_open() const;
  // Returns true if commands have changed users or tenants since the users file was last applied.
  bool has_edits() const;
  // Returns true if this set has users or revocations that replace those which a restore left out.
  bool has_replacement_for(LeftOutUsers left_out) const;
  // Returns null if there is no such user. The user `default` always exists. Unless it has been defined, it
  // may do everything and needs no password.
  const Entry* find(std::string_view name) const;

  // The following functions implement the ACL commands. An error's message is the reply for the client. After
  // an error, the caller must discard the set.
  Result<void> set_user(std::string_view name, Words rules);
  // Returns false if there was no such user. The name is retired even then, because the password file of any
  // process may have it.
  Result<bool> delete_user(std::string_view name);
  Result<void> set_tenant(std::string_view name, Words settings);
  // Removes a tenant and deletes its users, but keeps its keys. Returns false if there was no such tenant.
  Result<bool> remove_tenant(std::string_view name);
  // Discards a removed tenant together with its keys. Returns false if there was no such tenant.
  Result<bool> drop_tenant(std::string_view name);
  // Retires the names that this set has lost since `before`, and releases those that it has defined again. Every
  // change must end with this call. At limits::kRetiredNamesBytesMax, the oldest names are forgotten: first those
  // that `is_in_password_file` does not know, and then those of certificates.
  void retire_names_of(const UserSet& before,
                       const std::function<bool(std::string_view)>& is_in_password_file);
  // Checks the conditions that involve the whole set. The error is a message without an error code.
  Result<void> check() const;
  // Like check(), for a set that is to replace `before`. In addition, the set may grow beyond
  // limits::kUsersBytesMax only if the change grants no new rights.
  Result<void> check_change_from(const UserSet& before) const;

  // Counts a change, and records its random id and its time.
  void record_request(std::uint64_t id, UnixMs now);
  // Returns the time of the change after change number `known`. If that time was not recorded, returns the
  // earliest recorded time of a later change.
  std::optional<UnixMs> time_of_change_after(std::uint64_t known) const;

  std::string encode() const;
  // Decoding fails closed: a user whose line is not understood is disabled and has no rights.
  // Users that are the same in `known` are shared with it, which is much faster than parsing their rules.
  static UserSet decode(std::string_view text, const UserSet* known = nullptr);
};

using UserSetPtr = std::shared_ptr<const UserSet>;

Result<void> check_user_name(std::string_view name);
// Parses "sha256:HASH", and returns it in lower case.
Result<std::string> parse_key_hash(std::string_view text);

}  // namespace ringhold::acl
