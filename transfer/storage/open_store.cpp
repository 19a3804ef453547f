#include "transfer/storage/open_store.h"

#include <fmt/format.h>

#include <cstdlib>

#include "common/base/text.h"
#include "transfer/storage/directory_store.h"
#include "transfer/storage/s3_store.h"

namespace ringhold::transfer {

Result<std::unique_ptr<ObjectStore>> open_store(Tasks& tasks, const std::string& location,
                                                const S3Options& options) {
  constexpr std::string_view kScheme = "s3://";
  const std::string_view text = location;
  if (equals_ignore_case(text.substr(0, kScheme.size()), kScheme)) {
    return make_s3_store(tasks, text.substr(kScheme.size()), options, [](const char* name) {
      const char* const value = std::getenv(name);
      return std::string(value == nullptr ? "" : value);
    });
  }
  if (text.empty()) return Error{"the archive's name is empty; name a directory, or s3://BUCKET[/PREFIX]"};
  // Reject names that look like URLs. Otherwise a mistyped URL would become a local directory, and seem to
  // work.
  const std::string_view first = text.substr(0, text.find('/'));
  if (first.ends_with(':') || equals_ignore_case(text.substr(0, 3), "s3:")) {
    return Error{
        fmt::format("a name that begins with '{}' is neither a directory nor s3://BUCKET[/PREFIX]; for a "
                    "directory, put ./ before it",
                    printable(first.substr(0, first.find(':') + 1)))};
  }
  return make_directory_store(tasks, location);
}

}  // namespace ringhold::transfer
