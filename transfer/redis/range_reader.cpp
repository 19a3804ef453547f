#include "transfer/redis/range_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>
#include <vector>

#include "common/base/checksum.h"
#include "dataserver/backup/value_items.h"
#include "transfer/redis/limits.h"

namespace ringhold::transfer {

namespace {

class RangeReader {
 public:
  RangeReader(RedisNode& node, const Record& key, RecordSink& sink)
      : node_(node), record_(key), sink_(sink) {}

  Result<void> read(std::uint64_t bytes) {
    Result<void> done = record_.type == ValueType::kString ? read_string() : read_collection(bytes);
    return done && !items_.empty() ? send(/*is_last=*/true) : done;
  }

 private:
  Result<void> read_string() {
    for (std::uint64_t at = 0;; at += limits::record_bytes) {
      Result<ReplyValue> reply = node_.call(
          {"GETRANGE", record_.key, std::to_string(at), std::to_string(at + limits::record_bytes - 1)});
      if (!reply || reply->text.empty()) return reply ? Result<void>() : reply.error();
      if (Result<void> room = send_record_if_full(); !room) return room;
      add(std::move(reply->text));
    }
  }

  // Reads a collection of about `bytes` bytes in ranges. The larger the elements are, the fewer are requested
  // at a time.
  Result<void> read_collection(std::uint64_t bytes) {
    const ValueType type = record_.type;
    const Result<ReplyValue> size = node_.call({type == ValueType::kList   ? "LLEN"
                                                : type == ValueType::kSet  ? "SCARD"
                                                : type == ValueType::kHash ? "HLEN"
                                                                           : "ZCARD",
                                                record_.key});
    if (!size || size->integer <= 0) return size ? Result<void>() : size.error();
    const std::uint64_t item_bytes = bytes / static_cast<std::uint64_t>(size->integer) + 1;
    const std::uint64_t count = std::clamp<std::uint64_t>(limits::kMiB / item_bytes, 1, limits::kRangeItems);
    if (type == ValueType::kList) return read_list(count);
    return read_members(type == ValueType::kSet    ? "SSCAN"
                        : type == ValueType::kHash ? "HSCAN"
                                                   : "ZSCAN",
                        count);
  }

  Result<void> read_list(std::uint64_t count) {
    for (std::uint64_t at = 0;; at += count) {
      Result<ReplyValue> reply =
          node_.call({"LRANGE", record_.key, std::to_string(at), std::to_string(at + count - 1)});
      if (!reply || reply->elements.empty()) return reply ? Result<void>() : reply.error();
      for (ReplyValue& element : reply->elements) {
        if (Result<void> room = send_record_if_full(); !room) return room;
        add(std::move(element.text));
      }
    }
  }

  Result<void> read_members(std::string_view command, std::uint64_t count) {
    const std::size_t width = type_row(record_.type).has_pairs ? 2 : 1;
    std::string cursor = "0";
    do {
      Result<ReplyValue> reply = node_.call({command, record_.key, cursor, "COUNT", std::to_string(count)});
      if (!reply) return reply.error();
      if (reply->elements.size() != 2) return node_.refusal(command, *reply);
      cursor = reply->elements[0].text;
      std::vector<ReplyValue>& found = reply->elements[1].elements;
      for (std::size_t at = 0; at + width <= found.size(); at += width) {
        if (!seen_member_hashes_.emplace(checksum(found[at].text, 1), checksum(found[at].text, 2)).second)
          continue;
        if (Result<void> room = send_record_if_full(); !room) return room;
        add(std::move(found[at].text));
        if (record_.type == ValueType::kHash) add(std::move(found[at + 1].text));
        if (record_.type == ValueType::kZset)
          add(std::string(score_item(std::strtod(found[at + 1].text.c_str(), nullptr)).view()));
      }
    } while (cursor != "0");
    return {};
  }

  // Passes the collected items to the sink if they fill a record. This is called only before adding another
  // item, so that the value's last record is never empty.
  Result<void> send_record_if_full() {
    return bytes_ < limits::record_bytes ? Result<void>() : send(/*is_last=*/false);
  }

  void add(std::string item) {
    bytes_ += item.size() + 1;
    items_.push_back(std::move(item));
  }

  Result<void> send(bool is_last) {
    const std::vector<std::string_view> views(items_.begin(), items_.end());
    Record part = record_;
    part.items = views;
    part.is_last = is_last;
    Result<void> taken = sink_.take(part);
    record_.is_first = false;
    items_.clear();
    bytes_ = 0;
    return taken;
  }

  RedisNode& node_;
  Record record_;
  RecordSink& sink_;
  std::vector<std::string> items_;
  std::size_t bytes_ = 0;
  // The hashes of the members seen so far, because a scan may return a member twice. This takes 64 bytes for
  // each member.
  std::set<std::pair<std::uint64_t, std::uint64_t>> seen_member_hashes_;
};

}  // namespace

std::optional<ValueType> type_with_ranges(std::string_view name) {
  for (const ValueType type :
       {ValueType::kString, ValueType::kList, ValueType::kSet, ValueType::kZset, ValueType::kHash}) {
    if (type_row(type).name == name) return type;
  }
  return std::nullopt;
}

Result<void> read_in_ranges(RedisNode& node, const Record& key, std::uint64_t bytes, RecordSink& sink) {
  return RangeReader(node, key, sink).read(bytes);
}

}  // namespace ringhold::transfer
