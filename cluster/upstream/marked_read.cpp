#include "cluster/upstream/marked_read.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/upstream/limits.h"
#include "common/base/bug.h"
#include "common/base/slot.h"
#include "common/resp/memory_errors.h"
#include "common/resp/reply_parser.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

bool MarkedRead::begin(UpstreamRequest& request) {
  Sender& sender = *request.origin.sender;
  auto& read = sender.add_stand_in<MarkedRead>(request);
  if (!read.plan()) {
    sender.remove_stand_in(read);
    return false;
  }
  sender.move(request, RequestPlace::kInParts);
  read.ask(request.row->is_write()          ? MarkedQuestion::kExists
           : request.delivery.is_read_again ? MarkedQuestion::kReadAgain
                                            : MarkedQuestion::kRead);
  return true;
}

MarkedRead::MarkedRead(Router& router, UpstreamRequest& request)
    : StandIn(router, request),
      request_(request),
      topology_(router.topology()),
      args_(sink_arguments(request.arguments.view())),
      command_(without_atomic(*request.row, args_)) {}

// --- the parts ---

std::size_t MarkedRead::part_for(std::size_t shard) {
  const auto found = std::ranges::find(parts_, shard, &Part::shard);
  if (found != parts_.end()) return static_cast<std::size_t>(found - parts_.begin());
  parts_.push_back({.shard = shard, .mark = router_.mark_of(shard)});
  return parts_.size() - 1;
}

// Adds a command with one piece for each owner of its keys, and returns the keys of each piece.
std::vector<MarkedRead::Words> MarkedRead::divide(const CommandRow& row, Envelope::Args args,
                                                  std::span<const std::uint32_t> keys) {
  Command& command = commands_.emplace_back(row.gather);
  std::vector<Words> divided;
  for (std::uint32_t i = 0; i < keys.size(); ++i) {
    const std::size_t part = part_for(topology_->owner_index(slot_of(args[keys[i]])));
    const auto piece =
        static_cast<std::size_t>(std::ranges::find(command.parts, part) - command.parts.begin());
    if (piece == divided.size()) {
      command.parts.push_back(part);
      command.pieces.emplace_back().elements.reserve(keys.size() / topology_->shards.size() + 8);
      divided.emplace_back().reserve(command.pieces.back().elements.capacity());
    }
    divided[piece].push_back(args[keys[i]]);
    command.pieces[piece].elements.push_back(i);
  }
  return divided;
}

bool MarkedRead::plan() {
  const CommandRow& row = *command_.row;
  if (row.routing == Routing::kScatter) {
    Command& command = commands_.emplace_back(row.gather);
    for (std::size_t shard = 0; shard < topology_->shards.size(); ++shard) {
      if (!router_.owns_slots(shard)) continue;
      command.parts.push_back(part_for(shard));
      command.pieces.emplace_back();
      parts_.back().command = {kMarkedCommand};
      std::ranges::copy(command_.args, std::back_inserter(parts_.back().command));
    }
    return true;
  }
  std::vector<std::uint32_t> keys;
  if (!key_positions(row, command_.args, keys) || keys.empty()) return false;
  if (is_transaction(row)) {
    part_for(topology_->owner_index(slot_of(command_.args[keys.front()])));
    Envelope envelope(row, command_.args);
    for (Envelope::Args args; envelope.next(args);) {
      if (!plan_queued(args)) return false;
    }
    return envelope.ok() && envelope.watched().empty() && !parts_.front().keys.empty();
  }
  std::vector<Words> divided = divide(row, command_.args, keys);
  for (std::size_t part = 0; part < parts_.size(); ++part) {
    parts_[part].keys = std::move(divided[part]);
    if (row.is_write()) continue;
    parts_[part].command = {kMarkedCommand, command_.args.front()};
    std::ranges::copy(words_behind_keys(row, command_.args), std::back_inserter(parts_[part].command));
  }
  return true;
}

