#include "common/json/splices.h"

#include <algorithm>

#include "common/base/bug.h"

namespace ringhold::json {

void Splices::add(const Splice& splice) {
  if (budget_.hold_item<Splice>()) splices_.push_back(splice);
}

void Splices::replace(std::size_t at, std::size_t end, std::string_view added) {
  add({static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(end), added.data(), 0, added.size()});
}

void Splices::replace_by_copy(std::size_t at, std::size_t end, std::string_view added) {
  if (!budget_.step(added.size()) || !budget_.hold(3 * added.size())) return;
  add({static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(end), nullptr, copied_bytes_.size(),
       added.size()});
  copied_bytes_ += added;
}

// Adjacent values are removed as one range. The range includes the comma after it or, if there is none, the
// comma before it.
std::size_t Splices::remove(Matches values) {
  // A filter may match a document that consists of one scalar. As in Redis, that document is not removed.
  if (!values.empty() && values.front().depth == 0) return 0;
  keep_outermost(values);
  for (std::size_t i = 0; i < values.size(); ++i) {
    std::size_t start = values[i].start;
    while (i + 1 < values.size() && values[i + 1].start == values[i].end + 1) ++i;
    std::size_t end = values[i].end;
    if (document_.substr(end).starts_with(',')) {
      ++end;
    } else if (document_[start - 1] == ',') {
      --start;
    }
    replace(start, end, {});
  }
  return values.size();
}

std::uint64_t Splices::finish() {
  if (splices_.size() > 1) {
    std::ranges::sort(splices_, [](const Splice& one, const Splice& other) {
      return one.at != other.at ? one.at < other.at : one.end > other.end;
    });
  }
  final_size_ = document_.size();
  std::size_t kept = 0;
  for (const Splice& splice : splices_) {
    if (kept > 0 && (splice.at < splices_[kept - 1].end || splice.at == splices_[kept - 1].at)) continue;
    if (kept > 0 && broken("json-half-applied")) break;
    final_size_ = final_size_ - (splice.end - splice.at) + splice.size;
    splices_[kept++] = splice;
  }
  splices_.resize(kept);
  return final_size_;
}

Replacement Splices::replacement() {
  const std::size_t first = splices_.front().at;
  const std::size_t removed = splices_.back().end - first;
  if (splices_.size() == 1) return {first, removed, bytes_of(splices_.front())};
  const std::size_t size = final_size_ + removed - document_.size();
  if (!budget_.hold(size)) return {};
  joined_replacement_.reserve(size);
  std::size_t at = first;
  for (const Splice& splice : splices_) {
    joined_replacement_.append(document_.substr(at, splice.at - at)).append(bytes_of(splice));
    at = splice.end;
  }
  return {first, removed, joined_replacement_};
}

}  // namespace ringhold::json
