#include "cluster/upstream/put_back.h"

#include <algorithm>
#include <utility>

#include "cluster/upstream/router.h"
#include "common/base/bug.h"
#include "common/base/slot.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/pop_options.h"
#include "common/command/put_back_script.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

namespace {

bool is_temporary_refusal(const TypedReply& reply) {
  switch (reply.error) {
    case ErrorKind::kMemoryFull:
    case ErrorKind::kBuffersFull:
    case ErrorKind::kScriptRunning:
    case ErrorKind::kDirectoryLost:
    case ErrorKind::kDiskFull:
    case ErrorKind::kShardUnavailable:
      return reply.outcome == CommandOutcome::kNotExecuted;
    default:
      return false;
  }
}

// The elements that a command has popped, in the form that the script in put_back_script.h expects.
struct PoppedElements {
  std::vector<std::string> keys;
  std::string side;
  std::string rank = "1";
  std::vector<std::string> items = {};
};

std::string side_name(bool is_front) {
  return is_front ? "LEFT" : "RIGHT";
}

std::optional<PoppedElements> moved_by(const CommandRow& row, std::span<const std::string_view> args,
                                       const ReplyValue& reply) {
  const Result<PopOptions> pop = parse_pop(row, args);
  if (!pop || broken("move-not-undone")) return std::nullopt;
  return PoppedElements{{std::string(args[1]), std::string(args[2])},
                        side_name(pop->from_front),
                        pop->to_front ? "1" : "-1",
                        {reply.text}};
}

std::optional<PoppedElements> popped_by(const CommandRow& row, std::span<const std::string_view> args,
                                        const ReplyValue& reply) {
  const std::vector<ReplyValue>& parts = reply.elements;
  if (parts.size() < 2) return std::nullopt;
  const bool is_counted = row.keys.numkeys_at > 0;
  PoppedElements taken{{parts[0].text}, "ZSET"};
  if (row.group == CommandGroup::kSortedSet) {
    if (!is_counted) taken.items = {parts[2].text, parts[1].text};
    for (const ReplyValue& member : parts[1].elements)
      taken.items.insert(taken.items.end(), {member.elements[1].text, member.elements[0].text});
    return taken;
  }
  const Result<PopOptions> pop = parse_pop(row, args);
  if (!pop) return std::nullopt;
  taken.side = side_name(is_counted ? pop->from_front : row.id == CommandId::kBlpop);
  if (!is_counted) taken.items = {parts[1].text};
  for (const ReplyValue& element : parts[1].elements) taken.items.push_back(element.text);
  return taken;
}

bool suits_script(const PoppedElements& taken) {
  std::size_t bytes = 0;
  for (const std::string& item : taken.items) bytes += item.size();
  return taken.items.size() <= limits::kPutBackScriptItemsMax && bytes <= limits::kPutBackScriptBytesMax;
}

// ZADD uses NX, so that a member which was added again in the meantime keeps its new score.
std::vector<std::string> plain_push(PoppedElements taken) {
  std::vector<std::string> command = {taken.side == "LEFT" ? "LPUSH" : "RPUSH", taken.keys.front()};
  if (taken.side == "ZSET") {
    command = {"ZADD", taken.keys.front(), "NX"};
  } else {
    std::ranges::reverse(taken.items);
  }
  std::ranges::move(taken.items, std::back_inserter(command));
  return command;
}

std::vector<std::string> script_call(PoppedElements taken, std::uint64_t session) {
  std::vector<std::string> command = {std::string(command_row(CommandId::kCallScript).name),
                                      taken.keys.front(), "EVAL", std::string(kPutBackScript),
                                      std::to_string(taken.keys.size())};
  std::ranges::move(taken.keys, std::back_inserter(command));
  command.insert(command.end(),
                 {std::to_string(session), taken.side, taken.rank, std::to_string(taken.items.size())});
  std::ranges::move(taken.items, std::back_inserter(command));
  return command;
}

// Returns the script call that restores a key's expiry after plain_push().
std::vector<std::string> expiry_after(const std::vector<std::string>& push, std::uint64_t session) {
  const std::size_t elements = push.front() == "ZADD" ? (push.size() - 3) / 2 : push.size() - 2;
  return script_call({{push[1]}, "EXPIRY", "1", {std::to_string(elements)}}, session);
}

}  // namespace

bool is_database_closed(const TypedReply& reply) {
  return reply.is_error() && code_of_error(text_of_error(reply.bytes)) == "LOADING";
}

std::vector<std::string> command_to_put_back(std::span<const std::string_view> args, const ReplyValue& reply,
                                             std::uint64_t session) {
  const CommandRow* row = find_command(args).row;
  if (row != nullptr && row->id == CommandId::kTakeTurn)
    return command_to_put_back(only_command_in(*row, args), reply, session);
  if (row == nullptr || reply.is_error() || reply.is_null()) return {};
  if (row->group != CommandGroup::kList && row->group != CommandGroup::kSortedSet) return {};
  const bool moves = row->keys.second_flags != 0;
  std::optional<PoppedElements> taken = moves ? moved_by(*row, args, reply) : popped_by(*row, args, reply);
  if (!taken) return {};
  return moves || suits_script(*taken) ? script_call(std::move(*taken), session)
                                       : plain_push(std::move(*taken));
}

