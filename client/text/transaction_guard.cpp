#include "client/text/transaction_guard.h"

#include "common/base/text.h"

namespace ringhold::client {

namespace {

// Returns the command name that a malformed line probably meant, which is its first sequence of letters. Zero
// bytes are skipped, because they come from UTF-16.
std::string intended_name(std::string_view line) {
  constexpr std::size_t kSearchedBytesMax = 1024;
  std::string name;
  for (const char c : to_lower(line.substr(0, kSearchedBytesMax))) {
    if (c >= 'a' && c <= 'z') {
      name += c;
    } else if (c != '\0' && !name.empty()) {
      break;
    }
  }
  return name;
}

}  // namespace

std::optional<TransactionGuard::Withheld> TransactionGuard::admit(std::span<const std::string> args) {
  const auto named = [args](std::string_view name) { return equals_ignore_case(args[0], name); };
  const auto alone = [&](std::string_view name) { return args.size() == 1 && named(name); };
  // A MULTI that has failed may be tried again.
  const bool retries = is_aborted_ && has_just_opened() && !is_watching_ && named("multi");
  if (retries || alone("reset") || (!is_open_ && alone("unwatch"))) *this = {};
  if ((is_open_ || is_aborted_) && (named("exec") || alone("discard"))) {
    if (!std::exchange(*this, {}).is_aborted_) return std::nullopt;
    if (!named("exec")) return Withheld{{.kind = ReplyValue::Kind::kSimple, .text = "OK"}, true};
    return Withheld{
        {.kind = ReplyValue::Kind::kError,
         .text = "EXECABORT Transaction discarded: a part of it was lost, so nothing was executed."},
        true};
  }
  has_lines_after_multi_ = is_open_;
  is_watching_ = is_watching_ || (!is_open_ && named("watch"));
  // A typo such as "MULTI;" also opens a transaction. The server refuses it, which aborts the commands that
  // follow.
  is_open_ = is_open_ || intended_name(args[0]) == "multi";
  if (!is_open_ || !is_aborted_) return std::nullopt;
  return Withheld{{.kind = ReplyValue::Kind::kError,
                   .text = "ERR not sent: the transaction is aborted; DISCARD ends it"}};
}

void TransactionGuard::skip(std::string_view line) {
  const std::string name = intended_name(line);
  has_lines_after_multi_ = is_open_;
  is_watching_ = is_watching_ || name == "watch";
  is_open_ = is_open_ || name == "multi";
  abort();
}

void TransactionGuard::abort() {
  if ((!is_open_ && !is_watching_) || std::exchange(is_aborted_, true)) return;
  notice_ = is_open_ ? "The transaction is lost: nothing of it is executed. DISCARD ends it."
                     : "The WATCH is lost: its transaction will execute nothing. UNWATCH, and begin again.";
}

}  // namespace ringhold::client
