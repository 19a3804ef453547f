// Applier: reads what the links have spooled, and sends it to the shards as steps. For code in one task.
//
// A command or transaction goes into the writers of all its shards before any step is sent, and each step
// stores how far its shard then is in each master's stream. So a later process can ask for the stream from
// the lowest position on, and pass over what a shard has. Only a SpanningWrite divides a transaction.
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

// What the parts of an import that follows share. All of it outlives them.
struct Following {
  Cluster& cluster;
  Progress& progress;
  const Selection& selection;
  RedisSource& source;
  std::vector<std::unique_ptr<MasterLink>>& links;  // by master
};

// Of the shards that take part in the run.
std::vector<ShardPosition> stored_positions(const LoadRun& run, std::size_t masters);
// Waits for shards that are away without end, with a warning.
Target survey_patiently(Cluster& cluster, Progress& progress, std::uint64_t job_name);
// Whether each shard that has the job open lets clients read.
bool is_readable_everywhere(const Target& target);

class Applier {
 public:
  // Links that do not begin with a copy must begin as find_resumption() says.
  Applier(const Following& following, LoadRun& run);

  // Sends a copy in which a FitCheck has found `contents`, in place of what the shards have of that master.
  Result<void> load_copy(std::size_t master, const std::shared_ptr<Replication>& replication,
                         const Contents& contents);
  // Applies what comes, also new copies, until `is_done` says so; it is asked at least every
  // limits::kFinishPollInterval. Before an error of the source, all earlier commands are sent.
  Result<void> work_until(const Tasks::Condition& is_done);
  // Whether something that has been received is not sent yet.
  bool has_work() const;
  Result<void> answer(std::size_t shard, std::uint64_t request, std::string_view refusal);
  Result<LoadCounts> end();

  bool is_readable() const { return is_readable_; }
  // How much of the newest stream of that master has been sent; nullopt while it lacks the copy.
  std::optional<StreamMark> sent(std::size_t master) const;
  // How much of that all shards have acknowledged.
  std::uint64_t acknowledged(std::size_t master) const;
  // The offset behind its last command that did more than delete.
  std::uint64_t last_write(std::size_t master) const { return masters_[master].last_write; }
  std::uint64_t copies() const { return copies_; }
  std::size_t stale_key_count() const;
  // The first of them.
  std::vector<SourceKey> stale_keys(std::size_t count_max) const;
  // A sentence that names some, and says why they are not fetched.
  std::string describe_stale_keys() const;
  // Whether beginning anew may help after an error.
  bool has_lost_steps() const { return needs_copy_ || reader_.has_lost_steps(); }

 private:
  // Where a SpanningWrite of the open batch stands.
  struct Spanning {
    std::size_t operation = 0;
    std::uint64_t begin = 0;  // offsets in the stream
    std::uint64_t end = 0;
    SourceDatabase database = 0;
  };
  struct Master {
    std::shared_ptr<Replication> replication;
    MasterPosition at;  // behind the last whole batch
    std::optional<WriteTranslator> translator;
    std::optional<StaleKeyFetcher> fetcher;
    RequestParser parser;
    ByteBuffer input;
    std::uint64_t parsed = 0;  // of the replication's writes; `input` has the next ones
    std::uint64_t last_write = 0;
    std::vector<Spanning> spanning;
    bool has_paused = false;  // `input` may have whole commands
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
  // Gives the shards that lack them these operations, which end at the master's position. True: a step is
  // full.
  bool write(std::size_t index, WriteBatch& batch, std::span<const WriteBatch::Operation> operations);
  Result<void> follow_spanning(std::size_t index, const Spanning& place);
  Result<void> write_destination(std::size_t index, const SpanningWrite& write, std::uint64_t end);
  Error ask_for_copy(std::size_t index);
  Result<void> fetch_stale_keys(std::size_t index);
  Result<void> load_fetched(WriteTranslator& translator, const SourceKey& key, const WholeValue& value);
  // Sends what the writers have, so that the batch gets steps of its own.
  Result<void> make_room_for(const WriteBatch& batch);
  Result<void> check_size(const WriteBatch& batch) const;
  bool lacks(std::size_t shard, std::size_t master) const;

  std::string position(std::size_t shard) const;
  // To the shards whose writers have at least so many bytes.
  Result<void> send(std::size_t bytes_min);
  Result<void> renew_positions();

  Following following_;
  Tasks& tasks_;
  LoadRun& run_;
  std::vector<std::size_t> shards_;    // that take part
  std::vector<ShardPosition> stored_;  // by shard: what it had when this process took over
  std::vector<Master> masters_;
  SpanningReader reader_;
  bool needs_copy_ = false;
  bool is_readable_ = false;
  std::uint64_t copies_ = 0;
  MonoTime renewed_at_{};
};

}  // namespace ringhold::transfer
