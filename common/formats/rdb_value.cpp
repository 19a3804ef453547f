#include "common/formats/rdb_value.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>

#include "common/base/text.h"
#include "common/formats/compact_forms.h"
#include "common/formats/rdb_document.h"
#include "common/formats/rdb_extensions.h"

namespace ringhold::rdb {

namespace {

constexpr std::string_view kBadScore = "a score is not a number";

class ValueParser {
 public:
  ValueParser(Input& in, Form form, ValueVisitor& visitor) : in_(in), form_(form), visitor_(visitor) {}

  void read() {
    switch (form_) {
      case Form::kList:
      case Form::kSet:
      case Form::kHash:
      case Form::kZset:
      case Form::kZsetOfTexts:
        return read_one_by_one();
      case Form::kZiplists:
      case Form::kListpacks:
        return read_quicklist();
      case Form::kIntset:
        return read_compact(Intset(whole()));
      case Form::kHashInZipmap:
        return read_compact(Zipmap(whole()));
      case Form::kListInZiplist:
      case Form::kHashInZiplist:
      case Form::kZsetInZiplist:
        return read_compact(Ziplist(whole()));
      case Form::kHashInListpack:
      case Form::kZsetInListpack:
      case Form::kSetInListpack:
        return read_compact(Listpack(whole(), in_.options().scope));
      case Form::kEarlyTimedHash:
      case Form::kTimedHash:
        return read_timed_hash();
      case Form::kValkeyTimedHash:
        return read_valkey_timed_hash();
      case Form::kEarlyTimedHashInListpack:
      case Form::kTimedHashInListpack:
        return read_timed_listpack();
      default:
        return type_of(form_) == Type::kStream ? give_stream() : read_other();
    }
  }

 private:
  std::string_view whole() {
    in_.text(whole_);
    return in_.ok() ? whole_.view() : std::string_view();
  }

  void give(const Item& item) {
    if (in_.ok()) stop_unless(visitor_.item(item), in_);
  }

  void give_foreign(const ForeignType& type) {
    if (in_.ok()) stop_unless(visitor_.foreign(type), in_);
  }
  void report_unsupported(UnsupportedReason reason, std::string_view detail) {
    if (in_.ok()) stop_unless(visitor_.unsupported_value(reason, detail), in_);
  }

  double parse_score(std::string_view text) {
    double score = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), score);
    if (error != std::errc() || end != text.data() + text.size() || std::isnan(score)) in_.fail(kBadScore);
    return score;
  }

  double read_score() {
    constexpr std::uint8_t kNan = 253;
    constexpr std::uint8_t kInfinity = 254;
    constexpr std::uint8_t kMinusInfinity = 255;
    if (form_ == Form::kZset) {
      const auto score = std::bit_cast<double>(in_.little(sizeof(double)));
      if (std::isnan(score)) in_.fail(kBadScore);
      return score;
    }
    const std::uint8_t length = in_.byte();
    if (length == kInfinity) return std::numeric_limits<double>::infinity();
    if (length == kMinusInfinity) return -std::numeric_limits<double>::infinity();
    in_.raw(length == kNan ? 0 : length, value_);
    return parse_score(value_.view());
  }

  Item read_item(Type type) {
    in_.text(name_);
    if (type != Type::kHash && type != Type::kZset) return {name_.view()};
    name_.keep();
    if (type == Type::kZset) return {.name = name_.view(), .score = read_score()};
    in_.text(value_);
    return {name_.view(), value_.view()};
  }

