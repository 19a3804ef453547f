#include "common/formats/dump_payload.h"

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold::dumps {

namespace {

constexpr std::uint16_t kVersion = 10;  // of Redis 7.0's RDB files
constexpr std::size_t kVersionBytes = 2;
constexpr std::size_t kChecksumBytes = 8;
constexpr std::size_t kFooterBytes = kVersionBytes + kChecksumBytes;
constexpr std::uint8_t kLibraryMark = 245;

// Redis's numbers. Of the compact ones, a whole collection is one text.
enum class Form : std::uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kZsetOfTexts = 3,
  kHash = 4,
  kZset = 5,
  kListInZiplist = 10,
  kIntegers = 11,
  kZsetInZiplist = 12,
  kHashInZiplist = 13,
  kZiplists = 14,
  kOldStream = 15,
  kHashInListpack = 16,
  kZsetInListpack = 17,
  kListpacks = 18,
  kStream = 19,
};

std::uint64_t crc64(std::string_view bytes) {
  static constexpr auto kTable = [] {
    constexpr std::uint64_t kPolynomial = 0x95AC9329AC4BC9B5U;  // Jones's, its bits in reverse
    std::array<std::uint64_t, 256> table{};
    for (std::uint64_t i = 0; i < table.size(); ++i) {
      std::uint64_t rest = i;
      for (int bit = 0; bit < 8; ++bit) rest = rest >> 1U ^ ((rest & 1U) != 0 ? kPolynomial : 0);
      table[i] = rest;
    }
    return table;
  }();
  std::uint64_t crc = 0;
  for (const char byte : bytes) crc = kTable[(crc ^ static_cast<unsigned char>(byte)) & 0xFFU] ^ crc >> 8U;
  return crc;
}

std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i)
    value |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << 8 * i;
  return value;
}

// What has been read past the end, or was too long, is nothing; ok() tells in the end.
class Input {
 public:
  explicit Input(std::string_view bytes) : left_(bytes) {}

  bool ok() const { return ok_; }
  void fail() {
    ok_ = false;
    left_ = {};
  }
  std::size_t left() const { return left_.size(); }
  std::string_view take(std::uint64_t bytes) {
    if (bytes > left_.size()) {
      fail();
      return {};
    }
    const std::string_view taken = left_.substr(0, static_cast<std::size_t>(bytes));
    left_.remove_prefix(taken.size());
    return taken;
  }
  std::uint8_t byte() { return static_cast<std::uint8_t>(little(1)); }
  std::uint64_t little(unsigned bytes) { return little_endian(take(bytes)); }
  std::int64_t little_signed(unsigned bytes) {
    const unsigned unused = 64 - 8 * bytes;
    return static_cast<std::int64_t>(little(bytes) << unused) >> unused;
  }
  std::uint64_t big(unsigned bytes) {
    std::uint64_t value = 0;
    for (const char byte : take(bytes)) value = value << 8U | static_cast<unsigned char>(byte);
    return value;
  }

 private:
  std::string_view left_;
  bool ok_ = true;
};

// An item where the input has it, or in a place of its own.
class Text {
 public:
  std::string_view view() const { return is_own_ ? std::string_view(own_) : view_; }
  void set(std::string_view view) {
    view_ = view;
    is_own_ = false;
  }
  void set(std::int64_t number) { own() = std::to_string(number); }
  std::string& own() {
    is_own_ = true;
    own_.clear();
    return own_;
  }

 private:
  std::string own_;
  std::string_view view_;
  bool is_own_ = false;
};

// LZF: runs of new bytes, and references to what is up to 8 KB back.
bool unpack(std::string_view packed, std::uint64_t size, std::string& out) {
  constexpr unsigned kRunsEnd = 32;
  constexpr unsigned kLongReference = 7;
  Input in(packed);
  while (in.left() > 0 && out.size() <= size) {
    const unsigned control = in.byte();
    if (control < kRunsEnd) {
      out.append(in.take(control + 1));
      continue;
    }
    std::size_t count = control >> 5U;
    if (count == kLongReference) count += in.byte();
    const std::size_t back = ((control & 0x1FU) << 8U | in.byte()) + 1;
    if (back > out.size()) return false;
    for (count += 2; count > 0; --count) out += out[out.size() - back];
  }
  return in.ok() && out.size() == size;
}

bool parse_score(std::string_view text, double& score) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), score);
  return error == std::errc() && end == text.data() + text.size() && !std::isnan(score);
}

// The values behind the form.
class Values {
 public:
  Values(std::string_view bytes, std::uint64_t item_bytes_max)
      : in_(bytes), item_bytes_max_(item_bytes_max) {}

  bool ok() const { return in_.ok(); }
  bool at_end() const { return in_.left() == 0; }
  std::uint8_t byte() { return in_.byte(); }

