// How much of one client's work is under way at a time, and what its connection holds meanwhile.
#include "common/session/resp_session.h"

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cluster/upstream/cluster_client.h"
#include "cluster/upstream/router.h"
#include "common/base/limits.h"
#include "common/process/allocator.h"
#include "tests/unit/shrunk_limit.h"
#include "tests/unit/topology/fake_world.h"

namespace ringhold {
namespace {

class FakeStream final : public Stream {
 public:
  explicit FakeStream(Role role = Role::kClient) { peer_.role = role; }
  void set_handler(StreamHandler* /*handler*/) override {}
  const PeerInfo& peer() const override { return peer_; }
  void flush() override { ++flushes; }
  std::size_t unsent() const override { return output_.size(); }
  void pause_reading() override { paused = true; }
  void resume_reading() override { paused = false; }
  void close() override { closed = true; }
  void abort() override { aborted = true; }
  bool reserve(std::size_t /*bytes*/) override { return has_memory; }

  bool has_memory = true;
  int flushes = 0;
  bool paused = false;
  bool closed = false;
  bool aborted = false;

 private:
  PeerInfo peer_;
};

// The test plays the shards.
struct FakeUpstream final : Upstream {
  void end_wait(Ticket ticket) override { ended.push_back(ticket); }
  void report_lost_elements(std::string_view /*key*/, std::string_view /*why*/) override {}
  bool put_back(Args /*command*/, std::string_view /*reply*/,
                const std::function<void()>& /*done*/) override {
    return false;
  }
  void subscribe(std::uint64_t id, ChannelKind /*kind*/, std::string_view /*name*/,
                 SubscriptionHandler& handler) override {
    subscription = id;
    subscriber = &handler;
  }
  void unsubscribe(std::uint64_t id, SubscriptionHandler& handler) override {
    handler.on_subscription_changed(id, {});
  }
  void open_feed(std::uint64_t id, ChannelKind kind, std::string_view name,
                 SubscriptionHandler& handler) override {
    subscribe(id, kind, name, handler);
  }
  void close_feed(std::uint64_t /*id*/, ChannelKind /*kind*/) override { subscriber = nullptr; }
  TrackedKeys& tracked_keys() override { return tracked; }

  TrackedKeys tracked;
  std::vector<Ticket> ended;
  std::uint64_t subscription = 0;  // the latest one
  SubscriptionHandler* subscriber = nullptr;
};

class TestSession : public RespSession {
 public:
  using RespSession::RespSession;
  FakeUpstream shards;

 private:
  Upstream& upstream() override { return shards; }
  void on_gone() override {}
};

// Every command is deferred; the test completes it.
class DeferringSession final : public TestSession {
 public:
  using TestSession::TestSession;
  void reply_to(std::size_t command, std::string_view reply) {
    replies().complete(under_way.at(command), reply);
  }

  std::vector<std::uint64_t> under_way;  // tickets of all commands so far
  std::size_t sent_bytes = 0;            // of those that are under way

 private:
  std::size_t bytes_in_flight() const override { return sent_bytes; }
  void execute(const CommandRow& /*row*/, Args /*args*/) override { under_way.push_back(replies().defer()); }
};

// Counts from 1, a bulk string for each number; a part of them at a time.
class CountingSource final : public ReplySource {
 public:
  explicit CountingSource(std::size_t count) : count_(count) {}
  bool write_some(ReplyWriter& reply, std::size_t bytes_max) override {
    if (at_ == 0) reply.array(count_);
    for (const std::size_t start = reply.out().size();
         at_ < count_ && reply.out().size() < start + bytes_max;) {
      reply.bulk(std::to_string(++at_));
    }
    return at_ < count_;
  }
  std::size_t held() const override { return 1000; }

 private:
  std::size_t count_;
  std::size_t at_ = 0;
};

// GET is answered with many numbers, slowly; all else at once.
class SlowSession final : public TestSession {
 public:
  using TestSession::TestSession;
  static constexpr std::size_t kNumbers = 200000;
  std::vector<std::string> executed;  // commands, with blanks between their arguments