// A command without keys goes to the shard of the transaction's first key.
bool MarkedRead::plan_queued(Envelope::Args args) {
  const CommandRow* row = find_command_row(args);
  if (row == nullptr) return false;
  std::vector<std::uint32_t> keys;
  if (!key_positions(*row, args, keys)) keys.clear();
  const std::vector<Words> divided = divide(*row, args, keys);
  if (divided.size() > 1 && row->routing != Routing::kSplit) return false;
  Command& command = commands_.back();
  if (divided.empty()) command = {.parts = {0}, .pieces = {GatherPart()}};
  for (std::size_t piece = 0; piece < command.parts.size(); ++piece) {
    Part& part = parts_[command.parts[piece]];
    if (!divided.empty()) std::ranges::copy(divided[piece], std::back_inserter(part.keys));
    Words words(args.begin(), divided.size() > 1 ? args.begin() + 1 : args.end());
    if (divided.size() > 1) {
      std::ranges::copy(divided[piece], std::back_inserter(words));
      std::ranges::copy(words_behind_keys(*row, args), std::back_inserter(words));
    }
    if (part.command.empty()) part.command = {kMarkedTransaction};
    part.command.emplace_back(numbers_.emplace_back(std::to_string(words.size())));
    std::ranges::copy(words, std::back_inserter(part.command));
  }
  return true;
}

// A part that comes back, because its slots have moved, fails the whole try.
void MarkedRead::ask(MarkedQuestion question) {
  question_ = question;
  const bool is_for_all = command_.row->routing == Routing::kScatter;
  const CommandRow& row = command_row(is_for_all ? CommandId::kReadMarkedAll : CommandId::kReadMarked);
  const auto letter = static_cast<char>(question);
  std::vector<UpstreamRequest*> requests;
  Words words;
  for (std::size_t index = 0; index < parts_.size(); ++index) {
    const Part& part = parts_[index];
    if (part.has_changed) continue;
    const std::string count = std::to_string(part.keys.size());
    words.reserve(part.keys.size() + part.command.size() + 4);
    words.assign({row.name, count});
    words.insert(words.end(), part.keys.begin(), part.keys.end());
    words.insert(words.end(), {part.mark, {&letter, 1}});
    if (question != MarkedQuestion::kCheck)
      words.insert(words.end(), part.command.begin(), part.command.end());
    UpstreamRequest& made = make_request(row, words, {}, *this, index);
    made.shard = topology_->shards[part.shard].name;
    const Slot slot = is_for_all ? Slot() : slot_of(part.keys.front());
    sender_.backlog().update(made, [&] {
      made.target = {.slot = slot,
                     .many_slots = part.keys.size() > 1,
                     .uses_marks = true,
                     .is_part = is_for_all,
                     .version = topology_->version};
    });
    requests.push_back(&made);
  }
  missing_ = requests.size();
  sender_.route_all(requests);
}

// --- the answers ---

void MarkedRead::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  constexpr std::size_t kHeadBytes = kMarkedReplyHead.size() + 1 + kMarkBytes + 2;
  Part& part = parts_[tag];
  const std::string_view bytes = fitted(reply).bytes;
  if (bytes.size() > kHeadBytes && bytes.starts_with(kMarkedReplyHead)) {
    const bool has_changed = bytes[kMarkedReplyHead.size()] != 0 && !broken("changes-ignored");
    router_.set_mark(part.shard, bytes.substr(kMarkedReplyHead.size() + 1, kMarkBytes));
    if (question_ == MarkedQuestion::kCheck) {
      has_failed_check_ = has_failed_check_ || has_changed;
    } else {
      part.has_changed = has_changed;
      part.reply = bytes.substr(kHeadBytes);
    }
  } else if (reply.error == ErrorKind::kOutdatedPart) {
    is_outdated_ = true;
  } else if (error_.empty()) {
    error_ = bytes;
  }
  if (--missing_ == 0) on_answers();
}

