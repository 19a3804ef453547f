#include "common/json/selection.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "common/json/compare.h"
#include "common/json/text.h"

namespace ringhold::json {

namespace {

using Steps = std::span<const Selector>;

// An index of where a document's larger containers end. Without it, `..` would scan each byte once for every
// enclosing container.
class ContainerEnds {
 public:
  bool is_made() const { return is_made_; }

  void make(std::string_view text, Budget& budget) {
    constexpr std::size_t kBytesMin = 64;
    is_made_ = true;
    if (!budget.step(text.size())) return;
    std::vector<std::size_t> open;
    for (std::size_t at = 0; at < text.size(); at = text[at] == '"' ? string_end(text, at) : at + 1) {
      if (text[at] == '{' || text[at] == '[') {
        open.push_back(ends_.size());
        ends_.emplace_back(at, 0);
      } else if ((text[at] == '}' || text[at] == ']') && !open.empty()) {
        ends_[open.back()].second = static_cast<std::uint32_t>(at + 1);
        // A small container is not indexed. Its entry is the last, because the containers inside it are
        // smaller still, and have already been dropped.
        if (at - ends_[open.back()].first < kBytesMin) {
          ends_.pop_back();
        } else if (!budget.hold_item<End>()) {
          return;
        }
        open.pop_back();
      }
    }
  }

  // Returns the end of the container that begins at `at`, or 0 if the container is not indexed.
  std::size_t of(std::size_t at) const {
    const auto found = std::ranges::lower_bound(ends_, at, {}, &End::first);
    return found != ends_.end() && found->first == at ? found->second : 0;
  }

 private:
  using End = std::pair<std::uint32_t, std::uint32_t>;
  std::vector<End> ends_;
  bool is_made_ = false;
};

using ValueTest = std::function<bool(std::string_view)>;

// Receives the values that the evaluation of a path finds. If `all` is set, it collects them all. Otherwise
// the evaluation ends at the first value that passes `test`.
struct MatchSink {
  Matches* all = nullptr;
  const ValueTest* test = nullptr;  // If null, every value passes.
  bool has_passed = false;
};

// Evaluates a path depth first. A value's `end` stays 0 until it is needed, so `$.a.b` reads nothing after
// `b`. The private functions return false to end the walk.
class PathEvaluator {
 public:
  PathEvaluator(std::string_view text, const Path& path, Budget& budget)
      : text_(text), path_(path), budget_(budget) {}

  Matches matches_of(Steps steps) {
    Matches matches;
    MatchSink found{.all = &matches};
    if (!text_.empty()) follow(root(), steps, found);
    return matches;
  }

 private:
  Match root() const { return {.end = static_cast<std::uint32_t>(text_.size())}; }

  std::uint32_t end_of(std::size_t at) {
    std::size_t end = ends_.is_made() && is_container(kind_of(text_.substr(at))) ? ends_.of(at) : 0;
    if (end == 0) {
      end = value_end(text_, at);
      budget_.step(end - at);
    }
    return static_cast<std::uint32_t>(end);
  }

  bool arrive(Match value, MatchSink& found) {
    if (value.end == 0 && (found.all != nullptr || found.test != nullptr)) value.end = end_of(value.at);
    if (found.all == nullptr) {
      found.has_passed = found.test == nullptr || (*found.test)(value.in(text_));
      return !found.has_passed;
    }
    if (!budget_.add_match() || !budget_.hold_item<Match>()) return false;
    found.all->push_back(value);
    return true;
  }

  bool follow(const Match& value, Steps steps, MatchSink& found) {
    if (!budget_.step(limits::kValueSteps)) return false;
    if (steps.empty()) return arrive(value, found);
    if (!is_container(kind_of(text_.substr(value.at)))) return follow_scalar(value, steps, found);
    if (steps.front().descends && !ends_.is_made()) ends_.make(text_, budget_);
    std::size_t count = 1;
    while (!steps[count - 1].ends_segment) ++count;
    const bool goes_on = count == 1 && steps.front().kind != Selector::Kind::kSlice
                             ? choose(value, steps.front(), steps.subspan(1), found)
                             : choose_among_all(value, steps.first(count), steps.subspan(count), found);
    if (!goes_on || !steps.front().descends) return goes_on;
    return for_children(value, [&](const Match& child) { return follow(child, steps, found); });
  }

