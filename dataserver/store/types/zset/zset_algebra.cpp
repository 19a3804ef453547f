#include "dataserver/store/types/zset/zset_algebra.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <unordered_map>
#include <unordered_set>

namespace ringhold::zsets {

namespace {

// Of a node of a hash table with a string in it, and its buckets while they grow.
constexpr std::size_t kNamedNodeBytes = 96;

double or_zero(double score) {
  return std::isnan(score) ? 0 : score;
}

double combine(double a, double b, Aggregate aggregate) {
  switch (aggregate) {
    case Aggregate::kMin:
      return b < a ? b : a;
    case Aggregate::kMax:
      return b > a ? b : a;
    case Aggregate::kSum:
    case Aggregate::kCount:
      break;
  }
  return or_zero(a + b);
}

double weighted(double score, const Source& source, Aggregate aggregate) {
  return aggregate == Aggregate::kCount ? source.weight : source.weight * score;
}

void sort_by_size(std::vector<Source>& sources) {
  std::stable_sort(sources.begin(), sources.end(),
                   [](const Source& a, const Source& b) { return a.size() < b.size(); });
}

// Visits (member, combined score) for each member that all sources have. They are sorted by size.
template <typename Visit>
void visit_common(const std::vector<Source>& sources, Aggregate aggregate, Visit&& visit) {
  sources[0].for_each([&](std::string_view member, double score) {
    double combined = or_zero(weighted(score, sources[0], aggregate));
    for (std::size_t i = 1; i < sources.size(); ++i) {
      const auto other = sources[i].score(member);
      if (!other) return;
      combined = combine(combined, weighted(*other, sources[i], aggregate), aggregate);
    }
    visit(member, combined);
  });
}

// The members of a source but for those of which `is_elsewhere(member)` is true.
template <typename IsElsewhere>
std::vector<Member> members_without(const Source& source, Scratch& scratch, IsElsewhere&& is_elsewhere) {
  std::vector<Member> members;
  source.for_each([&](std::string_view member, double score) {
    if (!is_elsewhere(member)) add_member(members, member, score, scratch);
  });
  return members;
}

}  // namespace

std::size_t Source::size() const {
  if (entry_ == nullptr) return 0;
  if (is_sorted()) return ZsetView(*entry_).size();
  return set().size();
}

std::optional<double> Source::score(std::string_view member) const {
  if (entry_ == nullptr) return std::nullopt;
  if (is_sorted()) return ZsetView(*entry_).score(member);
  return set().contains(member) ? std::optional(1.0) : std::nullopt;
}

template <typename Visit>
void Source::for_each(Visit&& visit) const {
  if (entry_ == nullptr) return;
  if (!is_sorted()) {
    return set().for_each([&visit](const StringValue& member) {
      IntText scratch;
      visit(member.text(scratch), 1.0);
    });
  }
  const ZsetView view(*entry_);
  view.walk(0, view.size(), Direction::kForward, visit);
}

void add_member(std::vector<Member>& members, std::string_view name, double score, Scratch& scratch) {
  if (scratch.take_item<Member>(name.size())) members.push_back({std::string(name), score});
}

std::vector<Member> unite(std::vector<Source> sources, Aggregate aggregate, Scratch& scratch) {
  sort_by_size(sources);
  if (!scratch.take(sources.back().size() * sizeof(void*))) return {};
  std::unordered_map<std::string, double> scores;
  scores.reserve(sources.back().size());
  for (const Source& source : sources) {
    source.for_each([&](std::string_view member, double score) {
      if (scratch.is_spent()) return;
      const double own = or_zero(weighted(score, source, aggregate));
      const auto [at, added] = scores.try_emplace(std::string(member), own);
      if (added) scratch.take(kNamedNodeBytes + sizeof(Member) + member.size());
      if (!added) at->second = combine(at->second, own, aggregate);
    });
  }
  if (scratch.is_spent()) return {};
  std::vector<Member> members;
  members.reserve(scores.size());
  while (!scores.empty()) {
    auto node = scores.extract(scores.begin());
    members.push_back({std::move(node.key()), node.mapped()});
  }
  return members;
}

std::vector<Member> intersect(std::vector<Source> sources, Aggregate aggregate, Scratch& scratch) {
  sort_by_size(sources);
  std::vector<Member> members;
  visit_common(sources, aggregate,
               [&](std::string_view member, double score) { add_member(members, member, score, scratch); });
  return members;
}

// As with plain sets, each member of the first is looked up in the others; or, if they are many and small,
// all that they have in common with it is gathered first.
std::vector<Member> subtract(const std::vector<Source>& sources, Scratch& scratch) {
  const Source& first = sources[0];
  std::vector<const Source*> others;
  std::size_t size = first.size();
  for (const Source& source : std::span(sources).subspan(1)) {
    if (source.size() == 0) continue;
    others.push_back(&source);
    size += source.size();
  }
  if (first.size() * (others.size() + 1) / 2 <= size) {
    return members_without(first, scratch, [&others](std::string_view member) {
      return std::any_of(others.begin(), others.end(),
                         [member](const Source* other) { return other->score(member).has_value(); });
    });
  }
  std::unordered_set<std::string> gathered;
  for (const Source* other : others) {
    other->for_each([&](std::string_view member, double) {
      if (!scratch.is_spent() && first.score(member) && gathered.emplace(member).second)
        scratch.take(kNamedNodeBytes + member.size());
    });
  }
  return members_without(first, scratch, [&gathered](std::string_view member) {
    return gathered.contains(std::string(member));
  });
}

std::size_t count_common(std::vector<Source> sources, std::size_t limit) {
  sort_by_size(sources);
  std::size_t count = 0;
  visit_common(sources, Aggregate::kSum, [&count](std::string_view, double) { ++count; });
  return limit == 0 ? count : std::min(count, limit);
}

}  // namespace ringhold::zsets
