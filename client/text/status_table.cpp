#include "client/text/status_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "client/text/text_table.h"

namespace ringhold::client {

namespace {

constexpr int kBarCells = 20;

// The columns to show. make_narrower() drops them step by step.
struct Layout {
  int bar = kBarCells;  // The width of the bar, or 0 for no bar.
  bool hits = true;
  bool role = true;
  bool slots = true;
  bool address = true;
  bool operations = true;
  bool memory = true;
  bool lag = false;
  bool zone = false;
  bool stop = false;
};
void make_narrower(Layout& layout, int step) {
  switch (step) {
    case 0:
      layout.bar = kBarCells / 2;
      break;
    case 1:
      // The role is of no interest if every shard has only one replica.
      if (layout.stop) layout.bar = 0;
      layout.role = layout.role && layout.stop;
      break;
    case 2:
      layout.hits = layout.zone = false;
      break;
    case 3:
      layout.slots = false;
      break;
    case 4:
      layout.bar = 0;
      layout.role = false;
      break;
    case 5:
      layout.address = layout.stop = false;
      break;
    case 6:
      layout.lag = false;
      break;
    case 7:
      layout.operations = false;
      break;
    default:
      layout.memory = false;
  }
}
constexpr int kSteps = 9;

bool is_share(std::optional<double> share) {
  return share && *share >= 0 && *share <= 1;
}

std::string bar_text(std::optional<double> share, int cells, bool unicode) {
  if (!is_share(share)) return "";
  constexpr std::string_view kEighths[] = {"", "▏", "▎", "▍", "▌", "▋", "▊", "▉"};
  const int eighths = static_cast<int>(std::lround(*share * cells * 8));
  const int full = unicode ? eighths / 8 : static_cast<int>(std::lround(*share * cells));
  std::string bar;
  for (int i = 0; i < full; ++i) bar += unicode ? "█" : "#";
  int drawn = full;
  if (unicode && eighths % 8 != 0) {
    bar += kEighths[eighths % 8];
    ++drawn;
  }
  for (int i = drawn; i < cells; ++i) bar += unicode ? "░" : ".";
  return bar;
}

std::string share_text(std::optional<double> share) {
  return is_share(share) ? fmt::format("{:.1f}%", *share * 100) : "-";
}

std::string hits_text(std::optional<double> hits, std::optional<double> misses) {
  const double all = hits.value_or(0) + misses.value_or(0);
  return all > 0 ? fmt::format("{:.1f}%", hits.value_or(0) * 100 / all) : "-";
}

// Returns how much of its leader's log a replica still lacks, such as "12.0 MB", or "0" if it has caught up.
std::string lag_text(const Json& replica, bool is_led) {
  const auto bytes = number_of(replica, "lag_bytes");
  if (bytes.value_or(0) > 0) return bytes_text(bytes);
  return is_led && state_of(replica).word == "up" ? "0" : "-";
}

bool has_leader(const std::vector<Json>& replicas) {
  return std::any_of(replicas.begin(), replicas.end(), [](const Json& replica) {
    return text_of(replica, "role") == "leader" && state_of(replica).word == "up";
  });
}

Colour state_colour(const std::string& state) {
  if (state == "up") return Colour::kGreen;
  return state == "down" ? Colour::kRed : Colour::kYellow;
}

Cell stop_cell(const Json& replica) {
  const Json& is_safe = field(replica, "safe_to_stop");
  if (!is_safe.is_boolean()) return {"-"};
  return is_safe == true ? Cell{"yes"} : Cell{"no", Colour::kYellow};
}

// The statistics of one shard, or the totals of all shards.
struct ShardStats {
  std::optional<double> slots, share, keys, bytes, hits, misses, ops;
  bool omits_some_shards = false;  // True if the totals omit a shard whose statistics are unknown.

  static void add(std::optional<double>& sum, std::optional<double> part) {
    if (part) sum = sum.value_or(0) + *part;
  }
  void operator+=(const ShardStats& other) {
    add(slots, other.slots);
    add(share, other.share);
    add(keys, other.keys);
    add(bytes, other.bytes);
    add(hits, other.hits);
    add(misses, other.misses);
    add(ops, other.ops);
    omits_some_shards = omits_some_shards || !other.keys;
  }
};
ShardStats stats_of_shard(const Json& shard) {
  return {number_of(shard, "slots"), number_of(shard, "share"), number_of(shard, "keys"),
          number_of(shard, "bytes"), number_of(shard, "hits"),  number_of(shard, "misses"),
          number_of(shard, "ops")};
}

class Builder {
 public:
  Builder(const Layout& layout, bool unicode) : layout_(layout), unicode_(unicode), table_(titles(layout)) {}