 private:
  void execute(const CommandRow& row, Args args) override {
    executed.push_back(fmt::format("{}", fmt::join(args, " ")));
    ReplyWriter writer = replies().write();
    if (row.id != CommandId::kGet) return writer.ok();
    REQUIRE(replies().may_write_slowly());
    replies().write_slowly(std::make_unique<CountingSource>(kNumbers));
  }
};

template <typename Session>
struct SessionFixture : SessionOwner {
  explicit SessionFixture(Role role = Role::kClient) {
    auto made = std::make_unique<FakeStream>(role);
    stream = made.get();
    session = std::make_unique<Session>(1, Address{"127.0.0.1", 9443}, std::move(made), environment);
  }
  void on_session_closed(RespSession& /*session*/) override {}
  void visit(std::optional<std::uint64_t> /*id*/, Visitor visitor, std::function<void(bool)> done) override {
    done(visitor(*session));
  }

  FakeWorld fake;
  World world = fake.world();
  Authenticator authenticator;
  AclLog acl_log;
  TenantMeters meters;
  UserDirectory users{authenticator, acl_log, meters};
  ServerIdentity identity;
  ServerStats stats;
  Slowlog slowlog;
  TurnShare turns{world};
  AuditLog audit;
  KeySample keys;
  Pause pause;
  SessionEnvironment environment{world, users, identity, stats, slowlog, turns, audit, keys, pause, *this};
  FakeStream* stream = nullptr;
  std::unique_ptr<Session> session;
};

struct Fixture : SessionFixture<DeferringSession> {
  void receive(int commands) {
    for (int i = 0; i < commands; ++i) stream->input().append("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n");
    session->start();
  }
  std::size_t executed() const { return session->under_way.size(); }
  // Completes all commands that are under way, and takes the replies off the output.
  void reply_to_all(std::string_view reply) {
    const std::size_t now = executed();
    while (replied_ < now) {
      session->reply_to(replied_++, reply);
      stream->output().clear();
      session->on_drained();
    }
  }

