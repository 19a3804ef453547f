// Limits of users and their rules.
#pragma once

#include <chrono>
#include "common/base/limits.h"

namespace ringhold::limits {

// Each command of a user may be compared with all its patterns and selectors.
inline constexpr std::size_t kAclPatternsMax = 4096;  // of each kind, in one selector
inline constexpr std::size_t kAclSelectorsMax = 256;
inline constexpr std::size_t kUserNameBytesMax = 256;
// Rules that take rights away make a user's text longer, so the users may grow beyond kUsersBytesMax by them.
inline constexpr std::size_t kNarrowedUsersBytesMax = 4 * kUsersBytesMax;
// Revocations have a room of their own, for twenty keys of each user. Each takes 79 bytes.
inline constexpr std::size_t kRevocationsMax = 32'768;
static_assert(kNarrowedUsersBytesMax + 79 * kRevocationsMax + 480 * kKiB <= kEncodedUsersBytesMax);
// The file may have comments and escaped bytes, and be UTF-16.
inline constexpr std::size_t kUsersFileBytesMax = 4 * kEncodedUsersBytesMax;
// Deleted users that a file must not bring back. Tools that make a user for each job delete them for ever.
inline constexpr std::size_t kDeletedUsersMax = 256;
// A process that has lost the answer to its change looks for it among so many.
inline constexpr std::size_t kUserRequestsMax = 128;
// Changes that wait at one process for the authority.
inline constexpr std::size_t kUserChangesMax = 1024;
// A leader sends the commands of one link back for outdated users at most once in this time. Otherwise a
// series of changes could keep a distant proxy from ever being up to date.
inline constexpr std::chrono::milliseconds kUsersCheckPause{250};
inline constexpr std::size_t kAclLogEntriesMax = 10'000;
inline constexpr std::size_t kAclLogTextBytesMax = 1024;  // of a key or a name in an entry

// A tenant may send the commands of this much time at once, so that short pipelines do not wait.
inline constexpr std::chrono::milliseconds kTenantBurst{100};
// A pipeline that is above the rate goes on in steps of at most so many commands: single ones would cost more
// CPU, and larger steps would delay other tenants.
inline constexpr std::size_t kTenantStepCommandsMax = 16;

}  // namespace ringhold::limits
