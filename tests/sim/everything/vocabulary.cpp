#include "tests/sim/everything/vocabulary.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <limits>
#include <utility>
#include <vector>

#include "common/formats/dump_payload.h"
#include "common/formats/rdb_document.h"
#include "common/types/value_type.h"
#include "dataserver/store/types/string/value_tag.h"
#include "tests/sim/everything/json_words.h"

namespace ringhold::sim {

namespace {

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

std::string any_of_these(SimRng& rng, std::initializer_list<std::string_view> words) {
  return std::string(words.begin()[rng.below(words.size())]);
}

// Without EVENTS, which simulated processes have no use for.
const std::vector<std::string_view>& command_names() {
  static const auto names = [] {
    std::vector<std::string_view> all;
    for (const CommandRow& row : command_rows()) {
      if (row.id != CommandId::kEvents) all.push_back(row.name);
    }
    return all;
  }();
  return names;
}

std::string number_between(SimRng& rng, std::int64_t low, std::int64_t high) {
  return std::to_string(rng.between(low, high));
}

constexpr std::int64_t kDayMs = 86'400'000;

// One entry, which is pending in a group.
std::string stream_payload(std::string_view value) {
  const rdb::EntryId id{1, 1};
  rdb::StreamWriter nodes;
  nodes.add(id, std::array<std::string_view, 2>{"m0", value});
  const rdb::Group group{
      .name = "g0", .last = id, .entries_read = 1, .consumers = {{"c0", 1}}, .pending = {{id, 0, 1, 1}}};
  dumps::Writer writer;
  writer.begin(dumps::Type::kStream, 0);
  nodes.finish({.last = id, .max_deleted = {}, .added = 1, .groups = {group}}, writer);
  return std::move(writer).finish();
}

}  // namespace

void Vocabulary::begin_command(const CommandRow& row, UnixMs now) {
  now_ = now;
  has_near_date_ = claims_ = sets_root_ = false;
  has_integers_ = rng_.one_in(3);
  const auto is_named = [&row](std::string_view part) { return row.name.find(part) != std::string::npos; };
  if (row.group == CommandGroup::kStream) {
    range_ = Range::kId;
  } else if (row.syntax.find("BYLEX") != std::string::npos) {
    range_ = rng_.pick(std::array{Range::kRank, Range::kScore, Range::kLex});
  } else if (is_named("lex")) {
    range_ = Range::kLex;
  } else {
    range_ = row.syntax.find(" max") == std::string::npos ? Range::kRank : Range::kScore;
  }
}

std::string Vocabulary::draw(const Spot& spot) {
  const std::string_view name = spot.name;
  claims_ = claims_ || spot.previous == "CLAIM";
  const bool is_bits = spot.row.group == CommandGroup::kBitmap;
  if (spot.row.group == CommandGroup::kJson) return json_word(spot);
  if (name == "pid" || name == "iid") return number_between(rng_, 0, name == "pid" ? 1 : 5).insert(0, name);
  // The oracle has another clock, so nothing may be forgotten by age.
  if (name == "idmp-duration") return number_between(rng_, 86399, 86400);
  if (name == "bit" || (name == "value" && spot.row.id == CommandId::kSetbit))
    return number_between(rng_, 0, 1);
  if (is_one_of(name, {"value", "comparison-value", "message"}))
    return is_bits ? number_between(rng_, -300, 300) : value();
  // A HyperLogLog becomes dense at about 1,700 elements.
  if (spot.row.id == CommandId::kPfadd && options_.members >= 200) return std::to_string(rng_.next());
  if (is_one_of(name, {"element", "pivot"})) return rng_.one_in(8) ? value() : member();
  if (name.starts_with("member") || name == "field") return member();
  if (is_one_of(name, {"count", "index", "rank", "limit", "len", "num-matches"})) return count();
  if (is_one_of(name, {"start", "min"})) return bound(/*is_upper=*/false);
  if (is_one_of(name, {"stop", "end", "max"})) return bound(/*is_upper=*/true);
  if (is_one_of(name, {"score", "weight"})) return score();
  if (name.ends_with("crement")) return rng_.one_in(5) ? score() : number_between(rng_, -9, 99);
  if (name == "offset") return offset(spot);
  if (name == "encoding") return any_of_these(rng_, {"u1", "u8", "i5", "i16", "u63", "i64"});
  if (name.ends_with("seconds") || is_one_of(name, {"ttl", "timeout", "ms", "min-idle-time"}))
    return time(spot);
  if (name == "id" && spot.row.id == CommandId::kXreadgroup && (claims_ || !rng_.one_in(4))) return ">";
  if (name == "id" && spot.row.id == CommandId::kXread && rng_.one_in(8))
    return any_of_these(rng_, {"$", "+"});
  if (name == "id" || name.ends_with("-id")) return stream_id();
  if (name == "digest") return value_tag(member());
  if (name == "numlocal") return number_between(rng_, 0, 1);
  if (name == "threshold") return number_between(rng_, 0, rng_.one_in(2) ? 5 : 300);
  if (name == "group") return rng_.one_in(8) ? "g1" : "g0";
  if (name == "consumer") return "c" + number_between(rng_, 0, 2);
  if (is_one_of(name, {"longitude", "latitude"})) return fmt::format("13.{:03}", rng_.below(1000));
  if (is_one_of(name, {"radius", "width", "height"}))
    return is_extreme() ? "40000000" : number_between(rng_, 1, 200);
  if (is_one_of(name, {"cursor", "destination-db"})) return "0";
  if (name == "pattern") return pattern(spot);
  if (name == "type") return std::string(rng_.pick(kValueTypeRows).name);
  if (name == "serialized-value") return payload(spot.type);
  if (name.ends_with("channel")) return channel();
  if (name == "tags") return any_of_these(rng_, {"*", "\"0\""});
  if (name == "bytes") return any_of_these(rng_, {"0-9", "5-", "-3"});
  if (name.starts_with("command")) return std::string(rng_.pick(command_names()));
  return number_between(rng_, 0, 9);
}

std::string Vocabulary::json_word(const Spot& spot) {
  if (spot.name == "path") {
    std::string path = draw_json_path(rng_, spot.row);
    sets_root_ = path.size() == 1;
    return path;
  }
  if (spot.name == "json") return sets_root_ ? document() : draw_json_value(rng_);
  if (spot.name == "json-string") return '"' + value() + '"';
  if (spot.name == "number") return any_of_these(rng_, {"1", "-2", "3", "0.5", "9223372036854775807"});
  if (is_one_of(spot.name, {"indent", "newline", "space"})) return " ";
  return number_between(rng_, -2, 2);
}

// Some are so large that their changes follow them when they move.
std::string Vocabulary::document() {
  return draw_document(rng_,
                       rng_.percent(20 + options_.long_percent) ? 2 * limits::move_edited_bytes_min : 0);
}

std::string Vocabulary::channel() {
  return any_of_these(rng_, {"news", "sport", "__keyevent@0__:set", "__keyevent@1__:expired"});
}

// A member is long, or not, by its number, so that it can be drawn again.
std::string Vocabulary::member() {
  const std::uint64_t number = rng_.below(rng_.one_in(3) ? 4 : options_.members);
  if (has_integers_) return std::to_string(number);
  const bool is_long = number * 37 % 100 >= 100 - options_.long_percent;
  return fmt::format("m{}{}", number, std::string(is_long ? 60 + number % 10 : 0, '.'));
}

// Sizes lie around those at which the store keeps a value in another way.
std::string Vocabulary::value() {
  if (!rng_.percent(options_.long_percent)) return rng_.one_in(20) ? "" : member();
  const std::int64_t around = rng_.pick(std::array{44, 64, 64, 64, 256, 512, 1024, 1024, 8192});
  const auto letter = static_cast<char>(rng_.between('a', 'f'));
  return std::string(static_cast<std::size_t>(around + rng_.between(-2, 2)), letter);
}

std::string Vocabulary::count() {
  if (is_extreme())
    return any_of_these(rng_, {"4000000", "-4000000", "2147483647", "-2147483648", "9223372036854775807"});
  return rng_.one_in(8) ? number_between(rng_, -20, 300) : number_between(rng_, rng_.one_in(4) ? -3 : 1, 4);
}

// Equal scores are frequent, since ranges by name need them.
std::string Vocabulary::score() {
  if (rng_.one_in(20)) return any_of_these(rng_, {"inf", "-inf", "0.5", "-2.25", "1e15"});
  return rng_.one_in(3) ? "0" : number_between(rng_, -5, 30);
}

std::string Vocabulary::bound(bool is_upper) {
  const bool is_open = rng_.one_in(3);
  switch (range_) {
    case Range::kRank:
      return is_open ? (is_upper ? "-1" : "0") : count();
    case Range::kScore:
      return is_open ? (is_upper ? "+inf" : "-inf") : score().insert(0, rng_.one_in(4) ? "(" : "");
    case Range::kLex:
      return is_open ? (is_upper ? "+" : "-") : member().insert(0, rng_.one_in(2) ? "(" : "[");
    case Range::kId:
      return is_open || rng_.one_in(2) ? (is_upper ? "+" : "-") : stream_id();
  }
  return {};
}

std::string Vocabulary::stream_id() {
  if (rng_.one_in(4)) return "0";
  const std::uint64_t sequence = rng_.below(2);
  return fmt::format("{}-{}", rng_.between(1, 12), sequence);
}

std::string Vocabulary::offset(const Spot& spot) {
  if (spot.previous == "LIMIT") return number_between(rng_, 0, 3);
  const std::uint64_t unit = spot.row.group == CommandGroup::kBitmap ? 8 : 1;
  if (options_.large_bytes > 0 && rng_.one_in(2)) return std::to_string(options_.large_bytes * unit);
  return std::to_string(rng_.below(unit * (rng_.one_in(6) ? 1100 : 20)));
}

// Those of SORT lead to other keys of the group.
std::string Vocabulary::pattern(const Spot& spot) {
  if (spot.row.group == CommandGroup::kPubsub) return any_of_these(rng_, {"*", "n*", "__key*"});
  if (!spot.row.keys.patterns) return rng_.one_in(2) ? "*" : any_of_these(rng_, {"*1", "m?", "*[02]"});
  if (rng_.one_in(2)) return spot.previous == "GET" ? "#" : "nosort";
  return std::string(spot.prefix) + any_of_these(rng_, {"string*", "hash*->m1"});
}

std::string Vocabulary::payload(std::string_view type) {
  if (type == "stream") return stream_payload(value());
  if (type == "json") {
    dumps::Writer writer;
    writer.form(rdb::Form::kModule);
    rdb::write_document(writer, document());
    return std::move(writer).finish();
  }
  const dumps::Type kind = type == "list"         ? dumps::Type::kList
                           : type == "set"        ? dumps::Type::kSet
                           : type == "hash"       ? dumps::Type::kHash
                           : type == "sorted-set" ? dumps::Type::kZset
                                                  : dumps::Type::kString;
  const std::size_t items = kind == dumps::Type::kString ? 1 : rng_.below(options_.members) + 1;
  dumps::Writer writer;
  writer.begin(kind, items);
  for (std::size_t i = 0; i < items; ++i) {
    writer.text(fmt::format("{}{}", has_integers_ ? "" : "m", i));
    if (kind == dumps::Type::kHash) writer.text(value());
    if (kind == dumps::Type::kZset) writer.score(static_cast<double>(rng_.below(5)));
  }
  return std::move(writer).finish();
}

std::int64_t Vocabulary::time_to_live_ms() {
  constexpr std::uint64_t kPrime = 100'003;
  constexpr std::int64_t kApartMs = 600'000;
  if (rng_.one_in(12)) return -10 * kDayMs;
  if (rng_.one_in(5)) return rng_.between(1, 1500);
  return 10 * kDayMs + static_cast<std::int64_t>(++far_times_ * 7919 % kPrime) * kApartMs;
}

std::string Vocabulary::time(const Spot& spot) {
  const std::string_view name = spot.name;
  if (spot.row.id == CommandId::kWait || spot.row.id == CommandId::kWaitaof || spot.previous == "BLOCK")
    return number_between(rng_, 1, 20);
  if (name == "timeout") return fmt::format("0.{:03}", rng_.between(1, 20));
  const bool is_date = name.starts_with("unix-time");
  // An entry of a stream has been idle for a moment or for weeks.
  if (spot.row.group == CommandGroup::kStream && name == "min-idle-time")
    return std::to_string(rng_.one_in(4) ? 7 * kDayMs : 0);
  if (spot.row.group == CommandGroup::kStream)
    return std::to_string(is_date ? now_ - 20 * kDayMs : 20 * kDayMs);
  if (name == "ttl" && rng_.one_in(2)) return "0";
  const std::int64_t unit = name.ends_with("milliseconds") || name == "ttl" ? 1 : 1000;
  if (is_date && rng_.one_in(6))
    return std::to_string(std::numeric_limits<std::int64_t>::max() / unit - rng_.between(0, 2));
  // Fields are to expire while their hash is in use.
  const bool is_brief = spot.row.group == CommandGroup::kHash && rng_.one_in(3);
  const std::int64_t ms = is_brief ? rng_.between(1, 100) : time_to_live_ms();
  has_near_date_ = is_date && ms > 0 && ms < kDayMs;
  return std::to_string(((is_date ? now_ : 0) + ms + unit - 1) / unit);
}

}  // namespace ringhold::sim
