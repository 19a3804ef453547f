#include "cluster/upstream/abandoned_waits.h"

#include <string>
#include <utility>
#include <vector>

#include "cluster/upstream/inquiry.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/spread_wait.h"
#include "common/base/bug.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

// Awaits the replies to the blocking commands of a client that has gone.
class AbandonedWaits::EndedWait final : public ReplySink {
 public:
  EndedWait(AbandonedWaits& all, std::unique_ptr<Sender> sender, Database database)
      : all_(all), sender_(std::move(sender)), database_(database) {}

  void end_waits() {
    const std::vector<std::uint64_t> tags = sender_->leave_waits_to(*this);
    open_ = tags.size() + 1;
    for (const std::uint64_t tag : tags) sender_->leave_wait(tag);
    on_command_ended();
  }
  void end_spread(std::unique_ptr<SpreadWait> spread) {
    spread_ = std::move(spread);
    spread_->leave_to([this](std::string_view reply) {
      all_.put_back(PoppingClient::of(*sender_, database_), spread_->args(), reply);
      all_.destroy(this);
    });
  }

 private:
  void on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view arguments) override {
    if (!arguments.empty())
      all_.put_back(PoppingClient::of(*sender_, database_), sink_arguments(arguments), reply.bytes);
    on_command_ended();
  }
  void on_command_ended() {
    if (--open_ == 0) all_.destroy(this);
  }

  AbandonedWaits& all_;
  std::unique_ptr<Sender> sender_;
  std::unique_ptr<SpreadWait> spread_;
  Database database_;
  std::size_t open_ = 0;
};

AbandonedWaits::~AbandonedWaits() = default;

template <typename Part>
Part& AbandonedWaits::keep(std::unique_ptr<Part> part) {
  Part& kept = *part;
  parts_.emplace(&kept, std::move(part));
  return kept;
}

// It may be on the stack.
void AbandonedWaits::destroy(const void* part) {
  router_.world().scheduler.destroy_later(std::move(parts_.extract(part).mapped()));
}

void AbandonedWaits::take(std::unique_ptr<Sender> sender, Database database) {
  if (sender != nullptr && sender->has_waits())
    keep(std::make_unique<EndedWait>(*this, std::move(sender), database)).end_waits();
}

void AbandonedWaits::take(std::unique_ptr<Sender> sender, std::unique_ptr<SpreadWait> wait) {
  keep(std::make_unique<EndedWait>(*this, std::move(sender), Database())).end_spread(std::move(wait));
}

bool AbandonedWaits::put_back(const PoppingClient& popping_client, std::span<const std::string_view> command,
                              std::string_view reply, const std::function<void()>& done) {
  const Result<ReplyValue> value = decode_reply(reply);
  if (!value) return false;
  std::vector<std::string> words = command_to_put_back(command, *value, popping_client.session);
  if (words.empty()) return false;
  PutBack& part = keep(std::make_unique<PutBack>(router_, retried_bytes_, popping_client, std::move(words)));
  // The client's connection counts towards limits, so it does not wait for retries.
  part.start([this, &part, first = done](bool is_last) mutable {
    if (first) std::exchange(first, nullptr)();
    if (is_last) destroy(&part);
  });
  return true;
}

void AbandonedWaits::inquire(const UpstreamRequest& request, Claim claim) {
  if (!claim && broken("uncertain-pop-forgotten")) return;
  Inquiry& part = keep(std::make_unique<Inquiry>(router_, request));
  part.start([this, &part, claim = std::move(claim)](std::string_view reply) {
    const bool is_claimed = claim && claim(reply);
    if (!is_claimed && !reply.empty()) put_back(part.popping_client(), part.command(), reply);
    destroy(&part);
  });
}

}  // namespace ringhold
