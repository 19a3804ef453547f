#include "common/tenants/tenants.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/checksum.h"
#include "common/base/linear_search.h"
#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::size_t kTenantNameBytesMax = 64;
constexpr std::uint64_t kTenantCountMax = 1'000'000'000;  // The highest value of `rate` and `clients`.

Result<void> parse_database_numbers(std::string_view list, TenantSettings& settings) {
  settings.numbers = 1;
  for (const std::string_view word : split_at(list, ',')) {
    const auto number = parse_uint64(word);
    if (!number || *number >= kSelectableDatabases) return Error{"list numbers from 0 to 15, as in 0,1"};
    settings.numbers.set(*number);
  }
  return {};
}

Result<void> apply_tenant_setting(const std::string& name, std::string_view value, TenantSettings& settings) {
  if (name == "databases") return parse_database_numbers(value, settings);
  if (name == "memory") {
    const Result<std::uint64_t> bytes = parse_size(value);
    if (!bytes) return bytes.error();
    if (*bytes >> 60U != 0) return Error{"the size is too large; 0 means no limit"};
    settings.memory = *bytes;
  } else if (name == "eviction") {
    const auto policy = parse_eviction_policy(value);
    if (!policy) return Error{"write a policy of maxmemory-policy, such as noeviction or allkeys-lru"};
    settings.eviction = *policy;
  } else if (name == "rate" || name == "clients") {
    const auto count = parse_uint64(value);
    if (!count || *count > kTenantCountMax)
      return Error{fmt::format("write a whole number up to {}; 0 means no limit", kTenantCountMax)};
    (name == "rate" ? settings.rate : settings.clients) = *count;
  } else {
    return Error{"a tenant has the settings databases=, memory=, eviction=, rate= and clients="};
  }
  return {};
}

std::string exact_size_text(std::uint64_t bytes) {
  const char* unit = "";
  for (const char* larger : {"kb", "mb", "gb"}) {
    if (bytes == 0 || bytes % 1024 != 0) break;
    bytes /= 1024;
    unit = larger;
  }
  return std::to_string(bytes) + unit;
}

// Returns database 0 if the text is not the number of a tenant database.
Database parse_tenant_database(std::string_view text) {
  const std::uint64_t number = parse_uint64(text).value_or(0);
  return {static_cast<std::uint8_t>(number > kSharedDatabases && number <= kWholeDatabases ? number : 0)};
}

}  // namespace

Result<void> check_tenant_name(std::string_view name) {
  const bool is_plain =
      to_lower(name).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == std::string::npos;
  if (is_plain && !name.empty() && name.size() <= kTenantNameBytesMax) return {};
  return Error{fmt::format("a tenant's name has 1 to {} letters, digits and . _ -", kTenantNameBytesMax)};
}

Result<void> TenantSettings::apply(std::span<const std::string_view> words) {
  for (const std::string_view word : words) {
    const std::size_t equals = word.find('=');
    const std::string name = equals == std::string_view::npos ? "" : to_lower(word.substr(0, equals));
    if (const Result<void> applied = apply_tenant_setting(name, word.substr(equals + 1), *this); !applied)
      return Error{fmt::format("'{}': {}", printable(word), applied.error().message)};
  }
  return {};
}

std::string TenantSettings::text() const {
  std::string list = "0";
  for (std::size_t number = 1; number < numbers.size(); ++number) {
    if (numbers[number]) list += fmt::format(",{}", number);
  }
  return fmt::format("databases={} memory={} eviction={} rate={} clients={}", list, exact_size_text(memory),
                     name_of(eviction), rate, clients);
}

DatabaseSet Tenant::all_databases() const {
  DatabaseSet all;
  for (const Database database : databases) all.add(database);
  return all & DatabaseSet::for_tenants();
}

std::optional<int> Tenant::number_of(Database database) const {
  const auto number = std::find(databases.begin(), databases.end(), database) - databases.begin();
  if (number == kSelectableDatabases || !database.is_for_tenants()) return std::nullopt;
  return static_cast<int>(number);
}

// --- queries ---

const Tenant* TenantTable::find(std::string_view name) const {
  return find_by(tenants_, &Tenant::name, name);
}

const Tenant* TenantTable::find(TenantId id) const {
  return find_by(tenants_, &Tenant::id, id);
}

Database TenantTable::home_of(Database database) const {
  if (const Tenant* tenant = owner(database)) return tenant->home();
  return database.is_for_tenants() ? database : Database();
}

int TenantTable::number_of(Database database) const {
  if (const Tenant* tenant = owner(database)) return *tenant->number_of(database);
  return database == kOneRedis ? 0 : database.number;
}

DatabaseSet TenantTable::databases_of_flushall(Database first) const {
  if (const Tenant* tenant = owner(first)) return tenant->all_databases();
  DatabaseSet databases;
  databases.add(first);
  if (first.is_for_tenants()) return databases;
  for (std::uint8_t number = 1; number < kSelectableDatabases; ++number) databases.add(Database{number});
  if (broken("flushall-hits-tenant")) databases.add(DatabaseSet::for_tenants());
  return databases;
}

std::uint8_t TenantTable::databases_in_use() const {
  // Search for the first unused database, because databases are assigned in ascending order.
  std::uint8_t last = kSharedDatabases;
  while (last < kWholeDatabases && (owners_[last + 1U] != 0 || clear_counts_[last + 1U] != 0)) ++last;
  return last;
}

