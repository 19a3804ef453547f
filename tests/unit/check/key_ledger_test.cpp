#include "tests/sim/check/key_ledger.h"

#include <doctest/doctest.h>

namespace ringhold::sim {

TEST_CASE("key ledger: only a crash takes writes back, and only those since the last save") {
  KeyLedger ledger(1);
  ledger.record_write(0, 1, /*is_acknowledged=*/true);
  ledger.record_write(0, 2, /*is_acknowledged=*/true);
  ledger.record_save(0);
  ledger.record_write(0, 3, /*is_acknowledged=*/true);
  CHECK(ledger.check_read(0, 2) == "has the value 2, but should have 3 or a later one");
  ledger.record_crash(0);
  CHECK(ledger.check_read(0, 0) == "is missing, but should have the value 2");
  CHECK_FALSE(ledger.check_read(0, 1).empty());
  CHECK(ledger.check_read(0, 2).empty());
  CHECK_FALSE(ledger.check_read(0, 3).empty());  // the read has decided
}

TEST_CASE("key ledger: a flushed key stays away, unless an old backup is put in place") {
  KeyLedger ledger(1);
  ledger.record_write(0, 1, /*is_acknowledged=*/true);
  ledger.record_write(0, 0, /*is_acknowledged=*/true);
  ledger.record_save(0);
  ledger.record_crash(0);
  CHECK(ledger.check_read(0, 1) == "was deleted, but is back with the value 1");
  ledger.record_loss(0);
  CHECK(ledger.check_read(0, 1).empty());
}

TEST_CASE("key ledger: a write without a reply may have taken effect or not") {
  for (const std::uint64_t value : {1U, 2U}) {
    KeyLedger ledger(1);
    ledger.record_write(0, 1, /*is_acknowledged=*/true);
    ledger.record_write(0, 2, /*is_acknowledged=*/false);
    CHECK(ledger.check_read(0, value).empty());
  }
}

}  // namespace ringhold::sim
