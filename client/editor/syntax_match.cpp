#include "client/editor/syntax_match.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "common/base/text.h"

namespace ringhold::client {

namespace {

using Nodes = std::vector<SyntaxNode>;
using NodeKind = SyntaxNode::Kind;

std::string render(const SyntaxNode& node);

void append_word(std::string& text, std::string_view word) {
  if (word.empty()) return;
  if (!text.empty()) text += ' ';
  text += word;
}

std::string render_all(std::span<const SyntaxNode> nodes) {
  std::string text;
  for (const SyntaxNode& node : nodes) append_word(text, render(node));
  return text;
}

// Renders a node without its token, brackets and repetition.
std::string render_body(const SyntaxNode& node) {
  switch (node.kind) {
    case NodeKind::kValue:
      return node.name;
    case NodeKind::kToken:
      return node.token;
    case NodeKind::kBlock:
      return render_all(node.children);
    case NodeKind::kOneOf:
      break;
  }
  std::string text;
  for (const SyntaxNode& child : node.children) text += (text.empty() ? "" : " | ") + render(child);
  return text;
}

std::string render(const SyntaxNode& node) {
  std::string text = node.kind == NodeKind::kToken ? "" : node.token;
  std::string body = render_body(node);
  if (node.kind == NodeKind::kOneOf && (!node.optional || !text.empty())) body = fmt::format("<{}>", body);
  append_word(text, body);
  if (node.multiple) text += fmt::format(" [{} ...]", body);  // The token is not repeated.
  return node.optional ? fmt::format("[{}]", text) : text;
}

// Adds the keywords and the value with which a node can begin.
void collect_starts(const SyntaxNode& node, SyntaxRest& rest) {
  if (!node.token.empty()) {
    rest.tokens.push_back(node.token);
  } else if (node.kind == NodeKind::kValue) {
    if (rest.value.empty()) rest.value = node.name;
  } else if (node.kind == NodeKind::kOneOf) {
    for (const SyntaxNode& child : node.children) collect_starts(child, rest);
  } else {
    for (const SyntaxNode& child : node.children) {
      collect_starts(child, rest);
      if (!child.optional) return;
    }
  }
}

void collect_body_starts(const SyntaxNode& node, SyntaxRest& rest) {
  if (node.kind == NodeKind::kValue) {
    rest.value = node.name;
    return;
  }
  for (const SyntaxNode& child : node.children) {
    collect_starts(child, rest);
    if (node.kind == NodeKind::kBlock && !child.optional) return;
  }
}

class Matcher {
 public:
  explicit Matcher(std::span<const std::string_view> args) : args_(args) {}

  // The result of matching a syntax node. kNo means that the node does not match. kEnd means that the
  // arguments ended inside the node, and rest_ describes the syntax that remains.
  enum class MatchResult { kNo, kYes, kEnd };

  MatchResult sequence(std::span<const SyntaxNode> nodes) {
    std::size_t i = 0;
    while (i < nodes.size()) {
      if (nodes[i].optional) {
        std::size_t end = i;
        while (end < nodes.size() && nodes[end].optional) ++end;
        const MatchResult result = options(nodes.subspan(i, end - i), nodes.subspan(end));
        if (result != MatchResult::kYes) return result;
        i = end;
        continue;
      }
      if (at_end()) {
        rest_.text = render_all(nodes.subspan(i));
        collect_starts(nodes[i], rest_);
        return MatchResult::kEnd;
      }
      const MatchResult result = node(nodes[i], nodes.subspan(i + 1));
      if (result == MatchResult::kNo) return MatchResult::kNo;
      if (result == MatchResult::kEnd) {
        append_word(rest_.text, render_all(nodes.subspan(i + 1)));
        return result;
      }
      ++i;
    }
    return MatchResult::kYes;
  }

  bool at_end() const { return at_ == args_.size(); }
  SyntaxRest take_rest() { return std::move(rest_); }

 private:
  bool at_token(std::string_view token) const { return !at_end() && equals_ignore_case(args_[at_], token); }

  // Matches the consecutive optional nodes in `run`, each at most once and in any order. `behind` holds the
  // nodes that follow them.
  MatchResult options(std::span<const SyntaxNode> run, std::span<const SyntaxNode> behind) {
    std::vector<bool> used(run.size(), false);
    while (!at_end()) {
      const MatchResult result = next_option(run, behind, used);
      if (result == MatchResult::kNo) return MatchResult::kYes;
      if (result == MatchResult::kEnd) {
        append_unused(run, used);
        append_word(rest_.text, render_all(behind));
        if (open_ended_) collect_next(run, behind, used);
        return result;
      }
    }
    append_unused(run, used);
    append_word(rest_.text, render_all(behind));
    collect_next(run, behind, used);
    return MatchResult::kEnd;
  }

  // Tries options that begin with a keyword before options that accept any value.
  MatchResult next_option(std::span<const SyntaxNode> run, std::span<const SyntaxNode> behind,
                          std::vector<bool>& used) {
    for (const bool by_word : {true, false}) {
      for (std::size_t i = 0; i < run.size(); ++i) {
        if (used[i] || begins_with_token(run[i]) != by_word) continue;
        const std::size_t before = at_;
        const auto outer = std::exchange(other_keywords_, tokens_of_others(run, i, used));
        const MatchResult result = node(run[i], behind);
        other_keywords_ = outer;
        if (result == MatchResult::kNo) {
          at_ = before;
          continue;
        }
        used[i] = true;
        return result;
      }
    }
    return MatchResult::kNo;
  }

