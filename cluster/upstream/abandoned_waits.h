// AbandonedWaits: owns each blocking pop or move that no client will get the reply of, until it is known that
// nothing was taken, or the elements are back in their key, or their loss has been logged and counted.
//
//   the client has gone ─────────▶ the wait is ended ──┬─ nil ─▶ done
//   the client has got UNCERTAIN ─▶ Inquiry ───────────┤
//   a copy may still arrive ─────▶ Inquiry ───────────┤
//   the reply cannot be written ───────────────────────┴─ elements ─▶ PutBack
//
// Owned by the Router.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <unordered_map>

#include "cluster/upstream/put_back.h"
#include "cluster/upstream/sender.h"

namespace ringhold {

class SpreadWait;

class AbandonedWaits {
 public:
  explicit AbandonedWaits(Router& router) : router_(router) {}
  ~AbandonedWaits();
  AbandonedWaits(const AbandonedWaits&) = delete;
  AbandonedWaits& operator=(const AbandonedWaits&) = delete;

  // Ends what waits in the sender of a client that is gone, and destroys the sender, now or later.
  // `database`: the one that the client had selected.
  void take(std::unique_ptr<Sender> sender, Database database);
  // The same for a wait on lists or sorted sets of several slots.
  void take(std::unique_ptr<Sender> sender, std::unique_ptr<SpreadWait> wait);
  // Upstream::put_back. `done` follows the first attempt, even if that is retried.
  bool put_back(const PoppingClient& popping_client, std::span<const std::string_view> command,
                std::string_view reply, const std::function<void()>& done = nullptr);
  // A request that takes elements is ending without its reply. Finds out what it has taken, and puts that back
  // unless `claim` returns true for the reply, which is empty if there is none.
  using Claim = std::function<bool(std::string_view reply)>;
  void inquire(const UpstreamRequest& request, Claim claim = nullptr);
  bool empty() const { return parts_.empty(); }

 private:
  class EndedWait;
  template <typename Part>
  Part& keep(std::unique_ptr<Part> part);
  void destroy(const void* part);

  Router& router_;
  std::size_t retried_bytes_ = 0;  // see PutBack
  // Waits, inquiries and put-backs. The pointers are shared only to hide their types.
  std::unordered_map<const void*, std::shared_ptr<void>> parts_;
};

}  // namespace ringhold
