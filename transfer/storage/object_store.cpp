#include "transfer/storage/object_store.h"

#include <algorithm>

#include "common/base/text.h"

namespace ringhold::transfer {

bool is_lack_of_room(const Error& error) {
  // The texts that show a full store: the system's messages for ENOSPC and EDQUOT, and the error codes of
  // Ceph and MinIO.
  constexpr std::string_view kFullStoreMessages[] = {"no space left", "quota exceeded", "quotaexceeded",
                                                     "storagefull"};
  const std::string text = to_lower(error.message);
  return std::any_of(std::begin(kFullStoreMessages), std::end(kFullStoreMessages),
                     [&text](std::string_view sign) { return text.find(sign) != std::string::npos; });
}

}  // namespace ringhold::transfer
