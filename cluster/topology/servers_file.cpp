#include "cluster/topology/servers_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "cluster/topology/located_json.h"
#include "cluster/topology/server_address.h"
#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/tenants/database_name.h"
#include "common/tenants/tenants.h"

namespace ringhold {

namespace {

constexpr std::string_view kExample = R"({"servers": [{"name": "a", "replicas": ["127.0.0.1:9444"]}]})";
constexpr std::string_view kShortExample = R"([{"addr": "127.0.0.1:9444"}])";

// All programs that handle JSON keep the numbers up to this one exact.
constexpr std::uint64_t kRevisionMax = (std::uint64_t{1} << 53U) - 1;

// From the tree to its meaning. Each function reads one kind of value; the first error ends all.
class FileReader {
 public:
  Result<ServersFile> read(const JsonValue& root);

 private:
  Result<const JsonValue*> find_servers(const JsonValue& root);
  Result<void> read_entry(const JsonValue& entry);
  Result<void> read_shard(const JsonValue& entry);
  Result<void> read_short_shard(const JsonValue& entry);
  Result<void> read_name(const JsonValue& value, ShardSpec& shard);
  Result<void> read_replicas(const JsonValue& list, ShardSpec& shard);
  Result<void> read_replica(const JsonValue& value, ShardSpec& shard);
  Result<void> read_databases(const JsonValue& list, ShardSpec& shard);
  Result<void> read_tenants(const JsonValue& list, ShardSpec& shard);
  Result<void> add_shard(ShardSpec shard, std::size_t line);

