#include "transfer/redis/replica_connection.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

// The length of a replication id. The marker at the end of an RDB transfer has this length too.
constexpr std::size_t kReplicationIdBytes = 40;
constexpr std::size_t kReplicationLineBytesMax = 1024;
// The newest Valkey release whose RDB format this program reads.
constexpr std::string_view kValkeyVersionRead = "9.0.0";

bool is_temporary_refusal(std::string_view code) {
  return code == "LOADING" || code == "NOMASTERLINK" || code == "MASTERDOWN" || code == "TRYAGAIN" ||
         code == "BUSY";
}

}  // namespace

Result<ReplicaConnection::Answer> ReplicaConnection::open(const std::optional<StreamMark>& from,
                                                          std::uint64_t needed) {
  Result<RedisNode> node = source_.connect(Address(source_.address(master_)));
  if (!node) return node.error();
  node_.emplace(std::move(*node));
  const Result<RedisInfo> info = node_->info();
  if (!info) return info.error();
  source_.set_flavour(json_flavour_of(info->text("redis_version"), info->text("valkey_version")));
  // An error reply is ignored, because a master without these capabilities, or without REPLCONF, still sends
  // a copy.
  if (const auto told = node_->try_call({"REPLCONF", "capa", "eof", "capa", "psync2"}); !told)
    return told.error();
  // Without this, Valkey 9 writes the RDB format of Redis 7.2, and fails at the first hash field with an
  // expiry time.
  if (!info->text("valkey_version").empty()) {
    if (const auto told = node_->try_call({"REPLCONF", "version", kValkeyVersionRead}); !told)
      return told.error();
  }
  first_offset_ = info->number("master_repl_offset");
  const bool is_ahead = from && needed > from->offset;
  const bool may_continue = from && (!is_ahead || info->has_history(from->id, needed));
  may_continue ? node_->connection().send({"PSYNC", from->id, std::to_string(from->offset + 1)})
               : node_->connection().send({"PSYNC", "?", "-1"});
  heard_at_ = tasks_.now();
  Result<Answer> answer = read_answer(may_continue ? from : std::nullopt);
  if (answer && !answer->sends_copy && is_ahead && answer->mark.id != info->replication_id())
    return Error{fmt::format("{} has just changed its role", node_->address().text())};
  return answer;
}

Result<ReplicaConnection::Answer> ReplicaConnection::read_answer(const std::optional<StreamMark>& from) {
  constexpr std::string_view kContinue = "+CONTINUE";
  constexpr std::string_view kCopy = "+FULLRESYNC ";
  const Result<std::string> read = read_line();
  if (!read) return read.error();
  const std::string_view line = *read;
  if (line.starts_with(kContinue) && from) {
    const std::string_view id = line.substr(std::min(kContinue.size() + 1, line.size()));
    return Answer{false, {id.size() == kReplicationIdBytes ? std::string(id) : from->id, from->offset}};
  }
  if (const std::size_t at = kCopy.size() + kReplicationIdBytes + 1;
      line.starts_with(kCopy) && line.size() > at) {
    if (const std::optional<std::uint64_t> offset = parse_uint64(line.substr(at)))
      return Answer{true, {std::string(line.substr(kCopy.size(), kReplicationIdBytes)), *offset}};
  }
  has_save_failed_ = kind_of_error(line.substr(1)) == ErrorKind::kSaveFailed;
  is_failure_permanent_ = !has_save_failed_ && !is_temporary_refusal(code_of_error(line.substr(1)));
  return Error{fmt::format(
      "{} has refused PSYNC ({}){}", node_->address().text(), printable(line.substr(1), 200),
      is_failure_permanent_ ? ": allow this user PSYNC and REPLCONF, or read it key by key with --scan, "
                              "which cannot follow"
                            : "")};
}

