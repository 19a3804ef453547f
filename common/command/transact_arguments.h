// TransactArguments: reads what a transaction became on its way to a shard (rows_transactions.h).
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace ringhold {

// Stands, with acl::User::caller_text, before the script of CALL_SCRIPT and as the first command of a
// transaction with scripts, if the caller has restrictions. No command has this name.
inline constexpr std::string_view kAsUser = "as_user";

class TransactArguments {
 public:
  using Args = std::span<const std::string_view>;

  // `args` begins with the name.
  explicit TransactArguments(Args args);
  // A watched key and its state, in turn.
  Args watched() const { return watched_; }
  // Empty if there is no kAsUser.
  std::string_view caller() const { return caller_; }
  // The next command. False at the end, and where the arguments make no sense: then ok() is false too.
  bool next(Args& command);
  bool ok() const { return ok_; }

 private:
  // So many arguments as the next one says, times `factor`.
  Args take_counted(std::size_t factor);

  Args rest_;
  Args watched_;
  std::string_view caller_;
  bool ok_ = true;
};

}  // namespace ringhold