  std::uint64_t length() {
    const Length length = read_length();
    if (length.is_packed) in_.fail();
    return length.value;
  }

  void text(Text& text) {
    const Length length = read_length();
    if (length.value > item_bytes_max_) return in_.fail();
    if (!length.is_packed) return text.set(in_.take(length.value));
    constexpr std::uint64_t kIntegerForms = 3;
    if (length.value < kIntegerForms) return text.set(in_.little_signed(1U << length.value));
    if (length.value > kIntegerForms) return in_.fail();
    const std::uint64_t packed = this->length();
    const std::uint64_t size = this->length();
    if (size > item_bytes_max_ || size > unpacked_left_) return in_.fail();
    unpacked_left_ -= size;
    if (!unpack(in_.take(packed), size, text.own())) in_.fail();
  }

  double score() {
    const double score = std::bit_cast<double>(in_.little(sizeof(double)));
    if (std::isnan(score)) in_.fail();
    return score;
  }

  double score_text() {
    constexpr std::uint8_t kNan = 253;
    constexpr std::uint8_t kInfinity = 254;
    constexpr std::uint8_t kMinusInfinity = 255;
    const std::uint8_t length = in_.byte();
    if (length == kInfinity) return std::numeric_limits<double>::infinity();
    if (length == kMinusInfinity) return -std::numeric_limits<double>::infinity();
    double score = 0;
    if (length == kNan || !parse_score(in_.take(length), score)) in_.fail();
    return score;
  }

 private:
  struct Length {
    std::uint64_t value;
    bool is_packed = false;  // then it says how
  };
  Length read_length() {
    constexpr std::uint8_t kFourBytes = 0x80;
    constexpr std::uint8_t kEightBytes = 0x81;
    const std::uint8_t first = in_.byte();
    const std::uint64_t rest = first & 0x3FU;
    switch (first >> 6U) {
      case 0:
        return {rest};
      case 1:
        return {rest << 8U | in_.byte()};
      case 3:
        return {rest, true};
      default:
        if (first == kFourBytes) return {in_.big(4)};
        if (first == kEightBytes) return {in_.big(8)};
        in_.fail();
        return {0};
    }
  }

  Input in_;
  std::uint64_t item_bytes_max_;
  std::uint64_t unpacked_left_ = limits::kBulkBytesMax;  // of all items together: a few bytes may hold many
};

// The three kinds of texts that are whole collections. Each gives the next item; false: there is none.

class Integers {
 public:
  explicit Integers(std::string_view bytes) : in_(bytes) {
    width_ = static_cast<unsigned>(in_.little(4));
    left_ = in_.little(4);
    if ((width_ != 2 && width_ != 4 && width_ != 8) || left_ * width_ != in_.left()) in_.fail();
  }
  bool ok() const { return in_.ok(); }
  bool next(Text& text) {
    if (in_.left() == 0) return false;
    text.set(in_.little_signed(width_));
    return true;
  }

 private:
  Input in_;
  unsigned width_;
  std::uint64_t left_;
};

constexpr std::uint8_t kListEnd = 0xFF;  // of both kinds below

class Listpack {
 public:
  explicit Listpack(std::string_view bytes) : in_(bytes) {
    constexpr unsigned kCountBytes = 2;
    if (in_.little(4) != bytes.size()) in_.fail();
    in_.take(kCountBytes);
  }
  bool ok() const { return in_.ok(); }
  bool next(Text& text) {
    const std::size_t before = in_.left();
    const std::uint8_t first = in_.byte();
    if (!in_.ok() || first == kListEnd) return false;
    read(first, text);
    // Its own length stands behind it, for those who come from there.
    const std::size_t bytes = before - in_.left();
    std::uint64_t length_bytes = 1;
    for (const std::size_t most : {127U, 16382U, 2097150U, 268435454U}) length_bytes += bytes > most ? 1 : 0;
    in_.take(length_bytes);
    return in_.ok();
  }

 private:
  void read(std::uint8_t first, Text& text) {
    if (first < 0x80) return text.set(std::int64_t{first});
    if (first < 0xC0) return text.set(in_.take(first & 0x3FU));
    if (first < 0xE0) {
      const std::int64_t number = (first & 0x1F) << 8 | in_.byte();
      return text.set(number >= 1 << 12 ? number - (1 << 13) : number);
    }
    if (first < 0xF0) {
      const std::uint64_t length = (first & 0x0FU) << 8U | in_.byte();
      return text.set(in_.take(length));
    }
    switch (first) {
      case 0xF0:
        return text.set(in_.take(in_.little(4)));
      case 0xF1:
        return text.set(in_.little_signed(2));
      case 0xF2:
        return text.set(in_.little_signed(3));
      case 0xF3:
        return text.set(in_.little_signed(4));
      case 0xF4:
        return text.set(in_.little_signed(8));
      default:
        return in_.fail();
    }
  }

