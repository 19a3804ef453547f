// SimLoop: one event loop of a simulated process: its clock, its timers, its turns. world() is what the real
// components are built on.
//
// Its clock runs at its process's rate. One event is one turn: the callback, then what it deferred, then the
// streams that it flushed. turn_time() is constant in a turn; now() goes on by a microsecond per reading, so
// that work that is sliced by the clock ends. A turn takes no other time, unless SimProcess::cost_of_turn
// says so: then its output leaves that much later, and only busy signals meanwhile.
//
// With SimProcess::slowdown, work moves the clock as it is done. Then the loop is ahead of the world, and is
// busy until the world has caught up. Events that have waited for it share one turn_time() and one flush, as
// in libuv.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/reactor/world.h"
#include "tests/sim/world/disk_file.h"
#include "tests/sim/world/random.h"
#include "tests/sim/world/sim_network.h"

namespace ringhold::sim {

class SimProcess;
class SimStream;
class SimWorld;

// What a wall clock that is right shows at that time.
UnixMs true_wall_ms(MonoTime time);

class SimLoop final : public Clock, public Scheduler {
 public:
  SimLoop(SimWorld& world, SimProcess& process, std::uint32_t number, const std::string& name);
  ~SimLoop() override = default;
  SimLoop(const SimLoop&) = delete;
  SimLoop& operator=(const SimLoop&) = delete;

  World world();
  SimWorld& sim() { return sim_; }
  SimDisk& disk() { return disk_; }
  SimProcess& process() { return process_; }
  const SimProcess& process() const { return process_; }
  std::uint32_t number() const { return number_; }
  const std::string& name() const { return name_; }
  SimRng& chaos() { return chaos_; }  // for what the world does to this loop; never seen by the program
  bool alive() const { return alive_; }
  void end_life();  // its process has crashed

  // Runs `callback` as one turn, now.
  void run_turn(const std::function<void()>& callback);
  // A turn has begun now, by its clock, and its process is stopped. What comes until it goes on belongs to
  // that turn, as for a loop that was stopped between reading its clock and its sockets; then it ends.
  void begin_turn_early();
  void end_early_turn() { turn_began_ = false; }
  // This turn waits for so long in a system call.
  void block(std::chrono::microseconds time) {
    last_reading_ += time;
    blocked_ += time;
  }
  std::chrono::microseconds blocked() const { return blocked_; }
  // Its process has stood still for that time, and the loop has noticed.
  void add_busy_time(std::chrono::microseconds time) { busy_time_ += time; }
  // The stream has something to send at the end of this turn.
  void flush_later(SimStream& stream);
  void signal_when_busy(SimStream& stream) { signalling_.push_back(&stream); }
  void forget(SimStream& stream);
  // A violation if code of another loop is running: only post() may be called from there.
  void check_on_loop(const char* what);

  MonoTime turn_time() const override { return turn_time_; }
  MonoTime now() const override;
  MonoTime tick() const override;
  std::chrono::microseconds busy_time() const override { return busy_time_; }
  UnixMs wall_ms() const override;

  std::unique_ptr<Timer> make_timer(std::function<void()> on_fire) override;
  void defer(std::function<void()> task) override;
  // In a turn of its own, a little later: what arrives meanwhile counts as of the same turn.
  void at_turn_end(std::function<void()> task) override { post(std::move(task)); }
  void set_long_turn_hook(std::function<void()> hook) override { long_turn_hook_ = std::move(hook); }
  void post(std::function<void()> task) override;

  std::size_t live_streams = 0;  // kept by SimStream
  std::size_t live_timers = 0;   // Timer objects; kept by their destructor

 private:
  void end_turn();
  void send_output();
  void charge_work() const;
  std::chrono::microseconds time_ahead() const;
  void end_working_turn();
  void wait_for_world();
  void compute(MonoTime began, std::chrono::microseconds left);

  SimWorld& sim_;
  SimProcess& process_;
  std::uint32_t number_;
  std::string name_;
  SimRng rng_;
  SimRng chaos_;
  mutable SimRng slowness_;
  SimNetwork network_;
  SimDisk disk_;
  bool alive_ = true;
  bool in_turn_ = false;
  MonoTime turn_time_;
  bool turn_began_ = false;
  mutable MonoTime last_reading_;
  mutable std::uint64_t charged_work_ns_ = 0;      // counted_work_ns when it was last looked at
  mutable std::chrono::nanoseconds time_owed_{0};  // less than the clock's resolution
  bool is_wait_due_ = false;                       // wait_for_world() follows the events of this instant
  MonoTime last_post_{};
  std::chrono::microseconds blocked_{0};  // in this turn
  std::vector<std::function<void()>> deferred_;
  std::vector<SimStream*> to_flush_;
  std::vector<SimStream*> signalling_;
  std::chrono::microseconds busy_time_{0};
  std::function<void()> long_turn_hook_;
};

}  // namespace ringhold::sim
