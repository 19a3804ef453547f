#include "dataserver/replica/transaction_steps.h"

#include <algorithm>

#include "common/base/slot.h"
#include "dataserver/replica/step_fields.h"

namespace ringhold {
namespace {

using namespace step_fields;

// Marks an encoded outcome that covers several transactions. It is written where the outcome of a single
// transaction has a slot number.
constexpr std::uint64_t kOutcomeOfGroup = kSlotCount;

// Begins the last probe of a LOCK on a link, which carries the fields that level 16 lacks. A leader of that
// level answers it with an error that nobody reads, and locks whole slots.
constexpr std::string_view kLockDetails = "\xff\xff\xff\xff\x7f";

void write_lock_step(WireWriter& out, const LockStep& step, bool with_keys) {
  write_claim(out, step.claim, with_keys);
  out.u8(step.only_reads ? 1 : 0);
  write_texts(out, step.watched);
}

std::string encode_lock_details(const LockRequest& request) {
  ByteBuffer bytes;
  bytes.append(kLockDetails);
  WireWriter out(bytes);
  out.u8(static_cast<std::uint8_t>(request.disk_need));
  write_claimed_keys(out, request.step.claim);
  return std::string(bytes.view());
}

bool take_lock_details(LockRequest& request) {
  if (request.probes.empty() || !request.probes.back().starts_with(kLockDetails)) return true;
  WireReader in(std::string_view(request.probes.back()).substr(kLockDetails.size()));
  request.disk_need = std::min(static_cast<DiskNeed>(in.u8()), DiskNeed::kRoom);
  const bool is_valid = read_claimed_keys(in, request.step.claim);
  request.probes.pop_back();
  return is_valid;
}

void write_stamp_and_shape(WireWriter& out, const TransactionOutcome::Member& member) {
  out.u64(member.stamp.session);
  out.varint(member.stamp.sequence);
  out.varint(member.stamp.acknowledged_below);
  write_time(out, member.stamp.deadline);
  out.u8(member.is_clients_stamp ? 1 : 0);
  out.bytes(member.reply_shape);
}

void read_stamp_and_shape(WireReader& in, TransactionOutcome::Member& member) {
  member.stamp.session = in.u64();
  member.stamp.sequence = in.varint();
  member.stamp.acknowledged_below = in.varint();
  member.stamp.deadline = static_cast<UnixMs>(in.varint());
  member.is_clients_stamp = in.u8() != 0;
  member.reply_shape = in.bytes();
}

// Returns the list of shards for an outcome with a single transaction, which involves every shard in `parts`.
std::vector<TransactionOutcome::Share> share_of_each_part(const TransactionOutcome& outcome) {
  std::vector<TransactionOutcome::Share> shares(outcome.parts.size());
  for (std::size_t part = 0; part < shares.size(); ++part)
    shares[part] = {part, !outcome.parts[part].work.empty()};
  return shares;
}

void write_group_members(WireWriter& out, const TransactionOutcome& outcome) {
  out.varint(outcome.members.size());
  for (const TransactionOutcome::Member& member : outcome.members) {
    out.varint(member.home_slot.value);
    write_stamp_and_shape(out, member);
    out.varint(member.shares.size());
    for (const TransactionOutcome::Share& share : member.shares)
      out.varint(2 * share.part + (share.has_work ? 1U : 0U));
  }
}

bool read_group_members(WireReader& in, TransactionOutcome& outcome) {
  bool has_shares = false;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    TransactionOutcome::Member& member = outcome.members.emplace_back();
    if (!read_home_slot(in, member.home_slot)) return false;
    read_stamp_and_shape(in, member);
    for (std::uint64_t shares = in.varint(); shares > 0 && in.ok(); --shares) {
      const std::uint64_t share = in.varint();
      if (share / 2 >= outcome.parts.size()) return false;
      member.shares.push_back({static_cast<std::size_t>(share / 2), share % 2 == 1});
      has_shares = true;
    }
  }
  return in.ok() && !outcome.members.empty() && (has_shares || outcome.parts.empty());
}

void write_group_answer(WireWriter& out, const StepAnswer& answer) {
  out.varint(answer.offenders.size());
  for (const std::uint64_t position : answer.offenders) out.varint(position);
  write_slot_list(out, answer.missing);
  write_slot_list(out, answer.stuck);
  out.varint(answer.sizes.size());
  for (const MeasuredKey& size : answer.sizes) {
    out.varint(size.bytes);
    out.varint(size.element_bytes);
  }
  out.varint(answer.reply_room_bytes);
  out.varint(answer.copy_sizes.size());
  for (const CopySize& size : answer.copy_sizes) {
    out.varint(size.bytes);
    out.u8(size.has_stand_in ? 1 : 0);
  }
}

bool read_group_answer(WireReader& in, StepAnswer& answer) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) answer.offenders.push_back(in.varint());
  if (!read_slot_list(in, answer.missing) || !read_slot_list(in, answer.stuck)) return false;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    answer.sizes.push_back({in.varint(), in.varint()});
  answer.reply_room_bytes = in.varint();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    answer.copy_sizes.push_back({in.varint(), in.u8() != 0});
  return in.ok();
}

}  // namespace

