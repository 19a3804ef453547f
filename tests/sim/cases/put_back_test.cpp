// An element that was on its way to a client that has gone returns to its key.
#include "cluster/upstream/abandoned_waits.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {
namespace {

// A worker waits at the proxy for a queue of the first durable shard. The producer is connected to that
// shard.
struct LeavingWorker : ClusterWorld {
  explicit LeavingWorker(std::uint32_t replicas = 1)
      : ClusterWorld(Plan{.servers = 2,
                          .replicas = replicas,
                          .snapshot_log_bytes = 1U << 30U,
                          .spares = 0,
                          .moves_slots = true}) {
    sim.run_for(seconds(3));
    queue = key_of(*this, server(0).shard);
  }

  // The proxy is paused meanwhile, so the shard takes the element for the worker.
  void leave_and_push(const std::string& element) {
    send(worker, {"BLPOP", queue, "0"});
    sim.run_for(milliseconds(50));
    proxy().pause();
    leave();
    sim.run_for(milliseconds(5));
    REQUIRE(ask(producer, {"RPUSH", queue, element}) == ":1\r\n");
    REQUIRE(length() == ":0\r\n");
  }
  // Sends the command so often that later commands on other keys need not wait for it.
  void send_long_pipeline(const std::vector<std::string>& command) {
    for (std::uint32_t i = 0; i < limits::kOrderedPipelineDefault; ++i) send(worker, command);
  }
  void leave() {
    sim.run_on(*loops.front(), [&] { worker.stream->abort(); });
  }
  // The shard takes a job for the worker. Its link breaks before the reply arrives, and stays down.
  void lose_reply(const std::vector<std::string>& wait) {
    send(worker, wait);
    sim.run_for(milliseconds(1200));
    sim.fabric().stall(*server(0).process, proxy());
    REQUIRE(ask(producer, {"RPUSH", queue, "job"}) == ":1\r\n");
    REQUIRE(length() == ":0\r\n");
    sim.fabric().refuse(*server(0).process, true);
    sim.fabric().cut(*server(0).process, proxy(), 100);
    sim.run_for(milliseconds(5));
    sim.fabric().unstall_all();
  }
  void restore_link() { sim.fabric().refuse(*server(0).process, false); }
  std::uint64_t in_doubt() { return cluster.proxies().front().program->lost_elements(); }
  std::string length() { return ask(producer, {"LLEN", queue}); }

  RespClient& worker = connect();
  RespClient& producer = connect(server(0).address, Role::kAdmin);
  std::string queue;
};

// A shard that answers as the test says.
struct ScriptedPutBack : RouterWorld {
  void put_back(const std::string& element) {
    const std::string_view pop[] = {"BLPOP", "q", "0"};
    const std::string reply = fmt::format("*2\r\n$1\r\nq\r\n${}\r\n{}\r\n", element.size(), element);
    on_router(
        [&] { CHECK(router->abandoned_waits().put_back({.client = 1}, pop, reply, [&] { ++closed; })); });
  }
  // Returns the number of attempts.
  int answer_all(std::string_view reply, seconds duration) {
    int attempts = 0;
    for (const MonoTime end = sim.now() + duration; sim.now() < end; pass(milliseconds(50))) {
      for (const auto& command : std::exchange(shard().commands, {})) {
        on_shard([&](ScriptedPeer& peer) { peer.answer(command.request, reply); });
        ++attempts;
      }
    }
    return attempts;
  }

  int closed = 0;  // connections of clients
};

}  // namespace

TEST_CASE("put back: the element waits until a full shard has room") {
  LeavingWorker w;
  const std::string ballast = fmt::format("{{{}}}ballast", w.queue);
  REQUIRE(w.ask(w.producer, {"SET", ballast, std::string(8 * limits::kMiB, 'v')}) == "+OK\r\n");
  w.leave_and_push("job");
  REQUIRE(w.ask(w.producer, {"CONFIG", "SET", "maxmemory", "4mb"}) == "+OK\r\n");
  w.sim.run_for(milliseconds(200));
  w.proxy().resume();
  w.sim.run_for(seconds(5));
  REQUIRE(w.length() == ":0\r\n");
  REQUIRE(w.ask(w.producer, {"DEL", ballast}) == ":1\r\n");
  w.sim.run_for(seconds(20));
  CHECK(w.length() == ":1\r\n");
}

TEST_CASE("put back: the element returns although an earlier command of its client is unanswered") {
  LeavingWorker w;
  w.server(1).process->pause();
  w.send_long_pipeline({"DEL", key_of(w, w.server(1).shard)});
  w.leave_and_push("job");
  w.proxy().resume();
  w.sim.run_for(milliseconds(500));
  CHECK(w.length() == ":1\r\n");
}

