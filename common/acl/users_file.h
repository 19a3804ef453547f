// The users file (--acl-file): its format, and the rules for when it may replace the running users.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/acl/user_set.h"

namespace ringhold::acl {

// Parses the content of a users file. `bytes` may be in any encoding that read_text() supports. An error
// names the line and the cause, but never contains a password.
Result<UserSet> parse_users_file(std::string_view bytes);
// Returns the content of a users file for the set. A `revision` of 0 omits the revision line. A line that is
// not valid text is written with escapes.
std::string format_users_file(const UserSet& set, std::uint64_t revision);

// A file that contains this line always counts as newer than the running users, as if it had a higher
// revision. Redis and older releases treat the line as a comment.
inline constexpr std::string_view kAlwaysNewestLine = "# always the newest";

// Returns a readable list of the users, tenants and revocations in which two sets differ. The result is empty
// if the sets are equivalent.
std::string describe_difference(const UserSet& a, const UserSet& b);

// Returns the reason why `file` must not replace the running users, or an empty string if it may. `basis` is
// the file's content when it last matched the running users, or when the process started. `basis` is null for
// ACL LOAD, because there the operator explicitly chooses the file.
std::string why_file_refused(const UserSet& running, const UserSet& file, const UserSet* basis);
// Replaces the users in `next` with the content of the file. `next` is a copy of the running set that already
// has its new change number.
void replace_by_file(UserSet& next, const UserSet& file);
// Returns the users of a standalone server that starts with `file`, and had the users `kept` when it stopped. The
// file applies, except that it gives nothing back that a command has taken away. Fails if the file must not be
// applied at all.
Result<UserSet> users_at_start(const UserSet& kept, const UserSet& file);

}  // namespace ringhold::acl