  ServersFile file_;
  std::map<std::string, std::size_t> name_lines_;
  std::map<Address, std::size_t> address_lines_;
  std::map<std::uint64_t, std::size_t> database_lines_;
  std::map<std::string, std::size_t> tenant_lines_;
};

Result<void> read_weight(const JsonValue& value, ShardSpec& shard) {
  const std::uint64_t* weight = value.number();
  if (weight == nullptr || *weight < 1 || *weight > limits::kWeightMax) {
    const std::string what = value.description();
    const bool is_fraction = what.starts_with("the number ") && what.find('.') != std::string::npos;
    const char* advice = is_fraction ? " (only the ratio counts: 3 and 2 mean the same as 1.5 and 1)" : "";
    if (weight != nullptr && *weight == 0)
      advice = ". To empty a shard, remove it from the list: its keys then move to the other shards";
    return error_at(value.line, "\"weight\" is {}; write a whole number from 1 to {}{}", what,
                    limits::kWeightMax, advice);
  }
  shard.weight = static_cast<std::uint32_t>(*weight);
  return {};
}

Error unknown_member(const JsonMember& member, std::string_view known) {
  return error_at(member.line, "unknown member \"{}\"; known here: {}", printable(member.name), known);
}

Result<ServersFile> FileReader::read(const JsonValue& root) {
  file_.short_form = root.array() != nullptr;
  const auto list = file_.short_form ? &root : find_servers(root);
  if (!list) return list.error();
  const JsonValue& servers = **list;
  if (servers.array() == nullptr) {
    return error_at(servers.line, "\"servers\" is {}; write a list, as in {}", servers.description(),
                    kExample);
  }
  if (servers.array()->empty()) {
    return error_at(servers.line, "there are no shards; list at least one, as in {}", kExample);
  }
  for (const JsonValue& entry : *servers.array()) {
    if (auto read = read_entry(entry); !read) return read.error();
  }
  std::sort(file_.servers.begin(), file_.servers.end(),
            [](const ShardSpec& a, const ShardSpec& b) { return a.name < b.name; });
  return std::move(file_);
}

Result<const JsonValue*> FileReader::find_servers(const JsonValue& root) {
  if (root.object() == nullptr) {
    return error_at(root.line, "the file holds {}; write {}", root.description(), kExample);
  }
  const JsonValue* servers = nullptr;
  for (const JsonMember& member : *root.object()) {
    if (member.name == "servers") {
      servers = &member.value;
    } else if (member.name == "epoch") {
      const std::uint64_t* epoch = member.value.number();
      if (epoch == nullptr) {
        return error_at(member.value.line, "\"epoch\" is {}; proxies write it, leave it as it was",
                        member.value.description());
      }
      file_.epoch = *epoch;
    } else if (member.name == "revision") {
      const std::uint64_t* revision = member.value.number();
      if (revision == nullptr || *revision == 0 || *revision > kRevisionMax) {
        return error_at(member.value.line, "\"revision\" is {}; write a whole number from 1 to {}",
                        member.value.description(), kRevisionMax);
      }
      file_.revision = *revision;
    } else if (member.name != "$schema") {
      return unknown_member(member, R"("servers", "epoch", "revision", "$schema")");
    }
  }
  if (servers == nullptr) {
    return error_at(root.line, "\"servers\" is missing; write {}", kExample);
  }
  return servers;
}

Result<void> FileReader::read_entry(const JsonValue& entry) {
  if (entry.object() == nullptr) {
    return error_at(entry.line, "a shard is an object, not {}; write {}", entry.description(),
                    file_.short_form ? kShortExample : kExample);
  }
  return file_.short_form ? read_short_shard(entry) : read_shard(entry);
}

Result<void> FileReader::read_shard(const JsonValue& entry) {
  ShardSpec shard;
  const JsonValue* replicas = nullptr;
  std::size_t name_line = entry.line;
  for (const JsonMember& member : *entry.object()) {
    Result<void> read;
    if (member.name == "name") {
      name_line = member.line;
      read = read_name(member.value, shard);
    } else if (member.name == "weight") {
      read = read_weight(member.value, shard);
    } else if (member.name == "replicas") {
      replicas = &member.value;
      read = read_replicas(member.value, shard);
    } else if (member.name == "databases") {
      read = read_databases(member.value, shard);
    } else if (member.name == "tenants") {
      read = read_tenants(member.value, shard);
    } else if (member.name == "addr") {
      read = error_at(member.line, R"("addr" belongs to the short form; here write "name" and "replicas")");
    } else {
      read = unknown_member(member, R"("name", "weight", "replicas", "databases", "tenants")");
    }
    if (!read) return read;
  }
  if (shard.name.empty()) {
    return error_at(entry.line, R"(a shard has no "name"; give it one, as in "name": "a")");
  }
  if (replicas == nullptr) {
    return error_at(entry.line, R"(shard '{}' has no "replicas"; write "replicas": ["127.0.0.1:9444"])",
                    shard.name);
  }
  return add_shard(std::move(shard), name_line);
}

Result<void> FileReader::read_name(const JsonValue& value, ShardSpec& shard) {
  if (value.string() == nullptr || !is_shard_name(*value.string())) {
    return error_at(value.line, "\"name\" is {}; write 1 to {} letters, digits and . : _ - [ ]",
                    value.description(), limits::kShardNameBytesMax);
  }
  shard.name = *value.string();
  return {};
}

Result<void> FileReader::read_replicas(const JsonValue& list, ShardSpec& shard) {
  if (list.array() == nullptr || list.array()->empty()) {
    return error_at(list.line, R"("replicas" is {}; list 1 to {} addresses, as in ["127.0.0.1:9444"])",
                    list.array() == nullptr ? list.description() : "empty", limits::kReplicasMax);
  }
  for (const JsonValue& value : *list.array()) {
    if (shard.replicas.size() == limits::kReplicasMax) {
      return error_at(value.line, "a shard has at most {} replicas; remove the others from this list",
                      limits::kReplicasMax);
    }
    if (auto read = read_replica(value, shard); !read) return read;
  }
  return {};
}

Result<void> FileReader::read_replica(const JsonValue& value, ShardSpec& shard) {
  if (value.string() == nullptr) {
    return error_at(value.line, "an address is a text, not {}; write \"127.0.0.1:9444\"",
                    value.description());
  }
  auto address = parse_server_address(*value.string());
  if (!address) return error_at(value.line, "{}", address.error().message);
  const auto [seen, fresh] = address_lines_.emplace(*address, value.line);
  if (!fresh) {
    return error_at(value.line,
                    "the address {} is listed twice (first on line {}); each replica needs its own",
                    *value.string(), seen->second);
  }
  shard.replicas.push_back(std::move(*address));
  return {};
}

Result<void> FileReader::read_databases(const JsonValue& list, ShardSpec& shard) {
  constexpr std::uint64_t kLast = kSelectableDatabases - 1;
  if (list.array() == nullptr) {
    return error_at(list.line, R"("databases" is {}; list numbers from 0 to {}, as in [1, 2])",
                    list.description(), kLast);
  }
  for (const JsonValue& value : *list.array()) {
    const std::uint64_t* number = value.number();
    const bool is_one_redis = value.string() != nullptr && *value.string() == name_of(kOneRedis);
    if (!is_one_redis && (number == nullptr || *number > kLast)) {
      return error_at(value.line, R"(a database is "one-redis" or a number from 0 to {}, not {})", kLast,
                      value.description());
    }
    const Database database = is_one_redis ? kOneRedis : Database{static_cast<std::uint8_t>(*number)};
    const auto [seen, fresh] = database_lines_.emplace(database.number, value.line);
    if (!fresh) {
      return error_at(value.line,
                      "database {} is listed twice (first on line {}); it can be on one shard only",
                      name_of(database), seen->second);
    }
    shard.databases.push_back(database.number);
  }
  std::sort(shard.databases.begin(), shard.databases.end());
  return {};
}

Result<void> FileReader::read_tenants(const JsonValue& list, ShardSpec& shard) {
  if (list.array() == nullptr)
    return error_at(list.line, R"("tenants" is {}; list names, as in ["shop"])", list.description());
  for (const JsonValue& value : *list.array()) {
    if (const Result<void> good = check_tenant_name(value.string() != nullptr ? *value.string() : ""); !good)
      return error_at(value.line, "{} is no tenant: {}", value.description(), good.error().message);
    const auto [seen, fresh] = tenant_lines_.emplace(*value.string(), value.line);
    if (!fresh)
      return error_at(value.line, "tenant '{}' is listed twice (first on line {})", seen->first,
                      seen->second);
    if (tenant_lines_.size() > kTenantDatabases)
      return error_at(value.line, "there can be at most {} tenants", kTenantDatabases);
    shard.tenants.push_back(*value.string());
  }
  std::sort(shard.tenants.begin(), shard.tenants.end());
  return {};
}

Result<void> FileReader::read_short_shard(const JsonValue& entry) {
  ShardSpec shard;
  for (const JsonMember& member : *entry.object()) {
    Result<void> read;
    if (member.name == "addr") {
      read = read_replica(member.value, shard);
    } else if (member.name == "weight") {
      read = read_weight(member.value, shard);
    } else if (member.name == "name" || member.name == "replicas" || member.name == "databases" ||
               member.name == "tenants") {
      read = error_at(member.line, R"("{}" belongs to the long form; write {})", member.name, kExample);
    } else {
      read = unknown_member(member, R"("addr", "weight")");
    }
    if (!read) return read;
  }
  if (shard.replicas.empty()) {
    return error_at(entry.line, R"(a shard has no "addr"; write {})", kShortExample);
  }
  shard.name = shard.replicas.front().text();
  if (!is_shard_name(shard.name)) {
    return error_at(entry.line, "the address {} is too long to be a name; use the long form: {}", shard.name,
                    kExample);
  }
  return add_shard(std::move(shard), entry.line);
}

Result<void> FileReader::add_shard(ShardSpec shard, std::size_t line) {
  const auto [seen, fresh] = name_lines_.emplace(shard.name, line);
  if (!fresh) {
    return error_at(line, "the name '{}' is used twice (first on line {}); each shard needs its own",
                    shard.name, seen->second);
  }
  if (file_.servers.size() == limits::kShardsMax) {
    return error_at(line, "more than {} shards; remove some", limits::kShardsMax);
  }
  file_.servers.push_back(std::move(shard));
  return {};
}

}  // namespace

bool is_shard_name(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view(".:_-[]").find(c) != std::string_view::npos;
  };
  return !name.empty() && name.size() <= limits::kShardNameBytesMax &&
         std::all_of(name.begin(), name.end(), allowed);
}

