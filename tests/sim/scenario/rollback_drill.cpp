#include "tests/sim/scenario/rollback_drill.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

#include "common/json/limits.h"
#include "tests/sim/scenario/drill_stage.h"

namespace ringhold::sim {

namespace {

class RollbackDrill {
 public:
  RollbackDrill(SimWorld& world, SimCluster& cluster)
      : world_(world),
        stage_(world, cluster, {.name = "overreacher", .host = "10.0.4.9"}, "rollback drill"),
        client_(stage_.connect(stage_.proxy().address)),
        tag_(stage_.draw_key()) {}

  void run() {
    constexpr int kRounds = 4;
    for (int round = 0; round < kRounds && world_.violations().empty(); ++round) {
      ask_together(draw_writes());
      attempt(draw_writes());
    }
  }

 private:
  using Commands = std::vector<DrillStage::Command>;

  Commands draw_writes() {
    // A savepoint keeps only the overwritten part of a string of this size.
    constexpr int kLongStringBytes = 5000;
    const std::string text = tag_ + "text";
    const std::string any = tag_ + stage_.rng().pick(names_);
    const std::string number = std::to_string(stage_.rng().between(1, 1000));
    const Commands all = {{"SET", text, number},
                          {"APPEND", text, number},
                          {"SETRANGE", text, std::to_string(kLongStringBytes), number},
                          {"SETBIT", text, number, "1"},
                          {"RPUSH", tag_ + "list", number, "last"},
                          {"LPOP", tag_ + "list"},
                          {"HSET", tag_ + "hash", number, "value"},
                          {"SADD", tag_ + "set", number},
                          {"ZINCRBY", tag_ + "scores", number, "member"},
                          {"EXPIRE", any, number + "000"},
                          {"PERSIST", any},
                          {"DEL", any}};
    Commands writes;
    for (auto left = stage_.rng().between(1, 6); left > 0; --left) writes.push_back(stage_.rng().pick(all));
    return writes;
  }

  void attempt(const Commands& writes) {
    const std::size_t depth = limits::kDocumentDepthMax + 1;
    Commands commands = writes;
    commands.push_back(
        {"JSON.SET", tag_ + "document", "$", std::string(depth, '[') + std::string(depth, ']')});
    const bool is_script = stage_.rng().one_in(2);
    const std::vector<std::string> before = read_keys();
    const std::string reply = ask_together(is_script ? as_script(commands) : as_transaction(commands)).back();
    const std::string what =
        fmt::format("a {} with the writes {}", is_script ? "script" : "transaction", writes);
    if (!reply.starts_with('-') || reply.find(limits::kBeyondDocumentLimits) == std::string::npos)
      return world_.violation(fmt::format("{} has reached a limit, and its reply is '{}'", what, reply));
    if (read_keys() != before) world_.violation(what + " was refused, and has changed a key");
  }

  Commands as_script(const Commands& commands) const {
    std::string text;
    for (const DrillStage::Command& command : commands)
      text += fmt::format("redis.pcall('{}') ", fmt::join(command, "', '"));
    return {{"EVAL", text, "1", tag_}};
  }

  static Commands as_transaction(Commands commands) {
    commands.insert(commands.begin(), DrillStage::Command{"MULTI"});
    commands.push_back({"EXEC"});
    return commands;
  }

  std::vector<std::string> read_keys() {
    Commands reads;
    for (const std::string& name : names_) {
      reads.push_back({"DUMP", tag_ + name});
      reads.push_back({"PEXPIRETIME", tag_ + name});
    }
    return ask_together(reads);
  }

  std::vector<std::string> ask_together(const Commands& commands) {
    const std::size_t first = client_.replies.size();
    stage_.send_together(client_, commands);
    std::vector<std::string> replies;
    for (std::size_t i = 0; i < commands.size(); ++i)
      replies.push_back(stage_.await_reply(client_, first + i));
    return replies;
  }

  SimWorld& world_;
  DrillStage stage_;
  RespClient& client_;
  const std::string tag_;  // The hash tag with which all keys begin.
  const std::vector<std::string> names_ = {"text", "list", "hash", "set", "scores"};
};

}  // namespace

void run_rollback_drill(SimWorld& world, SimCluster& cluster) {
  RollbackDrill(world, cluster).run();
}

}  // namespace ringhold::sim
