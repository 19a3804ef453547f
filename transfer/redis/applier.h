// Applier: reads the replication streams that the MasterLinks have buffered, and sends their writes to the
// shards in numbered batches (steps). It may be used by only one task.
//
// A command or transaction is added to the batches of all its shards before any batch is sent. With each
// batch, the shard stores its position in every master's stream. A later process can therefore request the
// stream from the lowest position, and skip what each shard already has. Only a command on keys of several
// slots (SpanningWrite) splits a transaction across batches.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/resp/request_parser.h"
#include "transfer/load/load_run.h"
#include "transfer/redis/master_link.h"
#include "transfer/redis/position.h"
#include "transfer/redis/spanning_write.h"
#include "transfer/redis/write_translator.h"

namespace ringhold::transfer {

// The objects that the components of `import --follow` share. These objects outlive the components.
struct Following {
  Cluster& cluster;
  Progress& progress;
  const Selection& selection;
  RedisSource& source;
  std::vector<std::unique_ptr<MasterLink>>& links;  // One link for each master.
};

// Returns the stream positions that are stored at the shards which take part in the import.
std::vector<ShardPosition> stored_positions(const LoadRun& run, std::size_t masters);
// Asks all shards for their state like survey(), but retries forever, with a warning, while shards are
// unavailable.
Target survey_with_retries(Cluster& cluster, Progress& progress, std::uint64_t job_name);
// True if every shard on which the job is open allows clients to read.
bool is_readable_everywhere(const Target& target);

class Applier {
 public:
  // Each link must either begin with a full copy, or resume at the position that find_resumption() returns.
  Applier(const Following& following, LoadRun& run);

  // Loads a full copy of `master`, which replaces that master's keys on the shards. `contents` is the result
  // of a FitCheck of the copy.
  Result<void> load_copy(std::size_t master, const std::shared_ptr<Replication>& replication,
                         const Contents& contents);
  // Applies incoming writes and new full copies until `is_done` returns true. `is_done` is evaluated at least
  // every limits::kFinishPollInterval. Before an error of the source is returned, all earlier commands are
  // sent.
  Result<void> work_until(const Tasks::Condition& is_done);
  // True if some received data has not been sent to the shards yet.
  bool has_work() const;
  // Stores the importer's answer to a request of `--finish` in the shard's job.
  Result<void> answer(std::size_t shard, std::uint64_t request, std::string_view refusal);
  Result<LoadCounts> end();

  bool is_readable() const { return is_readable_; }
  // Returns how far the master's newest stream has been sent to the shards, or nullopt if the full copy that
  // precedes this stream is not loaded yet.
  std::optional<StreamMark> sent(std::size_t master) const;
  // Returns the offset in the master's stream that all shards have acknowledged.
  std::uint64_t acknowledged(std::size_t master) const;
  // Returns the offset after the master's last command that did more than delete.
  std::uint64_t last_write(std::size_t master) const { return masters_[master].last_write; }
  std::uint64_t copies() const { return copies_loaded_; }
  std::size_t stale_key_count() const;
  // Returns the first `count_max` keys whose values must still be fetched from their master (see
  // stale_keys.h).
  std::vector<SourceKey> stale_keys(std::size_t count_max) const;
  // Returns a sentence that names some keys whose values must still be fetched, and says why they have not
  // been.
  std::string describe_stale_keys() const;
  // True if a shard has lost writes, so that starting over may succeed after an error.
  bool has_lost_steps() const { return needs_copy_ || spanning_reader_.has_lost_steps(); }

 private:
  // The location of a command on keys of several slots, in the open WriteBatch and in the stream.
  struct SpanningWriteLocation {
    std::size_t operation = 0;
    std::uint64_t begin = 0;  // `begin` and `end` are offsets in the stream.
    std::uint64_t end = 0;
    SourceDatabase database = 0;
  };
  struct Master {
    std::shared_ptr<Replication> replication;
    MasterPosition at;  // The stream position after the last complete command or transaction.
    std::optional<WriteTranslator> translator;
    std::optional<StaleKeyFetcher> fetcher;
    RequestParser parser;
    ByteBuffer input;
    // The number of bytes of `replication->writes` that are parsed. `input` holds the next bytes.
    std::uint64_t parsed_bytes = 0;
    std::uint64_t last_write = 0;
    std::vector<SpanningWriteLocation> spanning;
    bool has_paused = false;  // True if parsing was interrupted, so `input` may hold complete commands.
  };

  void begin_stream(std::size_t index, const MasterPosition& at, std::set<SourceKey> skipped);
  bool has_unread(const Master& master) const;
  Result<void> work_once();
  Result<void> check_source() const;
  Result<void> replace_copy(std::size_t master);
  Result<void> send_libraries(const FunctionLibraries::Codes& libraries);
  Result<void> open_for_reading();
  Result<void> apply_writes(std::size_t index);
  Result<void> commit(std::size_t index);
  // Adds `operations`, which end at the master's current stream position, to the pending batches of the
  // shards that lack them. Returns true if a shard's batch has become full.
  bool write(std::size_t index, WriteBatch& batch, std::span<const WriteBatch::Operation> operations);
  Result<void> apply_spanning_write(std::size_t index, const SpanningWriteLocation& place);
  Result<void> write_destination(std::size_t index, const SpanningWrite& write, std::uint64_t end);
  Error ask_for_copy(std::size_t index);
  Result<void> fetch_stale_keys(std::size_t index);
  Result<void> load_fetched(WriteTranslator& translator, const SourceKey& key, const WholeValue& value);
  // Sends what is pending for the shards, so that the operations of `batch` are sent on their own.
  Result<void> send_steps_before(const WriteBatch& batch);
  Result<void> check_size(const WriteBatch& batch) const;
  bool shard_lacks_position(std::size_t shard, std::size_t master) const;

  std::string position(std::size_t shard) const;
  // Sends the pending batch of each shard for which at least `bytes_min` bytes are pending.
  Result<void> send(std::size_t bytes_min);
  Result<void> renew_positions();

  Following following_;
  Tasks& tasks_;
  LoadRun& run_;
  std::vector<std::size_t> shards_;  // The shards that take part in the import.
  // Each shard's stream positions when this process took over the job.
  std::vector<ShardPosition> initial_positions_;
  std::vector<Master> masters_;
  SpanningReader spanning_reader_;
  bool needs_copy_ = false;
  bool is_readable_ = false;
  std::uint64_t copies_loaded_ = 0;
  MonoTime positions_renewed_at_{};
};

}  // namespace ringhold::transfer