  void read_one_by_one() {
    const Type type = type_of(form_);
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) give(read_item(type));
  }

  template <typename Items>
  void read_compact(Items items) {
    const Type type = type_of(form_);
    while (in_.ok() && items.next(name_)) {
      Item item{name_.view()};
      if ((type == Type::kHash || type == Type::kZset) && !items.next(value_))
        return in_.fail(Items::kDamagedMessage);
      if (type == Type::kHash) item.value = value_.view();
      if (type == Type::kZset) item.score = parse_score(value_.view());
      give(item);
    }
    if (!items.ok()) in_.fail(Items::kDamagedMessage);
  }

  // Reads a list that is stored in nodes, each of which holds one item or a compact collection of items.
  void read_quicklist() {
    constexpr std::uint64_t kOneItem = 1;
    constexpr std::uint64_t kManyItems = 2;
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      if (form_ == Form::kZiplists) {
        read_compact(Ziplist(whole()));
      } else if (const std::uint64_t kind = in_.length(); kind == kManyItems) {
        read_compact(Listpack(whole(), in_.options().scope));
      } else if (kind == kOneItem) {
        give({whole()});
      } else {
        in_.fail("a node of a list is of an unknown kind");
      }
    }
  }

  void give_timed_field(bool has_deadline, std::int64_t deadline) {
    give({.name = name_.view(),
          .value = value_.view(),
          .may_expire = true,
          .deadline = has_deadline ? std::clamp<std::int64_t>(deadline, 1, limits::kFieldDeadlineMax) : -1});
  }

  // In Redis's forms, a field's time is 0 for no expiry, and otherwise 1 plus its distance from the earliest
  // expiry.
  void read_timed_hash() {
    const std::uint64_t earliest = form_ == Form::kTimedHash ? in_.little(sizeof(std::int64_t)) : 1;
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      const std::uint64_t time = in_.length();
      read_item(Type::kHash);
      give_timed_field(time != 0, static_cast<std::int64_t>(earliest + time - 1));
    }
  }

  void read_valkey_timed_hash() {
    for (std::uint64_t left = in_.length(); left > 0 && in_.ok(); --left) {
      read_item(Type::kHash);
      value_.keep();
      const auto deadline = static_cast<std::int64_t>(in_.little(sizeof(std::int64_t)));
      give_timed_field(deadline != -1, deadline);
    }
  }

  void read_timed_listpack() {
    // The earliest expiry is skipped, because it is unreliable: it remains after HPERSIST.
    if (form_ == Form::kTimedHashInListpack) in_.skip(sizeof(std::int64_t));
    Listpack items(whole());
    Text time;
    while (in_.ok() && items.next(name_)) {
      const auto deadline = items.next(value_) && items.next(time) ? parse_int64(time.view()) : std::nullopt;
      if (!deadline) return in_.fail(Listpack::kDamagedMessage);
      give_timed_field(*deadline != 0, *deadline);
    }
    if (!items.ok()) in_.fail(Listpack::kDamagedMessage);
  }

  void give_stream() {
    const Stream stream = read_stream(in_, form_);
    if (stream.is_too_large)
      return report_unsupported(UnsupportedReason::kTooLarge,
                                fmt::format("the stream has more than {} bytes", stream_bytes_max));
    if (in_.ok()) stop_unless(visitor_.stream(stream), in_);
  }

  void read_other() {
    if (form_ == Form::kArray) {
      skip_array(in_);
      return give_foreign(sparse_arrays());
    }
    const auto [name, encoding] = read_module_type(in_);
    if (form_ == Form::kOldModule) {
      return in_.fail(
          fmt::format("a value of the module type {} is in a form that only the module can skip; delete the "
                      "key at the source, "
                      "or save the file with Redis 4.0 or later",
                      name));
    }
    if (name == kDocumentModuleType && in_.options().keeps_redis88)
      return read_document(in_, encoding, visitor_);
    skip_module_parts(in_);
    if (const ForeignType* known = foreign_type_of_module(name)) return give_foreign(*known);
    report_unsupported(UnsupportedReason::kOtherType,
                       fmt::format("it is a value of the module type {}", name));
  }

  Input& in_;
  Form form_;
  ValueVisitor& visitor_;
  Text whole_;
  Text name_;
  Text value_;
};

}  // namespace

void read_value(Input& in, Form form, ValueVisitor& visitor) {
  if (form != Form::kString) return ValueParser(in, form, visitor).read();
  in.pieces([&in, &visitor](std::string_view piece, bool is_last) {
    stop_unless(visitor.string_piece(piece, is_last), in);
  });
}

}  // namespace ringhold::rdb
