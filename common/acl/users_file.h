// The file of --acl-file: its format, and when it may replace the running users.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/acl/user_set.h"

namespace ringhold::acl {

// `bytes` are in any encoding that read_text knows. Errors name the line and the cause, and never a password.
Result<UserSet> parse_users_file(std::string_view bytes);
// `revision`: 0 for none. A line that parse_users_file would not take as text is written with escapes.
std::string format_users_file(const UserSet& set, std::uint64_t revision);

// With this line, a file counts as newer than the running users whenever it is read, as one with a higher
// revision does. To Redis and to older releases it is a comment.
inline constexpr std::string_view kAlwaysNewestLine = "# always the newest";

// For people: the users and revocations in which two sets differ; empty if they mean the same.
std::string describe_difference(const UserSet& a, const UserSet& b);

// Why `file` must not replace the running users; empty if it may. `basis` is what the file had when it last
// agreed with them, or when the process started; null for ACL LOAD, by which the operator chooses the file.
std::string why_file_refused(const UserSet& running, const UserSet& file, const UserSet* basis);
// Gives `next`, a copy of the running set with its new number, the content of the file.
void replace_by_file(UserSet& next, const UserSet& file);

}  // namespace ringhold::acl
