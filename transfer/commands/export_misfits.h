// ExportMisfits: collects the keys and libraries that the server of an export cannot hold, and decides by --skip
// whether they are left out or the export is refused. This code does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "transfer/base/report.h"
#include "transfer/export/redis_abilities.h"
#include "transfer/files/exported_value.h"
#include "transfer/load/selection.h"

namespace ringhold::transfer {

class ExportMisfits {
 public:
  // The selection must outlive this object.
  explicit ExportMisfits(const Selection& selection) : selection_(&selection) {}

  void add_key(SourceDatabase database, std::string_view key, const Misfit& misfit);
  // Returns true if a server with these global variables can hold the library, and adds it otherwise.
  bool admits_library(std::string_view code, const LuaGlobals& globals);

  // Returns true if something does not fit that --skip does not leave out.
  bool refuses() const { return !refused_.empty(); }
  std::uint64_t skipped_keys() const { return skipped_keys_; }
  std::uint64_t skipped_libraries() const { return skipped_libraries_; }
  // Returns a text such as "2 keys and 1 library", or an empty string if nothing was skipped.
  std::string describe_skipped() const;
  // Names the first misfits at the beginning of the report's lines, and in its fields.
  void add_to(Report& report) const;
  // Returns the failure, which begins with `problem` and has a remedy for each cause. Precondition: refuses().
  Report refusal(std::string_view problem) const;

 private:
  void add(const std::string& subject, JsonObject fields, const Misfit& misfit, std::uint64_t& skipped);

  const Selection* selection_;
  std::map<std::pair<IncompatibilityKind, std::string_view>, std::uint64_t>
      refused_;  // By reason and remedy.
  std::uint64_t skipped_keys_ = 0;
  std::uint64_t skipped_libraries_ = 0;
  std::vector<std::string> lines_;
  std::vector<JsonObject> fields_;
};

}  // namespace ringhold::transfer
