#include "common/command/transact_arguments.h"

#include "common/base/text.h"

namespace ringhold {

TransactArguments::TransactArguments(Args args) : rest_(args.subspan(1)) {
  take_counted(1);  // the keys: the session that made it knows them
  watched_ = take_counted(2);
  if (ok_ && rest_.size() >= 3 && rest_[1] == kAsUser && rest_[0] == "2") caller_ = take_counted(1)[1];
}

TransactArguments::Args TransactArguments::take_counted(std::size_t factor) {
  const auto count = rest_.empty() ? std::nullopt : parse_uint64(rest_.front());
  ok_ = ok_ && count && *count <= (rest_.size() - 1) / factor;
  if (!ok_) return {};
  const std::size_t size = static_cast<std::size_t>(*count) * factor;
  const Args taken = rest_.subspan(1, size);
  rest_ = rest_.subspan(1 + size);
  return taken;
}

bool TransactArguments::next(Args& command) {
  if (!ok_ || rest_.empty()) return false;
  command = take_counted(1);
  ok_ = ok_ && !command.empty();
  return ok_;
}

}  // namespace ringhold
