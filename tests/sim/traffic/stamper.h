// Stamper gives its writes stamps of its own (CLIENT STAMP), and never acknowledges a reply. So its shard has
// to keep the replies until their deadlines. It may be refused or made to wait for that; other clients may
// not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/sim/traffic/traffic_client.h"

namespace ringhold::sim {

struct StamperOptions {
  Database database;
  std::size_t reply_bytes = 0;
  std::int64_t think_us_max = 0;
  std::int64_t stamp_time_ms = 0;
  std::uint64_t writes_per_session = 1;
};

class Stamper final : public TrafficClient {
 public:
  Stamper(Stage& stage, const std::string& name, const StamperOptions& options)
      : TrafficClient(stage, name, options.database), options_(options), value_(options.reply_bytes, 's') {}

 private:
  void act() override;

  StamperOptions options_;
  std::string value_;
  bool has_value_ = false;
  std::uint64_t session_ = 0;
  std::uint64_t writes_ = 0;
};

}  // namespace ringhold::sim
