// Selection: decides which keys of a source a command loads, and into which target databases.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/topology/slot_set.h"
#include "common/base/glob.h"
#include "common/tenants/tenants.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class Selection {
 public:
  // Parses the argument of --database, a comma-separated list. "3" selects database 3, and "0=one-redis"
  // renames database 0.
  Result<void> add_databases(std::string_view text);
  // Selects the database that the source's URL names.
  void add_database_of_url(SourceDatabase database);
  // Returns that database, unless --database selects databases too.
  std::optional<SourceDatabase> database_of_url() const { return database_of_url_; }
  Result<void> set_match(const std::string& pattern);
  // Parses the argument of --skip, a comma-separated list of the kinds of incompatible keys to leave out.
  Result<void> add_skipped(std::string_view text);
  void take_only(DatabaseSet databases);
  // Selects only the databases that are renamed. Precondition: renames().
  void take_only_renamed();
  // Excludes these databases of a Ringhold source, regardless of the other options.
  void leave_out(DatabaseSet databases) { excluded_databases_.add(databases); }
  // Redirects the keys for database 0 to the one-redis database. This is used when the target address is a
  // proxy's --one-redis address.
  Result<void> redirect_to_one_redis();

  // Records the argument of --shard. The caller finds the shard's slots, and passes them to
  // take_only_units().
  void set_shard(std::string name) { shard_ = std::move(name); }
  const std::string& shard() const { return shard_; }
  // Excludes all other slots and unsharded databases of a Ringhold source.
  void take_only_units(const SlotSet& units);
  SlotSet units() const { return units_.value_or(~SlotSet()); }

  // Parses the argument of --tenant: "shop", or "shop=copy" if the tenant has a different name in the target.
  // --database then refers to the tenant's own database numbers.
  Result<void> set_tenant(std::string_view text);
  // Both names are empty if --tenant was not given.
  const std::string& source_tenant() const { return source_tenant_; }
  const std::string& target_tenant() const { return target_tenant_; }
  // Selects only the databases of this source tenant, under the numbers that the tenant uses.
  void read_from(const Tenant& tenant) { read_tenant_ = tenant; }
  // Directs the selected keys into the databases of this target tenant.
  void write_into(const Tenant& tenant) {
    write_tenant_ = tenant;
    written_tenants_.push_back(tenant);
  }
  // Additionally selects all databases of the tenant `source`, and maps them to the tenant `target`. `target`
  // must have every database number that `source` has.
  void add_tenant(const Tenant& source, const Tenant& target);
  // Returns the target tenants that the load writes to, as they were when they were added to the selection.
  const std::vector<Tenant>& written_tenants() const { return written_tenants_; }

  bool takes(SourceDatabase database) const {
    if (excluded_databases_.any() && excluded_databases_.has(own_database(database))) return false;
    const std::optional<SourceDatabase> number = number_of(database);
    return number ? takes_number(*number) : tenant_database_targets_.contains(database);
  }
  bool takes(SourceDatabase database, std::string_view key) const {
    return takes(database) && (!match_ || match_->matches(key)) &&
           (!units_ || (*units_)[unit_of(slot_of(key, own_database(database)))]);
  }
  // Returns the target of a source database. Returns nullopt if Ringhold has no such database, or if another
  // source database is renamed to that target.
  std::optional<Database> target_of(SourceDatabase database) const;
  // Returns the number by which --database refers to `database`, or nullopt if --database cannot refer to it.
  std::optional<SourceDatabase> number_of(SourceDatabase database) const;
  // Returns the selected databases of a Ringhold source.
  DatabaseSet sources() const;
  // Returns the targets of the selected source databases. It considers databases 0 to 15, the renamed
  // databases, the databases of tenants from add_tenant() and, if `with_one_redis` is true, the one-redis
  // database.
  DatabaseSet targets(bool with_one_redis) const;
  // Returns the targets of the given databases of a Ringhold source.
  DatabaseSet targets_of(DatabaseSet sources) const;
  // Returns all databases that the target's clients can use: the tenant's databases with --tenant, and
  // otherwise the databases that belong to no tenant.
  DatabaseSet target_space() const {
    return write_tenant_ ? write_tenant_->all_databases() : DatabaseSet::shared();
  }
  // True if --database mentions `database`, including on either side of a renaming.
  bool names(Database database) const;
  bool renames() const { return !renamings_.empty(); }
  // Returns the source databases that --database selects or renames.
  std::set<SourceDatabase> named_databases() const;
  bool chooses_databases() const { return !selected_numbers_.empty(); }
  bool has_match() const { return match_.has_value(); }
  // True if only some keys of a database may be selected. The database must then not be emptied.
  bool splits_databases() const { return has_match() || !shard_.empty(); }
  bool has_database_filter() const { return !selected_numbers_.empty() || !source_tenant_.empty(); }
  // True if nothing is filtered or renamed. Only then does a restore include all tenants.
  bool takes_all() const { return !is_partial() && renamings_.empty(); }
  // Returns true if only a part of the source is selected. The function libraries are then left unchanged.
  bool is_partial() const { return splits_databases() || has_database_filter(); }
  bool skips(IncompatibilityKind reason) const { return skipped_reasons_.contains(reason); }
  // Returns the selection as command-line options, each preceded by a space. --skip is omitted. Equal
  // selections give equal text.
  std::string text() const;

 private:
  bool takes_number(SourceDatabase number) const {
    return selected_numbers_.empty() || selected_numbers_.contains(number) || renamings_.contains(number);
  }
  std::optional<Database> target_of_number(SourceDatabase number) const;

  std::string source_tenant_;
  std::string target_tenant_;
  std::optional<Tenant> read_tenant_;
  std::optional<Tenant> write_tenant_;
  // Maps source to target databases for the tenants from add_tenant().
  std::map<SourceDatabase, Database> tenant_database_targets_;
  std::vector<Tenant> written_tenants_;
  std::set<SourceDatabase> selected_numbers_;
  std::map<SourceDatabase, Database> renamings_;
  DatabaseSet excluded_databases_;
  std::optional<SourceDatabase> database_of_url_;
  std::string shard_;
  std::optional<SlotSet> units_;
  bool is_redirected_ = false;
  std::string pattern_;
  std::optional<Glob> match_;
  std::set<IncompatibilityKind> skipped_reasons_;
};

inline DatabaseSet without(DatabaseSet databases, DatabaseSet others) {
  return DatabaseSet(databases.bits() & ~others.bits());
}

// Describes a set of databases, such as "database 0" or "databases 0, 3 and one-redis".
std::string describe(DatabaseSet databases);
// Describes a set of databases with the tenants' own names and numbers, such as "database 0, and databases 0
// and 3 of tenant shop".
std::string describe(DatabaseSet databases, const TenantTable& tenants);
std::string describe(Database database, const TenantTable& tenants);
// Returns the name by which --database refers to `database`.
std::string option_name(Database database, const TenantTable& tenants);

}  // namespace ringhold::transfer
