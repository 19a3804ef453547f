#include "tests/sim/load/tenants.h"

#include <fmt/format.h>

#include <array>
#include <set>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "tests/sim/load/logbook.h"
#include "tests/sim/load/talker.h"

namespace ringhold::sim {

struct Lease {
  int database = 0;
  bool flushes = false;
  bool is_direct = false;
};

namespace {

// Database 0 also has the keys of all other clients, and 3 is the bank's.
constexpr std::array kLeases = {
    Lease{.database = 0}, Lease{.database = 1, .flushes = true}, Lease{.database = 2},
    Lease{.database = 4, .flushes = true, .is_direct = true}, Lease{.database = 5, .is_direct = true}};
constexpr std::size_t kRooms = 4;
constexpr const char* kDiary = "diary";
constexpr const char* kErrands = "errands";
// Every other call creates the second key.
constexpr const char* kVisitScript =
    "if redis.call('incr', KEYS[2]) > 1 then redis.call('del', KEYS[2]) end "
    "return redis.call('hincrby', KEYS[1], ARGV[1], 1)";
// So many keys that a snapshot pauses among them, and those behind them change meanwhile.
constexpr int kFurnishedDatabase = 2;
const std::size_t kFurniture = 2 * limits::backup_slice_entries * limits::kBackupSlicesUnwatched;

// A hash with one field: the number of its database, which counts visits.
std::string room_name(std::size_t room) {
  return fmt::format("room:{}", room);
}

}  // namespace

class Tenants::Tenant final : public Talker {
 public:
  Tenant(Tenants& house, Lease lease, Address front, std::uint64_t seed)
      : Talker(house.loop_, std::move(front), seed),
        house_(house),
        lease_(lease),
        database_(fmt::format("{}", lease.database)),
        wants_furniture_(lease.database == kFurnishedDatabase && rng().one_in(3)) {}

  void resume() {
    if (std::exchange(is_idle_, false)) rest();
  }

 private:
  // Exempt by docs/guarantees.md: "It may take effect after the commands of a new connection."
  struct Visits {
    std::int64_t sure = 0;  // acknowledged since the last FLUSHDB
    std::int64_t open = 0;  // never acknowledged: they may be executed at any time
  };

  void on_open() override {
    is_idle_ = false;
    std::vector<Command> commands = {{"SELECT", database_}};
    if (lease_.is_direct) commands.insert(commands.begin(), Command{"CLUSTER", "SLOTS"});
    ask(commands, [this](const Replies& replies) { replies.back().is_error() ? give_up() : rest(); });
  }
  void on_lost() override { is_idle_ = false; }

  void go_on() override {
    is_idle_ = house_.is_paused_;
    if (is_idle_) return;
    if (std::exchange(wants_furniture_, false)) return furnish();
    if (house_.options_.has_stamped_spread && lease_.database == 0) return paint();
    if (house_.options_.has_pipelines_and_scripts && !lease_.is_direct && !rng().one_in(4)) {
      const std::size_t room = rng().below(kRooms);
      if (rng().one_in(10)) return look_next_door(room);
      return rng().one_in(2) ? visit_twice(room) : visit(room, /*by_script=*/lease_.database != 0);
    }
    const std::uint64_t roll = rng().below(100);
    if (roll < 2 && lease_.flushes) return flush();
    if (roll < 25 && !lease_.flushes) return write_diary();
    if (roll >= 90 && lease_.is_direct) return run_errand();
    roll < 70 ? visit(rng().below(kRooms)) : look(rng().below(kRooms));
  }

  // `then` hears a reply that is no error.
  void send(const Command& command, std::function<void(const ReplyValue&)> then) {
    ask({command}, [this, then = std::move(then)](const Replies& replies) {
      const ReplyValue& reply = replies.front();
      if (reply.is_error() && reply.text.starts_with("MOVED")) complain("was told " + reply.text);
      if (reply.is_error()) return give_up();
      then(reply);
      rest(200, 10000);
    });
  }

  void furnish() {
    Command mset = {"MSET"};
    for (std::size_t i = 0; i < kFurniture; ++i) mset.insert(mset.end(), {fmt::format("{}", i), database_});
    send(mset, [](const ReplyValue& /*reply*/) {});
  }

  void visit(std::size_t room, bool by_script = false) {
    ++rooms_[room].open;
    const Command command = by_script
                                ? Command{"EVAL", kVisitScript, "2", room_name(room), "doormat", database_}
                                : Command{"HINCRBY", room_name(room), database_, "1"};
    send(command, [this, room](const ReplyValue& reply) {
      --rooms_[room].open;
      ++rooms_[room].sure;
      check_visits(room, reply.integer);
    });
  }

  // The read between the two must not see the second, even if all three are sent again.
  void visit_twice(std::size_t room) {
    rooms_[room].open += 2;
    const Command write = {"HINCRBY", room_name(room), database_, "1"};
    ask({write, {"HGET", room_name(room), database_}, write}, [this, room](const Replies& replies) {
      if (replies[0].is_error() || replies[1].is_error() || replies[2].is_error()) return give_up();
      rooms_[room].open -= 2;
      rooms_[room].sure += 2;
      check_visits(room, replies[2].integer);
      const std::int64_t read = parse_int64(replies[1].text).value_or(0);
      if (open_flushes_ == 0 && (read < replies[0].integer || read >= replies[2].integer))
        complain(
            fmt::format("reads {} between visits {} and {}", read, replies[0].integer, replies[2].integer));
      rest(200, 10000);
    });
  }

