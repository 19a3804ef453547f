#include "transfer/load/selection.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "common/tenants/database_name.h"
#include "transfer/base/pieces.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kListSeparators = ", ";

std::optional<SourceDatabase> parse_source_database(std::string_view word) {
  if (equals_ignore_case(word, "one-redis")) return kOneRedisSource;
  const std::optional<std::uint64_t> number = parse_uint64(word);
  return number && *number < kOneRedisSource ? std::optional(static_cast<SourceDatabase>(*number))
                                             : std::nullopt;
}

std::optional<Database> same_database(SourceDatabase database) {
  if (database == kOneRedisSource) return kOneRedis;
  return database < kSelectableDatabases ? std::optional(Database{static_cast<std::uint8_t>(database)})
                                         : std::nullopt;
}

}  // namespace

Result<void> Selection::add_databases(std::string_view text) {
  // Reject an empty argument. Otherwise an unset variable in a script would select all databases for
  // --replace.
  if (pieces_between(text, kListSeparators).empty()) return Error{"it names no database"};
  for (const std::string_view word : pieces_between(text, kListSeparators)) {
    const std::size_t equals = word.find('=');
    const std::optional<SourceDatabase> from = parse_source_database(word.substr(0, equals));
    const std::optional<SourceDatabase> to = parse_source_database(word.substr(equals + 1));
    const std::optional<Database> target = to ? same_database(*to) : std::nullopt;
    if (!from || (equals != std::string_view::npos && !target))
      return Error{fmt::format(
          "'{}' is neither a database (3) nor a renaming (20=3, 0=one-redis); Ringhold has 0 to 15 "
          "and one-redis",
          printable(word))};
    if (equals == std::string_view::npos) {
      selected_numbers_.insert(*from);
      continue;
    }
    const auto clashes = [&](const auto& other) {
      return (other.first == *from) != (other.second == *target);
    };
    if (std::any_of(renamings_.begin(), renamings_.end(), clashes))
      return Error{fmt::format("'{}' contradicts another renaming", printable(word))};
    renamings_[*from] = *target;
  }
  return {};
}

void Selection::add_database_of_url(SourceDatabase database) {
  if (!chooses_databases()) database_of_url_ = database;
  selected_numbers_.insert(database);
}

void Selection::take_only_units(const SlotSet& units) {
  units_ = units;
  DatabaseSet others = DatabaseSet::all();
  for_each_unit(units, [&others](std::uint32_t unit) { others.remove(database_of(first_slot_of(unit))); });
  leave_out(others);
}

Result<void> Selection::set_match(const std::string& pattern) {
  Result<Glob> glob = Glob::parse(pattern);
  if (!glob) return glob.error();
  match_ = std::move(*glob);
  pattern_ = pattern;
  return {};
}

Result<void> Selection::add_skipped(std::string_view text) {
  for (const std::string_view word : pieces_between(text, kListSeparators)) {
    const std::optional<IncompatibilityKind> reason = parse_incompatibility(word);
    if (!reason)
      return Error{fmt::format("'{}' is not one of {}", printable(word), all_incompatibility_names())};
    skipped_reasons_.insert(*reason);
  }
  return {};
}

void Selection::take_only(DatabaseSet databases) {
  selected_numbers_.clear();
  databases.for_each([this](Database database) {
    if (const auto number = number_of(source_database(database))) selected_numbers_.insert(*number);
  });
  std::erase_if(renamings_,
                [this](const auto& renaming) { return !selected_numbers_.contains(renaming.first); });
}

void Selection::take_only_renamed() {
  selected_numbers_.clear();
  for (const auto& [from, to] : renamings_) selected_numbers_.insert(from);
}

// The redirection is recorded as a renaming of database 0, so that text() has the same meaning at a proxy's
// main address and at its --one-redis address.
Result<void> Selection::redirect_to_one_redis() {
  int sources = 0;
  for (auto& [from, to] : renamings_) {
    if (to == Database()) to = kOneRedis;
    sources += to == kOneRedis ? 1 : 0;
  }
  if (sources > 1) return Error{"at the address of --one-redis, 0 and one-redis are the same database"};
  if (sources == 0 && takes_number(0)) renamings_.try_emplace(0, kOneRedis);
  is_redirected_ = true;
  return {};
}

bool Selection::names(Database database) const {
  return named_databases().contains(source_database(database)) ||
         std::ranges::any_of(renamings_, [database](const auto& one) { return one.second == database; });
}

Result<void> Selection::set_tenant(std::string_view text) {
  if (!source_tenant_.empty()) return Error{"there can be only one tenant"};
  source_tenant_ = text.substr(0, text.find('='));
  target_tenant_ = text.substr(text.find('=') + 1);
  const Result<void> good = check_tenant_name(source_tenant_);
  return good ? check_tenant_name(target_tenant_) : good;
}

void Selection::add_tenant(const Tenant& source, const Tenant& target) {
  for (std::size_t number = 0; number < kSelectableDatabases; ++number) {
    if (source.databases[number].is_whole())
      tenant_database_targets_[source_database(source.databases[number])] = target.databases[number];
  }
  written_tenants_.push_back(target);
}

