// CutOver: the importer's side of `ringhold import --finish` (finish.cpp).
//
//   request ─▶ answer ─▶ apply all up to each master's offset ─▶ a quiet second ─▶ the same again ─▶
//   disconnect
//                                 └─────────────────── refusal: it goes on following ◀────┘
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "transfer/redis/applier.h"

namespace ringhold::transfer {

// The shard through whose job the two talk. It has some of the job's units, so it stays.
std::size_t finish_shard(const Target& target, const LoadSpec& spec);

class CutOver {
 public:
  // Begins to look for requests. The references must outlive it.
  CutOver(const Following& following, const LoadRun& run, Applier& applier);

  bool is_asked() const { return request_.number != 0 && request_.number != served_; }
  // True if the links are disconnected and all is sent, so that the job can be ended. Precondition:
  // is_asked().
  Result<bool> serve();

 private:
  // Empty: there is none.
  using Refusal = std::string;

  Result<FinishRequest> read_request(ShardLink& link) const;
  // The applier goes on meanwhile.
  Result<void> run_beside(const std::function<void()>& work);
  Result<Refusal> decide(bool is_forced);
  Result<Refusal> catch_up(std::vector<StreamMark>& ends);
  // Until no key is stale, or they get no fewer.
  Result<Refusal> wait_for_stale_keys();
  std::uint64_t bytes_missing(const std::vector<StreamMark>& ends) const;

  Following following_;
  Tasks& tasks_;
  const LoadRun& run_;
  Applier& applier_;
  std::size_t shard_;
  FinishRequest request_;     // as the shard has shown it last
  std::uint64_t served_ = 0;  // its number, once it is being served
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
