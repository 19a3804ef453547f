// The file of --acl-file: it is refused, or its users arrive unchanged at every other process and in
// the file of ACL SAVE.
#include <cstddef>
#include <cstdint>

#include "common/acl/users_file.h"
#include "common/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace ringhold::acl;
  const auto file = parse_users_file({reinterpret_cast<const char*>(data), size});
  if (!file) return 0;
  const UserSet arrived = UserSet::decode(file->encode());
  INVARIANT(!arrived.is_partial && describe_difference(*file, arrived).empty());
  const auto saved = parse_users_file(format_users_file(*file, file->revision));
  INVARIANT(saved && describe_difference(*file, *saved).empty());
  for (const auto& [name, entry] : file->users) {
    const auto caller = User::from_caller_text(entry.user->caller_text());
    INVARIANT(caller && caller->caller_text() == entry.user->caller_text());
  }
  return 0;
}
