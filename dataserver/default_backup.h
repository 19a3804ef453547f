// The backup file of a cache that was started with neither --backup nor --no-backup.
#pragma once

#include <string>

#include "common/base/result.h"
#include "dataserver/data_server_flags.h"

namespace ringhold {

// Returns the absolute path of that file. It is in $STATE_DIRECTORY, which systemd and the container image set,
// or else in the working directory. It is named after the server's address, so the same command line finds it
// again, and servers in one folder have different files. Fails if no file can be created in that folder.
Result<std::string> default_backup_file(const DataServerFlags& flags);

}  // namespace ringhold
