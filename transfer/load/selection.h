// Selection: which keys of a source a command takes, and into which databases.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "common/base/glob.h"
#include "common/base/tenants.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

class Selection {
 public:
  // --database: "3" takes only that one, "0=one-redis" renames; several are separated by commas.
  Result<void> add_databases(std::string_view text);
  Result<void> set_match(const std::string& pattern);
  // --skip: names of Misfit, likewise.
  Result<void> add_skipped(std::string_view text);
  void take_only(DatabaseSet databases);
  // Takes only the databases that are renamed. Precondition: renames().
  void take_only_renamed();
  // Does not take these of a Ringhold, whatever else is said.
  void leave_out(DatabaseSet databases) { left_out_.add(databases); }
  // For the address of --one-redis: what would go into database 0 goes into one-redis.
  Result<void> redirect_to_one_redis();

  // --tenant: "shop", or "shop=copy" if it has another name in the target. --database then means its numbers.
  Result<void> set_tenant(std::string_view text);
  // Both are empty without that option.
  const std::string& source_tenant() const { return source_tenant_; }
  const std::string& target_tenant() const { return target_tenant_; }
  // Takes only the databases of this tenant of the source, under its numbers.
  void read_from(const Tenant& tenant) { from_ = tenant; }
  // Puts what it takes into the databases of this tenant.
  void write_into(const Tenant& tenant) {
    into_ = tenant;
    written_.push_back(tenant);
  }
  // Also takes a whole tenant of the source, into one that has all of its numbers.
  void add_tenant(const Tenant& source, const Tenant& target);
  // The tenants of the target that it writes to, as they were then.
  const std::vector<Tenant>& written_tenants() const { return written_; }

  bool takes(SourceDatabase database) const {
    if (left_out_.any() && left_out_.has(own_database(database))) return false;
    const std::optional<SourceDatabase> number = number_of(database);
    return number ? takes_number(*number) : of_tenants_.contains(database);
  }
  bool takes(SourceDatabase database, std::string_view key) const {
    return takes(database) && (!match_ || match_->matches(key));
  }
  // Nullopt if Ringhold has no such database, or another one of the source is renamed to it.
  std::optional<Database> target_of(SourceDatabase database) const;
  // Those that it takes of a Ringhold.
  DatabaseSet sources() const;
  // The targets of those that it takes, among the source's databases 0 to 15, the renamed ones and, if asked
  // for, one-redis; and the databases of whole tenants.
  DatabaseSet targets(bool with_one_redis) const;
  // The targets of these databases of a Ringhold.
  DatabaseSet targets_of(DatabaseSet sources) const;
  // All databases that the clients of its targets have: those of the tenant of --tenant, or else the shared
  // ones.
  DatabaseSet target_space() const { return into_ ? into_->all_databases() : DatabaseSet::shared(); }
  // Whether --database has it, on either side of a renaming.
  bool names(Database database) const;
  bool renames() const { return !renamed_.empty(); }
  // Those that --database names, to choose or to rename them.
  std::set<SourceDatabase> named_databases() const;
  bool chooses_databases() const { return !only_.empty(); }
  bool has_match() const { return match_.has_value(); }
  bool has_only() const { return !only_.empty() || !source_tenant_.empty(); }
  // Only then does a restore take all tenants.
  bool takes_all() const { return !is_partial() && renamed_.empty(); }
  // If so, functions are left alone.
  bool is_partial() const { return has_match() || has_only(); }
  bool skips(Misfit reason) const { return skipped_.contains(reason); }
  // As options, each behind a blank, without --skip. Equal for equal selections.
  std::string text() const;

 private:
  // What --database calls it; nullopt if that option is not about it.
  std::optional<SourceDatabase> number_of(SourceDatabase database) const;
  bool takes_number(SourceDatabase number) const {
    return only_.empty() || only_.contains(number) || renamed_.contains(number);
  }
  std::optional<Database> target_of_number(SourceDatabase number) const;

  std::string source_tenant_;
  std::string target_tenant_;
  std::optional<Tenant> from_;
  std::optional<Tenant> into_;
  std::map<SourceDatabase, Database> of_tenants_;  // see add_tenant
  std::vector<Tenant> written_;
  std::set<SourceDatabase> only_;
  std::map<SourceDatabase, Database> renamed_;
  DatabaseSet left_out_;
  bool is_redirected_ = false;
  std::string pattern_;
  std::optional<Glob> match_;
  std::set<Misfit> skipped_;
};

inline DatabaseSet without(DatabaseSet databases, DatabaseSet others) {
  return DatabaseSet(databases.bits() & ~others.bits());
}

// "database 0", "databases 0, 3 and one-redis"
std::string describe(DatabaseSet databases);
// With the names and numbers that tenants know: "database 0, and databases 0 and 3 of tenant shop"
std::string describe(DatabaseSet databases, const TenantTable& tenants);
std::string describe(Database database, const TenantTable& tenants);
// What --database calls it.
std::string option_name(Database database, const TenantTable& tenants);

}  // namespace ringhold::transfer
