// Transaction: what a client has queued since MULTI, and the keys that it watches.
//
//   WATCH ─▶ the shard answers with a state of the keys, which stands here
//   MULTI ─▶ commands are queued ─▶ EXEC: all of them, and the states, are sent as one command
//              └ one that cannot be ─▶ EXEC executes nothing
//
// So a transaction is executed once, by the shard of its first key, which knows nothing about it before. The
// one command is described in common/command/rows_transactions.h. It has no commands about the connection or
// the process (SELECT, CONFIG, INFO): the session answers those itself. Owned by a TransactionRunner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "common/base/database.h"
#include "common/command/command_table.h"

namespace ringhold {

class ClientNames;

class Transaction {
 public:
  using Args = std::span<const std::string_view>;

  // --- MULTI to EXEC ---
  bool is_open() const { return is_open_; }
  // `is_for_one_slot`: where keys may be on different shards, those of a second slot are refused.
  void open(bool is_for_one_slot = false) {
    is_open_ = true;
    is_for_one_slot_ = is_for_one_slot;
  }
  // A command was refused, so EXEC must not execute any.
  void abort() { is_aborted_ = true; }
  bool is_aborted() const { return is_aborted_ || has_failed_watch_; }
  // Whether EXEC fails as if a key had changed: one WATCH has failed and another has succeeded. Such a client
  // expects nil, and tries again.
  bool is_partly_watched() const { return !is_aborted_ && has_failed_watch_ && watches(); }
  // Queues a command, which is in its full form. Returns an error if it is not allowed in a transaction, else
  // an empty text. `is_sharded`: keys of different slots may be on different shards.
  // `bytes_max` bounds the queued commands, with their keys twice.
  std::string add(const CommandRow& row, Args args, Database database, bool is_sharded,
                  std::size_t bytes_max);
  // A SELECT has been queued: the database of the commands behind it.
  void select(Database database) { selected_ = database; }
  std::optional<Database> selected() const { return selected_; }
  std::size_t commands() const { return commands_.size(); }
  // The memory of the queued commands and the watched keys.
  std::size_t held_bytes() const;
  // The size of the combined command, and the memory that making it takes.
  std::size_t combined_bytes() const;
  std::size_t bytes_to_combine() const;
  // Adds the watched keys.
  void add_names(ClientNames& names) const;
  // Ends the transaction, and stops watching keys.
  void end() { *this = {}; }

  // --- WATCH ---
  // Whether keys of this database can be watched: those of another one may be on another shard.
  bool may_watch(Database database) const { return !watches() || watched_in_ == database; }
  // Whether EXEC can carry these keys beside those that are watched.
  bool has_room_to_watch(Args keys) const;
  void watch(std::string_view key, std::string_view state, Database database);
  bool watches() const { return !watched_.empty(); }
  std::size_t watched_keys() const { return watched_.size(); }
  // A WATCH got an error, so its keys are unguarded, and EXEC must execute nothing.
  void fail_watch() { has_failed_watch_ = true; }
  void unwatch() {
    has_failed_watch_ = false;
    watched_.clear();
    watched_bytes_ = 0;
  }

  // --- EXEC ---
  // The row and the arguments of the combined command; valid until the next change.
  const CommandRow& row() const;
  // `caller`: see kAsUser.
  Args arguments(Database database, std::string_view caller = {});
  // The database of the combined command; none if it has no keys.
  std::optional<Database> database() const { return watches() ? watched_in_ : used_; }
  // Whether some shard has to execute something.
  bool needs_shard() const { return watches() || used_.has_value(); }
  // Whether the session has to do more than to send the combined command in the selected database.
  bool needs_session(Database selected) const {
    return session_commands_ > 0 || !needs_shard() || database().value_or(selected) != selected;
  }
  std::size_t commands_for_shard() const { return needs_shard() ? commands_.size() - session_commands_ : 0; }
  // How many commands at the beginning the session answers before the shard executes its own.
  std::size_t early_commands() const { return early_commands_; }
  // The ids of the commands for the shard, in order.
  std::vector<CommandId> ids_for_shard() const;
  // Whether the session answers a queued command, and that command's arguments, which are valid until the
  // next call.
  bool is_for_session(std::size_t index) const;
  Args command(std::size_t index);

 private:
  // Which process executes a queued command.
  enum class Place : std::uint8_t {
    kShard,     // a server of the shard that has its keys
    kAnywhere,  // it needs no keys: that server if the transaction has commands for one, else the session
    kSession,   // the process that the client is connected to
  };
  // On which later commands of the transaction a command for the session has an effect.
  enum class Reach : std::uint8_t { kNone, kWrites, kAll };
  struct Command {
    std::uint32_t first = 0;  // index of its first argument
    std::uint32_t count = 0;  // of its arguments
    CommandId id{};
    Place place = Place::kShard;
  };

  std::optional<Place> place_of(const CommandRow& row, Args args, Database database, bool is_sharded) const;
  static Reach reach_of(const CommandRow& row, Args args);
  // Records the place of the next command in the order. Returns false if the transaction can no longer be
  // executed as if in that order.
  bool keep_order(const CommandRow& row, Args args, Place place);
  std::string_view argument(std::size_t index) const;
  std::string_view text_of(std::size_t number);
  void add_keys(Database database);

  bool is_open_ = false;
  bool is_for_one_slot_ = false;
  bool is_aborted_ = false;
  bool has_failed_watch_ = false;
  bool changes_ = false;             // some command may write, or must see all earlier writes
  bool has_scripts_ = false;         // or other commands that may use any key of the database
  bool needs_room_ = false;          // some command has kDenyOom
  ByteBuffer bytes_;                 // all arguments, concatenated
  std::vector<std::uint32_t> ends_;  // the end of each argument in bytes_
  std::vector<Command> commands_;
  std::vector<std::uint32_t> keys_;  // indexes of the arguments that are keys
  std::size_t key_bytes_ = 0;        // of those: the combined command may have them twice
  // The state of each watched key.
  std::map<std::string, std::string, std::less<>> watched_;
  std::size_t watched_bytes_ = 0;     // of those keys
  Database watched_in_;               // the database of those keys
  std::optional<Database> used_;      // that of the commands for the shard; none: there are none yet
  std::optional<Database> selected_;  // by the last SELECT
  std::size_t session_commands_ = 0;  // those that have Place::kSession
  std::size_t leading_commands_ = 0;  // at the beginning, which the session may answer before the shard
  std::size_t early_commands_ = 0;    // the same, once a command for the shard has followed
  Reach late_reach_ = Reach::kNone;   // the widest of the session's other commands
  bool is_out_of_order_ = false;      // one of those reaches a command that the shard would execute before it
  std::vector<std::string_view> all_;  // the combined command's arguments, or those of command()
  std::deque<std::string> numbers_;    // texts of numbers in it
};

}  // namespace ringhold
