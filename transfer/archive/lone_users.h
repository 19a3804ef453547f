// The users of a standalone server. A cluster has its users in the topology, and so in every snapshot and log. A
// standalone server has them in a file of their own (cluster/users/last_users.h), and its archive has them in the object
// users/ID. All texts are in the format of acl::UserSet::encode, and are empty if there are no users.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "transfer/cluster/cluster.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

// Precondition: the server has no topology.
Result<std::string> ask_lone_users(Cluster& cluster);

// Stores the server's users if they differ from `stored`, and then updates `stored`. `id` is the server's id in the
// archive.
Result<void> archive_lone_users(Cluster& cluster, ObjectStore& store, const Id128& id, std::string& stored);
Result<std::string> archived_lone_users(ObjectStore& store, const Id128& id);

// Reads the users that belong to a data directory, a snapshot in it, or a cache's backup file. A backup file
// that has no FILE.users beside it gives the users in its header. `cluster_users` are those of the files' newest topology.
Result<std::string> lone_users_of_files(Disk& disk, const std::vector<std::string>& paths,
                                        std::string_view cluster_users);

}  // namespace ringhold::transfer
