#include "common/json/path.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "common/base/utf8.h"
#include "common/json/canonical.h"
#include "common/json/limits.h"
#include "common/json/text.h"

namespace ringhold::json {

namespace {

// A recursive descent parser for paths. The private functions return false after an error.
class PathParser {
 public:
  explicit PathParser(std::string_view text) : in_(text), is_legacy_(Path::is_legacy(text)) {}

  Result<Path> read() && {
    if (read_all()) return std::move(path_);
    return Error{fmt::format("{} at position {}", cause_, at_ + 1)};
  }

 private:
  using Index = std::size_t;

  bool fail(std::string_view cause) {
    cause_ = cause;
    return false;
  }
  char peek() const { return at_ < in_.size() ? in_[at_] : '\0'; }
  void skip_blanks() {
    while (peek() == ' ' || peek() == '\t' || peek() == '\n' || peek() == '\r') ++at_;
  }
  bool take(std::string_view word) {
    const bool is_there = in_.substr(at_).starts_with(word);
    at_ += is_there ? word.size() : 0;
    return is_there;
  }
  bool take_token(std::string_view word) {
    skip_blanks();
    return take(word);
  }

  bool read_all() {
    static_assert(limits::kPathBytesMax == 64 * limits::kKiB);
    if (in_.size() > limits::kPathBytesMax) return fail("the path is longer than 64 KB");
    path_.selectors.reserve(4);
    if (!is_legacy_) {
      ++at_;
    } else if (peek() != '.' && peek() != '[' && !read_name(path_.selectors.emplace_back())) {
      return false;
    }
    if (!read_segments(path_.selectors)) return false;
    skip_blanks();
    return at_ == in_.size() || fail("expected '.' or '['");
  }

  bool read_segments(Selectors& selectors) {
    while (peek() == '.' || peek() == '[') {
      const bool descends = take("..");
      if (!descends) take(".");
      if (take("[")) {
        if (!read_union(selectors, descends)) return false;
        continue;
      }
      Selector& selector = selectors.emplace_back(Selector{.descends = descends});
      if (take("*")) {
        selector.kind = Selector::Kind::kWildcard;
      } else if (!read_name(selector)) {
        return false;
      }
    }
    return true;
  }

  bool ends_name(char byte) const {
    switch (byte) {
      case '.':
      case '[':
      case ']':
      case '(':
      case ')':
      case '"':
      case '\'':
      case '*':
      case '?':
      case ',':
        return true;
      case ' ':
      case '\t':
      case '\n':
      case '\r':
        return !is_legacy_ || depth_ > 0;
      case '<':
      case '>':
      case '=':
      case '!':
      case '&':
      case '|':
        return depth_ > 0;
      default:
        return false;
    }
  }

  // Validates and escapes each character, because a command may insert the name into a document.
  bool read_name_character(std::string& name) {
    if (static_cast<std::uint8_t>(in_[at_]) < 0x80) {
      append_escaped(name, in_[at_++]);
      return true;
    }
    const std::size_t length = utf8_sequence_length(in_.substr(at_));
    name += in_.substr(at_, length);
    at_ += length;
    return length > 0 || fail("invalid UTF-8");
  }

  bool read_name(Selector& selector) {
    selector.name += '"';
    while (at_ < in_.size() && !ends_name(in_[at_])) {
      if (!read_name_character(selector.name)) return false;
    }
    selector.name += '"';
    return selector.name.size() > 2 || fail("expected a name");
  }

  bool read_quoted(std::string& string) {
    const char quote = in_[at_++];
    string += '"';
    while (peek() != quote) {
      if (at_ == in_.size()) return fail("expected a closing quote");
      if (take("\\'")) {
        string += '\'';
      } else if (peek() == '\\') {
        if (!read_escape(in_, at_, string)) return fail("invalid escape");
      } else if (!read_name_character(string)) {
        return false;
      }
    }
    ++at_;
    string += '"';
    return true;
  }

  bool read_union(Selectors& selectors, bool descends) {
    do {
      Selector selector{.descends = descends, .ends_segment = false};
      if (!read_selector(selector)) return false;
      selectors.push_back(std::move(selector));
    } while (take_token(","));
    selectors.back().ends_segment = true;
    return take("]") || fail("expected ']'");
  }

  bool read_selector(Selector& selector) {
    skip_blanks();
    if (peek() == '"' || peek() == '\'') return read_quoted(selector.name);
    if (take("*")) {
      selector.kind = Selector::Kind::kWildcard;
      return true;
    }
    if (take("?")) {
      Index expression = 0;
      selector.kind = Selector::Kind::kFilter;
      if (!read_nested(expression)) return false;
      selector.first = static_cast<std::int64_t>(expression);
      return true;
    }
    selector.first = take_integer();
    selector.kind = take_token(":") ? Selector::Kind::kSlice : Selector::Kind::kIndex;
    if (selector.kind == Selector::Kind::kIndex)
      return selector.first || fail("expected an index, a name in quotes, '*' or '?'");
    selector.end = take_integer();
    if (take_token(":")) selector.step = take_integer().value_or(1);
    return true;
  }

