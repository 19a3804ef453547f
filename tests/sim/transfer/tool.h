// Tool: a process that runs ringhold-transfer's Program, one command after the other, on one disk.
#pragma once

#include <nlohmann/json.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tests/sim/transfer/bucket.h"
#include "tests/sim/transfer/site.h"
#include "transfer/commands/program.h"

namespace ringhold::sim {

class Tool final : private transfer::Progress {
 public:
  Tool(Site& site, Bucket& bucket);
  ~Tool() override;
  Tool(const Tool&) = delete;
  Tool& operator=(const Tool&) = delete;

  SimProcess& process() { return process_; }
  // Kills the command before it.
  void start(transfer::Request request);
  void kill();
  // SIGTERM; it must end without an error.
  void stop();

  bool is_running() const { return program_ != nullptr && !has_ended_; }
  bool has_succeeded() const { return has_ended_ && error_.empty(); }
  const std::string& error() const { return error_; }
  // What the command has last shown of itself.
  const std::string& state() const { return state_; }
  // Of the last command's report.
  const nlohmann::json& fields() const { return fields_; }
  // Turns of its loop, which measure how far a command has come: in all, and since it began to send keys.
  std::int64_t turns() const { return turns_; }
  std::int64_t loading_turns() const { return loading_turns_; }

  // Lets time pass until then, or until the command has ended. True if it still runs.
  bool run_until(const std::function<bool()>& moment, std::chrono::microseconds bound = kCommandBound);
  // Until its end. False if it has failed.
  bool wait();
  bool run(const transfer::Request& request);
  // The same where nothing is broken: it must succeed.
  bool demand(const transfer::Request& request);

 private:
  // Longer than a command's patience with a shard.
  static constexpr std::chrono::seconds kCommandBound{90};

  void begin(std::string_view stage) override;
  void advance(std::uint64_t /*done*/, std::uint64_t /*total*/) override {}
  void show(std::string_view state) override { state_ = state; }
  void say(std::string_view text) override;
  void warn(std::string_view text) override { say(text); }
  void on_end(const Result<transfer::Report>& report);

  Site& site_;
  Bucket& bucket_;
  SimProcess& process_;
  std::unique_ptr<transfer::Program> program_;
  std::string title_;
  bool has_ended_ = false;
  std::string error_;
  std::string state_;
  nlohmann::json fields_ = nlohmann::json::object();
  std::int64_t turns_ = 0;
  std::int64_t loading_turns_ = 0;
};

transfer::Request archive_request(transfer::Verb verb);
// Request::to
std::string time_argument(UnixMs time);
// A time in a report; 0 if the field has none.
UnixMs time_field(const nlohmann::json& fields, const std::string& name);

}  // namespace ringhold::sim
