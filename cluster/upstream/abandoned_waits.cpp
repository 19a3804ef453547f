#include "cluster/upstream/abandoned_waits.h"

#include <list>
#include <utility>

#include "cluster/upstream/put_back.h"
#include "common/command/pop_options.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

class AbandonedWaits::Abandoned final : public ReplySink {
 public:
  Abandoned(AbandonedWaits& all, std::unique_ptr<Sender> sender, Database database,
            std::function<void()> done = nullptr)
      : all_(all), sender_(std::move(sender)), database_(database), done_(std::move(done)) {}

  // False if nothing waits.
  bool take_waits() {
    if (sender_ != nullptr) waits_ = sender_->leave_waits_to(*this);
    open_ = waits_.size();
    return open_ > 0;
  }
  void end_waits() {
    for (const std::uint64_t tag : waits_) sender_->end_wait(tag);
  }
  bool put_back(std::span<const std::string_view> popped_by, std::string_view reply) {
    const Result<ReplyValue> value = decode_reply(reply);
    if (!value) return false;
    std::vector<std::string> command = command_to_put_back(popped_by, *value);
    if (command.empty()) return false;
    ++open_;
    put_backs_.emplace_back(all_.scheduler_, all_.retried_bytes_, *sender_, database_, std::move(command),
                            [this](bool is_last) { after_attempt(is_last); });
    put_backs_.back().send();
    return true;
  }

 private:
  void on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view arguments) override {
    if (!arguments.empty()) put_back(sink_arguments(arguments), reply.bytes);
    on_command_ended();
  }
  // The client's connection counts towards limits, so it does not wait for retries.
  void after_attempt(bool is_last) {
    if (done_) std::exchange(done_, nullptr)();
    if (is_last) on_command_ended();
  }
  void on_command_ended() {
    if (--open_ == 0) all_.destroy(*this);
  }

  AbandonedWaits& all_;
  std::unique_ptr<Sender> sender_;
  Database database_;
  std::function<void()> done_;
  std::vector<std::uint64_t> waits_;
  std::list<PutBack> put_backs_;
  std::size_t open_ = 0;  // waits and put-backs that have not ended
};

AbandonedWaits::~AbandonedWaits() = default;

void AbandonedWaits::take(std::unique_ptr<Sender> sender, Database database) {
  const auto taken = std::make_shared<Abandoned>(*this, std::move(sender), database);
  if (!taken->take_waits()) return;
  abandoned_.emplace(taken.get(), taken);
  taken->end_waits();
}

bool AbandonedWaits::put_back(std::unique_ptr<Sender> sender, Database database,
                              std::span<const std::string_view> command, std::string_view reply,
                              const std::function<void()>& done) {
  const auto taken = std::make_shared<Abandoned>(*this, std::move(sender), database, done);
  abandoned_.emplace(taken.get(), taken);
  if (taken->put_back(command, reply)) return true;
  destroy(*taken);
  return false;
}

// It may be on the stack.
void AbandonedWaits::destroy(const Abandoned& abandoned) {
  const auto found = abandoned_.find(&abandoned);
  scheduler_.destroy_later(std::move(found->second));
  abandoned_.erase(found);
}

std::vector<std::string> command_to_put_back(std::span<const std::string_view> args,
                                             const ReplyValue& reply) {
  const CommandRow* row = find_command(args).row;
  if (row != nullptr && row->id == CommandId::kTakeTurn)
    return command_to_put_back(only_command_in(*row, args), reply);
  if (row == nullptr || reply.is_error() || reply.elements.size() < 2) return {};
  const std::vector<ReplyValue>& taken = reply.elements;
  const std::string& key = taken[0].text;
  if (row->group != CommandGroup::kList && row->group != CommandGroup::kSortedSet) return {};
  const bool is_counted = row->keys.numkeys_at > 0;
  if (row->group == CommandGroup::kSortedSet) {
    // NX: if the member has been added again meanwhile, it keeps its new score.
    if (!is_counted) return {"ZADD", key, "NX", taken[2].text, taken[1].text};
    std::vector<std::string> command = {"ZADD", key, "NX"};
    for (const ReplyValue& member : taken[1].elements)
      command.insert(command.end(), {member.elements[1].text, member.elements[0].text});
    return command;
  }
  if (!is_counted) return {row->id == CommandId::kBlpop ? "LPUSH" : "RPUSH", key, taken[1].text};
  const Result<PopOptions> pop = parse_pop(*row, args);
  if (!pop) return {};
  std::vector<std::string> command = {pop->from_front ? "LPUSH" : "RPUSH", key};
  for (auto element = taken[1].elements.rbegin(); element != taken[1].elements.rend(); ++element)
    command.push_back(element->text);
  return command;
}

}  // namespace ringhold
