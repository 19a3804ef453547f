#include "tests/sim/transfer/redis_master.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "common/resp/request_parser.h"
#include "tests/sim/raft/state_hash.h"
#include "transfer/files/rdb_export.h"
#include "transfer/files/store_records.h"

namespace ringhold::sim {

namespace {

// The store's own time, at which no key is due.
constexpr UnixMs kMasterTime = 1;

std::string bulk_of(std::string_view text) {
  return fmt::format("${}\r\n{}\r\n", text.size(), text);
}

}  // namespace

class RedisMaster::Connection final : private StreamHandler {
 public:
  Connection(RedisMaster& master, std::unique_ptr<Stream> stream)
      : master_(master), stream_(std::move(stream)) {
    stream_->set_handler(this);
  }

  bool is_replica() const { return state_ != State::kClient && state_ != State::kClosed; }
  bool is_online() const { return state_ == State::kOnline; }

  void drop() {
    if (std::exchange(state_, State::kClosed) != State::kClosed) stream_->abort();
  }

  void send_stream() {
    if (state_ != State::kOnline) return;
    send(std::string_view(master_.stream_).substr(sent_));
    sent_ = master_.stream_.size();
  }

 private:
  enum class State : std::uint8_t { kClient, kAwaitsAck, kOnline, kClosed };

  void on_closed(const Error& /*why*/) override { state_ = State::kClosed; }

  void on_input() override {
    while (state_ != State::kClosed &&
           parser_.next(stream_->input().view()) == RequestParser::Status::kRequest) {
      Words words;
      for (const std::string_view word : parser_.args()) words.push_back(to_lower(word));
      stream_->input().consume(parser_.consumed());
      if (!words.empty()) answer(words);
    }
  }

  void send(std::string_view bytes) {
    stream_->output().append(bytes);
    stream_->flush();
  }

  void answer(const Words& words) {
    const auto has = [&words](const char* word) { return std::count(words.begin(), words.end(), word) > 0; };
    if (words[0] == "replconf" && has("ack")) {
      if (words.at(2) != "0") return master_.site_.fail("the importer confirms writes, like a real replica");
      if (state_ == State::kAwaitsAck) state_ = State::kOnline;
      return send_stream();
    }
    if (state_ != State::kClient) return master_.site_.fail("a replica's connection is used for " + words[0]);
    if (words[0] == "psync") return synchronize(words.at(1), parse_uint64(words.at(2)).value_or(0));
    if (words[0] == "ping") return send("+PONG\r\n");
    if (words[0] == "info") return send(bulk_of(master_.info()));
    if (words[0] != "replconf") return send(fmt::format("-ERR unknown command '{}'\r\n", words[0]));
    knows_eof_ = knows_eof_ || has("eof");
    send("+OK\r\n");
  }

  // `next` is the number of the first byte that the replica lacks, from 1 on.
  void synchronize(const std::string& id, std::size_t next) {
    const std::size_t end = master_.stream_.size();
    const bool is_known =
        id == master_.id_ || (id == master_.former_id_ && next <= master_.former_id_until_ + 1);
    const bool continues =
        is_known && next > 0 && next <= end + 1 && end + 1 - next <= master_.options_.backlog_bytes;
    master_.site_.note(fmt::format("PSYNC from {} at {}: {}", next, end, continues ? "continues" : "full"));
    state_ = State::kOnline;
    sent_ = continues ? next - 1 : end;
    continues ? send(fmt::format("+CONTINUE {}\r\n", master_.id_)) : send_copy();
    send_stream();
  }

  void send_copy() {
    master_.selected_.reset();
    send(fmt::format("\n+FULLRESYNC {} {}\r\n\n", master_.id_, sent_));
    const std::string file = master_.dump();
    if (!knows_eof_ || master_.rng_.one_in(2)) return send(fmt::format("${}\r\n{}", file.size(), file));
    send(fmt::format("$EOF:{0}\r\n{1}{0}", master_.draw_id(), file));
    state_ = State::kAwaitsAck;
  }