  // Applies the remaining selectors to a scalar, which only filters can select. A filter after `..` is
  // excluded, because it has already tested the scalar as a child of its parent. This is a loop and not a
  // recursion, because a path may have thousands of consecutive filters.
  bool follow_scalar(const Match& value, Steps steps, MatchSink& found) {
    const auto passes = [&](const Selector& step) {
      return step.kind == Selector::Kind::kFilter && step.ends_segment && !step.descends &&
             holds(static_cast<std::size_t>(step.first.value_or(0)), value);
    };
    return !path_.is_lenient || !std::ranges::all_of(steps, passes) || arrive(value, found);
  }

  std::int64_t clamp_index(std::int64_t index) const { return index < 0 && path_.is_lenient ? 0 : index; }

  bool enter(Children& children) {
    return children.enter() && budget_.step(limits::kValueSteps + children.name().size());
  }
  static Match child_of(const Match& parent, const Children& children, std::uint32_t end = 0) {
    return {static_cast<std::uint32_t>(children.start()), static_cast<std::uint32_t>(children.at()), end,
            parent.depth + 1};
  }

  template <typename Visit>
  bool for_children(const Match& parent, Visit&& visit) {
    for (Children children(text_, parent.at); enter(children);) {
      const Match child = child_of(parent, children, end_of(children.at()));
      if (!visit(child)) return false;
      children.leave_at(child.end);
    }
    return !budget_.is_spent();
  }

  // Continues the evaluation at the first child for which `is_wanted(children)` is true.
  template <typename IsWanted>
  bool follow_one(const Match& parent, Steps rest, MatchSink& found, IsWanted&& is_wanted) {
    for (Children children(text_, parent.at); enter(children); children.leave_at(end_of(children.at()))) {
      if (is_wanted(children)) return follow(child_of(parent, children), rest, found);
    }
    return !budget_.is_spent();
  }

  bool choose(const Match& parent, const Selector& selector, Steps rest, MatchSink& found) {
    const bool is_array = text_[parent.at] == '[';
    if (selector.kind == Selector::Kind::kName) {
      return is_array || follow_one(parent, rest, found, [&selector](const Children& children) {
               return children.name() == selector.name;
             });
    }
    if (selector.kind == Selector::Kind::kIndex) {
      if (!is_array) return true;
      std::int64_t before = selector.first.value_or(0);
      if (before < 0 && !for_children(parent, [&before](const Match&) { return (++before, true); }))
        return false;
      before = clamp_index(before);
      return before < 0 ||
             follow_one(parent, rest, found, [&before](const Children&) { return before-- == 0; });
    }
    return for_children(parent, [&](const Match& child) {
      const bool is_chosen = selector.kind == Selector::Kind::kWildcard ||
                             holds(static_cast<std::size_t>(selector.first.value_or(0)), child);
      return !is_chosen || follow(child, rest, found);
    });
  }

  // Applies the selectors of a union to `parent`. Its indexes and slices share one list of the array's
  // elements.
  bool choose_among_all(const Match& parent, Steps selectors, Steps rest, MatchSink& found) {
    std::optional<Matches> elements;
    for (const Selector& selector : selectors) {
      if (!budget_.step(limits::kValueSteps)) return false;
      if (selector.kind != Selector::Kind::kIndex && selector.kind != Selector::Kind::kSlice) {
        if (!choose(parent, selector, rest, found)) return false;
      } else if (text_[parent.at] == '[') {
        if (!elements && !list_elements(parent, elements.emplace())) return false;
        if (!choose_elements(*elements, selector, rest, found)) return false;
      }
    }
    if (elements) budget_.restore_bytes(budget_.bytes_left() + elements->size() * sizeof(Match));
    return true;
  }

  bool list_elements(const Match& array, Matches& elements) {
    std::size_t count = 0;
    if (!for_children(array, [&count](const Match&) { return (++count, true); })) return false;
    if (!budget_.hold(count * sizeof(Match))) return false;
    elements.reserve(count);
    return for_children(array,
                        [&elements](const Match& element) { return (elements.push_back(element), true); });
  }

