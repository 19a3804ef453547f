#include "cluster/upstream/merge.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/resp/flat_reader.h"
#include "common/resp/reply_element.h"
#include "common/resp/reply_parser.h"

namespace ringhold {

namespace {

constexpr std::string_view kNonsense =
    "ERR a shard sent an invalid reply to a part of this command; please report it";

bool is_error(std::string_view reply) {
  return !reply.empty() && reply.front() == '-';
}

std::optional<std::int64_t> integer_of(std::string_view reply) {
  if (reply.size() < 4 || reply.front() != ':') return std::nullopt;
  return parse_int64(reply.substr(1, reply.size() - 3));
}

// What goes wrong in a merge is an error reply; `out` has been left alone then.
bool sum(std::span<const GatherPart> parts, ReplyWriter& writer) {
  std::int64_t total = 0;
  for (const GatherPart& part : parts) {
    const auto value = integer_of(part.reply);
    if (!value) return false;
    total += *value;
  }
  writer.integer(total);
  return true;
}

bool in_order(std::span<const GatherPart> parts, ReplyWriter& writer) {
  std::vector<std::string_view> whole;
  for (const GatherPart& part : parts) {
    const auto elements = split_aggregate(part.reply);
    if (!elements || elements->size() != part.elements.size()) return false;
    for (std::size_t i = 0; i < elements->size(); ++i) {
      if (part.elements[i] >= whole.size()) whole.resize(part.elements[i] + 1);
      whole[part.elements[i]] = (*elements)[i];
    }
  }
  writer.array(whole.size());
  for (const std::string_view element : whole) writer.raw(element);
  return true;
}

bool words_in_order(std::span<const GatherPart> parts, ReplyWriter& writer) {
  std::vector<std::string> words;
  for (const GatherPart& part : parts) {
    const auto decoded = decode_reply(part.reply);
    if (!decoded || decoded->kind != ReplyValue::Kind::kBulk) return false;
    std::string_view rest = decoded->text;
    for (const std::uint32_t element : part.elements) {
      if (element >= words.size()) words.resize(element + 1);
      words[element] = take_up_to(rest, ' ');
    }
  }
  std::string whole;
  for (const std::string& word : words) whole.append(whole.empty() ? "" : " ").append(word);
  writer.bulk(whole);
  return true;
}

// The elements are not looked at: a view of each could take more memory than the replies do.
bool concat(std::span<const GatherPart> parts, ReplyWriter& writer) {
  std::vector<std::string_view> bodies;
  std::size_t elements = 0;
  for (const GatherPart& part : parts) {
    std::size_t searched = 0;
    const ElementRead head = read_element(part.reply, 0, searched);
    ReplyParser parser;
    if ((head.element.type != '*' && head.element.type != '~') ||
        parser.next(part.reply) != ReplyParser::Status::kReply)
      return false;
    elements += head.element.children;
    bodies.push_back(std::string_view(part.reply).substr(head.element.end));
  }
  writer.array(elements);
  for (const std::string_view body : bodies) writer.raw(body);
  return true;
}

struct ScanPage {
  std::uint64_t next = 0;
  std::uint64_t keys = 0;
  FlatReader reader;  // At the first key. Each key is followed by its position.
};

std::optional<ScanPage> scan_page(std::string_view reply) {
  FlatReader reader(reply);
  if (reader.array() != 2U) return std::nullopt;
  const auto cursor = reader.bulk();
  const auto next = cursor ? parse_uint64(cursor->text) : std::nullopt;
  const auto elements = reader.array();
  if (!next || !elements || *elements % 2 != 0 || *elements > reply.size()) return std::nullopt;
  return ScanPage{*next, *elements / 2, reader};
}

// All shards scan from the same cursor, and each gets as far as it gets. The merged page ends where the
// slowest one ended; what the others found beyond that will be found again, so it is left out here.
[[gnu::flatten]] bool scan(std::span<const GatherPart> parts, ReplyWriter& writer) {
  std::vector<ScanPage> pages;
  std::uint64_t next = 0;  // 0: all of them are through
  std::uint64_t found = 0;
  for (const GatherPart& part : parts) {
    auto page = scan_page(part.reply);
    if (!page) return false;
    if (page->next != 0) next = next == 0 ? page->next : std::min(next, page->next);
    found += page->keys;
    pages.push_back(*page);
  }
  std::vector<std::string_view> keys;
  keys.reserve(found);
  for (ScanPage& page : pages) {
    for (std::uint64_t i = 0; i < page.keys; ++i) {
      const auto key = page.reader.bulk();
      const auto position = page.reader.integer();
      if (!key || !position) return false;
      if (next == 0 || *position < next) keys.push_back(key->raw);
    }
    if (!page.reader.at_end()) return false;
  }
  writer.array(2);
  writer.bulk(std::to_string(next));
  writer.array(keys.size());
  for (const std::string_view key : keys) writer.raw(key);
  return true;
}

// Integers alone, or behind names that all parts have alike.
bool most(std::span<const GatherPart> parts, ReplyWriter& writer) {
  if (const auto one = integer_of(parts.front().reply)) {
    std::int64_t most = *one;
    for (const GatherPart& part : parts) most = std::max(most, integer_of(part.reply).value_or(most));
    writer.integer(most);
    return true;
  }
  const auto first = split_aggregate(parts.front().reply);
  if (!first) return false;
  std::vector<std::string_view> whole = *first;
  for (const GatherPart& part : parts) {
    const auto elements = split_aggregate(part.reply);
    if (!elements || elements->size() != whole.size()) return false;
    for (std::size_t i = 0; i < whole.size(); ++i) {
      const auto value = integer_of((*elements)[i]);
      if (value.has_value() != integer_of(whole[i]).has_value()) return false;
      if (value && *value > *integer_of(whole[i])) whole[i] = (*elements)[i];
    }
  }
  writer.array(whole.size());
  for (const std::string_view element : whole) writer.raw(element);
  return true;
}

bool merge(Gather how, std::span<const GatherPart> parts, ReplyWriter& writer) {
  switch (how) {
    case Gather::kSum:
      return sum(parts, writer);
    case Gather::kInOrder:
      return in_order(parts, writer);
    case Gather::kWords:
      return words_in_order(parts, writer);
    case Gather::kConcat:
      return concat(parts, writer);
    case Gather::kScan:
      return scan(parts, writer);
    case Gather::kMost:
      return most(parts, writer);
    case Gather::kSame:
      writer.raw(parts.front().reply);
      return true;
    case Gather::kAllOk:
    case Gather::kAnyOk:
      writer.ok();
      return true;
    case Gather::kNone:
    case Gather::kRandom:
      break;
  }
  return false;
}

bool choose(std::span<const GatherPart> parts, std::uint64_t random, ReplyWriter& writer) {
  struct Candidate {
    std::string_view key;
    std::uint64_t weight;
  };
  std::vector<Candidate> candidates;
  std::uint64_t total = 0;
  for (const GatherPart& part : parts) {
    const auto halves = split_aggregate(part.reply);
    if (!halves || halves->size() != 2) return false;
    const auto count = integer_of((*halves)[1]);
    if (!count || *count < 0) return false;
    const std::string_view key = (*halves)[0];
    const bool none = key == "$-1\r\n" || key == "_\r\n";  // though it may count keys that have expired
    if (none || *count == 0) continue;
    candidates.push_back({key, static_cast<std::uint64_t>(*count)});
    total += candidates.back().weight;
  }
  if (candidates.empty()) {
    writer.null();
    return true;
  }
  std::uint64_t pick = random % total;
  std::size_t at = 0;
  while (pick >= candidates[at].weight) pick -= candidates[at++].weight;
  writer.raw(candidates[at].key);
  return true;
}

bool wrote_error(std::span<const GatherPart> parts, ReplyWriter& writer) {
  const auto found =
      std::find_if(parts.begin(), parts.end(), [](const GatherPart& part) { return is_error(part.reply); });
  if (found != parts.end()) writer.raw(found->reply);
  return found != parts.end();
}

}  // namespace

void merge_replies(Gather how, std::span<const GatherPart> parts, RespVersion resp, ByteBuffer& out) {
  INVARIANT(!parts.empty());
  ReplyWriter writer(out, resp);
  const bool is_ok =
      how == Gather::kAnyOk &&
      std::any_of(parts.begin(), parts.end(), [](const GatherPart& part) { return !is_error(part.reply); });
  if (is_ok) return writer.ok();
  if (!wrote_error(parts, writer) && !merge(how, parts, writer)) writer.error(kNonsense);
}

std::string why_half_done(std::span<const GatherPart> parts) {
  const GatherPart* failed = nullptr;
  std::size_t failures = 0;
  for (const GatherPart& part : parts) {
    if (!is_error(part.reply)) continue;
    if (part.outcome == CommandOutcome::kUnknown) return part.reply.substr(1, part.reply.size() - 3);
    if (failures++ == 0) failed = &part;
  }
  if (failures == 0 || failures == parts.size()) return {};
  return "UNCERTAIN only a part of the command was executed; another part failed: " +
         failed->reply.substr(1, failed->reply.size() - 3);
}

void choose_key(std::span<const GatherPart> parts, std::uint64_t random, RespVersion resp, ByteBuffer& out) {
  ReplyWriter writer(out, resp);
  if (!wrote_error(parts, writer) && !choose(parts, random, writer)) writer.error(kNonsense);
}

}  // namespace ringhold