 private:
  std::size_t replied_ = 0;
};

std::string reply_in_role(Role role, std::string_view line) {
  SessionFixture<SlowSession> fixture(role);
  fixture.stream->input().append(fmt::format("{}\r\n", line));
  fixture.session->start();
  return std::string(fixture.stream->output().view());
}

TEST_CASE("access: a client without a role may only use the commands that need no authentication") {
  CHECK(reply_in_role(Role::kNone, "AUTH someone secret").starts_with("-WRONGPASS"));
  CHECK(reply_in_role(Role::kNone, "HELLO 3 AUTH someone secret").starts_with("-WRONGPASS"));
  CHECK(reply_in_role(Role::kNone, "RESET") == "+RESET\r\n");
  CHECK(reply_in_role(Role::kNone, "SET k v").starts_with("-NOAUTH"));
  CHECK(reply_in_role(Role::kNone, "SHUTDOWN").starts_with("-NOAUTH"));
}

TEST_CASE("access: a command needs its row's role or a higher one") {
  CHECK(reply_in_role(Role::kClient, "SET k v") == "+OK\r\n");
  CHECK(reply_in_role(Role::kClient, "SHUTDOWN").starts_with("-NOPERM"));
  CHECK(reply_in_role(Role::kAdmin, "SET k v") == "+OK\r\n");
  CHECK(reply_in_role(Role::kAdmin, "SHUTDOWN") == "+OK\r\n");
}

TEST_CASE_FIXTURE(Fixture, "access: a row that names no role still needs authentication") {
  CommandRow row = command_row(CommandId::kGet);
  row.role = Role::kNone;
  const std::string_view args[] = {"get", "k"};
  ClientState stranger;
  ClientAccess access(environment, stranger, session->replies());
  CHECK_FALSE(access.is_allowed_by_fast_path(row, args));
  CHECK(access.why_refused(row, args, {}, /*is_in_transaction=*/false).starts_with("NOAUTH"));
}

// Each flush that finds output is one write.
struct Writes : Fixture {
  void send(std::string_view lines) {
    stream->input().append(lines);
    session->on_input();
  }
  // Returns what the stream has been told to send since the last call.
  std::string written() {
    if (std::exchange(stream->flushes, 0) == 0) return {};
    std::string bytes(stream->output().view());
    stream->output().clear();
    return bytes;
  }
};

TEST_CASE_FIXTURE(Writes, "one write: the replies to one read leave together, round after round") {
  for (std::size_t round = 0; round < 2; ++round) {
    send("PING\r\nGET a\r\nGET b\r\n");
    session->reply_to(2 * round, ":1\r\n");
    fake.scheduler.advance(limits::kGatheredRepliesTimeMax - std::chrono::microseconds(1));
    CHECK(written().empty());
    session->reply_to(2 * round + 1, ":2\r\n");
    CHECK(written() == "+PONG\r\n:1\r\n:2\r\n");
  }
  fake.scheduler.advance(std::chrono::seconds(1));
  CHECK(stream->flushes == 0);
}

TEST_CASE_FIXTURE(Writes, "one write: a transaction takes one") {
  send("MULTI\r\nINCR a\r\nEXEC\r\n");
  CHECK(written().empty());
  session->reply_to(0, "*1\r\n:1\r\n");
  CHECK(written() == "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

TEST_CASE_FIXTURE(Writes, "one write: after a limit or further input, no reply waits any more") {
  send("PING\r\nGET a\r\nGET b\r\nGET c\r\n");
  std::string first = ":1\r\n";
  SUBCASE("the time has passed") {
    fake.scheduler.advance(limits::kGatheredRepliesTimeMax / 2);
    session->reply_to(0, first);
    fake.scheduler.advance(limits::kGatheredRepliesTimeMax / 2);
  }
  SUBCASE("the output is large") {
    session->reply_to(0, first = "+" + std::string(limits::kGatheredRepliesBytesMax - 10, 'x') + "\r\n");
  }
  SUBCASE("the client sends more") {
    session->reply_to(0, first);
    send("GET d\r\n");
  }
  SUBCASE("the client ends its input") {
    session->reply_to(0, first);
    session->on_goodbye();
  }
  SUBCASE("the process stops") {
    session->reply_to(0, first);
    session->finish();
  }
  CHECK(written() == "+PONG\r\n" + first);
  session->reply_to(1, ":2\r\n");
  CHECK(written() == ":2\r\n");
}

TEST_CASE("one write: no reply waits for a command that blocks, subscribes or closes") {
  for (const char* last : {"BLPOP jobs 0", "SUBSCRIBE news", "WATCH k", "QUIT"}) {
    CAPTURE(last);
    Writes client;
    client.send(fmt::format("PING\r\nGET a\r\nGET b\r\n{}\r\n", last));
    CHECK(client.written() == "+PONG\r\n");
    client.session->reply_to(0, ":1\r\n");
    CHECK(client.written() == ":1\r\n");
  }
}

TEST_CASE_FIXTURE(Writes, "one write: an element does not wait for the commands behind its pop") {
  send("BLPOP jobs 0\r\nGET a\r\n");
  session->reply_to(0, "*2\r\n+jobs\r\n+job\r\n");
  REQUIRE(executed() == 2);
  CHECK(written() == "*2\r\n+jobs\r\n+job\r\n");
}

const std::string kLargeReply(limits::kReplyBytesExpected, 'x');

TEST_CASE_FIXTURE(Fixture,
                  "regression: replies that wait for an earlier one count as held by their connection") {
  receive(3);
  REQUIRE(executed() == 3);
  const std::string reply(100 * limits::kKiB, 'x');
  const int flushes = stream->flushes;
  session->reply_to(1, reply);
  CHECK(stream->output().empty());
  CHECK(stream->held() == reply.size());
  // What is held is counted with a flush, and nothing is there that would be sent.
  CHECK(stream->flushes > flushes);
  session->reply_to(2, reply);
  CHECK(stream->held() == 2 * reply.size());
  session->reply_to(0, "+OK\r\n");
  CHECK(stream->held() == 0);
  CHECK(stream->output().size() == 2 * reply.size() + 5);
}

TEST_CASE_FIXTURE(Fixture,
                  "regression: commands that wait for their shard count as held by their connection") {
  session->sent_bytes = 100 * limits::kKiB;
  receive(1);
  CHECK(stream->held() == 100 * limits::kKiB);
  session->sent_bytes = 0;
  session->reply_to(0, "+OK\r\n");
  CHECK(stream->held() == 0);
}

TEST_CASE_FIXTURE(Fixture,
                  "regression: a new client's first burst is as small as if its replies were large") {
  receive(100);
  CHECK(executed() == limits::kInFlightBytesMax / limits::kReplyBytesExpected);
  CHECK(stream->paused);
  reply_to_all(kLargeReply);
  CHECK(executed() == 16);
}

TEST_CASE_FIXTURE(Fixture, "regression: a client with small replies gets its whole window, and no more") {
  receive(4000);
  std::size_t before = 0;
  while (executed() < 300) {
    REQUIRE(executed() > before);
    before = executed();
    reply_to_all("+OK\r\n");
  }
  before = executed();
  reply_to_all("+OK\r\n");
  CHECK(executed() - before == limits::in_flight_commands_max);
}

TEST_CASE_FIXTURE(Fixture, "regression: one large reply narrows a client's window at once") {
  receive(300);
  while (executed() < 300) reply_to_all("+OK\r\n");
  reply_to_all("+OK\r\n");
  receive(100);
  REQUIRE(executed() == 400);
  for (std::size_t command = 300; command < 399; ++command) session->reply_to(command, "+OK\r\n");
  session->reply_to(399, kLargeReply);
  stream->output().clear();
  receive(100);
  CHECK(executed() == 408);
}

TEST_CASE_FIXTURE(Fixture, "a process that stops cuts off a client that takes its last replies too slowly") {
  receive(1);
  SUBCASE("it waits for a reply") {
    session->finish();
    fake.scheduler.advance(limits::kCloseTimeout * 2);
    CHECK_FALSE(stream->aborted);
    session->reply_to(0, kLargeReply);
  }
  SUBCASE("it has said QUIT") {
    stream->input().append("QUIT\r\n");
    session->on_input();
    session->reply_to(0, kLargeReply);
    fake.scheduler.advance(limits::kCloseTimeout * 2);
    CHECK_FALSE(stream->aborted);
    session->finish();
  }
  fake.scheduler.advance(limits::kCloseTimeout - std::chrono::milliseconds(1));
  CHECK_FALSE(stream->aborted);
  fake.scheduler.advance(std::chrono::milliseconds(1));
  CHECK(stream->aborted);
}

TEST_CASE_FIXTURE(SessionFixture<SlowSession>,
                  "a slow reply leaves as its client takes it, and in its place") {
  stream->input().append("GET k\r\nSET k v\r\nGET k\r\nSET k v\r\n");
  session->start();
  std::string taken;
  std::size_t most = 0;
  for (int i = 0; i < 1000 && !stream->output().empty(); ++i) {
    most = std::max(most, stream->unsent());
    CHECK(stream->held() == (taken.size() < 1000000 ? 1000 : stream->held()));
    taken += stream->output().view();
    stream->output().clear();
    session->on_drained();
  }
  std::string numbers = "*200000\r\n";
  for (std::size_t i = 1; i <= SlowSession::kNumbers; ++i) {
    const std::string number = std::to_string(i);
    numbers += "$" + std::to_string(number.size()) + "\r\n" + number + "\r\n";
  }
  CHECK((taken == numbers + "+OK\r\n" + numbers + "+OK\r\n"));
  CHECK(most > limits::kOutputHighBytes);
  CHECK(most < limits::kOutputHighBytes + 2 * limits::slow_reply_piece_bytes);
  CHECK(stream->held() == 0);
}

struct PipelineFixture : SessionFixture<SlowSession> {
  void receive(std::size_t commands) {
    for (std::size_t i = 0; i < commands; ++i) stream->input().append("PING " + text + "\r\n");
    session->start();
  }
  std::size_t replies_waiting() const { return stream->output().size() / 1000; }
  void let_stall() { fake.scheduler.advance(limits::kStallTime); }

  const std::string text = std::string(992, 'x');  // a reply of 1,000 bytes
};

TEST_CASE_FIXTURE(PipelineFixture, "regression: a client that writes all of a pipeline first is read on") {
  receive(20000);
  CHECK(replies_waiting() == limits::kOutputHighBytes / 1000 + 1);
  CHECK(stream->paused);
  CHECK(stream->input_room() == limits::kReadChunkBytes);
  let_stall();
  CHECK(replies_waiting() == limits::kOutputAheadBytesMax / 1000 + 1);
  CHECK(stream->paused);
  CHECK(stream->input_room() == limits::kInputAheadBytesMax);
  // Once it reads, all is as before.
  std::size_t replies = 0;
  while (!stream->output().empty()) {
    replies += replies_waiting();
    stream->output().clear();
    session->on_drained();
    REQUIRE(replies_waiting() <= limits::kOutputHighBytes / 1000 + 1);
  }
  CHECK(replies == 20000);
  CHECK(stream->input_room() == limits::kReadChunkBytes);
}

TEST_CASE_FIXTURE(PipelineFixture, "short commands with long replies are not executed ahead") {
  for (int i = 0; i < 1000; ++i) stream->input().append("COMMAND\r\n");
  session->start();
  const std::size_t waiting = stream->output().size();
  let_stall();
  CHECK(stream->output().size() == waiting);
  CHECK(stream->input_room() == limits::kInputAheadBytesMax);
  stream->output().clear();
  session->on_drained();
  CHECK(stream->output().size() == waiting);
}

TEST_CASE_FIXTURE(PipelineFixture,
                  "a client that reads while it writes is not read ahead, however slow it is") {
  receive(20000);
  for (int i = 0; i < 100; ++i) {
    fake.scheduler.advance(limits::kStallTime / 2);
    stream->output().consume(1000);
    CHECK(stream->input_room() == limits::kReadChunkBytes);
  }
}

TEST_CASE_FIXTURE(PipelineFixture,
                  "a client that sends without end and reads nothing is told so, and closed") {
  receive(20000);
  let_stall();
  const std::size_t more = limits::kInputAheadBytesMax - stream->input().size();
  stream->input().prepare(more);
  stream->input().commit(more);
  SUBCASE("within its time it may still read") {
    fake.scheduler.advance(limits::kOverrunTime);
    stream->output().consume(1000);
    fake.scheduler.advance(limits::kOverrunTime);
    CHECK_FALSE(stream->closed);
  }
  fake.scheduler.advance(2 * limits::kOverrunTime);
  CHECK(stream->closed);
  CHECK(stream->input().empty());
  CHECK(stream->output().view().ends_with(
      "\r\n-ERR the pipeline is too long: read replies while sending; closing the connection\r\n"));
}

TEST_CASE_FIXTURE(PipelineFixture, "who sends without end behind a reply that is written slowly is cut off") {
  stream->input().append("GET k\r\n");
  session->start();
  let_stall();
  stream->input().prepare(limits::kInputAheadBytesMax);
  stream->input().commit(limits::kInputAheadBytesMax);
  fake.scheduler.advance(2 * limits::kOverrunTime);
  CHECK(stream->aborted);
}

struct TransactionFixture : SessionFixture<SlowSession> {
  std::string answer(std::string_view lines) {
    stream->output().clear();
    stream->input().append(lines);
    session->start();
    return std::string(stream->output().view());
  }
  const std::string aborted = "-EXECABORT Transaction discarded because of previous errors.\r\n";
};

TEST_CASE_FIXTURE(TransactionFixture, "a transaction is queued, and sent as one command") {
  CHECK(answer("MULTI\r\nSET k v\r\nPING\r\n") == "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
  CHECK(session->executed.empty());
  CHECK(answer("EXEC\r\n") == "+OK\r\n");
  CHECK(session->executed == std::vector<std::string>{"transact 1 k 0 3 SET k v 1 PING"});
  CHECK(answer("SET k v\r\n") == "+OK\r\n");
}

TEST_CASE_FIXTURE(TransactionFixture, "a transaction with a mistake executes nothing, and ends") {
  CHECK(answer("MULTI\r\nSET k v\r\nnonsense\r\nEXEC\r\n").ends_with(aborted));
  CHECK(answer("MULTI\r\nSET k\r\nEXEC\r\n").ends_with(aborted));
  CHECK(answer("MULTI\r\nSAVE\r\nEXEC\r\n") ==
        "+OK\r\n-ERR Command not allowed inside a transaction\r\n" + aborted);
  CHECK(session->executed.empty());
  CHECK(answer("EXEC\r\n") == "-ERR EXEC without MULTI\r\n");
}

TEST_CASE_FIXTURE(TransactionFixture, "an EXEC with too many arguments ends the transaction, as in Redis") {
  const std::string wrong =
      "-EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command\r\n";
  CHECK(answer("MULTI\r\nSET k v\r\nEXEC x\r\nEXEC\r\n").ends_with(wrong + "-ERR EXEC without MULTI\r\n"));
  CHECK(answer("EXEC x\r\n") == wrong);
  CHECK(session->executed.empty());
}

TEST_CASE_FIXTURE(TransactionFixture, "MULTI and WATCH within a transaction are errors that leave it be") {
  CHECK(answer("MULTI\r\nMULTI\r\nWATCH k\r\nSET k v\r\nEXEC\r\n") ==
        "+OK\r\n-ERR MULTI calls can not be nested\r\n-ERR WATCH inside MULTI is not allowed\r\n+QUEUED\r\n"
        "+OK\r\n");
  CHECK(session->executed.size() == 1);
}

TEST_CASE_FIXTURE(TransactionFixture,
                  "a transaction ends with DISCARD and RESET, and there is none without MULTI") {
  for (const char* end : {"DISCARD", "RESET"}) {
    CHECK(answer(fmt::format("MULTI\r\nSET k v\r\n{}\r\nEXEC\r\n", end))
              .ends_with("-ERR EXEC without MULTI\r\n"));
  }
  CHECK(session->executed.empty());
  CHECK(answer("EXEC\r\nDISCARD\r\n") == "-ERR EXEC without MULTI\r\n-ERR DISCARD without MULTI\r\n");
  CHECK(answer("MULTI x\r\n") == "-ERR wrong number of arguments for 'multi' command\r\n");
}

TEST_CASE_FIXTURE(TransactionFixture, "an empty transaction needs nobody") {
  CHECK(answer("MULTI\r\nEXEC\r\n") == "+OK\r\n*0\r\n");
  CHECK(session->executed.empty());
}

struct MixedTransactionFixture : SessionFixture<DeferringSession> {
  std::string answer(std::string_view lines) {
    stream->output().clear();
    stream->input().append(lines);
    session->start();
    return std::string(stream->output().view());
  }
  std::string answer_with(std::size_t command, std::string_view reply) {
    stream->output().clear();
    session->reply_to(command, reply);
    return std::string(stream->output().view());
  }
};

TEST_CASE_FIXTURE(MixedTransactionFixture,
                  "commands about the connection are answered behind those on keys, in their places") {
  answer("MULTI\r\nSELECT 3\r\nSET k v\r\nCLIENT SETNAME me\r\nGET k\r\nSELECT 99\r\n");
  CHECK(answer("EXEC\r\nCLIENT GETNAME\r\n").empty());
  REQUIRE(session->under_way.size() == 1);
  CHECK(session->client().database.number == 3);
  CHECK(answer_with(0, "*2\r\n+OK\r\n$1\r\nv\r\n") ==
        "*5\r\n+OK\r\n+OK\r\n+OK\r\n$1\r\nv\r\n-ERR DB index is out of range\r\n$2\r\nme\r\n");
  CHECK(session->client().database.number == 3);
  CHECK(stats.command(CommandId::kSet).calls == 1);
  CHECK(stats.command(CommandId::kExec).calls == 1);
}

TEST_CASE_FIXTURE(MixedTransactionFixture, "... and not at all if the shard has executed nothing") {
  for (const std::string nothing : {"*-1\r\n", "-OOM no\r\n"}) {
    answer("MULTI\r\nSELECT 3\r\nSET k v\r\nEXEC\r\n");
    CHECK(answer_with(session->under_way.size() - 1, nothing) == nothing);
    CHECK(session->client().database.number == 0);
  }
}

TEST_CASE_FIXTURE(MixedTransactionFixture, "a transaction about the process waits for each of its answers") {
  CHECK(answer("MULTI\r\nINFO\r\nPING\r\nCONFIG GET x\r\nEXEC\r\n").ends_with("+QUEUED\r\n"));
  REQUIRE(session->under_way.size() == 1);
  CHECK(answer_with(0, "$1\r\ni\r\n").empty());
  REQUIRE(session->under_way.size() == 2);
  CHECK(answer_with(1, "*0\r\n") == "*3\r\n$1\r\ni\r\n+PONG\r\n*0\r\n");
}

TEST_CASE_FIXTURE(MixedTransactionFixture, "a transaction uses the keys of one database") {
  CHECK(answer("MULTI\r\nSET k v\r\nSELECT 3\r\nSET k v\r\nEXEC\r\n")
            .find("-ERR a transaction uses the keys of one database") != std::string::npos);
  answer("WATCH k\r\n");
  answer_with(0, "$1\r\ns\r\n");
  CHECK(answer("SELECT 3\r\nWATCH k\r\n").find("-ERR keys of another database") != std::string::npos);
  answer("UNWATCH\r\nSELECT 0\r\nWATCH k\r\n");
  answer_with(1, "$1\r\ns\r\n");
  answer("SELECT 3\r\n");
  // Where nothing else needs a shard, the watched keys say which.
  CHECK(answer("MULTI\r\nPING\r\nEXEC\r\n").ends_with("+QUEUED\r\n"));
  CHECK(session->client().database.number == 0);
  CHECK(answer_with(2, "*1\r\n+PONG\r\n") == "*1\r\n+PONG\r\n");
  CHECK(session->client().database.number == 3);
}

TEST_CASE_FIXTURE(MixedTransactionFixture, "EXEC executes nothing after a WATCH that got an error") {
  const std::string transaction = "MULTI\r\nSET k v\r\nEXEC\r\n";
  SUBCASE("from its shard") {
    answer("WATCH k\r\n");
    CHECK(answer_with(0, "-CLUSTERDOWN no\r\n") == "-CLUSTERDOWN no\r\n");
    CHECK(answer(transaction).starts_with("+OK\r\n+QUEUED\r\n-EXECABORT"));
  }
  SUBCASE("before it was executed") {
    CHECK(answer("WATCH\r\n" + transaction).find("-EXECABORT") != std::string::npos);
  }
  SUBCASE("beside one that has succeeded") {
    answer("WATCH k\r\n");
    answer_with(0, "$1\r\ns\r\n");
    CHECK(answer("SELECT 3\r\nWATCH k\r\nSELECT 0\r\n" + transaction).ends_with("+QUEUED\r\n*-1\r\n"));
  }
  SUBCASE("unless UNWATCH follows") {
    answer("WATCH k\r\n");
    answer_with(0, "-CLUSTERDOWN no\r\n");
    answer("UNWATCH\r\n");
  }
  const std::size_t sent = session->under_way.size();
  CHECK(sent <= 1);
  CHECK(answer(transaction) == "+OK\r\n+QUEUED\r\n");
  CHECK(session->under_way.size() == sent + 1);
}

TEST_CASE_FIXTURE(MixedTransactionFixture,
                  "WATCH merges repeats, and refuses more keys than EXEC can carry") {
  const testing::ShrunkLimit two_keys(limits::arguments_max, 4);
  answer("WATCH a a\r\n");
  CHECK(answer_with(0, "$3\r\ns s\r\n") == "+OK\r\n");
  answer("WATCH a b\r\n");
  CHECK(answer_with(1, "$3\r\nt t\r\n") == "+OK\r\n");
  CHECK(answer("WATCH c\r\n").starts_with("-ERR too many keys are watched"));
  CHECK(session->under_way.size() == 2);
  answer("UNWATCH\r\nWATCH c\r\n");
  CHECK(session->under_way.size() == 3);
}

TEST_CASE_FIXTURE(TransactionFixture,
                  "a transaction's keys count twice, as they do on the way to its shard") {
  const testing::ShrunkLimit bytes(limits::transaction_bytes_max, 100);
  const std::string word(60, 'x');
  CHECK(answer("MULTI\r\nSET k " + word + "\r\nDISCARD\r\n") == "+OK\r\n+QUEUED\r\n+OK\r\n");
  CHECK(answer("MULTI\r\nGET " + word + "\r\n") == "+OK\r\n-ERR the transaction is too large: split it\r\n");
}

TEST_CASE_FIXTURE(MixedTransactionFixture,
                  "a blocked command holds up later ones, and leaves nothing to the next") {
  CHECK(answer("BLPOP k 0\r\nBLPOP k 1\r\nPING\r\n").empty());
  REQUIRE(session->under_way.size() == 1);
  session->unblock(/*with_error=*/true);
  CHECK(session->shards.ended == session->under_way);
  CHECK(answer_with(0, "*-1\r\n").starts_with("-UNBLOCKED"));
  fake.scheduler.advance(std::chrono::seconds(1));
  CHECK(session->shards.ended == session->under_way);
  CHECK(answer_with(1, "*-1\r\n") == "*-1\r\n+PONG\r\n");
}

// Its commands wait in a router that has no topology.
class RoutedSession final : public RespSession {
 public:
  using RespSession::RespSession;
  bool has_commands() const { return !cluster_.idle(); }

 private:
  void execute(const CommandRow& row, Args args) override {
    cluster_.submit(row, args, {}, replies().defer());
  }
  Upstream& upstream() override { return cluster_; }
  std::size_t bytes_in_flight() const override { return cluster_.bytes_in_flight(); }
  void on_gone() override { cluster_.close(); }

  TopologyHolder topology_;
  Router router_{world(), {}, topology_};
  ClusterClient cluster_{world().scheduler, router_, client(), replies()};
};

TEST_CASE_FIXTURE(SessionFixture<RoutedSession>,
                  "regression: a blocked command may be ended after its connection has closed") {
  stream->input().append("BLPOP k 1\r\n");
  session->start();
  REQUIRE(session->has_commands());
  session->on_closed(Error{"reset by peer"});
  REQUIRE(!session->has_commands());
  SUBCASE("by its timeout") {
    fake.scheduler.advance(std::chrono::seconds(1));
  }
  SUBCASE("by CLIENT UNBLOCK") {
    session->unblock(/*with_error=*/true);
  }
  SUBCASE("by the end of the process") {
    session->finish();
  }
  CHECK(stream->output().empty());
}

// `words`, then `count` different names of at least that length, then `last`.
std::string command_with_names(std::vector<std::string> words, int count, std::size_t length,
                               const std::string& last = {}) {
  for (int i = 0; i < count; ++i) words.push_back(fmt::format("{{t}}{:0{}}.", i, length));
  if (!last.empty()) words.push_back(last);
  std::string request = fmt::format("*{}\r\n", words.size());
  for (const std::string& word : words) request += fmt::format("${}\r\n{}\r\n", word.size(), word);
  return request;
}

// Checks that the session counts all that the allocator has given out for `act`, and not far more.
template <typename Act>
void check_counted(FakeStream& stream, const Act& act) {
  const std::uint64_t before = allocated_heap_bytes();
  act();
  for (ByteBuffer* buffer : {&stream.input(), &stream.output()}) {
    buffer->clear();
    buffer->release_if_empty();
  }
  CHECK(stream.held() > 200 * limits::kKiB);
  if (before == 0) return;  // a sanitizer's allocator does not say
  const std::uint64_t taken = allocated_heap_bytes() - before;
  CHECK(taken <= stream.held() + 2 * limits::kCountedStepBytes);
  CHECK(stream.held() <= 12 * taken);
}

TEST_CASE("memory: a session counts what the allocator says that it holds") {
  for (const auto& names : {std::pair<int, std::size_t>{5000, 1}, {500, 1100}}) {
    const int count = names.first;
    const std::size_t length = names.second;
    const std::string requests[] = {
        command_with_names({"SUBSCRIBE"}, count, length),
        command_with_names({"SSUBSCRIBE"}, count, length),
        command_with_names({"BLPOP"}, count, length, "0"),
        command_with_names({"WATCH"}, count, length),
        "MULTI\r\n" + command_with_names({"DEL"}, 4 * count, length) + "PING\r\n",
        command_with_names({"MGET"}, 5 * count, length),
    };
    for (const std::string& request : requests) {
      CAPTURE(request.substr(0, 24));
      CAPTURE(count);
      SessionFixture<RoutedSession> fixture;
      check_counted(*fixture.stream, [&] {
        fixture.stream->input().append(request);
        fixture.session->start();
      });
    }
    Fixture watching;
    const std::string watch = command_with_names({"WATCH"}, count, length);
    std::string states;
    for (int i = 0; i < count; ++i) states += "1234567890123456789.123456789 ";
    const std::string reply = fmt::format("${}\r\n{}\r\n", states.size(), states);
    check_counted(*watching.stream, [&] {
      watching.stream->input().append(watch);
      watching.session->start();
      watching.session->reply_to(0, reply);
      watching.session->start();
    });
  }
}

TEST_CASE_FIXTURE(TransactionFixture,
                  "regression: a message that waited for SUBSCRIBE is not put into the next reply") {
  answer("HELLO 3\r\n");
  CHECK(answer("SUBSCRIBE c\r\nGET k\r\n").empty());
  const FakeUpstream& shards = session->shards;
  shards.subscriber->on_subscription_message(shards.subscription, "c", "early");
  shards.subscriber->on_subscription_changed(shards.subscription, {});
  std::string taken;
  for (int i = 0; i < 1000 && !stream->output().empty(); ++i) {
    taken += stream->output().view();
    stream->output().clear();
    session->on_drained();
  }
  const std::string last = "$6\r\n200000\r\n>3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$5\r\nearly\r\n";
  CHECK(taken.substr(taken.size() - last.size()) == last);
}

TEST_CASE_FIXTURE(TransactionFixture,
                  "regression: a subscription that has begun is not reported as refused") {
  const std::string name(limits::kSendAtOnceBytesMin, 'c');
  CHECK(answer(fmt::format("*2\r\n$9\r\nSUBSCRIBE\r\n${}\r\n{}\r\n", name.size(), name)).empty());
  stream->has_memory = false;
  session->shards.subscriber->on_subscription_changed(session->shards.subscription, {});
  CHECK(stream->output().view().starts_with("*3\r\n$9\r\nsubscribe\r\n"));
}

TEST_CASE_FIXTURE(TransactionFixture, "clients do not know what a transaction becomes") {
  CHECK(answer("TRANSACT 1 k 0 2 GET k\r\n").starts_with("-ERR unknown command 'TRANSACT'"));
}

}  // namespace
}  // namespace ringhold
