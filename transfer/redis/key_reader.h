// KeyReader: reads the keys of one Redis node with ordinary commands, as records. For code in a task.
//
// It asks for MEMORY USAGE of some keys, then for DUMP and the deadline of the small ones, each in a
// pipeline. A large key is read in ranges, which is exact only while nobody writes it.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

class KeyReader {
 public:
  using Keys = std::vector<std::string>;

  static Result<KeyReader> open(Tasks& tasks, RedisSource& source, std::size_t master);

  // The selected databases that may have keys, with the number that INFO gave at the beginning. Database 0
  // and those that are named count whatever INFO says. It warns if INFO cannot tell of the others.
  std::map<SourceDatabase, std::uint64_t> databases(const Selection& selection, Progress& progress) const;
  // False before Redis 7.0, which only tells the time that is left.
  bool has_exact_deadlines() const { return has_exact_deadlines_; }
  const Address& address() const { return node_.address(); }
  JsonFlavour flavour() const {
    return json_flavour_of(info_.text("redis_version"), info_.text("valkey_version"));
  }
  // Behind all writes that this node has executed.
  Result<StreamMark> end_of_stream();

  // False if the node has no such database. The functions below call it themselves.
  Result<bool> select(SourceDatabase database);
  // SCAN may return a key twice.
  Result<void> scan(SourceDatabase database, const std::function<Result<void>(Keys)>& visit);
  // The sink gets nothing for a key that does not exist.
  Result<void> read(SourceDatabase database, std::span<const std::string> keys, RecordSink& sink);
  Result<Keys> absent_ones(SourceDatabase database, Keys keys);
  // Visits the reply to JSON.GET of each key, which may be an error.
  Result<void> print_documents(SourceDatabase database, const Keys& keys,
                               const std::function<void(const std::string&, const ReplyValue&)>& visit);
  // Their code. None if the node has no functions; a warning if it does not show them.
  Result<std::vector<std::string>> libraries(Progress& progress);

 private:
  KeyReader(Tasks& tasks, RedisNode node, RedisInfo info)
      : tasks_(&tasks), node_(std::move(node)), info_(std::move(info)) {}

  Result<std::vector<std::uint64_t>> sizes_of(std::span<const std::string> keys);
  Result<void> dump(std::span<const std::string> keys, RecordSink& sink);
  Result<void> read_large(const std::string& key, std::uint64_t bytes, RecordSink& sink);
  void ask_for_deadline(std::string_view key);
  // Nullopt if the key does not exist.
  Result<std::optional<UnixMs>> receive_deadline();

  Tasks* tasks_;
  RedisNode node_;
  RedisInfo info_;
  bool has_exact_deadlines_ = false;
  bool tells_sizes_ = true;
  SourceDatabase database_ = 0;
};

}  // namespace ringhold::transfer
