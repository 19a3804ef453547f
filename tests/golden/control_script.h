// ControlScript: the lines of the scripts in tests/golden/control. Which there are: README.md.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/control/leaders.h"
#include "cluster/control/members.h"
#include "tests/golden/control_world.h"
#include "tests/golden/golden_main.h"

namespace ringhold::golden {

class ControlScript final : public CaseRunner {
 public:
  std::vector<std::string> run(const std::vector<std::string>& commands) override;

 private:
  using Words = std::vector<std::string_view>;
  // False: the words after the name make no sense.
  using Directive = bool (ControlScript::*)(const Words& words);
  struct Row {
    std::string_view name;
    Directive directive;
  };
  static const std::vector<Row>& rows();
  bool run_line(std::string_view line);

  // Servers and the file
  bool server(const Words& words);
  bool start(const Words& words);
  bool file(const Words& words);
  bool broken(const Words& words);
  bool up(const Words& words);
  bool down(const Words& words);
  bool keys(const Words& words);
  bool update(const Words& words);
  bool command(const Words& words);
  bool forget(const Words& words);
  bool decide(const Words& words);
  bool lose(const Words& words);
  bool other(const Words& words);
  bool wait(const Words& words);
  bool remember(const Words& words);
  bool proxy(const Words& words);
  // The members of one shard
  bool listed(const Words& words);
  bool member(const Words& words);
  bool gone(const Words& words);
  bool join(const Words& words);
  bool plan(const Words& words);
  // The leaders of all shards
  bool replicas(const Words& words);
  bool prefer(const Words& words);
  bool zone(const Words& words);
  bool elect(const Words& words);
  bool spread(const Words& words);

  ControlWorld world_;
  std::vector<std::string> lines_;
  control::MemberPlan plan_;
  control::LedShard shard_;
  Topology topology_;
  control::LeaderPlan leader_plan_;
  std::vector<control::ShardCandidates> candidates_;
  MonoTime now_{std::chrono::hours(1)};
};

}  // namespace ringhold::golden