  // Consumes an integer, and clamps it to 2^32 in magnitude. That is beyond the end of any array, and sums of
  // such values cannot overflow.
  std::optional<std::int64_t> take_integer() {
    constexpr std::int64_t kFar = std::int64_t{1} << 32U;
    skip_blanks();
    std::int64_t number = peek() == '-' ? -kFar : kFar;
    const char* begin = in_.data() + at_;
    const char* end = std::from_chars(begin, in_.data() + in_.size(), number).ptr;
    at_ += static_cast<std::size_t>(end - begin);
    return end == begin ? std::nullopt : std::optional(std::clamp(number, -kFar, kFar));
  }

  // --- filters ---

  Index add(Expression::Kind kind, std::vector<Index> parts) {
    path_.expressions.push_back({kind, std::move(parts)});
    return path_.expressions.size() - 1;
  }

  bool read_nested(Index& expression) {
    static_assert(limits::kFilterDepthMax == 16);
    if (++depth_ > limits::kFilterDepthMax) return fail("more than 16 filters and parentheses are nested");
    if (!read_junction(Expression::Kind::kAny, expression)) return false;
    --depth_;
    return true;
  }

  bool read_junction(Expression::Kind kind, Index& expression) {
    const bool is_any = kind == Expression::Kind::kAny;
    std::vector<Index> parts;
    do {
      Index& part = parts.emplace_back();
      if (!(is_any ? read_junction(Expression::Kind::kAll, part) : read_test(part))) return false;
    } while (take_token(is_any ? "||" : "&&"));
    expression = parts.size() == 1 ? parts.front() : add(kind, std::move(parts));
    return true;
  }

  bool read_test(Index& expression) {
    const bool is_negated = take_token("!");
    if (take_token("(")) {
      if (!read_nested(expression)) return false;
      if (!take_token(")")) return fail("expected ')'");
    } else if (!read_comparison(expression)) {
      return false;
    }
    if (is_negated) expression = add(Expression::Kind::kNot, {expression});
    return true;
  }

  bool read_comparison(Index& expression) {
    using Kind = Expression::Kind;
    Index left = 0;
    if (!read_operand(left)) return false;
    skip_blanks();
    if (in_.substr(at_).starts_with("=~")) return fail("Ringhold has no regular expressions in filters");
    for (const std::string_view sign : {"==", "!=", "<=", ">=", "<", ">"}) {
      if (!take(sign)) continue;
      Index right = 0;
      if (!read_operand(right)) return false;
      if (sign[0] == '>') std::swap(left, right);
      const bool orders = sign[0] == '<' || sign[0] == '>';
      expression = add(!orders            ? Kind::kEqual
                       : sign.size() == 2 ? Kind::kLessOrEqual
                                          : Kind::kLess,
                       {left, right});
      if (sign == "!=") expression = add(Kind::kNot, {expression});
      return true;
    }
    expression = add(Kind::kExists, {left});
    return path_.operands[left].kind != Operand::Kind::kLiteral || fail("expected a comparison");
  }

  bool read_operand(Index& index) {
    Operand operand;
    skip_blanks();
    if (peek() == '@' || peek() == '$') {
      operand.kind = in_[at_++] == '@' ? Operand::Kind::kFromCurrent : Operand::Kind::kFromRoot;
      if (!read_segments(operand.selectors)) return false;
    } else if (!(peek() == '"' || peek() == '\'' ? read_quoted(operand.literal)
                                                 : read_literal(operand.literal))) {
      return false;
    }
    index = path_.operands.size();
    path_.operands.push_back(std::move(operand));
    return true;
  }

  bool read_literal(std::string& literal) {
    std::size_t end = number_end(in_, at_).value_or(at_);
    if (peek() == '[' || peek() == '{') end = container_end(in_, at_);
    for (const std::string_view word : {"true", "false", "null"}) {
      if (in_.substr(at_).starts_with(word)) end = at_ + word.size();
    }
    const Result<Canonical> value = Canonical::of(in_.substr(at_, end - at_));
    if (!value) return fail("expected '@', '$' or a value");
    literal = value->text();
    at_ = end;
    return true;
  }

  std::string_view in_;
  bool is_legacy_;
  std::size_t at_ = 0;
  std::uint32_t depth_ = 0;  // The current nesting of filters and parentheses.
  std::string_view cause_;
  Path path_;
};

}  // namespace

Result<Path> Path::parse(std::string_view text) {
  if (text == "$" || text == ".") return Path();
  return PathParser(text).read();
}

bool Path::is_definite() const {
  return std::ranges::all_of(selectors, [](const Selector& one) {
    return (one.kind == Selector::Kind::kName || one.kind == Selector::Kind::kIndex) && one.ends_segment &&
           !one.descends;
  });
}

}  // namespace ringhold::json