std::optional<SourceDatabase> Selection::number_of(SourceDatabase database) const {
  if (is_of_tenant(database) != read_tenant_.has_value()) return std::nullopt;
  if (!read_tenant_) return database;
  const std::optional<int> number = read_tenant_->number_of(own_database(database));
  return number ? std::optional(static_cast<SourceDatabase>(*number)) : std::nullopt;
}

std::optional<Database> Selection::target_of(SourceDatabase database) const {
  if (const std::optional<SourceDatabase> number = number_of(database)) return target_of_number(*number);
  const auto found = tenant_database_targets_.find(database);
  return found != tenant_database_targets_.end() ? std::optional(found->second) : std::nullopt;
}

std::optional<Database> Selection::target_of_number(SourceDatabase number) const {
  std::optional<Database> target = same_database(number);
  if (const auto found = renamings_.find(number); found != renamings_.end()) {
    target = found->second;
  } else if (std::any_of(renamings_.begin(), renamings_.end(),
                         [&](const auto& other) { return other.second == target; })) {
    return std::nullopt;
  }
  if (is_redirected_ && target == Database()) return std::nullopt;
  if (!write_tenant_ || !target) return target;
  if (*target == kOneRedis || !write_tenant_->databases[target->number].is_whole()) return std::nullopt;
  return write_tenant_->databases[target->number];
}

DatabaseSet Selection::sources() const {
  DatabaseSet sources;
  DatabaseSet::all().for_each([&](Database database) {
    if (takes(source_database(database))) sources.add(database);
  });
  return sources;
}

DatabaseSet Selection::targets(bool with_one_redis) const {
  DatabaseSet targets;
  const auto add = [&](SourceDatabase number) {
    if (const std::optional<Database> target = target_of_number(number); target && takes_number(number))
      targets.add(*target);
  };
  for (const auto& [from, to] : renamings_) add(from);
  for (SourceDatabase number = 0; number < kSelectableDatabases; ++number) add(number);
  if (with_one_redis) add(kOneRedisSource);
  for (const auto& [from, to] : tenant_database_targets_) targets.add(to);
  return without(targets, targets_of(excluded_databases_));
}

DatabaseSet Selection::targets_of(DatabaseSet sources) const {
  DatabaseSet targets;
  sources.for_each([&](Database source) {
    if (const std::optional<Database> target = target_of(source_database(source))) targets.add(*target);
  });
  return targets;
}

std::set<SourceDatabase> Selection::named_databases() const {
  std::set<SourceDatabase> named = selected_numbers_;
  for (const auto& [from, to] : renamings_) named.insert(from);
  return named;
}

std::string Selection::text() const {
  std::string text;
  const auto add = [&text](const std::string& word) { text += (text.empty() ? " --database " : ",") + word; };
  for (const SourceDatabase database : selected_numbers_) add(source_database_name(database));
  for (const auto& [from, to] : renamings_) add(source_database_name(from) + "=" + name_of(to));
  if (!source_tenant_.empty()) text += " --tenant " + source_tenant_;
  if (target_tenant_ != source_tenant_) text += "=" + target_tenant_;
  if (!shard_.empty()) text += " --shard " + shard_;
  return match_ ? text + " --match " + shell_quoted(pattern_) : text;
}

std::string describe(DatabaseSet databases) {
  if (const int count = std::popcount((databases & DatabaseSet::for_tenants()).bits()); count > 0) {
    const DatabaseSet shared = databases & DatabaseSet::shared();
    return (shared.any() ? describe(shared) + ", and " : "") +
           (count == 1 ? "a tenant's database" : fmt::format("{} databases of tenants", count));
  }
  if (databases == DatabaseSet::shared()) return "all databases";
  std::vector<std::string> names;
  databases.for_each([&names](Database database) { names.push_back(name_of(database)); });
  if (names.size() == kSelectableDatabases && !databases.has(kOneRedis)) return "databases 0 to 15";
  if (names.empty()) return "no database";
  std::string text = names.size() == 1 ? "database" : "databases";
  for (std::size_t i = 0; i < names.size(); ++i)
    text.append(i == 0 ? " " : i + 1 == names.size() ? " and " : ", ").append(names[i]);
  return text;
}

std::string describe(DatabaseSet databases, const TenantTable& tenants) {
  std::string text;
  for (const Tenant& tenant : tenants.all()) {
    DatabaseSet numbers;
    (databases & tenant.all_databases()).for_each([&](Database database) {
      numbers.add(Database{static_cast<std::uint8_t>(tenants.number_of(database))});
      databases.remove(database);
    });
    if (numbers.any())
      text += fmt::format("{}{} of tenant {}", text.empty() ? "" : ", and ", describe(numbers), tenant.name);
  }
  if (text.empty()) return describe(databases);
  return databases.any() ? describe(databases) + ", and " + text : text;
}

std::string describe(Database database, const TenantTable& tenants) {
  DatabaseSet one;
  one.add(database);
  return describe(one, tenants);
}

std::string option_name(Database database, const TenantTable& tenants) {
  return database.is_for_tenants() ? std::to_string(tenants.number_of(database)) : name_of(database);
}

}  // namespace ringhold::transfer
