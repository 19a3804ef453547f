#include "common/command/scan_options.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/error_text.h"

namespace ringhold {

Result<ScanOptions> parse_scan_options(std::span<const std::string_view> words, ScanOf of) {
  ScanOptions options;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool has_value = i + 1 < words.size();
    if (has_value && equals_ignore_case(word, "count")) {
      const auto count = parse_int64(words[++i]);
      if (!count || *count < 1) return Error{count ? errors::kSyntax : errors::kNotInteger};
      options.count = std::min(static_cast<std::size_t>(*count), limits::scan_keys_max);
    } else if (has_value && equals_ignore_case(word, "match")) {
      Result<Glob> pattern = Glob::parse(words[++i]);
      if (!pattern) return pattern.error();
      options.pattern = std::move(*pattern);
    } else if (has_value && of == ScanOf::kKeys && equals_ignore_case(word, "type")) {
      options.type = words[++i];
    } else if (equals_ignore_case(word, "novalues")) {
      if (of != ScanOf::kFields) return Error{"ERR NOVALUES option can only be used in HSCAN"};
      options.has_values = false;
    } else if (of == ScanOf::kScoredMembers && equals_ignore_case(word, "noscores")) {
      options.has_values = false;
    } else {
      return Error{errors::kSyntax};
    }
  }
  return options;
}

// Invalid options do not clear `is_valid`, because the command ignores its options if the key is missing.
void effects_of_scan(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const bool is_hash = row.id == CommandId::kHscan;
  const auto options =
      parse_scan_options(args.subspan(3), is_hash ? ScanOf::kFields : ScanOf::kScoredMembers);
  if (options && !options->has_values) effects.level = is_hash ? kLevelOfRedis74 : kLevelOfRedis88;
}

}  // namespace ringhold