PutBack::PutBack(Router& router, std::size_t& retried_bytes, const PoppingClient& popping_client,
                 std::vector<std::string> command)
    : router_(router),
      retried_bytes_(retried_bytes),
      push_pipeline_(router, popping_client.client),
      database_(popping_client.database),
      session_(popping_client.session),
      command_(std::move(command)),
      began_at_(router.world().clock.turn_time()),
      retry_timer_(router.world().scheduler.make_timer([this] { send(); })),
      stamp_{.session = router.random_session(), .deadline = kDeadlineSetByLink} {
  push_pipeline_.set_tenant(popping_client.tenant);
}

PutBack::~PutBack() {
  if (retry_timer_ != nullptr && !are_elements_restored_) report_loss("this process is stopping");
}

void PutBack::start(AfterAttempt after_attempt) {
  after_attempt_ = std::move(after_attempt);
  send();
}

void PutBack::send() {
  const ShardUpstream* upstream = router_.upstream_of(slot_of(command_[1], database_));
  is_stamped_ = recognised_until_ || (upstream != nullptr && upstream->is_durable());
  // Use a new stamp if possible, because the shard may have kept a refusal as the reply to the last stamp.
  if (!recognised_until_) stamp_.acknowledged_below = ++stamp_.sequence;
  sent_at_ = router_.world().clock.turn_time();
  const std::vector<std::string_view> args(command_.begin(), command_.end());
  const CommandRow& row = *find_command(args).row;
  // A transaction across shards may be sent back from a queue. That uses up a router's stamp, but not a
  // client's, and the router repeats this stamp as it repeats a client's.
  const bool is_across_slots = !database_.is_whole() && named_slots(row, args).size() > 1;
  stamp_.sharing = is_across_slots ? StampSharing::kSame : StampSharing::kNone;
  push_pipeline_.submit(
      {row, args, RespVersion::k2, Role::kClient, is_stamped_ ? stamp_ : Stamp(), database_}, *this, 0);
}

void PutBack::on_reply(std::uint64_t /*tag*/, const TypedReply& reply, std::string_view /*arguments*/) {
  if (!are_elements_restored_) {
    if (may_retry(reply) && schedule_retry()) return after_attempt_(/*is_last=*/false);
    retried_bytes_ -= charged_bytes_;
    if (reply.is_error()) {
      report_loss(text_of_error(reply.bytes));
    } else if (command_.front() != command_row(CommandId::kCallScript).name) {
      return restore_expiry();
    }
  }
  retry_timer_.reset();
  after_attempt_(/*is_last=*/true);
}

// This is tried only once, because no data is lost if the key fails to expire.
void PutBack::restore_expiry() {
  are_elements_restored_ = true;
  command_ = expiry_after(command_, session_);
  recognised_until_.reset();
  retry_timer_->start(std::chrono::milliseconds(0));
}

bool PutBack::may_retry(const TypedReply& reply) {
  const MonoTime now = router_.world().clock.turn_time();
  if (is_database_closed(reply)) {
    // The shard has looked for the reply to an earlier attempt first, so none was executed.
    recognised_until_.reset();
    retries_ = 0;
    retry_pause_ = limits::kClosedPutBackPause;
    return now < began_at_ + limits::kClosedPutBackTimeMax;
  }
  const bool is_unknown = reply.outcome == CommandOutcome::kUnknown;
  if (is_unknown ? !is_stamped_ : !is_temporary_refusal(reply)) return false;
  if (is_unknown && !recognised_until_) recognised_until_ = sent_at_ + limits::kPutBackKnownFor;
  if (!recognised_until_) return true;
  retry_pause_ = limits::kInquiryPause;
  return now + retry_pause_ + router_.deadline() < *recognised_until_;
}

bool PutBack::schedule_retry() {
  if (charged_bytes_ == 0) {
    charged_bytes_ = limits::kPutBackOverheadBytes;
    for (const std::string& word : command_) charged_bytes_ += sizeof(std::string) + word.size();
    retried_bytes_ += charged_bytes_;
  }
  if ((++retries_ > limits::kPutBackRetriesMax && !recognised_until_) ||
      retried_bytes_ > limits::kPutBackBytesMax)
    return false;
  retry_timer_->start(retry_pause_);
  retry_pause_ = std::min(2 * retry_pause_, limits::kPutBackPauseMax);
  return true;
}

void PutBack::report_loss(std::string_view why) const {
  router_.report_lost_elements(command_[1],
                               "their client has gone, and putting them back failed: " + std::string(why));
}

}  // namespace ringhold
