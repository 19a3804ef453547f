#include "transfer/archive/lone_users.h"

#include <filesystem>
#include <utility>

#include "common/base/limits.h"
#include "dataserver/backup/restore.h"
#include "dataserver/replica/cache_users.h"
#include "transfer/archive/objects.h"
#include "transfer/archive/server_files.h"

namespace ringhold::transfer {

namespace {

std::string name_of_users(const Id128& id) {
  return "users/" + id.hex();
}

std::string path_of_users(Disk& disk, const std::string& path) {
  std::string folder = raft_folder(disk, path);
  if (folder.empty() && disk.file_exists(path + ".users")) return path + ".users";
  if (folder.empty()) {
    const std::string parent = std::filesystem::path(path).parent_path().string();
    folder = raft_folder(disk, parent.empty() ? "." : parent);
    if (folder != parent && folder != ".") return {};
  }
  return folder.empty() ? "" : folder + "/../users";
}

}  // namespace

Result<std::string> ask_lone_users(Cluster& cluster) {
  Result<ReplyValue> reply =
      ShardLink(cluster, {cluster.address().text(), ""}).call({"ARCHIVE", "TOPOLOGY", "USERS"});
  if (!reply) return reply.error();
  // A proxy that has no topology yet replies with an error.
  return reply->is_error() ? std::string() : std::move(reply->text);
}

Result<void> archive_lone_users(Cluster& cluster, ObjectStore& store, const Id128& id, std::string& stored) {
  Result<std::string> users = ask_lone_users(cluster);
  if (!users) return users.error();
  if (users->empty() || *users == stored) return {};
  if (const Result<std::size_t> put = put_object(store, name_of_users(id), *users, {.reads_back = true});
      !put)
    return put.error();
  stored = std::move(*users);
  return {};
}

Result<std::string> archived_lone_users(ObjectStore& store, const Id128& id) {
  Result<std::optional<std::string>> object = store.get(name_of_users(id));
  if (!object) return object.error();
  if (!object->has_value()) return std::string();
  Result<std::string> users = unframe_object(name_of_users(id), std::move(**object));
  return users ? users : damaged_object(store, name_of_users(id), users.error().message);
}

Result<std::string> lone_users_of_files(Disk& disk, const std::vector<std::string>& paths,
                                        std::string_view cluster_users) {
  for (const std::string& path : paths) {
    const std::string file = path_of_users(disk, path);
    if (file.empty() || !disk.file_exists(file)) continue;
    Result<std::string> text = disk.read_file(file, ringhold::limits::kTopologyBytesMax);
    if (!text || text->starts_with("change ") || text->starts_with("tenant ")) return text;
  }
  for (const std::string& path : paths) {
    if (is_data_directory(disk, path)) continue;
    const Result<BackupHeader> header = read_backup_header(disk, path);
    if (!header) return header.error();
    if (std::string users = own_users_in(*header, cluster_users); !users.empty()) return users;
  }
  return std::string();
}

}  // namespace ringhold::transfer
