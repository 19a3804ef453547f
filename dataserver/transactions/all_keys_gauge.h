// AllKeysGauge finds a script that keeps all keys of database 0 locked for much of the time, so that `status` can name it.
//
// Owned by the Coordinator, so it sees only the scripts whose home this server is.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "common/reactor/clock.h"
#include "dataserver/transactions/transaction_plan.h"

namespace ringhold {

class AllKeysGauge {
 public:
  // Records that a transaction has held the lock on all keys from `since` until `now`. One without a script is ignored.
  void record(const TransactionPlan& plan, MonoTime since, MonoTime now);
  // Returns the SHA-1 of such a script, or the name of such a function. Returns an empty string if there is none.
  std::string locking_script(MonoTime now) const { return now < named_until_ ? named_ : std::string(); }

 private:
  MonoTime window_began_at_{};
  std::map<std::string, MonoTime::duration, std::less<>> time_by_script_;  // Within the present window.
  std::string named_;
  MonoTime named_until_{};
};

}  // namespace ringhold
