#include "dataserver/store/types/documents.h"

#include "common/base/copy_bytes.h"

namespace ringhold::documents {

void Document::set(std::string_view text) {
  const std::size_t before = this->text().size();
  copy_bytes(place_ ? store_.splice_packed(key_, place_, {0, before, text.size()})
                    : store_.create_packed(key_, place_, ValueType::kJson, text.size(), now_),
             text);
}

void Document::replace(std::size_t at, std::size_t removed, std::string_view added) {
  // Only small changes are described as edits. After large changes, a migrating document is sent again in
  // full, which happens once however many of them there were.
  const bool is_small = added.size() < text().size() / 2;
  const Entry::Splice splice{at, removed, added.size()};
  copy_bytes(at + (is_small ? store_.splice_packed(key_, place_, splice, added)
                            : store_.splice_packed(key_, place_, splice)),
             added);
}

}  // namespace ringhold::documents
