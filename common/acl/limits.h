// Limits of users and their rules.
#pragma once

#include <chrono>
#include "common/base/limits.h"

namespace ringhold::limits {

// Each command of a user may be compared with all its patterns and selectors.
inline constexpr std::size_t kAclPatternsMax = 4096;  // of each kind, in one selector
inline constexpr std::size_t kAclSelectorsMax = 256;
inline constexpr std::size_t kUserNameBytesMax = 256;
// The file may have comments, and be UTF-16.
inline constexpr std::size_t kUsersFileBytesMax = 8 * kUsersBytesMax;
// Deleted users that a file must not bring back. Tools that make a user for each job delete them for ever.
inline constexpr std::size_t kDeletedUsersMax = 256;
// A process that has lost the answer to its change looks for it among so many.
inline constexpr std::size_t kUserRequestsMax = 128;
// Changes that wait at one process for the authority.
inline constexpr std::size_t kUserChangesMax = 1024;
inline constexpr std::size_t kAclLogEntriesMax = 10'000;
inline constexpr std::size_t kAclLogTextBytesMax = 1024;  // of a key or a name in an entry

// A tenant may send the commands of this much time at once, so that short pipelines do not wait.
inline constexpr std::chrono::milliseconds kTenantBurst{100};
// A pipeline that is above the rate goes on in steps of at most so many commands: single ones would cost more
// CPU, and larger steps would delay other tenants.
inline constexpr std::size_t kTenantStepCommandsMax = 16;

}  // namespace ringhold::limits
