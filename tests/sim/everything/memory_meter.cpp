#include "tests/sim/everything/memory_meter.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace ringhold::sim {

namespace {

// The allocator has no other way to the meter. Null while the meter itself allocates.
MemoryMeter* active_meter = nullptr;

template <typename Use>
void with_meter(const Use& use) {
  if (active_meter == nullptr) return;
  MemoryMeter* const meter = std::exchange(active_meter, nullptr);
  use(*meter);
  active_meter = meter;
}

}  // namespace

MemoryMeter::MemoryMeter(const SimWorld& world) : world_(world) {
  INVARIANT(active_meter == nullptr);
  active_meter = this;
}

MemoryMeter::~MemoryMeter() {
  active_meter = nullptr;
}

bool MemoryMeter::is_counting() {
  return active_meter != nullptr;
}

// A process begins each life with nothing.
MemoryMeter::Account& MemoryMeter::account_of(const SimProcess& process) {
  if (accounts_.size() <= process.number()) accounts_.resize(process.number() + 1);
  Account& account = accounts_[process.number()];
  if (account.life != process.life()) account = {process.life()};
  return account;
}

std::size_t MemoryMeter::take_peak(const SimProcess& process) {
  Account& account = account_of(process);
  return static_cast<std::size_t>(std::max<std::int64_t>(std::exchange(account.peak, account.bytes), 0));
}

void MemoryMeter::on_map(std::int64_t bytes) {
  with_meter([bytes](MemoryMeter& meter) {
    const SimLoop* loop = meter.world_.current_loop();
    if (loop == nullptr) return;
    Account& account = meter.account_of(loop->process());
    account.bytes += bytes;
    account.peak = std::max(account.peak, account.bytes);
  });
}

void MemoryMeter::on_allocate(const void* block, std::size_t bytes) {
  if (bytes < kBlockBytesMin) return;
  on_map(static_cast<std::int64_t>(bytes));
  with_meter([&](MemoryMeter& meter) {
    if (const SimLoop* loop = meter.world_.current_loop(); loop != nullptr)
      meter.blocks_[block] = {loop->process().number(), loop->process().life(), bytes};
  });
}

void MemoryMeter::on_free(const void* block) {
  with_meter([block](MemoryMeter& meter) {
    const auto found = meter.blocks_.find(block);
    if (found == meter.blocks_.end()) return;
    Account& account = meter.accounts_[found->second.process];
    if (account.life == found->second.life) account.bytes -= static_cast<std::int64_t>(found->second.bytes);
    meter.blocks_.erase(found);
  });
}

}  // namespace ringhold::sim
