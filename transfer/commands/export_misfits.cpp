#include "transfer/commands/export_misfits.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "dataserver/commands/function_libraries.h"
#include "transfer/base/limits.h"
#include "transfer/export/library_fit.h"

namespace ringhold::transfer {

void ExportMisfits::add(const std::string& subject, JsonObject fields, const Misfit& misfit,
                        std::uint64_t& skipped) {
  const bool is_skipped = selection_->skips(misfit.reason);
  ++(is_skipped ? skipped : refused_[{misfit.reason, misfit.remedy}]);
  if (fields_.size() >= limits::kIncompatibleKeysNamedMax) return;
  lines_.push_back(
      fmt::format("{} {}: {}", is_skipped ? "leaving out" : "cannot export", subject, misfit.detail));
  fields.text("reason", incompatibility_name(misfit.reason));
  fields_.push_back(std::move(fields));
}

void ExportMisfits::add_key(SourceDatabase database, std::string_view key, const Misfit& misfit) {
  add(fmt::format("\"{}\" in database {}", printable(key), database),
      JsonObject().text("key", printable(key)).number("database", database), misfit, skipped_keys_);
}

bool ExportMisfits::admits_library(std::string_view code, const LuaGlobals& globals) {
  const std::optional<Misfit> misfit = library_misfit(code, globals);
  if (!misfit) return true;
  const Result<std::string> found = FunctionLibraries::name_of(code);
  const std::string name = printable(found ? *found : code);
  add(fmt::format("the library \"{}\"", name), JsonObject().text("library", name), *misfit,
      skipped_libraries_);
  return false;
}

std::string ExportMisfits::describe_skipped() const {
  std::string text = skipped_keys_ == 0 ? "" : counted(skipped_keys_, "key");
  if (skipped_libraries_ > 0)
    text.append(text.empty() ? "" : " and ").append(counted(skipped_libraries_, "library"));
  return text;
}

void ExportMisfits::add_to(Report& report) const {
  report.lines.insert(report.lines.begin(), lines_.begin(), lines_.end());
  report.fields.number("skipped", skipped_keys_ + skipped_libraries_).list("misfits", fields_);
}

Report ExportMisfits::refusal(std::string_view problem) const {
  Report report{.failure = std::string(problem)};
  add_to(report);
  for (const auto& [cause, count] : refused_) {
    const auto& [reason, remedy] = cause;
    report.failure +=
        fmt::format(". For {}: {}, or leave {} out with --skip {}",
                    counted(count, reason == IncompatibilityKind::kFunction ? "library" : "key"), remedy,
                    count == 1 ? "it" : "them", incompatibility_name(reason));
  }
  return report;
}

}  // namespace ringhold::transfer
