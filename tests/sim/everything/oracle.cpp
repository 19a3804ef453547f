#include "tests/sim/everything/oracle.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "common/command/effects.h"
#include "common/command/stream_options.h"
#include "common/resp/error_kinds.h"
#include "tests/sim/everything/reply_match.h"

namespace ringhold::sim {

namespace {

constexpr Database kLibraries{200};
constexpr UnixMs kMomentMs = 3'600'000;
// Deadlines beyond this are the latest possible, give or take what a move adds.
constexpr UnixMs kEndOfTime = UnixMs{1} << 62U;

bool deletes_its_keys(const Call& call) {
  return call.row->id == CommandId::kDel || call.row->id == CommandId::kUnlink;
}

bool flushes_libraries(const Call& call) {
  return call.row->id == CommandId::kFunctionFlush ||
         (call.row->id == CommandId::kFunctionRestore && call.has_word("FLUSH"));
}

std::vector<NamedKey> named_keys(const Call& call) {
  std::vector<NamedKey> keys;
  if (!call.library.empty()) return {{kLibraries, call.library}};
  if (is_script(*call.row)) return keys;
  for (std::string& name : call.keys()) keys.push_back({call.group.database, std::move(name)});
  return keys;
}

std::size_t least_wire_bytes(const ReplyValue& reply) {
  const std::string_view frame = reply.kind == ReplyValue::Kind::kBulk ? "$0\r\n\r\n" : "+\r\n";
  std::size_t bytes = frame.size() + reply.text.size();
  for (const ReplyValue& element : reply.elements) bytes += least_wire_bytes(element);
  return bytes;
}

}  // namespace

Oracle::Oracle(std::function<UnixMs()> now, Complain complain, const Options& options)
    : now_(std::move(now)), complain_(std::move(complain)), store_(options.value_bytes_max) {
  for (std::uint8_t number = 0; options.knows_no_keys && number < kSelectableDatabases; ++number)
    flushed_in_doubt_.insert({number});
  if (options.knows_no_libraries) flushed_in_doubt_.insert(kLibraries);
}

bool Oracle::take(const Call& call, const ReplyValue& reply, Connection& connection) {
  record(call, reply, connection.name);
  if (call.row->id == CommandId::kWatch && !reply.is_error()) {
    for (const NamedKey& key : named_keys(call)) {
      if (is_certain(key))
        connection.watched.try_emplace(key, store_.content_of(key, now_()), unwatched_writes_[key]);
    }
  }
  if (call.is_transaction() && !reply.is_error() && !reply.is_null()) check_watched(call, connection);
  connection.may_know_cluster = connection.may_know_cluster || call.row->group == CommandGroup::kCluster;
  count_unwatched_writes(call);
  // Exempt by docs/databases.md: "It may also do so once without a change"
  if (call.is_transaction() && reply.is_null() && !connection.has_sent_watch)
    complain_of(call, "its reply is nil, without a WATCH");
  if (entrance_of(*call.row) == Entrance::kFrame)
    connection.has_sent_watch = call.row->id == CommandId::kWatch;
  if (entrance_of(*call.row) == Entrance::kFrame && call.row->id != CommandId::kWatch)
    connection.watched.clear();
  // Exempt by docs/errors.md: "took effect once, or not at all, or may still do so within moments"
  // Exempt by docs/errors.md: "A change of functions may have reached only some shards"
  if (is_uncertain(reply) || (entrance_of(*call.row) == Entrance::kLibrary && is_refusal(reply))) {
    doubt(call);
    return !call.writes();
  }
  take_result(call, reply, {connection});
  return true;
}

void Oracle::add_consumers(const Call& call) {
  if (call.row->id != CommandId::kXreadgroup) return;
  const std::vector<std::string_view> args = views_of(call.words);
  const Result<StreamRead> read = parse_stream_read(args, ReadingAs::kConsumer);
  if (!read) return;
  count_unwatched_writes(call);
  for (const std::string_view key : read->keys) {
    // A read of the history behind the last possible ID finds nothing, but creates the consumer or renews its idle time.
    store_.execute({"xreadgroup", "GROUP", std::string(read->group.value_or("")), std::string(read->consumer),
                    "STREAMS", std::string(key), "18446744073709551615-18446744073709551614"},
                   call.group.database, {.now = now_()});
  }
}

void Oracle::doubt(const Call& call) {
  if (!call.writes()) return;
  ++stats_.in_doubt;
  mark(call, Uncertainty::kInDoubt);
}

std::size_t Oracle::measure_lost_reply(const Call& call) {
  if (entrance_of(*call.row) == Entrance::kOnKeys)
    return least_wire_bytes(store_.execute(call.words, call.group.database, {.now = now_()}));
  std::size_t bytes = 0;
  for (const Call& inner : call.inner) bytes += measure_lost_reply(inner);
  return bytes;
}

// Exempt by docs/databases.md: "does not notice changes of a stream's consumer groups"
// Exempt by docs/databases.md: "a BITFIELD that creates or lengthens its key but writes no field"
void Oracle::count_unwatched_writes(const Call& call) {
  for (const Call& inner : call.inner) count_unwatched_writes(inner);
  const CommandRow& row = *call.row;
  const bool only_changes_entries =
      row.id == CommandId::kXtrim || row.id == CommandId::kXdel ||
      (row.id == CommandId::kXadd && !call.has_word("IDMP") && !call.has_word("IDMPAUTO"));
  if ((row.group == CommandGroup::kStream && row.is_write() && !only_changes_entries) ||
      (row.id == CommandId::kBitfield && call.has_word("FAIL"))) {
    for (const NamedKey& key : named_keys(call)) ++unwatched_writes_[key];
  }
}

void Oracle::check_watched(const Call& call, const Connection& connection) {
  for (const auto& [key, before] : connection.watched) {
    if (is_certain(key) && unwatched_writes_[key] == before.unwatched_writes &&
        store_.content_of(key, now_()) != before.content)
      complain_of(call, "it was executed though a watched key had changed" + history_of(key));
  }
}

void Oracle::take_result(const Call& call, const ReplyValue& reply, const Context& context) {
  ++stats_.commands;
  if (context.is_inner)
    record(call, reply, context.connection.name + (context.in_script ? ", script" : ", EXEC"));
  if (is_refusal(reply)) return take_refusal(call, reply);
  // Exempt by docs/databases.md: "a `SORT` pattern that leads to other slots is refused"
  if (context.connection.may_know_cluster && reply.is_error() &&
      reply.text.contains("denied in Cluster mode"))
    return;
  switch (entrance_of(*call.row)) {
    case Entrance::kOnKeys:
      return take_command(call, reply, context);
    case Entrance::kFlush:
      return take_flush(call, reply);
    case Entrance::kScript:
      return take_script(call, reply, context);
    case Entrance::kLibrary:
      return take_library(call, reply);
    default:
      break;
  }
  if (!call.is_transaction() || reply.is_null()) return;
  if (reply.is_error()) return complain_of(call, "it failed with " + describe_reply(reply));
  take_inner(call, reply.elements, {context.connection, false, true});
}

// The keys stay compared, so a wrong claim shows at their next use.
void Oracle::take_refusal(const Call& call, const ReplyValue& reply) {
  ++stats_.refused;
  if (claims_execution(reply)) take_unseen(call, /*may_be_refused=*/false);
}

// The call was executed, and its reply was dropped. That may have shown a random choice, or that a limit has
// refused one of its inner commands.
void Oracle::take_unseen(const Call& call, bool may_be_refused) {
  if (call.is_transaction() || (is_script(*call.row) && !may_be_refused)) {
    for (const Call& inner : call.inner) take_unseen(inner, /*may_be_refused=*/true);
    return;
  }
  const bool chooses =
      call.row->id == CommandId::kSpop || call.row->id == CommandId::kXadd || call.has_word("CLAIM");
  if (entrance_of(*call.row) != Entrance::kOnKeys || !call.writes() || chooses || !has_certain_reply(call))
    return mark(call, Uncertainty::kUnknown);
  const ReplyValue reply = store_.execute(call.words, call.group.database, {.now = now_()});
  const bool meets_no_limit = effects_of(*call.row, views_of(call.words)).growth.is_none() &&
                              reply.kind == ReplyValue::Kind::kInteger;
  may_be_refused && !meets_no_limit ? mark(call, Uncertainty::kUnknown) : mark_expiring(call);
}

void Oracle::take_inner(const Call& call, std::span<const ReplyValue> replies, const Context& context) {
  if (replies.size() != call.inner.size())
    return complain_of(call, fmt::format("it has {} replies", replies.size()));
  // Exempt by docs/databases.md: "checks each command against the keys as they were before the transaction"
  const bool is_whole = context.in_script || (call.writes() && call.group.database.is_whole());
  if (is_whole && std::ranges::any_of(replies, is_own_limit))
    complain_of(call, "a limit has refused only one of its commands");
  for (std::size_t i = 0; i < replies.size(); ++i) take_result(call.inner[i], replies[i], context);
}

void Oracle::take_script(const Call& call, const ReplyValue& reply, const Context& context) {
  const bool is_missing = reply.is_error() && reply.text.starts_with("ERR Function not found");
  if (!is_missing && reply.elements.empty())
    return complain_of(call, "it failed with " + describe_reply(reply));
  if (!call.library.empty() && is_certain({kLibraries, call.library})) {
    const std::int64_t version = is_missing ? 0 : reply.elements.front().integer;
    if (version != libraries_[call.library])
      complain_of(call,
                  fmt::format("it ran version {} of its library, not {}", version, libraries_[call.library]));
  }
  if (!is_missing) take_inner(call, std::span(reply.elements).subspan(1), {context.connection, true, true});
}

// Version 0 stands for no library.
void Oracle::take_library(const Call& call, const ReplyValue& reply) {
  const NamedKey name{kLibraries, call.library};
  const bool deletes = call.row->id == CommandId::kFunctionDelete;
  const bool is_there = libraries_[call.library] != 0;
  const bool may_fail = !flushes_libraries(call) && !call.has_word("REPLACE");
  if (!is_certain(name) && may_fail) return mark(name, Uncertainty::kUnknown);
  if (reply.is_error() != (may_fail && is_there != deletes))
    return complain_of(call, "its reply is " + describe_reply(reply));
  if (reply.is_error()) return;
  if (flushes_libraries(call)) libraries_.clear();
  if (call.row->id != CommandId::kFunctionFlush) libraries_[call.library] = deletes ? 0 : call.version;
  forget_marks([&name](const NamedKey& key) { return key == name; });
}

void Oracle::take_flush(const Call& call, const ReplyValue& reply) {
  if (reply.is_error()) return complain_of(call, "it failed with " + describe_reply(reply));
  store_.execute(call.words, call.group.database, {.now = now_()});
  const auto is_flushed = [&call](const NamedKey& key) {
    return call.row->id == CommandId::kFlushall ? key.database != kLibraries
                                                : key.database == call.group.database;
  };
  forget_marks(is_flushed);
  for (auto& [key, lines] : history_) {
    if (is_flushed(key)) lines.push_back(fmt::format("{}: {}", now_(), call.text()));
  }
}

void Oracle::take_command(const Call& call, const ReplyValue& reply, const Context& context) {
  const bool is_comparable = has_certain_reply(call);
  const RespVersion resp = context.in_script ? RespVersion::k2 : context.connection.resp;
  const ReplyValue expected = expected_reply(call, reply, {now_(), resp, context.in_script});
  const std::vector<NamedKey> keys = named_keys(call);
  if (deletes_its_keys(call)) {
    forget_marks(
        [&keys](const NamedKey& key) { return std::find(keys.begin(), keys.end(), key) != keys.end(); });
  } else if (!is_comparable) {
    mark(call, Uncertainty::kUnknown);
  }
  // The limit on a reply's size holds for each slot's part, so a read of several slots may exceed it.
  const bool has_parts = call.row->is_read_only() && !call.group.database.is_whole() && keys.size() > 1;
  if (!is_comparable || (has_parts && has_kind(expected, ErrorKind::kReplyTooLarge))) return;
  ++stats_.compared;
  const bool lists_keys = call.row->gather == Gather::kConcat;
  const bool matches = lists_keys ? replies_match(call, certain_keys_in(expected, call.group),
                                                  certain_keys_in(reply, call.group), context.in_script)
                                  : replies_match(call, expected, reply, context.in_script);
  if (!matches)
    complain_of(call,
                fmt::format("its reply is {}, not {}", describe_reply(reply), describe_reply(expected)));
  mark_expiring(call);
}

// Only the shard's clock tells whether such a key is still there.
void Oracle::mark_expiring(const Call& call) {
  for (const NamedKey& key : named_keys(call)) {
    const UnixMs deadline = store_.first_deadline_of(key);
    if (deadline != kNoDeadline && deadline < now_() + kMomentMs) mark(key, Uncertainty::kExpiring);
  }
  if (call.has_near_date) mark(call, Uncertainty::kUnknown);
}

// What the cluster has chosen at random or by its clock, the oracle takes from the reply.
ReplyValue Oracle::expected_reply(const Call& call, const ReplyValue& reply,
                                  const PlainStore::Setting& setting) {
  const bool has_result = !reply.is_error() && !reply.is_null();
  if (call.row->id == CommandId::kSpop && has_result) return pop_members(call, reply, setting);
  if (call.row->id == CommandId::kXadd && has_result) return add_entry(call, reply, setting);
  if (call.row->id == CommandId::kXreadgroup && has_result && call.has_word("CLAIM"))
    return claim_entries(call, reply, setting);
  ReplyValue expected = store_.execute(call.words, call.group.database, setting);
  // The oracle runs the same handlers. Only a read shows whether they have changed every match that they
  // report.
  if (call.row->id == CommandId::kJsonStrappend && !expected.elements.empty() &&
      call.words[2].find('?') == std::string::npos)
    return store_.execute({"json.strlen", call.words[1], call.words[2]}, call.group.database, setting);
  return expected;
}

ReplyValue Oracle::add_entry(const Call& call, const ReplyValue& reply, const PlainStore::Setting& setting) {
  const Database database = call.group.database;
  const std::vector<std::string_view> args = views_of(call.words);
  const Result<StreamAdd> add = parse_stream_add(args, /*is_add=*/true, kOwnLevel);
  Words words = call.words;
  std::replace(words.begin(), words.end(), std::string("*"), reply.text);
  if (!add || !add->idempotence) return store_.execute(words, database, setting);
  const auto& [producer, name] = *add->idempotence;
  const auto option =
      std::ranges::find_if(words, [](const std::string& word) { return word.starts_with("IDMP"); });
  words.erase(option, option + (name.empty() ? 2 : 3));
  ReplyValue added = store_.execute(words, database, setting);
  // Its ID is no new one, so the oracle must know the entry, too.
  if (added.is_error()) return store_.execute(call.words, database, setting);
  store_.execute({"xidmprecord", words[1], std::string(producer),
                  name.empty() ? automatic_name(add->fields) : std::string(name), reply.text},
                 database, setting);
  return added;
}

// Which entries have been idle longest depends on the clock. Returns the reply if each could be claimed, or
// was new.
ReplyValue Oracle::claim_entries(const Call& call, const ReplyValue& reply,
                                 const PlainStore::Setting& setting) {
  const std::vector<std::string_view> args = views_of(call.words);
  const Result<StreamRead> read = parse_stream_read(args, ReadingAs::kConsumer);
  if (!read) return store_.execute(call.words, call.group.database, setting);
  const std::string group(read->group.value_or(""));
  const std::string consumer(read->consumer);
  add_consumers(call);
  const bool is_map = reply.elements.front().elements.empty();
  for (std::size_t i = 0; i < reply.elements.size(); i += is_map ? 2 : 1) {
    const ReplyValue* pair = is_map ? &reply.elements[i] : reply.elements[i].elements.data();
    for (const ReplyValue& entry : pair[1].elements) {
      const bool is_new = entry.elements.at(2).integer == 0 && entry.elements.at(3).integer == 0;
      Words words = {"xclaim",
                     pair->text,
                     group,
                     consumer,
                     std::to_string(read->claims_idle_ms.value_or(0)),
                     entry.elements[0].text};
      if (is_new) words = {"xreadgroup", "GROUP", group, consumer, "COUNT", "1", "STREAMS", pair->text, ">"};
      if (is_new && read->acknowledges) words.insert(words.begin() + 4, "NOACK");
      ReplyValue got = store_.execute(words, call.group.database, {setting.now});
      const ReplyValue* own = got.elements.empty() ? nullptr
                              : is_new             ? &got.elements[0].elements[1].elements[0]
                                                   : &got.elements[0];
      if (own == nullptr || own->elements[0].text != entry.elements[0].text) return got;
    }
  }
  return reply;
}

// Returns the reply if the set had these members, and as many as SPOP takes.
ReplyValue Oracle::pop_members(const Call& call, const ReplyValue& reply,
                               const PlainStore::Setting& setting) {
  const Database database = call.group.database;
  Words words = call.words;
  words.front() = "srandmember";
  ReplyValue picked = store_.execute(words, database, setting);
  words = {"srem", call.words[1]};
  if (reply.kind == ReplyValue::Kind::kBulk) words.push_back(reply.text);
  for (const ReplyValue& member : reply.elements) words.push_back(member.text);
  const std::size_t removed =
      words.size() == 2 ? 0 : static_cast<std::size_t>(store_.execute(words, database, setting).integer);
  const bool is_right =
      !picked.is_error() && removed == words.size() - 2 && picked.elements.size() == reply.elements.size();
  return is_right ? reply : picked;
}

ReplyValue Oracle::certain_keys_in(ReplyValue reply, const KeyGroup& group) const {
  std::erase_if(reply.elements, [&](const ReplyValue& key) {
    return !key.text.starts_with(group.prefix) || !is_certain({group.database, key.text});
  });
  return reply;
}

bool Oracle::would_wait(const Call& call) {
  return has_certain_reply(call) && store_.would_wait(call, now_());
}

void Oracle::compare_keys(const KeyContents& cluster) {
  std::erase_if(uncertain_, [](const auto& mark) { return mark.second == Uncertainty::kExpiring; });
  const KeyContents own = store_.contents(now_());
  const auto complain = [this](const NamedKey& key, std::string_view what) {
    if (is_certain(key))
      complain_(
          fmt::format("key {} of database {} {}{}", key.name, key.database.number, what, history_of(key)));
  };
  for (const auto& [key, content] : cluster) {
    if (!own.contains(key)) complain(key, "should not exist");
  }
  for (const auto& [key, content] : own) {
    const auto found = cluster.find(key);
    if (found == cluster.end()) {
      complain(key, "is lost");
    } else if (found->second.hash != content.hash) {
      complain(key, "has another value");
    } else if (std::abs(static_cast<double>(found->second.deadline) - static_cast<double>(content.deadline)) >
               kTimeSlackMs) {
      complain(key, fmt::format("has the deadline {}, not {}", found->second.deadline, content.deadline));
    }
  }
}

// --- uncertainty ---

bool Oracle::is_certain(const NamedKey& key) const {
  return !uncertain_.contains(key) && !flushed_in_doubt_.contains(key.database);
}

bool Oracle::has_uncertain_keys(Database database, std::string_view prefix) const {
  const auto next = uncertain_.lower_bound({database, std::string(prefix)});
  return flushed_in_doubt_.contains(database) ||
         (next != uncertain_.end() && next->first.database == database &&
          next->first.name.starts_with(prefix));
}

bool Oracle::has_certain_reply(const Call& call) const {
  const Database database = call.group.database;
  // The reply shows whether that date had passed by the shard's clock.
  if (call.has_near_date && call.row->group == CommandGroup::kHash) return false;
  if (call.row->gather == Gather::kConcat) return true;
  // Other clients may be changing their keys.
  if (call.row->routing == Routing::kScatter) return call.is_exclusive && !has_uncertain_keys(database, "");
  if (call.row->keys.patterns) return !has_uncertain_keys(database, call.group.prefix);
  const bool compares_deadlines = call.has_word("GT") || call.has_word("LT");
  const std::vector<NamedKey> keys = named_keys(call);
  return std::all_of(keys.begin(), keys.end(), [&](const NamedKey& key) {
    return is_certain(key) && !(compares_deadlines && store_.deadline_of(key) > kEndOfTime);
  });
}

// Marks what the call writes.
void Oracle::mark(const Call& call, Uncertainty uncertainty) {
  for (const Call& inner : call.inner) mark(inner, uncertainty);
  if (!call.row->is_write()) return;
  if (flushes_libraries(call)) flushed_in_doubt_.insert(kLibraries);
  if (call.row->id == CommandId::kFlushdb) flushed_in_doubt_.insert(call.group.database);
  for (std::uint8_t number = 0; call.row->id == CommandId::kFlushall && number < kSelectableDatabases;
       ++number)
    flushed_in_doubt_.insert({number});
  for (const NamedKey& key : named_keys(call)) mark(key, uncertainty);
}

void Oracle::mark(const NamedKey& key, Uncertainty uncertainty) {
  Uncertainty& known = uncertain_.try_emplace(key, uncertainty).first->second;
  known = std::max(known, uncertainty);
}

void Oracle::forget_marks(const std::function<bool(const NamedKey&)>& is_gone) {
  std::erase_if(uncertain_, [&](const auto& mark) {
    return mark.second != Uncertainty::kInDoubt && is_gone(mark.first);
  });
}

Words Oracle::forgettable_keys(const KeyGroup& group) const {
  Words keys;
  for (auto at = uncertain_.lower_bound({group.database, group.prefix}); at != uncertain_.end(); ++at) {
    if (at->first.database != group.database || !at->first.name.starts_with(group.prefix)) break;
    if (at->second == Uncertainty::kUnknown) keys.push_back(at->first.name);
  }
  return keys;
}

// --- messages ---

void Oracle::record(const Call& call, const ReplyValue& reply, const std::string& who) {
  constexpr std::size_t kLinesKept = 12;
  std::vector<NamedKey> keys = named_keys(call);
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  if (keys.empty()) return;
  const std::string line = fmt::format("{} {}: {} -> {}", now_(), who, call.text(), describe_reply(reply));
  for (const NamedKey& key : keys) {
    std::deque<std::string>& lines = history_[key];
    lines.push_back(line);
    while (lines.size() > kLinesKept) lines.pop_front();
  }
}

std::string Oracle::history_of(const NamedKey& key) const {
  std::string text = fmt::format("\n  the last calls on {}:", key.name);
  if (const auto found = history_.find(key); found != history_.end()) {
    for (const std::string& line : found->second) text += "\n    " + line;
  }
  return text;
}

void Oracle::complain_of(const Call& call, const std::string& what) {
  constexpr std::size_t kKeysShown = 3;
  std::string text = fmt::format("'{}' in database {}: {}", call.text(), call.group.database.number, what);
  const std::vector<NamedKey> keys = named_keys(call);
  const std::set<NamedKey> shown(
      keys.begin(), keys.begin() + static_cast<std::ptrdiff_t>(std::min(keys.size(), kKeysShown)));
  for (const NamedKey& key : shown) text += history_of(key);
  complain_(text);
}

}  // namespace ringhold::sim
