// KeyReader: reads the keys of one Redis node as records, using ordinary commands. It may be used only from a
// task.
//
// For each batch of keys, it pipelines MEMORY USAGE, and then DUMP and the expiry time of the small keys. A
// large key is read in ranges, which is exact only if no client writes to the key meanwhile.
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

  // Returns the selected databases that may have keys, each with its initial number of keys. Database 0 and
  // the databases that --database names are always included. Warns if the node hides its other databases.
  std::map<SourceDatabase, std::uint64_t> databases(const Selection& selection, Progress& progress) const;
  // Returns true if the node reports absolute expiry times. Before Redis 7.0, it reports only the remaining
  // time to live.
  bool has_exact_deadlines() const { return has_exact_deadlines_; }
  // Returns the clock by which the node's keys expire. It is this machine's if the node does not tell.
  const ClockOffset& clock() const { return clock_; }
  const Address& address() const { return node_.address(); }
  JsonFlavour flavour() const {
    return json_flavour_of(info_.text("redis_version"), info_.text("valkey_version"));
  }
  // Returns the stream position after all writes that this node has executed.
  Result<StreamMark> end_of_stream();

  // Selects a database, and returns false if the node has no such database. The functions below select their
  // database themselves.
  Result<bool> select(SourceDatabase database);
  // Calls `visit` with batches of the database's keys. A key may be visited twice, because SCAN may return
  // duplicates.
  Result<void> scan(SourceDatabase database, const std::function<Result<void>(Keys)>& visit);
  // Passes `keys` to `sink`. Keys that do not exist are skipped.
  Result<void> read(SourceDatabase database, std::span<const std::string> keys, RecordSink& sink);
  Result<Keys> missing_keys(SourceDatabase database, Keys keys);
  // Calls `visit` with each key's reply to JSON.GET, which may be an error.
  Result<void> print_documents(SourceDatabase database, const Keys& keys,
                               const std::function<void(const std::string&, const ReplyValue&)>& visit);
  // Returns the source code of the function libraries. It is an error if the node may have libraries but
  // refuses FUNCTION DUMP, unless --skip leaves functions out.
  Result<std::vector<std::string>> libraries(const Selection& selection, Progress& progress);

 private:
  KeyReader(Tasks& tasks, RedisSource& source, RedisNode node, RedisInfo info)
      : tasks_(&tasks),
        source_(&source),
        node_(std::move(node)),
        info_(std::move(info)),
        databases_(info_.databases()) {}

  Result<void> probe_databases();
  // Connects again if the node has closed the connection while it was idle.
  Result<void> keep_connected();
  Result<std::vector<std::uint64_t>> sizes_of(std::span<const std::string> keys);
  Result<void> dump(std::span<const std::string> keys, RecordSink& sink);
  Result<void> read_large(const std::string& key, std::uint64_t bytes, RecordSink& sink);
  void ask_for_deadline(std::string_view key);
  // Returns nullopt if the key does not exist.
  Result<std::optional<UnixMs>> receive_deadline();

  Tasks* tasks_;
  RedisSource* source_;
  RedisNode node_;
  RedisInfo info_;
  std::map<SourceDatabase, std::uint64_t> databases_;  // The number of keys in each database that has keys.
  bool hides_databases_ = false;
  ClockOffset clock_;
  bool has_exact_deadlines_ = false;
  bool reports_sizes_ = true;
  SourceDatabase database_ = 0;
};

}  // namespace ringhold::transfer