void MarkedRead::on_answers() {
  Router& router = router_;
  if (!error_.empty()) {
    const std::string error = std::move(error_);
    const TypedReply typed = classify_reply(error);
    // A shard of an older release refuses the read, but takes part in transactions.
    if (typed.error == ErrorKind::kOther || typed.error == ErrorKind::kUnknownCommand)
      return read_again(/*takes_locks=*/true);
    return router.complete(end(), typed);
  }
  if (is_outdated_) {
    sender_.record_repeated_read(request_);
    router.handle(end(), DeliveryEvent::kNotOwner, "the slot keeps moving to other shards");
    return;
  }
  if (request_.row->is_write() &&
      std::ranges::any_of(parts_, [](const Part& part) { return part.reply != ":0\r\n"; }))
    return read_again(/*takes_locks=*/true);
  const auto changes = std::ranges::count(parts_, true, &Part::has_changed);
  if (changes > 1 || has_failed_check_)
    return read_again(++request_.delivery.failed_reads >= limits::kMarkedReadsMax);
  if (changes == 1 && parts_.size() > 1 && question_ != MarkedQuestion::kCheck &&
      !broken("one-change-unchecked")) {
    original_.delivery.deadline = MonoTime::max();  // The check gets a whole deadline.
    return ask(MarkedQuestion::kCheck);
  }
  if (!sender_.may_have_overtaken_read(request_)) return answer_client();
  request_.delivery.follows_reads = true;
  read_again(/*takes_locks=*/false);
}

UpstreamRequest& MarkedRead::end() {
  UpstreamRequest& request = request_;
  sender_.remove_stand_in(*this);
  return request;
}

void MarkedRead::read_again(bool takes_locks) {
  Sender& sender = sender_;
  Router& router = router_;
  UpstreamRequest& request = end();
  if (request.row->is_read_only()) router.count_repeated_read(takes_locks);
  sender.record_repeated_read(request);
  if (takes_locks) sender.backlog().update(request, [&request] { request.target.uses_marks = false; });
  router.hold_again(request);
}

void MarkedRead::answer_client() {
  const bool has_room = bytes_ <= limits::kCountedStepBytes || sender_.reserve(2 * bytes_);
  const std::string reply =
      has_room ? merged_reply() : std::string(reply_too_large(/*has_changed_nothing=*/true));
  // The shards know who has read the keys, so the client must not be told that it cannot cache them.
  if (request_.context.tracking != 0) {
    ByteBuffer inner = encoded_arguments(command_.args);
    sender_.backlog().update(request_, [&] { request_.arguments = std::move(inner); });
  }
  Router& router = router_;
  router.complete(end(), classify_reply(reply));
}

std::string MarkedRead::merged_reply() {
  const CommandRow& row = *command_.row;
  const RespVersion resp = request_.context.resp;
  if (row.is_write()) return std::string(row.gather == Gather::kSum ? ":0\r\n" : timeout_reply(resp));
  ByteBuffer whole;
  if (!is_transaction(row)) {
    Command& command = commands_.front();
    for (std::size_t piece = 0; piece < command.pieces.size(); ++piece)
      command.pieces[piece].reply = std::move(parts_[command.parts[piece]].reply);
    merge_replies(command.gather, command.pieces, resp, whole);
    return std::string(whole.view());
  }
  std::vector<std::vector<std::string_view>> replies;
  for (const Part& part : parts_) {
    Result<std::vector<std::string_view>> elements = split_aggregate(part.reply);
    if (!elements) return part.reply;
    std::ranges::reverse(replies.emplace_back(std::move(*elements)));
  }
  ReplyWriter(whole, resp).array(commands_.size());
  for (Command& command : commands_) {
    for (std::size_t piece = 0; piece < command.pieces.size(); ++piece) {
      std::vector<std::string_view>& left = replies[command.parts[piece]];
      if (left.empty())
        return encode_error("ERR a shard sent an invalid reply to a part of this command; please report it");
      command.pieces[piece].reply = left.back();
      left.pop_back();
    }
    command.pieces.size() == 1 ? whole.append(command.pieces.front().reply)
                               : merge_replies(command.gather, command.pieces, resp, whole);
  }
  return std::string(whole.view());
}

}  // namespace ringhold
