// Envelopes: the internal commands that carry other commands. Only this file knows their layout.
//
//   TRANSACT numkeys key ... watched [key state ...] [count argument ...] ...     rows_transactions.h
//   CALL_SCRIPT key [as_user caller] EVAL ...                                     rows_scripting.h
//   SCRIPT_WRITES key reply writes                                                rows_scripting.h
//   TAKE_TURN key BLPOP ...                                                       rows_waiting.h
//   ATOMIC key command ...                                                        rows_transactions.h
//   READ_MARKED numkeys key ... mark question ...                                 marked_reads.h
//
// The command in ATOMIC may be a TRANSACT or a CALL_SCRIPT; no other envelope carries an envelope.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/command/command_table.h"
#include "common/command/marked_reads.h"

namespace ringhold {

// The marker that precedes a script's caller, as acl::User::caller_text(), if the caller's rights are
// restricted. The marker and the text precede the script in CALL_SCRIPT, and form the first command of a
// transaction that contains scripts. No real command has this name.
inline constexpr std::string_view kAsUser = "as_user";

inline bool is_envelope(const CommandRow& row) {
  return row.has(kInternal) &&
         (is_transaction(row) || runs_scripts(row) || row.id == CommandId::kScriptWrites ||
          row.id == CommandId::kTakeTurn || is_atomic(row) || is_marked_read(row));
}

// Reads the commands inside an internal command that carries other commands. All results are views into its
// arguments.
class Envelope {
 public:
  using Args = std::span<const std::string_view>;

  // `args` begins with the name. Precondition: is_envelope(row), and the arity was checked.
  Envelope(const CommandRow& row, Args args);
  // Returns the keys that a transaction watches. Each key is followed by the state that it had at WATCH.
  Args watched() const { return watched_; }
  // Returns the text after kAsUser, or an empty string if the envelope names no caller.
  std::string_view caller() const { return caller_; }
  // Returns the keys, the mark and the question of a READ_MARKED.
  Args marked_keys() const { return marked_keys_; }
  std::string_view mark() const { return mark_; }
  MarkedQuestion question() const { return question_; }
  // Returns the unread commands of a transaction, each behind its number of arguments. Empty for other layouts.
  Args counted_commands() const { return layout_ == Layout::kCounted ? unread_args_ : Args(); }
  // Reads the next command. For SCRIPT_WRITES and READ_MARKED, `command` points into this object, and is valid
  // only until the next call. Returns false at the end, or if the envelope is malformed. In the second case,
  // ok() returns false too.
  bool next(Args& command);
  bool ok() const { return ok_; }

 private:
  // How the inner commands are stored: as a single command, as commands that each follow their number of
  // arguments, or as encoded writes.
  enum class Layout : std::uint8_t { kOne, kCounted, kEncoded };

  // Consumes a count, and then returns the next count * `factor` arguments.
  Args take_counted_args(std::size_t factor);
  Args take_encoded_command();
  void open_marked_read();
  std::size_t take_varint();

  Layout layout_ = Layout::kOne;
  Args unread_args_;
  std::string_view unread_writes_;  // The unread part of the writes in SCRIPT_WRITES.
  std::vector<std::string_view> decoded_command_;
  // The keys that a transaction watches, each followed by its state at WATCH.
  Args watched_;
  // Identifies the user whose permissions apply to the scripts in the envelope, or is empty. See kAsUser.
  std::string_view caller_;
  Args marked_keys_;
  std::string_view mark_;
  MarkedQuestion question_ = MarkedQuestion::kRead;
  bool ok_ = true;
};

// Returns the command inside CALL_SCRIPT, TAKE_TURN or ATOMIC. Each of these internal commands wraps exactly
// one command.
inline Envelope::Args only_command_in(const CommandRow& row, Envelope::Args args) {
  Envelope::Args command;
  Envelope(row, args).next(command);
  return command;
}

// A command's arguments, together with its row in the command table.
struct KnownCommand {
  const CommandRow* row = nullptr;
  Envelope::Args args;
};
// Unwraps the internal command ATOMIC, which wraps a command whose keys are on several shards. Any other
// command is returned unchanged. The row is null if the inner command is unknown.
inline KnownCommand without_atomic(const CommandRow& row, Envelope::Args args) {
  if (!is_atomic(row)) return {&row, args};
  const Envelope::Args inner = only_command_in(row, args);
  return {find_command_row(inner), inner};
}
// Wraps the command in the internal command ATOMIC, and returns the arguments: the name "ATOMIC", `key`, and
// then `args`.
std::vector<std::string_view> wrap_in_atomic(const CommandRow& row, Envelope::Args args,
                                             std::string_view key);

// Calls visit(row, args) for each known command that `args` carries. If `args` is an ordinary command,
// `visit` is called for that command itself.
template <typename Visit>
void for_each_command(const CommandRow& row, Envelope::Args args, const Visit& visit) {
  const KnownCommand outer = without_atomic(row, args);
  if (outer.row == nullptr) return;
  if (!is_envelope(*outer.row)) return visit(*outer.row, outer.args);
  Envelope envelope(*outer.row, outer.args);
  for (Envelope::Args command; envelope.next(command);) {
    if (const CommandRow* inner = find_command_row(command)) visit(*inner, command);
  }
}

// Returns the slots in database 0 of all keys that the command names, in ascending order and without
// duplicates. This includes watched keys and the keys that scripts declare.
std::vector<Slot> named_slots(const CommandRow& row, Envelope::Args args);

}  // namespace ringhold
