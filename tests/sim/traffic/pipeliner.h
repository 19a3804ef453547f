// Pipeliner sends mixed pipelines on a few keys of its own, and checks each reply against the order in which
// it has sent the commands (OwnKeys). After a lost connection it goes on with new keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "tests/sim/check/own_keys.h"
#include "tests/sim/traffic/audience.h"
#include "tests/sim/traffic/pipeline_draw.h"
#include "tests/sim/traffic/traffic_client.h"

namespace ringhold::sim {

struct PipelinerOptions {
  Database database;
  PipelineStyle style;
  std::size_t depth_max = 100;
  std::int64_t think_us_max = 0;
  // Not zero: it is idle until a multiple of this time, so that many connections become busy together.
  std::int64_t beat_us = 0;
  bool is_at_leader = false;
  bool is_paced = true;  // false: each command may cost a commit, as at servers of an older release
};

class Pipeliner final : public TrafficClient {
 public:
  Pipeliner(Stage& stage, const std::string& name, const PipelinerOptions& options);

 private:
  void act() override;
  void on_connection_lost() override;
  void on_reply(std::size_t index, const ReplyValue& reply) override;
  std::string check(const DrawnCommand& command, const ReplyValue& reply);
  std::size_t barriers_of_session(std::size_t commands) const;
  void think();

  PipelinerOptions options_;
  PipelineDraw draw_;
  OwnKeys keys_;
  std::optional<Audience> audience_;
  DrawnPipeline pipeline_;  // the one that is being answered
  bool is_new_ = true;      // the connection has had no errand yet
};

}  // namespace ringhold::sim