  RedisMaster& master_;
  std::unique_ptr<Stream> stream_;
  RequestParser parser_;
  State state_ = State::kClient;
  bool knows_eof_ = false;
  std::size_t sent_ = 0;
};

RedisMaster::RedisMaster(Site& site, Options options)
    : site_(site),
      options_(std::move(options)),
      rng_(site.plan().seed, "master"),
      process_(site.add_process("redis", Role::kNode)),
      loop_(process_.add_loop("main")),
      id_(draw_id()) {
  site_.world().run_on(loop_, [this] {
    listener_ = std::move(*loop_.world().network.listen({process_.host(), 6379}, {1000, 1000}, *this));
  });
}

RedisMaster::~RedisMaster() {
  process_.crash(CrashMode::kReset, [this] {
    connections_.clear();
    listener_.reset();
  });
}

void RedisMaster::on_accept(std::unique_ptr<Stream> stream) {
  connections_.emplace_back(*this, std::move(stream));
}

bool RedisMaster::has_replica_online() const {
  return std::any_of(connections_.begin(), connections_.end(),
                     [](const Connection& c) { return c.is_online(); });
}

void RedisMaster::write(Database database, const std::vector<Words>& commands) {
  // Redis 7.0 may put the SELECT on either side of the MULTI.
  const bool selects = std::exchange(selected_, database) != database;
  const bool selects_inside = selects && commands.size() > 1 && rng_.one_in(2);
  const Words select = {"SELECT", std::to_string(database.number)};
  if (selects && !selects_inside) propagate(select);
  if (commands.size() > 1) propagate({"MULTI"});
  if (selects_inside) propagate(select);
  for (const Words& command : commands) {
    INVARIANT(!store_.execute(command, database, {.now = kMasterTime}).is_error());
    propagate(command);
  }
  if (commands.size() > 1) propagate({"EXEC"});
  send_stream();
}

void RedisMaster::expire() {
  std::vector<NamedKey> due;
  visit_keys(store_.store(), kMasterTime, [&](Database database, const Entry& entry) {
    if (entry.is_due(site_.now())) due.push_back({database, std::string(entry.key())});
  });
  for (const NamedKey& key : due) write(key.database, {{"DEL", key.name}});
}

void RedisMaster::chatter(const Words& command) {
  propagate(command);
  send_stream();
}

void RedisMaster::propagate(const Words& command) {
  stream_ += fmt::format("*{}\r\n", command.size());
  for (const std::string& word : command) stream_ += bulk_of(word);
}

void RedisMaster::send_stream() {
  site_.world().run_on(loop_, [this] {
    for (Connection& connection : connections_) connection.send_stream();
  });
}

void RedisMaster::drop_connections() {
  site_.note("the master drops its connections");
  site_.world().run_on(loop_, [this] {
    for (Connection& connection : connections_) connection.drop();
  });
}

void RedisMaster::fail_over(bool continues) {
  drop_connections();
  former_id_ = continues ? id_ : "";
  former_id_until_ = stream_.size();
  id_ = draw_id();
  selected_.reset();
}

std::string RedisMaster::info() const {
  std::map<int, int> keys;
  visit_keys(store_.store(), kMasterTime,
             [&keys](Database database, const Entry&) { ++keys[database.number]; });
  std::string text = fmt::format(
      "# Server\r\nredis_version:7.0.15\r\nredis_mode:standalone\r\n\r\n# Replication\r\nrole:master\r\n"
      "connected_slaves:{}\r\nmaster_replid:{}\r\nmaster_replid2:{:0>40}\r\nmaster_repl_offset:{}\r\n\r\n"
      "# Cluster\r\ncluster_enabled:0\r\n\r\n# Keyspace\r\n",
      std::count_if(connections_.begin(), connections_.end(),
                    [](const Connection& c) { return c.is_replica(); }),
      id_, former_id_, stream_.size());
  for (const auto& [database, count] : keys)
    text += fmt::format("db{}:keys={},expires=0,avg_ttl=0\r\n", database, count);
  return text;
}

std::string RedisMaster::dump() const {
  std::string file;
  const auto append = [&file](const std::string& bytes) {
    file += bytes;
    return Result<void>();
  };
  const auto rdb = transfer::RdbExport::make(append, site_.now());
  INVARIANT(rdb->take_library(options_.library).ok());
  INVARIANT(transfer::yield_keys(store_.store(), ~SlotSet(), kMasterTime, *rdb).ok());
  INVARIANT(rdb->finish().ok());
  return file;
}

std::string RedisMaster::draw_id() {
  const std::uint64_t number = rng_.next();
  return fmt::format("{:040x}", number);
}

}  // namespace ringhold::sim
