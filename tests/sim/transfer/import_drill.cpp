#include "tests/sim/transfer/import_drill.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "tests/sim/transfer/folio.h"
#include "tests/sim/transfer/redis_master.h"
#include "tests/sim/transfer/tool.h"

namespace ringhold::sim {

namespace {

using std::chrono::milliseconds;

// The master renews it in time. An importer that is further behind sees it renewed late.
constexpr UnixMs kLeaseMs = 300;

class ImportDrill {
 public:
  explicit ImportDrill(Site& site)
      : site_(site),
        rng_(site.plan().seed, "import"),
        bucket_(site.plan().seed),
        folios_(make_folios(rng_)),
        steps_(folios_.size()),
        master_(site, {rng_.one_in(3) ? 3000 : limits::kMiB, kDrillLibrary}),
        importer_(site, bucket_),
        finisher_(site, bucket_) {
    request_.verb = transfer::Verb::kImport;
    request_.places = {master_.url()};
    request_.follow = true;
  }

  void run() {
    for (current_ = 0; current_ < folios_.size(); ++current_) step();
    current_ = 0;
    if (rng_.one_in(2)) {
      site_.insist({{"SET", "stray", "1"}});
      request_.load.existing = transfer::Existing::kReplace;
    }
    {
      Visitors clients(site_);
      add_client(clients);
      site_.trouble({&importer_.process(), &clients.process(), &master_.process()});
      follow_in_trouble();
      site_.calm();
    }
    master_.write({}, {{"PERSIST", "lease"}});
    finish();
    site_.expect(master_.contents(), "after the cut-over");
    if (site_.insist({{"SET", "late", "1"}, {"FCALL", "seven", "0"}}).back().integer != 7)
      site_.fail("a function was not imported");
  }

 private:
  // It stays in one database for a while, so that the stream has few SELECTs.
  void step() {
    const Folio& folio = folios_[current_];
    std::vector<Words> commands = folio.draw_step(rng_, ++steps_[current_], site_.now());
    commands.push_back({"INCR", folio.key("twin")});
    master_.write(folio.database, commands);
  }

  void change_source() {
    if (rng_.one_in(15)) current_ = rng_.below(folios_.size());
    step();
    const std::string a = fmt::format("loose-{}", rng_.below(10));
    const std::string b = fmt::format("loose-{}", rng_.below(10));
    const Database database = folios_[current_].database;
    if (rng_.one_in(3)) master_.write(database, {{"RPUSH", "line", std::to_string(site_.now())}});
    if (rng_.one_in(10))
      master_.write(database, {rng_.one_in(2) ? Words{"MSET", a, b, b, a} : Words{"DEL", a, b}});
    if (site_.plan().is_untagged && rng_.one_in(4)) combine_keys(a, b);
    if (rng_.one_in(20)) master_.chatter(rng_.one_in(2) ? Words{"PING"} : Words{"REPLCONF", "GETACK", "*"});
    if (rng_.one_in(40)) master_.chatter({"PUBLISH", "__sentinel__:hello", "hello"});
    if (site_.now() < renewed_at_ + kLeaseMs / 2) return;
    renewed_at_ = site_.now();
    master_.write({}, {{"INCR", "lease"}, {"PEXPIREAT", "lease", std::to_string(renewed_at_ + kLeaseMs)}});
    master_.expire();
    if (rng_.one_in(2)) step();
  }

  // Each command has an effect, since a Redis passes on no others. A result that is wrong stays in its key.
  void combine_keys(const std::string& a, const std::string& b) {
    const std::string now = std::to_string(site_.now());
    const std::string result = "result-" + std::to_string(++results_);
    const std::array<std::vector<Words>, 6> kinds = {{
        {{"RPUSH", "list-" + a, now, result}, {"LMOVE", "list-" + a, "taken-" + b, "LEFT", "RIGHT"}},
        {{"HSET", "new-" + a, now, b}, {"RENAME", "new-" + a, result}, {"HSET", "new-" + a, b, now}},
        {{"SADD", "set-" + a, now},
         {"SUNIONSTORE", result, "set-" + a, "set-" + b},
         {"SADD", "set-" + b, result}},
        {{"SADD", "set-" + a, result}, {"SMOVE", "set-" + a, "members-" + b, result}},
        {{"APPEND", "text-" + a, now},
         {"COPY", "text-" + a, result},
         {"BITOP", "XOR", "bits", "bits", result}},
        {{"ZADD", "rank-" + a, now, b}, {"ZUNIONSTORE", "ranks", "2", "ranks", "rank-" + a}},
    }};
    const std::vector<Words>& commands = rng_.pick(kinds);
    if (rng_.one_in(2)) {
      master_.write({}, commands);
    } else {
      for (const Words& command : commands) master_.write({}, {command});
    }
    // The importer is killed between the writes of one command.
    const std::int64_t turns = importer_.turns() + rng_.between(1, 30);
    if (rng_.one_in(4) && importer_.run_until([&] { return importer_.turns() >= turns; }, milliseconds(100)))
      importer_.start(request_);
  }

