#include "tests/sim/check/serializability.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace ringhold::sim {

namespace {

using ListHistory = std::vector<ListTransaction>;
// For each key, the transactions whose appends somebody has read, in their order.
using AppendOrders = std::map<std::string, std::vector<std::size_t>>;
// For each node, those that must come after it. The first nodes are the transactions.
using Successors = std::vector<std::vector<std::size_t>>;

std::string find_append_orders(const ListHistory& history, AppendOrders& orders) {
  for (const ListTransaction& transaction : history) {
    for (const auto& [key, read] : transaction.reads) {
      std::vector<std::size_t>& order = orders[key];
      const auto common = static_cast<std::ptrdiff_t>(std::min(order.size(), read.size()));
      if (!std::equal(read.begin(), read.begin() + common, order.begin()))
        return fmt::format("two reads of '{}' show different orders", key);
      if (read.size() > order.size()) order = read;
    }
  }
  for (const auto& [key, order] : orders) {
    std::set<std::size_t> seen;
    for (const std::size_t writer : order) {
      if (writer >= history.size() || history[writer].end == ListTransaction::End::kNotExecuted ||
          std::ranges::count(history[writer].appends, key) == 0)
        return fmt::format("'{}' has a write of transaction {}, which was not executed", key, writer);
      if (!seen.insert(writer).second)
        return fmt::format("transaction {} was executed twice on '{}'", writer, key);
    }
  }
  return {};
}

// A transaction that has taken effect on one key has done so on all: the appends that nobody has read come
// after all that somebody has.
void add_conflicts(const ListHistory& history, const AppendOrders& orders, Successors& after) {
  std::set<std::size_t> seen_anywhere;
  for (const auto& [key, order] : orders) seen_anywhere.insert(order.begin(), order.end());
  for (const auto& [key, order] : orders) {
    const std::set<std::size_t> seen(order.begin(), order.end());
    std::vector<std::size_t> unread;
    for (std::size_t i = 0; i < history.size(); ++i) {
      const bool has_happened = history[i].end == ListTransaction::End::kDone || seen_anywhere.contains(i);
      if (has_happened && !seen.contains(i) && std::ranges::count(history[i].appends, key) > 0)
        unread.push_back(i);
    }
    // Makes a transaction precede the write that follows the first `writes` ones.
    const auto put_before_next = [&, &order = order](std::size_t transaction, std::size_t writes) {
      for (const std::size_t next : writes < order.size() ? std::vector{order[writes]} : unread) {
        if (next != transaction) after[transaction].push_back(next);
      }
    };
    for (std::size_t i = 0; i < order.size(); ++i) put_before_next(order[i], i + 1);
    for (std::size_t i = 0; i < history.size(); ++i) {
      const auto read = history[i].reads.find(key);
      if (read == history[i].reads.end()) continue;
      if (!read->second.empty()) after[read->second.back()].push_back(i);
      put_before_next(i, read->second.size());
    }
  }
}

// Each end is a node, and these form a chain. That takes fewer edges than one for each pair.
void add_real_time(const ListHistory& history, Successors& after) {
  std::vector<std::pair<std::int64_t, std::size_t>> ends;
  for (std::size_t i = 0; i < history.size(); ++i) {
    if (history[i].end == ListTransaction::End::kDone) ends.emplace_back(history[i].ended_at, i);
  }
  std::ranges::sort(ends);
  const std::size_t first = after.size();
  after.resize(first + ends.size());
  for (std::size_t i = 0; i < ends.size(); ++i) {
    after[ends[i].second].push_back(first + i);
    if (i > 0) after[first + i - 1].push_back(first + i);
  }
  for (std::size_t i = 0; i < history.size(); ++i) {
    const auto earlier = static_cast<std::size_t>(
        std::ranges::lower_bound(ends, std::pair(history[i].began_at, std::size_t{0})) - ends.begin());
    if (earlier > 0) after[first + earlier - 1].push_back(i);
  }
}

// The first node that is on a cycle or behind one, or the number of nodes.
std::size_t first_without_place(const Successors& after) {
  std::vector<std::size_t> waits_for(after.size());
  for (const std::vector<std::size_t>& nodes : after) {
    for (const std::size_t node : nodes) ++waits_for[node];
  }
  std::vector<std::size_t> free;
  for (std::size_t node = 0; node < after.size(); ++node) {
    if (waits_for[node] == 0) free.push_back(node);
  }
  while (!free.empty()) {
    const std::size_t node = free.back();
    free.pop_back();
    for (const std::size_t next : after[node]) {
      if (--waits_for[next] == 0) free.push_back(next);
    }
  }
  const auto first = std::ranges::find_if(waits_for, [](std::size_t count) { return count > 0; });
  return static_cast<std::size_t>(first - waits_for.begin());
}

}  // namespace

std::string check_serializability(const std::vector<ListTransaction>& history) {
  AppendOrders orders;
  if (std::string wrong = find_append_orders(history, orders); !wrong.empty()) return wrong;
  Successors after(history.size());
  add_conflicts(history, orders, after);
  add_real_time(history, after);
  const std::size_t first = first_without_place(after);
  return first == after.size() ? "" : fmt::format("no serial order has a place for transaction {}", first);
}

}  // namespace ringhold::sim
