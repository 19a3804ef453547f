// Selection: which keys of a source a command takes, and into which databases.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "common/base/glob.h"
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

  bool takes(SourceDatabase database) const {
    return only_.empty() || only_.contains(database) || renamed_.contains(database);
  }
  bool takes(SourceDatabase database, std::string_view key) const {
    return takes(database) && (!match_ || match_->matches(key));
  }
  // Nullopt if Ringhold has no such database, or another one of the source is renamed to it.
  std::optional<Database> target_of(SourceDatabase database) const;
  // Those that it takes of a Ringhold.
  DatabaseSet sources() const;
  // The targets of those that it takes, among the source's databases 0 to 15, the renamed ones and, if asked
  // for, one-redis.
  DatabaseSet targets(bool with_one_redis) const;
  bool has_match() const { return match_.has_value(); }
  bool has_only() const { return !only_.empty(); }
  // If so, functions are left alone.
  bool is_partial() const { return has_match() || has_only(); }
  bool skips(Misfit reason) const { return skipped_.contains(reason); }
  // As options, each behind a blank, without --skip. Equal for equal selections.
  std::string text() const;

 private:
  std::set<SourceDatabase> only_;
  std::map<SourceDatabase, Database> renamed_;
  std::string pattern_;
  std::optional<Glob> match_;
  std::set<Misfit> skipped_;
};

// "database 0", "databases 0, 3 and one-redis"
std::string describe(DatabaseSet databases);

}  // namespace ringhold::transfer