  Input in_;
};

// Of Redis before 7.0.
class Ziplist {
 public:
  explicit Ziplist(std::string_view bytes) : in_(bytes) {
    constexpr unsigned kLastAndCountBytes = 6;
    if (in_.little(4) != bytes.size()) in_.fail();
    in_.take(kLastAndCountBytes);
  }
  bool ok() const { return in_.ok(); }
  bool next(Text& text) {
    constexpr std::uint8_t kLongLength = 0xFE;
    const std::uint8_t length_before = in_.byte();
    if (!in_.ok() || length_before == kListEnd) return false;
    if (length_before == kLongLength) in_.take(4);
    read(in_.byte(), text);
    return in_.ok();
  }

 private:
  void read(std::uint8_t first, Text& text) {
    if (first < 0x40) return text.set(in_.take(first));
    if (first < 0x80) {
      const std::uint64_t length = (first & 0x3FU) << 8U | in_.byte();
      return text.set(in_.take(length));
    }
    switch (first) {
      case 0x80:
        return text.set(in_.take(in_.big(4)));
      case 0xC0:
        return text.set(in_.little_signed(2));
      case 0xD0:
        return text.set(in_.little_signed(4));
      case 0xE0:
        return text.set(in_.little_signed(8));
      case 0xF0:
        return text.set(in_.little_signed(3));
      case 0xFE:
        return text.set(in_.little_signed(1));
      default:
        if (first <= 0xF0 || first > 0xFD) return in_.fail();
        return text.set(std::int64_t{first & 0x0F} - 1);
    }
  }

  Input in_;
};

using Visit = Reader::Visit;

// Gives each item of a compact collection, or each two that belong together.
template <typename Items>
bool visit_items(Items items, Type type, const Visit& visit) {
  Text name;
  Text value;
  while (items.next(name)) {
    Item item{name.view()};
    if (type == Type::kHash || type == Type::kZset) {
      if (!items.next(value)) return false;
      if (type == Type::kHash) item.value = value.view();
      if (type == Type::kZset && !parse_score(value.view(), item.score)) return false;
    }
    visit(item);
  }
  return items.ok();
}

// Of a list in pieces, each of which is one item or many.
bool visit_pieces(Values& values, Form form, const Visit& visit) {
  constexpr std::uint64_t kOneItem = 1;
  constexpr std::uint64_t kManyItems = 2;
  Text piece;
  for (std::uint64_t left = values.length(); left > 0 && values.ok(); --left) {
    const std::uint64_t kind = form == Form::kListpacks ? values.length() : kManyItems;
    values.text(piece);
    if (!values.ok() || (kind != kOneItem && kind != kManyItems)) return false;
    if (kind == kOneItem) {
      visit({piece.view()});
    } else if (!(form == Form::kListpacks ? visit_items(Listpack(piece.view()), Type::kList, visit)
                                          : visit_items(Ziplist(piece.view()), Type::kList, visit))) {
      return false;
    }
  }
  return values.ok();
}

bool visit_one_by_one(Values& values, Form form, const Visit& visit) {
  Text name;
  Text value;
  for (std::uint64_t left = values.length(); left > 0 && values.ok(); --left) {
    values.text(name);
    Item item{name.view()};
    if (form == Form::kHash) {
      values.text(value);
      item.value = value.view();
    } else if (form == Form::kZset) {
      item.score = values.score();
    } else if (form == Form::kZsetOfTexts) {
      item.score = values.score_text();
    }
    if (values.ok()) visit(item);
  }
  return values.ok();
}

bool visit_all(std::string_view bytes, Form form, Type type, std::uint64_t item_bytes_max,
               const Visit& visit) {
  Values values(bytes, item_bytes_max);
  switch (form) {
    case Form::kList:
    case Form::kSet:
    case Form::kHash:
    case Form::kZset:
    case Form::kZsetOfTexts:
      return visit_one_by_one(values, form, visit);
    case Form::kZiplists:
    case Form::kListpacks:
      return visit_pieces(values, form, visit);
    default:
      break;
  }
  Text text;
  values.text(text);
  if (!values.ok()) return false;
  switch (form) {
    case Form::kIntegers:
      return visit_items(Integers(text.view()), type, visit);
    case Form::kHashInListpack:
    case Form::kZsetInListpack:
      return visit_items(Listpack(text.view()), type, visit);
    case Form::kListInZiplist:
    case Form::kHashInZiplist:
    case Form::kZsetInZiplist:
      return visit_items(Ziplist(text.view()), type, visit);
    default:
      visit({text.view()});
      return true;
  }
}

}  // namespace