// Reads the next line that is not empty. A master sends empty lines while it prepares a full copy.
Result<std::string> ReplicaConnection::read_line() {
  while (true) {
    input().consume(std::min(input().view().find_first_not_of("\r\n"), input().size()));
    const std::string_view front = input().view().substr(0, kReplicationLineBytesMax);
    if (const std::size_t end = front.find("\r\n"); end != std::string_view::npos) {
      std::string line(front.substr(0, end));
      input().consume(end + 2);
      return line;
    }
    if (front.size() == kReplicationLineBytesMax) {
      is_failure_permanent_ = true;
      return Error{fmt::format("{} does not answer PSYNC like a Redis: try --scan, without --follow",
                               node_->address().text())};
    }
    if (const Result<bool> came = wait_for_more_than(front.size(), limits::kFollowHeartbeat); !came)
      return came.error();
  }
}

Result<void> ReplicaConnection::receive_copy(
    Spool& spool, const std::function<void(std::uint64_t, std::uint64_t)>& advance) {
  const Result<std::string> head = read_line();
  if (!head) return head.error();
  const std::string mark = head->starts_with("$EOF:") ? head->substr(head->find(':') + 1) : "";
  const std::uint64_t size = head->starts_with('$') ? parse_uint64(head->substr(1)).value_or(0) : 0;
  if (size == 0 && mark.size() != kReplicationIdBytes)
    return Error{fmt::format("{} has sent no copy, but: {}", node_->address().text(), printable(*head, 200))};
  while (true) {
    const std::string_view bytes = input().view();
    const std::uint64_t end = mark.empty() ? size - spool.size() : bytes.find(mark);
    const bool is_whole = end <= bytes.size();
    // Hold back the last bytes, because they may be the beginning of the end marker.
    const std::size_t held = std::min(bytes.size(), mark.size());
    if (Result<void> kept = keep(is_whole ? end : bytes.size() - held, spool); !kept) return kept;
    advance(spool.size(), size);
    if (is_whole) break;
    if (const Result<bool> came = wait_for_more_than(held, limits::kFollowHeartbeat); !came)
      return came.error();
  }
  input().consume(mark.size());
  return {};
}

Result<std::size_t> ReplicaConnection::wait_for_writes(std::chrono::microseconds time) {
  const Result<bool> came = wait_for_more_than(0, time);
  if (!came) return came.error();
  return input().size();
}

Result<void> ReplicaConnection::keep(std::size_t bytes, Spool& spool) {
  Stream& stream = node_->connection().stream();
  stream.set_input_room(limits::kReplicationInputBytes);
  stream.pause_reading();
  Result<void> kept = spool.append(input().view().substr(0, bytes));
  input().consume(bytes);
  stream.resume_reading();
  is_failure_permanent_ = !kept;
  return kept;
}

// The acknowledged offset is always 0. With the real offset, FAILOVER could choose this program as the new
// master, and WAIT would count it.
void ReplicaConnection::acknowledge() {
  // Do not queue more acknowledgements for a master that is not reading.
  if (node_->connection().stream().unsent() < kReplicationLineBytesMax)
    node_->connection().send({"REPLCONF", "ACK", "0"});
}

Result<bool> ReplicaConnection::wait_for_more_than(std::size_t bytes, std::chrono::microseconds time) {
  RespConnection& connection = node_->connection();
  const auto is_replaced = [this] { return source_.address(master_) != node_->address(); };
  tasks_.wait_for([&] { return input().size() > bytes || connection.is_closed() || is_replaced(); }, time);
  if (is_replaced() && !connection.is_closed())
    return Error{
        fmt::format("{} has taken over from {}", source_.address(master_).text(), node_->address().text())};
  if (input().size() > bytes) {
    heard_at_ = tasks_.now();
    return true;
  }
  if (connection.is_closed()) return connection.wait_for_input(bytes + 1, time).error();
  if (tasks_.now() - heard_at_ < limits::kMasterSilenceMax) return false;
  return Error{fmt::format("{} has sent nothing for {} s", node_->address().text(),
                           limits::kMasterSilenceMax.count())};
}

}  // namespace ringhold::transfer
