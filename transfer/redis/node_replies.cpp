#include "transfer/redis/node_replies.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "transfer/base/pieces.h"

namespace ringhold::transfer {

namespace {

// Returns one field of a keyspace line such as "keys=3,expires=0".
std::uint64_t keyspace_stat(std::string_view line, std::string_view name) {
  for (const std::string_view field : pieces_between(line, ",")) {
    const std::size_t equals = field.find('=');
    if (field.substr(0, equals) == name) return parse_uint64(field.substr(equals + 1)).value_or(0);
  }
  return 0;
}

// Parses an address of the form ip:port[@bus port[,host name[,more]]].
Result<Address> cluster_node_address(std::string_view text, const Address& asked, bool prefers_names) {
  const std::string_view plain = text.substr(0, text.find('@'));
  const std::size_t colon = plain.rfind(':');
  std::string_view host = plain.substr(0, colon);
  if (const std::size_t comma = text.find(','); comma != std::string_view::npos && prefers_names) {
    const std::string_view name = text.substr(comma + 1, text.find(',', comma + 1) - comma - 1);
    if (!name.empty()) host = name;
  }
  return redis_address(host.empty() ? asked.host : host, plain.substr(colon + 1));
}

bool add_slot_range(std::string_view text, SlotSet& slots) {
  const std::size_t dash = text.find('-');
  const std::optional<std::uint64_t> first = parse_uint64(text.substr(0, dash));
  const std::optional<std::uint64_t> last = parse_uint64(text.substr(dash + 1));
  if (!first || !last || *last >= kSlotCount) return false;
  for (std::uint64_t slot = *first; slot <= *last; ++slot) slots.set(slot);
  return true;
}

std::size_t lowest_slot_of(const SlotSet& slots) {
  std::size_t slot = 0;
  while (slot < kSlotCount && !slots[slot]) ++slot;
  return slot;
}

}  // namespace

RedisInfo::RedisInfo(std::string_view text) {
  for (const std::string_view line : pieces_between(text, "\r\n")) {
    if (const std::size_t colon = line.find(':'); colon != std::string_view::npos)
      fields_.emplace(line.substr(0, colon), line.substr(colon + 1));
    has_keyspace_ = has_keyspace_ || equals_ignore_case(line, "# Keyspace");
  }
  has_keyspace_ = has_keyspace_ || !databases().empty();
}

std::string RedisInfo::text(std::string_view name) const {
  const auto found = fields_.find(name);
  return found == fields_.end() ? std::string() : found->second;
}

std::uint64_t RedisInfo::number(std::string_view name) const {
  return parse_uint64(text(name)).value_or(0);
}

std::map<std::string, std::string> RedisInfo::fields_with(std::string_view prefix) const {
  std::map<std::string, std::string> found;
  for (const auto& [name, value] : fields_) {
    if (name.starts_with(prefix)) found.emplace(name.substr(prefix.size()), value);
  }
  return found;
}

std::map<SourceDatabase, std::uint64_t> RedisInfo::databases() const {
  std::map<SourceDatabase, std::uint64_t> databases;
  for (const auto& [name, line] : fields_with("db")) {
    if (const std::optional<std::uint64_t> database = parse_uint64(name);
        database && *database < kOneRedisSource)
      databases[static_cast<SourceDatabase>(*database)] = keyspace_stat(line, "keys");
  }
  return databases;
}

bool RedisInfo::has_field_deadlines() const {
  const std::map<std::string, std::string> lines = fields_with("db");
  return !has_keyspace_ || std::any_of(lines.begin(), lines.end(), [](const auto& line) {
    return keyspace_stat(line.second, "subexpiry") > 0 ||
           keyspace_stat(line.second, "keys_with_volatile_items") > 0;
  });
}

bool RedisInfo::has_deadlines(const std::function<bool(SourceDatabase)>& is_wanted) const {
  return has_field_deadlines() || std::ranges::any_of(databases(), [&](const auto& one) {
           return is_wanted(one.first) && keyspace_stat(text(fmt::format("db{}", one.first)), "expires") > 0;
         });
}

// Before Redis 4, a replication stream is identified by the run id of the process.
std::string RedisInfo::replication_id() const {
  return text(fields_.contains("master_replid") ? "master_replid" : "run_id");
}

bool RedisInfo::has_history(std::string_view id, std::uint64_t offset) const {
  if (id == replication_id()) return offset <= number("master_repl_offset");
  return id == text("master_replid2") && offset < number("second_repl_offset");
}

Result<Address> redis_address(std::string_view host, std::string_view port) {
  return parse_address(host.find(':') == std::string_view::npos ? fmt::format("{}:{}", host, port)
                                                                : fmt::format("[{}]:{}", host, port));
}

// Each line has these fields: id, address, flags, master, ping sent, pong received, epoch, link state, and
// then the slots.
Result<ClusterView> parse_cluster_nodes(std::string_view text, const Address& asked, bool prefers_names) {
  constexpr std::size_t kEpochAt = 6;
  constexpr std::size_t kSlotsAt = 8;
  ClusterView view;
  for (const std::string_view line : pieces_between(text, "\r\n")) {
    const Error malformed{fmt::format("{} has described a node in a way that cannot be read: {}",
                                      asked.text(), printable(line, 200))};
    const std::vector<std::string_view> words = pieces_between(line, " ");
    if (words.size() < kSlotsAt) return malformed;
    const Result<Address> address = cluster_node_address(words[1], asked, prefers_names);
    RedisMaster master{address ? *address : Address(), {}, parse_uint64(words[kEpochAt]).value_or(0)};
    if (master.address.port != 0) view.nodes.push_back(master.address);
    for (std::size_t at = kSlotsAt; at < words.size(); ++at) {
      const bool is_moving = words[at].starts_with('[');
      view.is_migrating = view.is_migrating || is_moving;
      if (!is_moving && !add_slot_range(words[at], master.slots)) return malformed;
    }
    if (master.slots.any()) view.masters.push_back(std::move(master));
  }
  std::sort(view.masters.begin(), view.masters.end(), [](const RedisMaster& a, const RedisMaster& b) {
    return lowest_slot_of(a.slots) < lowest_slot_of(b.slots);
  });
  return view;
}

}  // namespace ringhold::transfer
