#include "dataserver/replica/transaction_steps.h"

#include "common/base/slot.h"

namespace ringhold {
namespace {

void write_time(WireWriter& out, UnixMs time) {
  out.varint(static_cast<std::uint64_t>(time));
}

bool read_time(WireReader& in, UnixMs& time) {
  time = static_cast<UnixMs>(in.varint());
  return time >= 0;
}

bool read_slot(WireReader& in, Slot& slot) {
  const std::uint64_t number = in.varint();
  slot.value = static_cast<std::uint16_t>(number);
  return number < kSlotCount;
}

void write_texts(WireWriter& out, const std::vector<std::string>& texts) {
  out.varint(texts.size());
  for (const std::string& text : texts) out.bytes(text);
}

bool read_texts(WireReader& in, std::vector<std::string>& texts) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) texts.emplace_back(in.bytes());
  return in.ok();
}

void write_claim(WireWriter& out, const LockClaim& claim) {
  out.id(claim.attempt);
  out.id(claim.home);
  out.varint(claim.home_slot.value);
  write_version(out, claim.version);
  out.varint(claim.slots.size());
  for (const Slot slot : claim.slots) out.varint(slot.value);
}

bool read_claim(WireReader& in, LockClaim& claim) {
  claim.attempt = in.id();
  claim.home = in.id();
  if (!read_slot(in, claim.home_slot)) return false;
  claim.version = read_version(in);
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    if (!read_slot(in, claim.slots.emplace_back())) return false;
  }
  return in.ok() && !claim.slots.empty();
}

}  // namespace

std::size_t TransactionOutcome::bytes() const {
  std::size_t sum = sizeof(TransactionOutcome) + reply_shape.size();
  for (const Part& part : parts) sum += sizeof(Part) + part.work.size();
  return sum;
}

void write_step(WireWriter& out, const SlotLock& lock) {
  write_claim(out, lock.claim);
  out.u64(lock.token);
  write_time(out, lock.time);
  out.varint(lock.value_bytes_max);
}

bool read_step(WireReader& in, SlotLock& lock) {
  if (!read_claim(in, lock.claim)) return false;
  lock.token = in.u64();
  if (!read_time(in, lock.time)) return false;
  lock.value_bytes_max = in.varint();
  return in.ok();
}

void write_step(WireWriter& out, const TransactionOutcome& outcome) {
  out.id(outcome.attempt);
  out.varint(outcome.home_slot.value);
  write_time(out, outcome.time);
  out.u64(outcome.stamp.session);
  out.varint(outcome.stamp.sequence);
  out.varint(outcome.stamp.acknowledged_below);
  write_time(out, outcome.stamp.deadline);
  out.u8(outcome.is_clients_stamp ? 1 : 0);
  out.bytes(outcome.reply_shape);
  out.varint(outcome.parts.size());
  for (const TransactionOutcome::Part& part : outcome.parts) {
    out.id(part.shard);
    out.varint(part.slot.value);
    out.u64(part.token);
    out.bytes(part.work);
  }
}

bool read_step(WireReader& in, TransactionOutcome& outcome) {
  outcome.attempt = in.id();
  if (!read_slot(in, outcome.home_slot) || !read_time(in, outcome.time)) return false;
  outcome.stamp.session = in.u64();
  outcome.stamp.sequence = in.varint();
  outcome.stamp.acknowledged_below = in.varint();
  outcome.stamp.deadline = static_cast<UnixMs>(in.varint());
  outcome.is_clients_stamp = in.u8() != 0;
  outcome.reply_shape = in.bytes();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    TransactionOutcome::Part& part = outcome.parts.emplace_back();
    part.shard = in.id();
    if (!read_slot(in, part.slot)) return false;
    part.token = in.u64();
    part.work = in.bytes();
  }
  return in.ok();
}

void write_step(WireWriter& out, const LockStep& step) {
  write_claim(out, step.claim);
  out.u8(step.only_reads ? 1 : 0);
  write_texts(out, step.watched);
}

bool read_step(WireReader& in, LockStep& step) {
  if (!read_claim(in, step.claim)) return false;
  step.only_reads = in.u8() != 0;
  return read_texts(in, step.watched) && step.watched.size() % 2 == 0;
}

void write_step(WireWriter& out, const CommitStep& step) {
  write_time(out, step.not_before);
  out.u8(step.is_refusal ? 1 : 0);
  write_step(out, step.outcome);
}

bool read_step(WireReader& in, CommitStep& step) {
  if (!read_time(in, step.not_before)) return false;
  step.is_refusal = in.u8() != 0;
  return read_step(in, step.outcome);
}