std::size_t TransactionOutcome::bytes() const {
  std::size_t sum = sizeof(TransactionOutcome);
  for (const Member& member : members)
    sum += sizeof(Member) + member.reply_shape.size() + member.shares.size() * sizeof(Share);
  for (const Part& part : parts) sum += sizeof(Part) + part.work.size();
  return sum;
}

std::optional<std::size_t> TransactionOutcome::member_with(const Stamp& stamp) const {
  const auto found = std::ranges::find_if(members, [&stamp](const Member& member) {
    return member.stamp.sequence == stamp.sequence && member.stamp.session == stamp.session;
  });
  if (found == members.end()) return std::nullopt;
  return static_cast<std::size_t>(found - members.begin());
}

void write_step(WireWriter& out, const SlotLock& lock) {
  write_claim(out, lock.claim, /*with_keys=*/true);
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

// A single transaction has the same format in old logs.
void write_step(WireWriter& out, const TransactionOutcome& outcome) {
  const bool is_lone =
      outcome.members.size() == 1 && outcome.members.front().shares == share_of_each_part(outcome);
  out.id(outcome.attempt);
  out.varint(is_lone ? outcome.members.front().home_slot.value : kOutcomeOfGroup);
  write_time(out, outcome.time);
  if (is_lone) write_stamp_and_shape(out, outcome.members.front());
  out.varint(outcome.parts.size());
  for (const TransactionOutcome::Part& part : outcome.parts) {
    out.id(part.shard);
    out.varint(part.slot.value);
    out.u64(part.token);
    out.bytes(part.work);
  }
  if (!is_lone) write_group_members(out, outcome);
}

bool read_step(WireReader& in, TransactionOutcome& outcome) {
  outcome.attempt = in.id();
  const std::uint64_t home_slot = in.varint();
  if (home_slot > kOutcomeOfGroup || !read_time(in, outcome.time)) return false;
  if (home_slot != kOutcomeOfGroup) read_stamp_and_shape(in, outcome.members.emplace_back());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    TransactionOutcome::Part& part = outcome.parts.emplace_back();
    part.shard = in.id();
    if (!read_slot(in, part.slot)) return false;
    part.token = in.u64();
    part.work = in.bytes();
  }
  if (home_slot == kOutcomeOfGroup) return read_group_members(in, outcome);
  outcome.members.front().home_slot.value = static_cast<std::uint16_t>(home_slot);
  outcome.members.front().shares = share_of_each_part(outcome);
  return in.ok();
}

void write_step(WireWriter& out, const LockStep& step) {
  write_lock_step(out, step, /*with_keys=*/true);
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
  if (step.first_reply > 0) out.varint(step.first_reply);
}

bool read_step(WireReader& in, UnlockStep& step) {
  if (!read_time(in, step.not_before)) return false;
  step.attempt = in.id();
  step.token = in.u64();
  step.wants_reply = in.u8() != 0;
  step.work = in.bytes();
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) step.forgotten.push_back(in.u64());
  if (in.left() > 0) step.first_reply = in.varint();
  return in.ok();
}

void write_step(WireWriter& out, const ForgetStep& step) {
  write_time(out, step.not_before);
  out.id(step.attempt);
  for (const std::string_view reply : step.replies) out.bytes(reply);
}

