#include "transfer/flushes/keeper.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/command/command_table.h"

namespace ringhold::transfer {

namespace {

Result<raft_io::KeptList> decode_list_of(const Keeper& keeper, const Result<std::string>& bytes) {
  if (!bytes) return bytes.error();
  std::optional<raft_io::KeptList> list = raft_io::decode_kept_list(*bytes);
  if (!list)
    return Error{fmt::format("the list of flushes of {} is damaged, or of a later release", keeper.name())};
  return std::move(*list);
}

class RemoteKeptFile final : public ReadableFile {
 public:
  RemoteKeptFile(ShardLink& link, std::string replica, std::string name)
      : link_(link), replica_(std::move(replica)), name_(std::move(name)) {}

  std::uint64_t size() const override { return size_; }

  Result<std::string> read(std::size_t bytes_max) override {
    std::string bytes;
    while (bytes.size() < bytes_max) {
      if (at_ == range_.size()) {
        if (const Result<void> fetched = fetch(); !fetched) return fetched.error();
        if (range_.empty()) break;
      }
      const std::size_t count = std::min(bytes_max - bytes.size(), range_.size() - at_);
      bytes.append(range_, at_, count);
      at_ += count;
    }
    return bytes;
  }

  Result<void> fetch() {
    offset_ += range_.size();
    range_.clear();
    at_ = 0;
    Result<ReplyValue> reply =
        link_.call({"ARCHIVE", "FLUSHED", link_.shard().id, replica_, name_, std::to_string(offset_)});
    if (!reply) return reply.error();
    if (reply->elements.size() != 2) return explain(*reply, link_.shard());
    range_ = std::move(reply->elements[0].text);
    size_ = static_cast<std::uint64_t>(reply->elements[1].integer);
    return {};
  }

 private:
  ShardLink& link_;
  std::string replica_;
  std::string name_;
  std::uint64_t size_ = 0;
  std::uint64_t offset_ = 0;  // The file offset of `range_`.
  std::string range_;
  std::size_t at_ = 0;
};

class RemoteKeeper final : public Keeper {
 public:
  RemoteKeeper(Cluster& cluster, const ShardName& shard) : link_(cluster, shard) {}
  RemoteKeeper(Cluster& cluster, const Address& address)
      : server_(std::in_place, cluster.tasks(), cluster.endpoint_at(address)),
        link_(*server_, {address.text(), std::string(kThisServer)}) {}

  std::string name() const override {
    return server_ ? link_.shard().name : fmt::format("shard '{}'", link_.shard().name);
  }

  Result<raft_io::KeptList> list() override {
    const Result<ReplyValue> reply = link_.call({"ARCHIVE", "FLUSHES", link_.shard().id});
    if (!reply) return reply.error();
    if (reply->is_error()) return explain(*reply, link_.shard());
    return decode_list_of(*this, reply->text);
  }

  Result<std::unique_ptr<ReadableFile>> open(const raft_io::KeptList& list,
                                             const std::string& file) override {
    auto opened = std::make_unique<RemoteKeptFile>(link_, list.replica.hex(), file);
    if (const Result<void> fetched = opened->fetch(); !fetched) return fetched.error();
    return std::unique_ptr<ReadableFile>(std::move(opened));
  }

 private:
  std::optional<Cluster> server_;
  ShardLink link_;
};

class DirectoryKeeper final : public Keeper {
 public:
  DirectoryKeeper(Disk& disk, std::string folder) : disk_(disk), folder_(std::move(folder)) {}

  std::string name() const override { return folder_; }
  bool is_running() const override { return false; }

  Result<raft_io::KeptList> list() override {
    constexpr std::size_t kListBytesMax = 16 * limits::kMiB;
    const std::string path = fmt::format("{}/{}", folder_, raft_io::kKeptListName);
    if (!disk_.file_exists(path)) return Error{fmt::format("{} keeps no flush", folder_)};
    return decode_list_of(*this, disk_.read_file(path, kListBytesMax));
  }

  Result<std::unique_ptr<ReadableFile>> open(const raft_io::KeptList& /*list*/,
                                             const std::string& file) override {
    return disk_.open_file(fmt::format("{}/{}{}", folder_, raft_io::kKeptPrefix, file));
  }

 private:
  Disk& disk_;
  std::string folder_;
};

}  // namespace

std::shared_ptr<Keeper> leader_keeper(Cluster& cluster, const ShardName& shard) {
  return std::make_shared<RemoteKeeper>(cluster, shard);
}

std::shared_ptr<Keeper> server_keeper(Cluster& cluster, const Address& address) {
  return std::make_shared<RemoteKeeper>(cluster, address);
}

std::shared_ptr<Keeper> directory_keeper(Disk& disk, const std::string& folder) {
  return std::make_shared<DirectoryKeeper>(disk, folder);
}

}  // namespace ringhold::transfer