Result<ServersFile> parse_servers_file(std::string_view bytes) {
  const auto file = read_text(bytes);
  if (!file) return file.error();
  if (file->text.find_first_not_of(" \t\n") == std::string::npos) {
    return error_at(1, "the file is empty; write {}", kExample);
  }
  if (auto good = check_utf8(file->text); !good) return good.error();
  const auto root = parse_located_json(file->text);
  if (!root) return root.error();
  return FileReader().read(*root);
}

std::string format_databases_member(const std::vector<std::uint8_t>& databases) {
  std::string list;
  for (const std::uint8_t number : databases) {
    const std::string_view quote = number == kOneRedis.number ? "\"" : "";
    list += fmt::format("{0}{1}{2}{1}", list.empty() ? "" : ", ", quote, name_of(Database{number}));
  }
  return fmt::format(R"("databases": [{}])", list);
}

// Names and hosts hold no character that JSON would want escaped.
std::string format_servers_file(const ServersFile& file) {
  std::string text = "{\n";
  if (file.epoch) text += fmt::format("  \"epoch\": {},\n", *file.epoch);
  if (file.revision) text += fmt::format("  \"revision\": {},\n", *file.revision);
  text += "  \"servers\": [";
  const char* separator = "\n";
  for (const ShardSpec& shard : file.servers) {
    std::string replicas;
    for (const Address& address : shard.replicas) {
      replicas += fmt::format("{}\"{}\"", replicas.empty() ? "" : ", ", address.text());
    }
    std::string databases = shard.databases.empty() ? "" : ", " + format_databases_member(shard.databases);
    if (!shard.tenants.empty())
      databases += fmt::format(R"(, "tenants": ["{}"])", fmt::join(shard.tenants, R"(", ")"));
    text += fmt::format(R"({}    {{"name": "{}", "weight": {}, "replicas": [{}]{}}})", separator, shard.name,
                        shard.weight, replicas, databases);
    separator = ",\n";
  }
  return text + "\n  ]\n}\n";
}

}  // namespace ringhold
