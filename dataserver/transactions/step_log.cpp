#include "dataserver/transactions/step_log.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/session/outcome.h"
#include "dataserver/shard/cache_journal.h"

namespace ringhold {

void StepLog::submit(StepKind kind, std::string body, UnixMs not_before, StepAnswered answered) {
  if (shard_.serving_term() == 0 || !shard_.leads()) return answer_later(std::move(answered), {});
  if (!shard_.is_durable()) {
    return shard_.work().when_idle(
        guard_.wrap([this, kind, body = std::move(body), answered = std::move(answered)] {
          execute(kind, body, answered);
        }));
  }
  raise_archive_time(not_before);
  const ByteBuffer encoded = encoded_arguments(step_arguments(kind, {}, body));
  submitted_[++next_tag_] = {std::move(answered), world_.clock.turn_time()};
  shard_.submit({.command = {.arguments = encoded.view()}, .is_followed = false}, nullptr, *this, next_tag_);
}

void StepLog::commit(const CommitStep& step, StepAnswered answered) {
  std::vector<Slot> slots(step.outcome.members.size());
  std::ranges::transform(step.outcome.members, slots.begin(), &TransactionOutcome::Member::home_slot);
  for (const Slot slot : slots) shard_.locks().begin_commit(slot);
  submit(StepKind::kCommit, encode_step(step), step.not_before,
         [this, slots = std::move(slots), answered = std::move(answered)](StepAnswer answer) {
           for (const Slot slot : slots) shard_.locks().end_commit(slot);
           answered(std::move(answer));
         });
}

bool StepLog::is_stalled() const {
  return !submitted_.empty() &&
         world_.clock.turn_time() - submitted_.begin()->second.since > shard_.locks().deadline() / 2;
}

void StepLog::execute(StepKind kind, std::string_view body, StepAnswered answered) {
  const auto args = step_arguments(kind, {}, body);
  ByteBuffer bytes;
  ReplyWriter reply(bytes, RespVersion::k2);
  CacheJournal* const journal = shard_.journal();
  const std::uint64_t flushes = journal != nullptr ? journal->flushes() : 0;
  shard_.execute({.row = &command_row(CommandId::kTransactStep), .args = args}, reply,
                 {.now = world_.clock.now()});
  StepAnswer answer = answer_in_reply(bytes.view());
  if (journal == nullptr || journal->flushes() == flushes || broken("flush-answered-early"))
    return answer_later(std::move(answered), std::move(answer));
  // A flush is acknowledged only when a crash can no longer bring the keys back.
  shard_.locks().release_soon();
  journal->when_flushes_recorded(guard_.wrap(
      [this, answered = std::move(answered), answer = std::move(answer)](const std::string& error) {
        StepAnswer final_answer = answer;
        if (!error.empty()) final_answer.text = encode_error(error);
        answer_later(answered, std::move(final_answer));
      }));
}

void StepLog::answer_later(StepAnswered answered, StepAnswer answer) {
  world_.scheduler.defer(
      [this, life = guard_.watch(), answered = std::move(answered), answer = std::move(answer)]() mutable {
        if (life.expired()) return;
        shard_.locks().release_soon();
        if (answered) answered(std::move(answer));
      });
}

// Advances the log's timestamp to `time`, which is needed only if another shard's clock is ahead of this
// shard's clock. It logs an ArchiveAck that names no archive, because that entry has no other effect.
void StepLog::raise_archive_time(UnixMs time) {
  if (time <= std::max(shard_.archive_time(), proposed_archive_time_) || time <= shard_.clock().fresh())
    return;
  proposed_archive_time_ = time;
  shard_.propose(encode_payload(ArchiveAck{.time = time, .kind = ArchiveAck::Kind::kRenew}),
                 /*is_barrier=*/true, [](bool /*is_applied*/) {});
}

void StepLog::on_end(std::uint64_t tag, CommandEnd end, std::string_view text, const Stamp& /*stamp*/) {
  const StepAnswered answered = std::move(submitted_.extract(tag).mapped().answered);
  StepAnswer answer = end == CommandEnd::kDone ? typed_answer(classify_reply(text)) : StepAnswer{};
  answer.archive_time = shard_.archive_time();
  if (end == CommandEnd::kUnknown) shard_.locks().record_unknown_outcome();
  if (answer.verdict == StepVerdict::kEarly) proposed_archive_time_ = 0;
  shard_.locks().release_soon();
  if (answered) answered(std::move(answer));
}

StepAnswer typed_answer(const TypedReply& reply) {
  StepAnswer answer = answer_in_reply(reply.bytes);
  if (reply.error == ErrorKind::kShardUnavailable || reply.outcome == CommandOutcome::kUnknown)
    answer.failure = StepFailure::kTransient;
  if (reply.error == ErrorKind::kBuffersFull) answer.failure = StepFailure::kNoBuffer;
  if (reply.error == ErrorKind::kReplyTooLarge) answer.failure = StepFailure::kAnswerTooLarge;
  return answer;
}

}  // namespace ringhold