  void add_shard(const Json& shard) {
    const ShardStats stats = stats_of_shard(shard);
    all_ += stats;
    ++shards_;
    std::vector<Json> replicas = servers_of(shard);
    if (replicas.empty()) replicas.emplace_back();
    // The first row has the shard's name and statistics. Put a running replica there, so that a serving shard
    // does not look down.
    const auto up =
        std::ranges::find_if(replicas, [](const Json& one) { return state_of(one).word == "up"; });
    if (up != replicas.end()) std::rotate(replicas.begin(), up, up + 1);
    const bool is_led = has_leader(replicas);
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      std::vector<Cell> row = {{i == 0 ? dash_if_empty(text_of(shard, "name")) : "", Colour::kBold}};
      if (layout_.address) row.push_back({dash_if_empty(text_of(replicas[i], "addr"))});
      if (layout_.zone) row.push_back({dash_if_empty(text_of(replicas[i], "zone"))});
      const std::string role = text_of(replicas[i], "role");
      if (layout_.role) row.push_back({role == "unknown" ? "-" : dash_if_empty(role)});
      const std::string state = state_of(replicas[i]).word;
      const bool is_leaving = field(replicas[i], "leaving") == true;
      row.push_back({dash_if_empty(state) + (is_leaving ? ", leaving" : ""), state_colour(state)});
      if (layout_.lag) row.push_back({lag_text(replicas[i], is_led)});
      if (layout_.stop) row.push_back(stop_cell(replicas[i]));
      if (i == 0) add_stats(row, stats, true);
      table_.add(std::move(row));
    }
  }
  // With only one shard, the totals would repeat its row.
  void add_total() {
    if (shards_ < 2) return;
    std::vector<Cell> row = {{"total", Colour::kDim}};
    if (layout_.address) row.emplace_back();
    if (layout_.zone) row.emplace_back();
    if (layout_.role) row.emplace_back();
    row.emplace_back();
    if (layout_.lag) row.emplace_back();
    if (layout_.stop) row.emplace_back();
    add_stats(row, all_, false);
    table_.add(std::move(row));
  }
  const TextTable& table() const { return table_; }

 private:
  static std::vector<Column> titles(const Layout& layout) {
    std::vector<Column> columns = {{"shard"}};
    if (layout.address) columns.push_back({"address"});
    if (layout.zone) columns.push_back({"zone"});
    if (layout.role) columns.push_back({"role"});
    columns.push_back({"state"});
    if (layout.lag) columns.push_back({"lag", true});
    if (layout.stop) columns.push_back({"safe to stop"});
    if (layout.slots) columns.push_back({"slots", true});
    columns.push_back({"share", true});
    if (layout.bar > 0) columns.push_back({""});
    columns.push_back({"keys", true});
    if (layout.memory) columns.push_back({"memory", true});
    if (layout.hits) columns.push_back({"hits", true});
    if (layout.operations) columns.push_back({"ops/s", true});
    return columns;
  }

  void add_stats(std::vector<Cell>& row, const ShardStats& stats, bool with_bar) const {
    if (layout_.slots) row.push_back({count_text(stats.slots)});
    row.push_back({with_bar ? share_text(stats.share) : ""});
    if (layout_.bar > 0) {
      row.push_back({with_bar ? bar_text(stats.share, layout_.bar, unicode_) : "", Colour::kCyan});
    }
    row.push_back({at_least(stats, count_text(stats.keys))});
    if (layout_.memory) row.push_back({at_least(stats, bytes_text(stats.bytes))});
    if (layout_.hits) row.push_back({hits_text(stats.hits, stats.misses)});
    if (layout_.operations) row.push_back({at_least(stats, count_text(stats.ops))});
  }
  std::string at_least(const ShardStats& stats, const std::string& text) const {
    if (!stats.omits_some_shards || text == "-") return text;
    return (unicode_ ? "≥" : ">=") + text;
  }

  Layout layout_;
  bool unicode_;
  TextTable table_;
  ShardStats all_;
  std::size_t shards_ = 0;
};

Layout full_layout(const std::vector<Json>& shards) {
  Layout layout;
  layout.lag = std::any_of(shards.begin(), shards.end(),
                           [](const Json& shard) { return servers_of(shard).size() > 1; });
  layout.hits = std::any_of(shards.begin(), shards.end(), [](const Json& shard) {
    return number_of(shard, "hits").value_or(0) + number_of(shard, "misses").value_or(0) > 0;
  });
  // Show zones only if one is set explicitly. The default zone is the host in the address.
  for (const Json& shard : shards) {
    for (const Json& replica : servers_of(shard)) {
      layout.stop = layout.stop || (layout.lag && field(replica, "safe_to_stop").is_boolean());
      const std::string zone = text_of(replica, "zone");
      const std::string address = text_of(replica, "addr");
      layout.zone = layout.zone || !(zone.empty() || address.starts_with(zone + ":") ||
                                     address.starts_with("[" + zone + "]"));
    }
  }
  return layout;
}

}  // namespace

std::string render_shards(const std::vector<Json>& shards, const StatusStyle& style) {
  Layout layout = full_layout(shards);
  for (int step = 0;; ++step) {
    Builder builder(layout, style.unicode);
    for (const Json& shard : shards) builder.add_shard(shard);
    builder.add_total();
    if (style.columns == 0 || step == kSteps || builder.table().columns() <= style.columns) {
      return builder.table().render(style.colours);
    }
    make_narrower(layout, step);
  }
}

}  // namespace ringhold::client