  void fail_something() {
    switch (rng_.below(8)) {
      case 0:
        return master_.drop_connections();
      case 1:
        return master_.fail_over(/*continues=*/!rng_.one_in(3));
      case 2:
      case 3:
        return importer_.kill();
      case 4:
      case 5:
        return site_.mislead(importer_.process());
      default:
        return site_.strike();
    }
  }

  void follow_in_trouble() {
    const std::uint64_t fault_interval = rng_.one_in(6) ? 10'000 : 15 + rng_.below(60);
    importer_.start(request_);
    // The first copy takes only a moment.
    const std::int64_t turns = rng_.between(1, 150);
    if (importer_.run_until([&] { return importer_.turns() >= turns; }, milliseconds(100))) fail_something();
    for (const UnixMs end = site_.now() + site_.plan().duration_ms / 2; site_.going() && site_.now() < end;) {
      change_source();
      site_.run_for_ms(0, 20);
      if (rng_.one_in(fault_interval)) fail_something();
      if (!importer_.is_running() && rng_.one_in(20)) importer_.start(request_);
    }
  }

  // Once it has seen imported keys, the job is open, and no write may succeed until the cut-over.
  void add_client(Visitors& clients) {
    clients.add([this](Visitors::Visitor& client) {
      const Folio& folio = rng_.pick(folios_);
      std::vector<Words> commands = {
          folio.select(), {"MULTI"}, {"STRLEN", folio.counter()}, {"GET", folio.key("twin")}, {"EXEC"}};
      if (has_seen_keys_) commands.push_back({"SET", folio.key("intruder"), "1"});
      client.ask(commands, [this, &client](const Talker::Replies& replies) {
        judge_client(replies);
        client.rest(200, 50'000);
      });
    });
  }

  void judge_client(const Talker::Replies& replies) {
    if (replies.size() > 5 && !replies[5].is_error()) site_.fail("a client can write before the cut-over");
    const std::vector<ReplyValue>& read = replies[4].elements;
    if (read.size() != 2 || !first_error(read).empty()) return;
    const std::int64_t steps = read[0].integer;
    if (read[1].text != (steps == 0 ? "" : std::to_string(steps)))
      site_.fail("a client has seen a part of a transaction, or of the first copy");
    if (steps == 0 && has_seen_keys_) site_.fail("a client misses keys, and is not told of the load");
    has_seen_keys_ = has_seen_keys_ || steps > 0;
  }

  // Each of the two may still fail once, from an earlier fault.
  void finish() {
    transfer::Request finish;
    finish.verb = transfer::Verb::kImport;
    finish.finish = true;
    bool is_finished = false;
    for (int attempt = 0; attempt < 3 && site_.going(); ++attempt) {
      if (!importer_.is_running()) importer_.start(request_);
      if (attempt > 0 || rng_.one_in(2))
        importer_.run_until(
            [this] { return master_.has_replica_online() && importer_.state().starts_with("in step"); },
            std::chrono::seconds(30));
      // An attempt that has failed may have ended the job all the same.
      is_finished = finisher_.run(finish) ||
                    (attempt > 0 && finisher_.error().find("finished already") != std::string::npos);
      if (is_finished) break;
      site_.run_for_ms(1000, 2000);  // what the importer shows may be a second old
    }
    if (!is_finished) return site_.fail("the cut-over fails without a fault: " + finisher_.error());
    if (!importer_.wait()) site_.fail("the importer fails at the cut-over: " + importer_.error());
  }

  Site& site_;
  SimRng rng_;
  Bucket bucket_;
  std::vector<Folio> folios_;
  std::vector<std::size_t> steps_;  // of each folio so far
  std::size_t current_ = 0;
  std::size_t results_ = 0;
  UnixMs renewed_at_ = 0;
  bool has_seen_keys_ = false;
  RedisMaster master_;
  Tool importer_;
  Tool finisher_;
  transfer::Request request_;
};

}  // namespace

void drill_import(Site& site) {
  ImportDrill(site).run();
}

}  // namespace ringhold::sim