  static std::vector<std::string_view> tokens_of_others(std::span<const SyntaxNode> run, std::size_t self,
                                                        const std::vector<bool>& used) {
    SyntaxRest starts;
    for (std::size_t i = 0; i < run.size(); ++i) {
      if (i != self && !used[i]) collect_starts(run[i], starts);
    }
    return starts.tokens;
  }

  static bool begins_with_token(const SyntaxNode& node) {
    SyntaxRest starts;
    collect_starts(node, starts);
    return !starts.tokens.empty();
  }

  void append_unused(std::span<const SyntaxNode> run, const std::vector<bool>& used) {
    for (std::size_t i = 0; i < run.size(); ++i) {
      if (!used[i]) append_word(rest_.text, render(run[i]));
    }
  }
  void collect_next(std::span<const SyntaxNode> run, std::span<const SyntaxNode> behind,
                    const std::vector<bool>& used) {
    for (std::size_t i = 0; i < run.size(); ++i) {
      if (!used[i]) collect_starts(run[i], rest_);
    }
    if (!behind.empty()) collect_starts(behind.front(), rest_);
  }

  MatchResult node(const SyntaxNode& node, std::span<const SyntaxNode> behind) {
    if (!node.multiple) return once(node, true);
    const auto expected = std::exchange(last_numkeys_, std::nullopt);
    std::size_t taken = 0;
    while (!at_end()) {
      if (taken > 0 && (expected ? taken >= *expected : is_other_option_next(behind)))
        return MatchResult::kYes;
      const std::size_t before = at_;
      const MatchResult result = once(node, taken == 0);
      if (result == MatchResult::kEnd) {
        append_word(rest_.text, fmt::format("[{} ...]", render_body(node)));
        return result;
      }
      if (result == MatchResult::kNo) {
        at_ = before;
        return taken == 0 ? MatchResult::kNo : MatchResult::kYes;
      }
      ++taken;
    }
    if (expected && taken >= *expected) return MatchResult::kYes;
    return finish_repetition(node, expected ? std::span<const SyntaxNode>() : behind, !expected);
  }

  // Handles a repeated node when all arguments are consumed and more repetitions may follow.
  MatchResult finish_repetition(const SyntaxNode& node, std::span<const SyntaxNode> behind, bool may_end) {
    rest_.text = fmt::format("[{} ...]", render_body(node));
    collect_body_starts(node, rest_);
    open_ended_ = may_end;
    if (!behind.empty()) collect_starts(behind.front(), rest_);
    return MatchResult::kEnd;
  }

  // During a repetition, returns true if the next argument is the keyword of another option.
  bool is_other_option_next(std::span<const SyntaxNode> behind) const {
    for (const std::string_view token : other_keywords_) {
      if (at_token(token)) return true;
    }
    for (const SyntaxNode& node : behind) {
      SyntaxRest starts;
      collect_starts(node, starts);
      for (const std::string_view token : starts.tokens) {
        if (at_token(token)) return true;
      }
      if (!node.optional) return false;
    }
    return false;
  }

  MatchResult once(const SyntaxNode& node, bool with_token) {
    if (with_token && !node.token.empty()) {
      if (!at_token(node.token)) return MatchResult::kNo;
      ++at_;
      if (node.kind == NodeKind::kToken) return MatchResult::kYes;
      if (at_end()) {
        SyntaxNode behind_token = node;
        behind_token.token.clear();
        behind_token.optional = behind_token.multiple = false;
        rest_.text = render(behind_token);
        collect_body_starts(node, rest_);
        return MatchResult::kEnd;
      }
    }
    if (node.kind == NodeKind::kBlock) return sequence(node.children);
    if (node.kind == NodeKind::kValue) {
      if (node.name == "numkeys") {
        const auto number = parse_uint64(args_[at_]);
        if (number) last_numkeys_ = static_cast<std::size_t>(*number);
      }
      ++at_;
      return MatchResult::kYes;
    }
    for (const SyntaxNode& child : node.children) {
      const std::size_t before = at_;
      const MatchResult result = once(child, true);
      if (result != MatchResult::kNo) return result;
      at_ = before;
    }
    return MatchResult::kNo;
  }

  std::span<const std::string_view> args_;
  std::size_t at_ = 0;
  std::optional<std::size_t> last_numkeys_;       // The value of the last numkeys argument.
  std::vector<std::string_view> other_keywords_;  // The keywords of the other options that may appear here.
  bool open_ended_ = false;
  SyntaxRest rest_;
};

}  // namespace

SyntaxRest rest_of_syntax(const std::vector<SyntaxNode>& nodes, std::span<const std::string_view> args) {
  Matcher matcher(args);
  if (matcher.sequence(nodes) != Matcher::MatchResult::kEnd) return {};
  return matcher.take_rest();
}

}  // namespace ringhold::client