  // Applies an index or a slice. See RFC 9535, section 2.3.4.2.2.
  bool choose_elements(const Matches& elements, const Selector& selector, Steps rest, MatchSink& found) {
    const auto size = static_cast<std::int64_t>(elements.size());
    const auto from_front = [size](std::int64_t index) { return index < 0 ? size + index : index; };
    const auto take = [&](std::int64_t index) {
      return follow(elements[static_cast<std::size_t>(index)], rest, found);
    };
    if (selector.kind == Selector::Kind::kIndex) {
      const std::int64_t index = clamp_index(from_front(selector.first.value_or(0)));
      return index < 0 || index >= size || take(index);
    }
    const std::int64_t step = selector.step;
    const std::int64_t lowest = step < 0 ? -1 : 0;
    const auto bound = [&](const std::optional<std::int64_t>& index, bool is_high) {
      return std::clamp(index ? from_front(*index) : is_high ? size : lowest, lowest, size + lowest);
    };
    const std::int64_t end = bound(selector.end, step > 0);
    for (std::int64_t at = bound(selector.first, step < 0); step > 0 ? at < end : step < 0 && at > end;
         at += step) {
      if (!take(at)) return false;
    }
    return true;
  }

  // --- filters ---

  // Returns true if any of the operand's values passes the test. Without a test, returns true if the operand
  // has a value.
  bool has_value(std::size_t index, const Match& current, const ValueTest* test = nullptr) {
    const Operand& operand = path_.operands[index];
    const auto passes = [&](std::string_view value) { return test == nullptr || (*test)(value); };
    if (operand.kind == Operand::Kind::kLiteral) return passes(operand.literal);
    if (operand.kind == Operand::Kind::kFromCurrent) {
      MatchSink found{.test = test};
      follow(current, operand.selectors, found);
      return found.has_passed;
    }
    const auto [known, is_new] = root_operand_matches_.try_emplace(index);
    if (is_new) known->second = matches_of(operand.selectors);
    for (const Match& value : known->second) {
      if (!budget_.step(limits::kValueSteps)) return false;
      if (passes(value.in(text_))) return true;
    }
    return false;
  }

  bool compares(Expression::Kind kind, std::string_view left, std::string_view right) {
    if (kind != Expression::Kind::kLess && are_equal(left, right, Numbers::kByValue, budget_)) return true;
    if (kind == Expression::Kind::kEqual || kind_of(left) != kind_of(right) || is_container(kind_of(left)))
      return false;
    return budget_.step(left.size() + right.size()) && std::is_lt(order_of(left, right));
  }

  bool holds(std::size_t index, const Match& current) {
    using Kind = Expression::Kind;
    const Kind kind = path_.expressions[index].kind;
    const std::vector<std::size_t>& parts = path_.expressions[index].parts;
    if (!budget_.step(limits::kValueSteps)) return false;
    const auto part_holds = [&](std::size_t part) { return holds(part, current); };
    if (kind == Kind::kAny) return std::ranges::any_of(parts, part_holds);
    if (kind == Kind::kAll) return std::ranges::all_of(parts, part_holds);
    if (kind == Kind::kNot) return !part_holds(parts[0]);
    if (kind == Kind::kExists) return has_value(parts[0], current);
    // As in Redis, a comparison is true if it is true for any pair of values from its two sides.
    std::string_view left;
    const auto fits_left = [&](std::string_view right) { return compares(kind, left, right); };
    const ValueTest of_right = std::cref(fits_left);
    const auto has_right = [&](std::string_view value) {
      left = value;
      return has_value(parts[1], current, &of_right);
    };
    const ValueTest of_left = std::cref(has_right);
    return has_value(parts[0], current, &of_left);
  }