TEST_CASE("put back: an element that waits behind an earlier reply returns when its client leaves") {
  LeavingWorker w;
  w.server(1).process->pause();
  w.send_long_pipeline({"DEL", key_of(w, w.server(1).shard)});
  w.send(w.worker, {"BLPOP", w.queue, "0"});
  w.sim.run_for(milliseconds(50));
  REQUIRE(w.ask(w.producer, {"RPUSH", w.queue, "job"}) == ":1\r\n");
  w.sim.run_for(milliseconds(100));
  REQUIRE(w.length() == ":0\r\n");
  w.leave();
  w.sim.run_for(milliseconds(500));
  CHECK(w.length() == ":1\r\n");
}

TEST_CASE("put back: a lost reply is repeated, by a cache too") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    LeavingWorker w(replicas);
    w.lose_reply({"BLPOP", w.queue, "0"});
    w.restore_link();
    REQUIRE(w.sim.run_until([&] { return !w.worker.replies.empty(); }, seconds(3)));
    CHECK(w.worker.replies.front().ends_with("job\r\n"));
    CHECK(w.in_doubt() == 0);
  }
}

TEST_CASE("put back: an element returns although its client has got UNCERTAIN and has gone on") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    LeavingWorker w(replicas);
    w.lose_reply({"BLMOVE", w.queue, fmt::format("{{{}}}working", w.queue), "LEFT", "LEFT", "2"});
    w.sim.run_for(seconds(10));
    REQUIRE(w.worker.replies.size() == 1);
    CHECK(w.worker.replies.front().starts_with("-UNCERTAIN"));
    w.restore_link();
    w.sim.run_for(seconds(3));
    CHECK(w.length() == ":1\r\n");
    CHECK(w.ask(w.producer, {"EXISTS", fmt::format("{{{}}}working", w.queue)}) == ":0\r\n");
    CHECK(w.in_doubt() == 0);
  }
}

TEST_CASE("put back: an element is counted if its shard stays out of reach") {
  LeavingWorker w;
  w.lose_reply({"BLPOP", w.queue, "0"});
  w.leave();
  w.sim.run_for(limits::kTurnKnownFor);
  CHECK(w.in_doubt() == 1);
}

TEST_CASE("put back: an element is counted if each retry loses its link before the reply") {
  LeavingWorker w;
  SimProcess& shard = *w.server(0).process;
  w.lose_reply({"BLPOP", w.queue, "0"});
  for (int retries = 0; retries < 4; ++retries) {
    w.sim.run_for(seconds(8));
    shard.files().faults().hangs = true;
    w.restore_link();
    w.sim.run_for(milliseconds(1200));
    w.sim.fabric().refuse(shard, true);
    w.sim.fabric().cut(shard, w.proxy(), 100);
    shard.files().faults().hangs = false;
  }
  w.restore_link();
  w.sim.run_for(seconds(5));
  REQUIRE(w.length() == ":0\r\n");
  CHECK(w.in_doubt() == 1);
}

TEST_CASE("put back: a retry gets its element although a transaction has locked the slot") {
  for (const bool leaves : {false, true}) {
    CAPTURE(leaves);
    LeavingWorker w;
    RespClient& far = w.connect(w.server(1).address);
    const std::string far_key = key_of(w, w.server(1).shard);
    REQUIRE(w.ask(far, {"EXISTS", w.queue}) == ":0\r\n");
    w.lose_reply({"BLPOP", w.queue, "2"});
    // The shard that decides stands still while its transaction holds the lock.
    w.server(1).process->files().faults().slow = milliseconds(200);
    w.sim.fabric().stall(*w.server(0).process, *w.server(1).process);
    w.send(far, {"MSETNX", far_key, "v", fmt::format("{{{}}}count", w.queue), "v"});
    w.sim.run_for(milliseconds(600));
    w.server(1).process->pause();
    if (leaves) w.leave();
    w.restore_link();
    w.sim.run_for(seconds(4));
    if (!leaves) CHECK((w.worker.replies.size() == 1 && w.worker.replies.front().ends_with("job\r\n")));
    REQUIRE(w.length().starts_with("-CLUSTERDOWN"));
    w.sim.fabric().unstall_all();
    w.server(1).process->resume();
    w.sim.run_for(seconds(15));
    CHECK(w.length() == (leaves ? ":1\r\n" : ":0\r\n"));
  }
}

TEST_CASE("put back: a move across slots does not repeat a stamp that its shard has used up") {
  RouterWorld w(seconds(2), /*shard_is_up=*/false);
  w.leadership = {5, w.address.text(), {}};
  w.start_shard();
  w.pass(seconds(1));
  const std::string_view move[] = {"BLMOVE", "queue", "working", "LEFT", "LEFT", "0"};
  w.on_router([&] { CHECK(w.router->abandoned_waits().put_back({.client = 1}, move, "$3\r\njob\r\n")); });
  w.pass(milliseconds(5));
  const std::vector<ScriptedPeer::Command>& sent = w.shard().commands;
  REQUIRE(sent.size() == 1);
  w.on_shard([&](ScriptedPeer& peer) { peer.answer(sent[0].request, "", ReplyStatus::kQueued); });
  w.pass(milliseconds(100));
  REQUIRE(sent.size() == 2);
  // Sending a transaction back uses up its stamp, unless the stamp is marked as a client's.
  CHECK((sent[0].sharing == StampSharing::kSame || sent[1].sequence != sent[0].sequence));
}