  // One stamp for keys on all shards. A part that is sent on after a move is no repetition of another.
  void paint() {
    constexpr int kWalls = 16;
    constexpr UnixMs kStampTimeMs = 60'000;
    const std::string coat = fmt::format("{}", ++coats_);
    const Command stamp = {"CLIENT", "STAMP", "77",
                           coat,     coat,    fmt::format("{}", house_.loop_.wall_ms() + kStampTimeMs)};
    Command mset = {"MSET"};
    Command mget = {"MGET"};
    for (int wall = 0; wall < kWalls; ++wall) {
      mget.push_back(fmt::format("wall:{}", wall));
      mset.insert(mset.end(), {mget.back(), coat});
    }
    open_coats_.insert(coat);
    ask({stamp, mset, mget}, [this, coat](const Replies& replies) {
      if (replies[1].is_error() || replies[2].is_error()) return give_up();
      for (const ReplyValue& wall : replies[2].elements) {
        if (!open_coats_.contains(wall.text))
          return complain(fmt::format("reads '{}' after an MSET of {}", wall.text, coat));
      }
      open_coats_.erase(coat);
      rest(200, 10000);
    });
  }

  // One pipeline, two databases.
  void look_next_door(std::size_t room) {
    const Command has_mine = {"HEXISTS", room_name(room), database_};
    const std::string other = fmt::format("{}", lease_.database + rng().between(1, 4));
    ask({has_mine, {"SELECT", other}, has_mine, {"SELECT", database_}},
        [this, other](const Replies& replies) {
          if (replies[1].is_error() || replies[2].is_error() || replies[3].is_error()) return give_up();
          if (replies[2].integer != 0) complain("finds his own visits in database " + other);
          rest(200, 10000);
        });
  }

  void look(std::size_t room) {
    send({"HGETALL", room_name(room)}, [this, room](const ReplyValue& reply) {
      const std::vector<ReplyValue>& pairs = reply.elements;
      for (std::size_t i = 0; i < pairs.size(); i += 2) {
        if (pairs[i].text != database_)
          return complain(
              fmt::format("finds in {} what was written in database {}", room_name(room), pairs[i].text));
      }
      check_visits(room, pairs.empty() ? 0 : parse_int64(pairs.back().text).value_or(0));
    });
  }

  void check_visits(std::size_t room, std::int64_t found) {
    const std::int64_t least = open_flushes_ > 0 ? 0 : rooms_[room].sure;
    const std::int64_t most = rooms_[room].sure + rooms_[room].open;
    if (found < least || found > most)
      complain(fmt::format("finds {} visits in {}, after {} to {}", found, room_name(room), least, most));
  }

  void flush() {
    ++open_flushes_;
    send({"FLUSHDB"}, [this](const ReplyValue& /*reply*/) {
      --open_flushes_;
      for (Visits& visits : rooms_) visits.sure = 0;
    });
  }

  // The clock of the next shard that has it may be behind.
  void write_diary() {
    send({"XADD", kDiary, "MAXLEN", "3", "*", "by", database_}, [this](const ReplyValue& reply) {
      const StreamId id = id_in(reply);
      if (id <= last_id_) complain(fmt::format("got the ID {} after {}", id.text(), last_id_.text()));
      last_id_ = id;
    });
  }

  // A command that may wait, at a server that may be a follower. An earlier push may still come, so any
  // element will do; the replicas must agree on which are left.
  void run_errand() {
    has_errand_ = !has_errand_;
    if (has_errand_) return send({"RPUSH", kErrands, database_}, [](const ReplyValue& /*reply*/) {});
    send({"BLPOP", kErrands, "0.01"}, [this](const ReplyValue& reply) {
      if (!reply.is_null() && reply.elements.back().text != database_)
        complain("has popped an element of database " + reply.elements.back().text);
    });
  }

  void complain(const std::string& what) {
    house_.options_.complain(fmt::format("the client of database {} {}", database_, what));
  }

  Tenants& house_;
  Lease lease_;
  std::string database_;
  bool wants_furniture_;
  std::array<Visits, kRooms> rooms_{};
  int open_flushes_ = 0;              // never acknowledged
  std::set<std::string> open_coats_;  // likewise
  int coats_ = 0;
  StreamId last_id_;
  bool has_errand_ = false;
  bool is_idle_ = false;  // connected, and waits for resume()
};

Tenants::Tenants(SimLoop& loop, TenantsOptions options) : loop_(loop), options_(std::move(options)) {}

Tenants::~Tenants() = default;

void Tenants::start() {
  is_paused_ = false;
  for (const auto& tenant : tenants_) tenant->resume();
  if (!tenants_.empty()) return;
  SimRng rng(loop_.sim().seed(), "tenants");
  for (const Lease& lease : kLeases) {
    const Address& front = rng.pick(lease.is_direct ? options_.servers : options_.proxies);
    tenants_.push_back(std::make_unique<Tenant>(*this, lease, front, rng.next()));
  }
}

}  // namespace ringhold::sim