  std::string_view text_;
  const Path& path_;
  Budget& budget_;
  ContainerEnds ends_;
  // The matches of operands that begin with `$`, by operand index. Each is evaluated only once.
  std::map<std::size_t, Matches> root_operand_matches_;
};

std::size_t repeating_segments(const Path& path, Steps steps);

// Counts the `..` segments and unions in a filter. The work of a comparison's two sides multiplies, so their
// counts are added. The work of the terms of `&&` and `||` only adds up, so the maximum is taken.
std::size_t repeating_in_filter(const Path& path, std::size_t index) {
  const Expression& expression = path.expressions[index];
  const bool has_operands = expression.kind >= Expression::Kind::kExists;
  std::size_t count = 0;
  for (const std::size_t part : expression.parts) {
    count = has_operands ? count + repeating_segments(path, path.operands[part].selectors)
                         : std::max(count, repeating_in_filter(path, part));
  }
  return count;
}

// Counts the segments after which a path can reach the same value several times: `..` and unions.
std::size_t repeating_segments(const Path& path, Steps steps) {
  std::size_t count = 0;
  std::size_t most = 0;
  bool begins_segment = true;
  for (const Selector& step : steps) {
    if (begins_segment && (step.descends || !step.ends_segment)) ++count;
    begins_segment = step.ends_segment;
    if (step.kind == Selector::Kind::kFilter)
      most =
          std::max(most, count + repeating_in_filter(path, static_cast<std::size_t>(step.first.value_or(0))));
  }
  return std::max(most, count);
}

std::uint64_t path_steps_max(std::string_view document, const Path& path) {
  // A path has some work to do even in the smallest document.
  constexpr std::uint64_t kAddedBytes = 64;
  const std::uint64_t bytes = document.size() + kAddedBytes;
  std::uint64_t parts = path.selectors.size() + path.expressions.size();
  for (const Operand& operand : path.operands) parts += 1 + operand.selectors.size();
  const std::uint64_t for_pairs = repeating_segments(path, path.selectors) <= limits::kRepeatingSegmentsMax
                                      ? limits::kPairSteps * bytes * bytes
                                      : std::min(bytes * bytes, limits::kRepeatedStepsMax);
  const std::uint64_t passes =
      std::min(limits::kPathPasses + limits::kPassesPerPathPart * parts, limits::kPathPassesMax);
  return passes * bytes + limits::kValueSteps * parts + for_pairs;
}

// Returns the number of bytes by which the matches are larger than they could be without duplicates. Without
// duplicates, each byte of the document is in at most one match for each depth. These bytes are charged to
// the budget, because the command goes on to read or change each match.
std::uint64_t repeated_bytes(std::string_view document, const Matches& matches) {
  std::uint64_t bytes = 0;
  for (const Match& match : matches) bytes += match.end - match.at;
  return bytes - std::min<std::uint64_t>(bytes, (limits::kDocumentDepthMax + 1) * document.size());
}

Matches walk_within_bound(std::string_view document, const Path& path, Steps steps, Budget& budget) {
  if (!path.is_bounded) return PathEvaluator(document, path, budget).matches_of(steps);
  const std::uint64_t aside = budget.set_aside_steps_above(path_steps_max(document, path));
  Matches matches = PathEvaluator(document, path, budget).matches_of(steps);
  // Clear the matches, because some callers sort them before they check the budget.
  if (!budget.step(repeated_bytes(document, matches))) matches.clear();
  budget.give_back_steps(aside);
  return matches;
}

}  // namespace

Matches select(std::string_view document, const Path& path, Budget& budget) {
  return walk_within_bound(document, path, path.selectors, budget);
}

Matches select_parent(std::string_view document, const Path& path, Budget& budget) {
  return walk_within_bound(document, path, Steps(path.selectors).first(path.selectors.size() - 1), budget);
}

void sort_by_offset(Matches& matches) {
  std::ranges::sort(matches, {}, &Match::at);
  const auto is_same = [](const Match& one, const Match& other) { return one.at == other.at; };
  matches.erase(std::unique(matches.begin(), matches.end(), is_same), matches.end());
}

void keep_outermost(Matches& matches) {
  sort_by_offset(matches);
  std::size_t kept = 0;
  for (const Match& match : matches) {
    if (kept == 0 || match.at >= matches[kept - 1].end) matches[kept++] = match;
  }
  matches.resize(kept);
}

}  // namespace ringhold::json
