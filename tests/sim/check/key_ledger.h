// KeyLedger: what each key of a cluster of caches may hold. A key has its last acknowledged value. After a
// crash of its server it may have an earlier one, but none from before the last backup or flush.
//
// One client writes, and waits for each reply. Values are numbers that are never used twice, and 0 stands for
// a missing key.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace ringhold::sim {

class KeyLedger {
 public:
  explicit KeyLedger(std::size_t keys) : keys_(keys) {}

  // A write that is not acknowledged may have taken effect or not.
  void record_write(std::size_t key, std::uint64_t value, bool is_acknowledged);
  // No crash may take back the writes that were acknowledged so far.
  void record_save(std::size_t key);
  // A server that may have had the key has crashed.
  void record_crash(std::size_t key);
  // An operator has given up the key, or has put an old backup in place. It may have any value that it once
  // had.
  void record_loss(std::size_t key);
  // Returns why the key may not have this value; empty if it may.
  std::string check_read(std::size_t key, std::uint64_t value);

 private:
  struct History {
    std::vector<std::uint64_t> values = {0};
    std::size_t oldest = 0;  // the first of `values` that a read may return
    std::size_t saved = 0;   // the first that a crash may bring back
  };
  std::vector<History> keys_;
};

}  // namespace ringhold::sim
