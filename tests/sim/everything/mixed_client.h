// MixedClient: a client that does all things, one after the other: pipelines, stamped writes that it repeats
// until it has their replies, and commands that wait for what its second connection adds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/everything/call_draw.h"
#include "tests/sim/everything/caller.h"
#include "tests/sim/everything/key_lender.h"

namespace ringhold::sim {

// What the clients of a run share.
struct MixedLoad {
  // Longer than a run's faults last.
  static constexpr UnixMs kStampTimeMs = 60'000;

  MixedLoad(const CallDraw::Options& options, Oracle& oracle_, Oracle::Complain complain_);

  Oracle& oracle;
  Oracle::Complain complain;
  CallDraw calls;
  KeyLender lender;
  std::uint64_t stamp_percent = 0;
  std::uint64_t wait_percent = 0;
  std::uint64_t exclusive_percent = 0;
  std::int64_t think_us_max = 0;
  bool must_be_available = false;  // nothing goes wrong: a client of a proxy gets no CLUSTERDOWN or UNCERTAIN
  bool has_caches = false;         // a proxy sends a waiting command to them again if its connection breaks
  bool is_over = false;            // clients begin nothing more
  std::function<std::uint64_t()> elements_in_doubt;  // as all processes have counted them so far
};

class MixedClient {
 public:
  struct Fronts {
    Address first;
    Address second;
    bool are_proxies = true;
  };

  MixedClient(SimLoop& loop, const Fronts& fronts, MixedLoad& load);
  bool is_idle() const { return !loan_.has_value(); }

 private:
  using Replies = Talker::Replies;
  // A command that waits, and the one that feeds it. The order of their replies says nothing.
  struct Wait {
    Call waiter;
    Call feed;
    std::optional<Replies> waiter_reply;
    std::optional<Replies> feed_reply;
    bool is_fed = false;
    int in_flight = 1;
  };

  void begin();
  bool borrow();
  CallDraw::Situation situation();
  void send_pipeline();
  void add_stamps(std::span<Call> calls);
  void send_stamped();
  void take_stamped(const std::optional<Replies>& replies);
  void begin_wait();
  void send_feed();
  void end_wait_part();
  // Whether a cache may have executed the call twice.
  bool may_be_repeated(const Call& call) const;
  // False if a call may still take effect.
  bool report(std::span<const Call> calls, const std::optional<Replies>& replies, Caller& caller);
  void end(bool is_settled);

  SimLoop& loop_;
  MixedLoad& load_;
  bool is_at_proxy_;
  SimRng rng_;
  Caller first_;
  Caller second_;
  std::optional<KeyLender::Loan> loan_;
  int exclusive_attempts_ = 0;  // that are left
  std::uint64_t cuts_at_begin_ = 0;
  std::uint64_t in_doubt_at_begin_ = 0;
  std::uint64_t session_;
  std::uint64_t sequence_ = 0;
  std::optional<Call> stamped_;  // until it has a reply
  bool was_stamped_sent_ = false;
  std::optional<Wait> wait_;
};

}  // namespace ringhold::sim