void write_step(WireWriter& out, const UnlockStep& step) {
  write_time(out, step.not_before);
  out.id(step.attempt);
  out.u64(step.token);
  out.u8(step.wants_reply ? 1 : 0);
  out.bytes(step.work);
  out.varint(step.forgotten.size());
  for (const std::uint64_t token : step.forgotten) out.u64(token);
}

bool read_step(WireReader& in, UnlockStep& step) {
  if (!read_time(in, step.not_before)) return false;
  step.attempt = in.id();
  step.token = in.u64();
  step.wants_reply = in.u8() != 0;
  step.work = in.bytes();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) step.forgotten.push_back(in.u64());
  return in.ok();
}

void write_step(WireWriter& out, const ForgetStep& step) {
  write_time(out, step.not_before);
  out.id(step.attempt);
  out.bytes(step.reply);
}

bool read_step(WireReader& in, ForgetStep& step) {
  if (!read_time(in, step.not_before)) return false;
  step.attempt = in.id();
  step.reply = in.bytes();
  return in.ok();
}

void write_step(WireWriter& out, const AskStep& step) {
  out.id(step.attempt);
}

bool read_step(WireReader& in, AskStep& step) {
  step.attempt = in.id();
  return in.ok();
}

void write_step(WireWriter& out, const ReserveStep& step) {
  out.id(step.attempt);
  out.varint(step.bytes);
}

bool read_step(WireReader& in, ReserveStep& step) {
  step.attempt = in.id();
  step.bytes = in.varint();
  return in.ok();
}

void write_step(WireWriter& out, const LockRequest& request) {
  write_step(out, request.step);
  out.varint(request.wait_ms);
  out.u8(static_cast<std::uint8_t>(request.resp));
  out.varint(request.copy_bytes_max);
  write_texts(out, request.copied);
  write_texts(out, request.probes);
}

bool read_step(WireReader& in, LockRequest& request) {
  if (!read_step(in, request.step)) return false;
  request.wait_ms = in.varint();
  request.resp = in.u8() == 3 ? RespVersion::k3 : RespVersion::k2;
  request.copy_bytes_max = in.varint();
  return read_texts(in, request.copied) && read_texts(in, request.probes);
}

void write_step(WireWriter& out, const StepAnswer& answer) {
  out.u8(static_cast<std::uint8_t>(answer.verdict));
  write_time(out, answer.archive_time);
  out.bytes(answer.text);
  out.u64(answer.token);
  write_time(out, answer.lock_time);
  out.varint(answer.value_bytes_max);
  out.u8(answer.level);
  out.u8(answer.is_full ? 1 : 0);
  out.varint(answer.room_bytes);
  out.varint(answer.step_bytes_max);
  out.bytes(answer.copies);
  write_texts(out, answer.probe_replies);
  if (answer.level < kLevelOfExactCopies) return;
  out.varint(answer.reserved_bytes);
  out.varint(answer.answered_after_ms);
  out.varint(answer.took_ms);
}

bool read_step(WireReader& in, StepAnswer& answer) {
  answer.verdict = static_cast<StepVerdict>(in.u8());
  if (answer.verdict > StepVerdict::kLost || !read_time(in, answer.archive_time)) return false;
  answer.text = in.bytes();
  answer.token = in.u64();
  if (!read_time(in, answer.lock_time)) return false;
  answer.value_bytes_max = in.varint();
  answer.level = in.u8();
  answer.is_full = in.u8() != 0;
  answer.room_bytes = in.varint();
  answer.step_bytes_max = in.varint();
  answer.copies = in.bytes();
  if (!read_texts(in, answer.probe_replies)) return false;
  if (answer.level < kLevelOfExactCopies) return true;
  answer.reserved_bytes = in.varint();
  answer.answered_after_ms = in.varint();
  answer.took_ms = in.varint();
  return in.ok();
}

void reply_with_answer(ReplyWriter& reply, const StepAnswer& answer) {
  reply.bulk(encode_step(answer));
}

// Later releases may add fields at the end of an answer.
StepAnswer answer_in_reply(std::string_view reply) {
  constexpr std::string_view kLineEnd = "\r\n";
  const std::size_t head = reply.find(kLineEnd);
  if (head == std::string_view::npos || head == 0) return {};
  if (reply.front() != '$') return {.text = std::string(reply.substr(1, head - 1))};
  WireReader in(reply.substr(head + kLineEnd.size()));
  StepAnswer answer;
  return read_step(in, answer) ? answer : StepAnswer{};
}

}  // namespace ringhold