bool read_step(WireReader& in, ForgetStep& step) {
  if (!read_time(in, step.not_before)) return false;
  step.attempt = in.id();
  while (in.left() > 0) step.replies.push_back(in.bytes());
  return in.ok() && !step.replies.empty();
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

void write_step(WireWriter& out, const CopyStep& step) {
  out.id(step.attempt);
  out.u64(step.token);
  out.varint(step.page);
  write_texts(out, step.keys);
  write_texts(out, step.replaced);
  if (!step.read.empty()) out.bytes(step.read);
}

bool read_step(WireReader& in, CopyStep& step) {
  step.attempt = in.id();
  step.token = in.u64();
  step.page = in.varint();
  if (!read_texts(in, step.keys) || !read_texts(in, step.replaced)) return false;
  if (in.left() > 0) step.read = in.bytes();
  return in.ok();
}

void write_step(WireWriter& out, const LockRequest& request) {
  write_lock_step(out, request.step, /*with_keys=*/false);
  out.varint(request.wait_ms);
  out.u8(static_cast<std::uint8_t>(request.resp));
  out.varint(request.copy_bytes_max);
  write_texts(out, request.copied);
  out.varint(request.probes.size() + 1);
  for (const std::string& probe : request.probes) out.bytes(probe);
  out.bytes(encode_lock_details(request));
  if (request.is_for_group) write_texts(out, request.measured);
}

bool read_step(WireReader& in, LockRequest& request) {
  if (!read_step(in, request.step)) return false;
  request.wait_ms = in.varint();
  request.resp = in.u8() == 3 ? RespVersion::k3 : RespVersion::k2;
  request.copy_bytes_max = in.varint();
  if (!read_texts(in, request.copied) || !read_texts(in, request.probes) || !take_lock_details(request))
    return false;
  request.is_for_group = in.left() > 0;
  return !request.is_for_group || read_texts(in, request.measured);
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
  if (answer.level < kOldestPeerLevel) return;
  out.varint(answer.reserved_bytes);
  out.varint(answer.answered_after_ms);
  out.varint(answer.took_ms);
  write_group_answer(out, answer);
  out.varint(answer.watched_expiries.size());
  // kNoDeadline (-1) is written as 0. No clock reaches either of the two latest times, so they need not differ.
  for (const UnixMs time : answer.watched_expiries)
    write_time(out, std::min<UnixMs>(time, INT64_MAX - 1) + 1);
}

bool read_step(WireReader& in, StepAnswer& answer) {
  answer.verdict = static_cast<StepVerdict>(in.u8());
  if (answer.verdict > StepVerdict::kLost || !read_time(in, answer.archive_time)) return false;
  answer.text = in.bytes();
  if (answer.verdict == StepVerdict::kUnknown && !answer.text.empty())
    answer.failure = StepFailure::kPermanent;
  answer.token = in.u64();
  if (!read_time(in, answer.lock_time)) return false;
  answer.value_bytes_max = in.varint();
  answer.level = in.u8();
  answer.is_full = in.u8() != 0;
  answer.room_bytes = in.varint();
  answer.step_bytes_max = in.varint();
  answer.copies = in.bytes();
  if (!read_texts(in, answer.probe_replies)) return false;
  if (answer.level < kOldestPeerLevel) return true;
  answer.reserved_bytes = in.varint();
  answer.answered_after_ms = in.varint();
  answer.took_ms = in.varint();
  if (!read_group_answer(in, answer)) return false;
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    if (!read_time(in, answer.watched_expiries.emplace_back())) return false;
    --answer.watched_expiries.back();
  }
  return in.ok();
}

void reply_with_answer(ReplyWriter& reply, const StepAnswer& answer) {
  reply.bulk(encode_step(answer));
}

// Trailing bytes are ignored, because later releases may add fields at the end of an answer.
StepAnswer answer_in_reply(std::string_view reply) {
  constexpr std::string_view kLineEnd = "\r\n";
  const std::size_t head = reply.find(kLineEnd);
  if (head == std::string_view::npos || head == 0) return {};
  if (reply.front() != '$')
    return {.text = std::string(reply.substr(1, head - 1)), .failure = StepFailure::kPermanent};
  WireReader in(reply.substr(head + kLineEnd.size()));
  StepAnswer answer;
  return read_step(in, answer) ? answer : StepAnswer{};
}

}  // namespace ringhold
