// The users of a cache outside a cluster, as its backup file holds them. They are in the file so that every copy of
// the keys is protected by them. They precede the cache's other state in the header:
//
//   five bytes 0 | u8 2 | bytes users | the state of ShardState::encode_cache_state()
//
// The zeros are an empty state. Releases before 0.5.0 do not know the 2 that follows it, and so they refuse the file.
// Users are in the format of acl::UserSet::encode, and are empty if there are none.
#pragma once

#include <string>
#include <string_view>

#include "dataserver/backup/backup_records.h"

namespace ringhold {

// Returns `state` itself if there are no users.
std::string cache_state_with_users(std::string_view users, std::string state);

// Removes the users from the front of `state`, and returns them. A state without valid users stays as it is.
std::string_view take_cache_users(std::string_view& state);

// Returns the cache's own users, unless a cluster's users have replaced them since the backup was written.
// `cluster_users` are those of the newest topology that is known, for example from the journal.
std::string own_users_in(const BackupHeader& header, std::string_view cluster_users);

}  // namespace ringhold