bool Reader::is_intact() const {
  if (payload_.size() < kFooterBytes) return false;
  const std::string_view footer = payload_.substr(payload_.size() - kFooterBytes);
  return little_endian(footer.substr(0, kVersionBytes)) <= kVersion &&
         little_endian(footer.substr(kVersionBytes)) ==
             crc64(payload_.substr(0, payload_.size() - kChecksumBytes));
}

std::optional<Type> Reader::type() const {
  if (payload_.size() <= kFooterBytes) return std::nullopt;
  switch (static_cast<Form>(payload_[0])) {
    case Form::kString:
      return Type::kString;
    case Form::kList:
    case Form::kListInZiplist:
    case Form::kZiplists:
    case Form::kListpacks:
      return Type::kList;
    case Form::kSet:
    case Form::kIntegers:
      return Type::kSet;
    case Form::kHash:
    case Form::kHashInZiplist:
    case Form::kHashInListpack:
      return Type::kHash;
    case Form::kZset:
    case Form::kZsetOfTexts:
    case Form::kZsetInZiplist:
    case Form::kZsetInListpack:
      return Type::kZset;
    case Form::kOldStream:
    case Form::kStream:
      return Type::kStream;
  }
  return std::nullopt;
}

bool Reader::read(const Visit& visit) const {
  bool is_empty = true;
  const std::string_view bytes = payload_.substr(1, payload_.size() - 1 - kFooterBytes);
  const bool is_read = visit_all(bytes, static_cast<Form>(payload_[0]), *type(), item_bytes_max_,
                                 [&is_empty, &visit](const Item& item) {
                                   is_empty = false;
                                   visit(item);
                                 });
  return is_read && !is_empty;
}

void Writer::begin(Type type, std::size_t items) {
  INVARIANT(type != Type::kStream);
  out_ += static_cast<char>(type);
  if (type != Type::kString) length(items);
}

void Writer::text(std::string_view text) {
  constexpr std::size_t kInt32CharsMax = 11;
  const auto integer = text.size() <= kInt32CharsMax ? parse_int64(text) : std::nullopt;
  if (integer && *integer == static_cast<std::int32_t>(*integer)) {
    const unsigned form = *integer == static_cast<std::int8_t>(*integer)    ? 0
                          : *integer == static_cast<std::int16_t>(*integer) ? 1
                                                                            : 2;
    out_ += static_cast<char>(0xC0U | form);
    return number(static_cast<std::uint64_t>(*integer), 1U << form);
  }
  length(text.size());
  out_ += text;
}

void Writer::library(std::string_view code) {
  out_ += static_cast<char>(kLibraryMark);
  text(code);
}

void Writer::score(double score) {
  number(std::bit_cast<std::uint64_t>(score), sizeof(score));
}

std::string Writer::finish() && {
  number(kVersion, kVersionBytes);
  number(crc64(out_), kChecksumBytes);
  return std::move(out_);
}

void Writer::length(std::uint64_t length) {
  if (length < 1U << 6U) {
    out_ += static_cast<char>(length);
  } else if (length < 1U << 14U) {
    out_ += static_cast<char>(0x40U | length >> 8U);
    out_ += static_cast<char>(length);
  } else {
    const unsigned bytes = length > std::numeric_limits<std::uint32_t>::max() ? 8 : 4;
    out_ += static_cast<char>(bytes == 8 ? 0x81 : 0x80);
    for (unsigned left = bytes; left > 0; --left) out_ += static_cast<char>(length >> 8 * (left - 1));
  }
}

std::string write_libraries(std::span<const std::string_view> codes) {
  Writer writer;
  for (const std::string_view code : codes) writer.library(code);
  return std::move(writer).finish();
}

Result<std::vector<std::string>> read_libraries(std::string_view payload) {
  if (!Reader(payload, limits::kScriptTextBytesMax).is_intact())
    return Error{"ERR DUMP payload version or checksum are wrong"};
  std::string_view left = payload.substr(0, payload.size() - kFooterBytes);
  Values values(left, limits::kScriptTextBytesMax);
  std::vector<std::string> codes;
  Text code;
  while (values.ok() && !values.at_end()) {
    if (values.byte() != kLibraryMark) return Error{"ERR given type is not a function"};
    values.text(code);
    codes.emplace_back(code.view());
  }
  if (!values.ok()) return Error{"ERR failed loading functions: Bad data format"};
  return codes;
}

// The lowest byte first.
void Writer::number(std::uint64_t value, unsigned bytes) {
  for (unsigned i = 0; i < bytes; ++i) out_ += static_cast<char>(value >> 8 * i);
}

}  // namespace ringhold::dumps
