#include "transfer/load/load_request.h"

#include <array>

#include "common/base/checksum.h"

namespace ringhold::transfer {

std::string LoadRequest::command() const {
  constexpr std::array kExistingOptions = {"", " --replace", " --merge keep", " --merge overwrite"};
  return title + options + selection.text() + kExistingOptions.at(static_cast<std::size_t>(existing)) +
         (ttl_remaining ? " --ttl remaining" : "") + (forgets ? " --forget" : "");
}

std::uint64_t LoadRequest::name() const {
  return checksum(command() + "\n" + words);
}

}  // namespace ringhold::transfer
