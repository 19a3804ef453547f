// Oracle: executes in one plain store what clients were told, and complains of each reply and key that
// differs.
//
// It knows the order of commands because no two clients use a key at the same time (KeyLender). It never
// looks into the cluster to learn a result. Where it cannot know one, the keys concerned become uncertain,
// and so do the keys that are written together with them; replies that depend on such keys are not compared.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/everything/plain_store.h"

namespace ringhold::sim {

class Oracle {
 public:
  using Complain = std::function<void(const std::string&)>;

  // What the oracle knows of one connection.
  struct Connection {
    std::string name;
    RespVersion resp = RespVersion::k2;
    struct Watched {
      KeyContent content;
      std::uint64_t unwatched_writes = 0;
    };
    std::map<NamedKey, Watched> watched;  // as they were at WATCH
    bool has_sent_watch = false;
    bool may_know_cluster = false;
  };

  struct Stats {
    std::uint64_t commands = 0;
    std::uint64_t compared = 0;
    std::uint64_t refused = 0;
    std::uint64_t in_doubt = 0;
  };

  struct Options {
    bool knows_no_keys = false;  // all are uncertain for good
    std::uint64_t value_bytes_max = limits::kValueBytesMax;
    bool knows_no_libraries = false;
  };

  // `now`: the true time.
  Oracle(std::function<UnixMs()> now, Complain complain, const Options& options);

  // Takes the calls of a connection in their order. False if the call may still take effect.
  bool take(const Call& call, const ReplyValue& reply, Connection& connection);
  // The call has no reply, and may still take effect.
  void doubt(const Call& call);
  // An XREADGROUP creates its consumer in each stream, even if it delivers nothing. Other calls are ignored.
  void add_consumers(const Call& call);
  // Returns a lower bound of the reply's size. It executes the call, which must then be doubted.
  std::size_t measure_lost_reply(const Call& call);

  // Whether the call's keys are certain, and have nothing for it.
  bool would_wait(const Call& call);
  // The group's keys that a DEL would make certain.
  Words forgettable_keys(const KeyGroup& group) const;
  // Compares all keys. Precondition: the times to live of a moment are over.
  void compare_keys(const KeyContents& cluster);
  const Stats& stats() const { return stats_; }

 private:
  enum class Uncertainty : std::uint8_t {
    kExpiring,  // its time to live is a moment
    kUnknown,   // until it is deleted
    kInDoubt,   // for good: a write to it may come at any time
  };
  struct Context {
    const Connection& connection;
    bool in_script = false;
    bool is_inner = false;
  };

  void take_result(const Call& call, const ReplyValue& reply, const Context& context);
  void take_refusal(const Call& call, const ReplyValue& reply);
  void take_unseen(const Call& call, bool may_be_refused);
  void mark_expiring(const Call& call);
  void take_inner(const Call& call, std::span<const ReplyValue> replies, const Context& context);
  void take_script(const Call& call, const ReplyValue& reply, const Context& context);
  void take_library(const Call& call, const ReplyValue& reply);
  void take_command(const Call& call, const ReplyValue& reply, const Context& context);
  void take_flush(const Call& call, const ReplyValue& reply);
  void count_unwatched_writes(const Call& call);
  void check_watched(const Call& call, const Connection& connection);
  ReplyValue expected_reply(const Call& call, const ReplyValue& reply, const PlainStore::Setting& setting);
  ReplyValue pop_members(const Call& call, const ReplyValue& reply, const PlainStore::Setting& setting);
  ReplyValue add_entry(const Call& call, const ReplyValue& reply, const PlainStore::Setting& setting);
  ReplyValue claim_entries(const Call& call, const ReplyValue& reply, const PlainStore::Setting& setting);
  ReplyValue certain_keys_in(ReplyValue reply, const KeyGroup& group) const;

  bool is_certain(const NamedKey& key) const;
  bool has_uncertain_keys(Database database, std::string_view prefix) const;
  bool has_certain_reply(const Call& call) const;
  void mark(const Call& call, Uncertainty uncertainty);
  void mark(const NamedKey& key, Uncertainty uncertainty);
  void forget_marks(const std::function<bool(const NamedKey&)>& is_gone);

  void record(const Call& call, const ReplyValue& reply, const std::string& who);
  std::string history_of(const NamedKey& key) const;
  void complain_of(const Call& call, const std::string& what);

  std::function<UnixMs()> now_;
  Complain complain_;
  PlainStore store_;
  std::map<std::string, std::int64_t> libraries_;  // their versions
  std::map<NamedKey, Uncertainty> uncertain_;      // libraries too, in a database of their own
  std::set<Database> flushed_in_doubt_;
  std::map<NamedKey, std::uint64_t> unwatched_writes_;   // that may have changed a key unseen by WATCH
  std::map<NamedKey, std::deque<std::string>> history_;  // the last calls, for messages
  Stats stats_;
};

}  // namespace ringhold::sim