TEST_CASE("put back: an element returns once although the outcome of its put-back is unknown") {
  LeavingWorker w;
  w.leave_and_push("job");
  w.sim.run_for(milliseconds(50));
  w.server(0).process->pause();
  w.proxy().resume();
  w.sim.run_for(seconds(12));
  w.server(0).process->resume();
  w.sim.run_for(seconds(5));
  CHECK(w.length() == ":1\r\n");
  CHECK(w.in_doubt() == 0);
}

TEST_CASE("put back: a key gets its expiry back after an element that is too large for the script") {
  const std::string job(limits::kPutBackScriptBytesMax + 1, 'j');
  for (const bool is_list : {true, false}) {
    CAPTURE(is_list);
    LeavingWorker w;
    w.send(w.worker, {is_list ? "BLPOP" : "BZPOPMIN", w.queue, "0"});
    w.sim.run_for(milliseconds(50));
    w.proxy().pause();
    w.leave();
    std::vector<std::string> push = {"RPUSH", w.queue, job};
    if (!is_list) push = {"ZADD", w.queue, "1", job};
    w.ask_all(w.producer, {{"MULTI"}, push, {"EXPIRE", w.queue, "900"}, {"EXEC"}});
    w.sim.run_for(milliseconds(20));  // The shard takes so large an element in a commit of its own.
    REQUIRE(w.ask(w.producer, {"EXISTS", w.queue}) == ":0\r\n");
    w.proxy().resume();
    w.sim.run_for(seconds(2));
    CHECK(w.ask(w.producer, {"TTL", w.queue}).starts_with(":89"));
    CHECK(w.in_doubt() == 0);
  }
}

TEST_CASE("put back: the repeats of a line about lost elements are summed up") {
  SimWorld sim(1);
  SimLoop& loop = sim.add_process({.name = "p", .host = "10.0.2.1"}).add_loop("main");
  std::vector<std::string> lines;
  LossLog losses(loop.world().scheduler, [&lines](const std::string& line) { lines.push_back(line); });
  sim.run_on(loop, [&] {
    for (int worker = 0; worker < 300; ++worker) losses.add("jobs", "down");
    losses.add("mail", "down");
  });
  CHECK(lines.size() == 2);
  sim.run_for(2 * limits::kLossRepeatsAfter);
  REQUIRE(lines.size() == 3);
  CHECK(lines.back() == "elements of 'jobs' may be lost: down (repeats of this line: 299)");
}

TEST_CASE("put back: a temporary refusal is retried") {
  for (const std::string_view error : {text_of_error(kNoBufferMemory),
                                       kDiskIsFull,
                                       {"MISCONF no directory"},
                                       {"OOM full"},
                                       {"BUSY with a script"},
                                       {"CLUSTERDOWN too late"}}) {
    CAPTURE(error);
    ScriptedPutBack w;
    w.put_back("job");
    w.answer_all(encode_error(error), seconds(5));
    CHECK(w.answer_all(":1\r\n", seconds(40)) == 1);
    CHECK(w.closed == 1);
  }
}

TEST_CASE("put back: a push that may have been executed, or never can be, is not retried") {
  for (const std::string_view error : {"UNCERTAIN perhaps", "WRONGTYPE not a list"}) {
    ScriptedPutBack w;
    w.put_back("job");
    CHECK(w.answer_all(encode_error(error), seconds(5)) == 1);
    CHECK(w.router->lost_elements() == 1);
    CHECK(w.closed == 1);
  }
}

TEST_CASE("put back: the client's connection does not wait for the retries") {
  ScriptedPutBack w;
  w.put_back("job");
  CHECK(w.closed == 0);
  CHECK(w.answer_all("-OOM full\r\n", seconds(1)) > 1);
  CHECK(w.closed == 1);
}

TEST_CASE("put back: retries end after an hour") {
  using std::chrono::minutes;
  ScriptedPutBack w;
  w.put_back("job");
  w.answer_all("-OOM full\r\n", minutes(60));
  CHECK(w.answer_all("-OOM full\r\n", minutes(1)) > 0);
  CHECK(w.answer_all("-OOM full\r\n", minutes(2)) == 0);
}

TEST_CASE("put back: at most 64 MB wait for a retry, and their room is used again") {
  ScriptedPutBack w;
  const std::string element(15 * limits::kMiB, 'v');
  for (int count = 0; count < 5; ++count) {
    w.put_back(element);
    w.answer_all("-OOM full\r\n", seconds(1));
  }
  // Each of these pushes is followed by the script that restores the expiry.
  CHECK(w.answer_all(":1\r\n", seconds(20)) == 2 * 4);
  w.put_back(element);
  w.answer_all("-OOM full\r\n", seconds(1));
  CHECK(w.answer_all(":1\r\n", seconds(20)) == 2);
}

}  // namespace ringhold::sim