DatabaseSet TenantTable::cleared_since(const TenantTable& before) const {
  DatabaseSet cleared;
  if (broken("tenant-inherits-keys")) return cleared;
  DatabaseSet::for_tenants().for_each([&](Database database) {
    // Compare the owners, too. Caches that restart from older backups may have forgotten a tenant, or given
    // its database to another tenant.
    const Tenant* last = before.owner(database);
    const Tenant* next = owner(database);
    const bool is_orphaned = last != nullptr && (next == nullptr || next->name != last->name ||
                                                 number_of(database) != before.number_of(database));
    if (is_orphaned || clear_counts_[database.number] > before.clear_counts_[database.number])
      cleared.add(database);
  });
  return cleared;
}

// --- changes ---

Tenant& TenantTable::entry(std::string_view name) {
  auto place =
      std::find_if(tenants_.begin(), tenants_.end(), [name](const Tenant& one) { return one.name >= name; });
  if (place == tenants_.end() || place->name != name) place = tenants_.insert(place, {std::string(name)});
  index_owners();
  return *place;
}

void TenantTable::index_owners() {
  owners_ = {};
  for (std::size_t place = 0; place < tenants_.size(); ++place) {
    tenants_[place].all_databases().for_each(
        [&](Database database) { owners_[database.number] = static_cast<std::uint8_t>(place + 1); });
  }
}

void TenantTable::define(std::string_view name, const TenantSettings& settings, bool is_edit) {
  Tenant& tenant = entry(name);
  tenant.settings = settings;
  tenant.is_removed = false;
  tenant.is_edited = is_edit;
}

void TenantTable::remove(std::string_view name, bool is_edit) {
  Tenant& tenant = entry(name);
  tenant.is_removed = true;
  tenant.is_edited = is_edit;
  if (tenant.id == kNoTenant) drop(name);
}

void TenantTable::drop(std::string_view name) {
  const Tenant& tenant = entry(name);
  tenant.all_databases().for_each([this](Database database) { ++clear_counts_[database.number]; });
  tenants_.erase(tenants_.begin() + (&tenant - tenants_.data()));
  index_owners();
}

Result<void> TenantTable::check() const {
  std::size_t needed = 0;
  for (const Tenant& tenant : tenants_) {
    for (std::size_t number = 0; number < kSelectableDatabases; ++number)
      needed += tenant.settings.numbers[number] || tenant.databases[number].is_whole() ? 1U : 0U;
  }
  if (needed <= kTenantDatabases) return {};
  return Error{
      fmt::format("all tenants together can have {} databases, and these need {}; those of a removed tenant "
                  "count until `ringhold tenant drop`",
                  kTenantDatabases, needed)};
}

// Picks a database for a tenant. A database that was used before is emptied again, because a write of its
// last owner may have arrived after that tenant was dropped.
Database TenantTable::take_free_database() {
  Database best;
  DatabaseSet::for_tenants().for_each([&](Database one) {
    if (owner(one) == nullptr && (!best.is_whole() || clear_counts_[one.number] < clear_counts_[best.number]))
      best = one;
  });
  if (clear_counts_[best.number] > 0) ++clear_counts_[best.number];
  return best;
}

void TenantTable::assign(std::uint64_t change) {
  for (Tenant& tenant : tenants_) {
    for (auto id = static_cast<TenantId>(checksum(tenant.name, change)); tenant.id == kNoTenant; ++id) {
      if (find(id) == nullptr) tenant.id = id;
    }
    for (std::size_t number = 0; number < kSelectableDatabases; ++number) {
      if (!tenant.settings.numbers[number] || tenant.databases[number].is_whole()) continue;
      tenant.databases[number] = take_free_database();
      index_owners();
    }
  }
}

// --- encoding ---

std::string TenantTable::encode() const {
  std::string text;
  for (const Tenant& tenant : tenants_) {
    std::string databases;
    for (const Database one : tenant.databases)
      databases += fmt::format("{}{}", databases.empty() ? "" : ",", one.number);
    text += fmt::format("tenant {} {} {:d} {:d} {} {}\n", tenant.name, tenant.id, tenant.is_removed,
                        tenant.is_edited, databases, tenant.settings.text());
  }
  for (std::size_t number = 0; number < clear_counts_.size(); ++number) {
    if (clear_counts_[number] > 0) text += fmt::format("cleared {} {}\n", number, clear_counts_[number]);
  }
  return text;
}

bool TenantTable::decode_tenant(std::span<const std::string_view> words) {
  if (words.size() < 6 || tenants_.size() >= kTenantDatabases) return false;
  Tenant& tenant = entry(words[1]);
  tenant.id = static_cast<TenantId>(parse_uint64(words[2]).value_or(0));
  tenant.is_removed = words[3] == "1";
  tenant.is_edited = words[4] == "1";
  std::vector<std::string_view> databases = split_at(words[5], ',');
  databases.resize(kSelectableDatabases);
  std::transform(databases.begin(), databases.end(), tenant.databases.begin(), parse_tenant_database);
  index_owners();
  return tenant.settings.apply(words.subspan(6)).ok();
}

TenantTable TenantTable::take(std::string_view& text, bool& is_partial) {
  TenantTable table;
  while (text.starts_with("tenant ") || text.starts_with("cleared ")) {
    const std::vector<std::string_view> words = split_at(take_line(text), ' ');
    if (words[0] == "cleared" && words.size() == 3) {
      table.clear_counts_[parse_tenant_database(words[1]).number] = parse_uint64(words[2]).value_or(0);
    } else if (words[0] != "tenant" || !table.decode_tenant(words)) {
      is_partial = true;
    }
  }
  // Databases after a gap in the numbers would have no shard.
  for (std::size_t number = table.databases_in_use() + 1U; number <= kWholeDatabases; ++number) {
    if (table.owners_[number] == 0 && table.clear_counts_[number] == 0) continue;
    is_partial = true;
    return {};
  }
  return table;
}

TenantTable TenantTable::of_users(std::string_view text) {
  bool is_partial = false;
  return take(text, is_partial);
}

}  // namespace ringhold
