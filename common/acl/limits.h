// Limits of users and their rules.
#pragma once

#include <chrono>
#include "common/base/limits.h"

namespace ringhold::limits {

// These two limits bound the cost of a check, because a command may be compared with all of a user's patterns
// and selectors.
inline constexpr std::size_t kAclPatternsMax = 4096;  // For each kind of pattern in one selector.
inline constexpr std::size_t kAclSelectorsMax = 256;
inline constexpr std::size_t kUserNameBytesMax = 256;
// A rule that takes rights away makes a user's text longer. Such rules may therefore grow the encoded users
// beyond kUsersBytesMax, up to this size.
inline constexpr std::size_t kNarrowedUsersBytesMax = 4 * kUsersBytesMax;
// The maximum number of revoked certificate keys, which allows twenty for each user. Each takes 79 bytes.
inline constexpr std::size_t kRevocationsMax = 32'768;
static_assert(kNarrowedUsersBytesMax + 79 * kRevocationsMax + 480 * kKiB <= kEncodedUsersBytesMax);
// The users file may be larger than the encoded users, because it can contain comments and escapes, and can
// be in UTF-16.
inline constexpr std::size_t kUsersFileBytesMax = 4 * kEncodedUsersBytesMax;
// The number of deleted users that are remembered, so that an old file does not bring them back. The list
// needs a limit because some tools create and delete a user for every task.
inline constexpr std::size_t kDeletedUsersMax = 256;
// The size of all retired names (UserSet::retired). It is enough for about 3,000 names, and is part of the room
// that the assertion above leaves.
inline constexpr std::size_t kRetiredNamesBytesMax = 64 * kKiB;
// The number of recent changes whose request ids are kept. A process that has lost the reply to its change
// looks for its id among them.
inline constexpr std::size_t kUserRequestsMax = 128;
// The number of user changes that may wait for the authority in one process.
inline constexpr std::size_t kUserChangesMax = 1024;
// A leader rejects a proxy's commands if the proxy has an outdated version of the users, but at most once in
// this interval. Otherwise a series of changes could keep a distant proxy from ever catching up.
inline constexpr std::chrono::milliseconds kUsersCheckPause{250};
inline constexpr std::size_t kAclLogEntriesMax = 10'000;
inline constexpr std::size_t kAclLogTextBytesMax = 1024;  // The longest key or name in an ACL LOG entry.

// A tenant may use this much time's worth of its rate limit in one burst, so that short pipelines do not
// wait.
inline constexpr std::chrono::milliseconds kTenantBurst{100};
// A tenant's pipeline that exceeds the rate limit advances by at most this many commands at a time. Smaller
// batches would cost more CPU time, and larger batches would delay other tenants.
inline constexpr std::size_t kTenantStepCommandsMax = 16;

}  // namespace ringhold::limits
