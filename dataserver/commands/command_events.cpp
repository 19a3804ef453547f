#include "dataserver/commands/command_events.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <vector>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/command/newer_options.h"
#include "dataserver/commands/command_cost.h"
#include "dataserver/store/set_members.h"

namespace ringhold {

namespace {

using Args = std::span<const std::string_view>;

struct EventName {
  std::string_view name;
  KeyEventClass which = KeyEventClass::kGeneric;
};

// Of commands that do one thing to the first of their keys, or to the one that they have taken something
// from.
struct PlainEvent {
  CommandId id;
  EventName event;
};
constexpr PlainEvent kPlainEvents[] = {
    {CommandId::kPersist, {"persist", KeyEventClass::kGeneric}},
    {CommandId::kAppend, {"append", KeyEventClass::kString}},
    {CommandId::kIncr, {"incrby", KeyEventClass::kString}},
    {CommandId::kIncrby, {"incrby", KeyEventClass::kString}},
    {CommandId::kDecr, {"incrby", KeyEventClass::kString}},
    {CommandId::kDecrby, {"incrby", KeyEventClass::kString}},
    {CommandId::kIncrbyfloat, {"incrbyfloat", KeyEventClass::kString}},
    {CommandId::kSetrange, {"setrange", KeyEventClass::kString}},
    {CommandId::kSetbit, {"setbit", KeyEventClass::kString}},
    {CommandId::kBitop, {"set", KeyEventClass::kString}},
    {CommandId::kPfadd, {"pfadd", KeyEventClass::kString}},
    {CommandId::kPfmerge, {"pfadd", KeyEventClass::kString}},
    {CommandId::kLpush, {"lpush", KeyEventClass::kList}},
    {CommandId::kLpushx, {"lpush", KeyEventClass::kList}},
    {CommandId::kRpush, {"rpush", KeyEventClass::kList}},
    {CommandId::kRpushx, {"rpush", KeyEventClass::kList}},
    {CommandId::kLpop, {"lpop", KeyEventClass::kList}},
    {CommandId::kBlpop, {"lpop", KeyEventClass::kList}},
    {CommandId::kRpop, {"rpop", KeyEventClass::kList}},
    {CommandId::kBrpop, {"rpop", KeyEventClass::kList}},
    {CommandId::kLinsert, {"linsert", KeyEventClass::kList}},
    {CommandId::kLset, {"lset", KeyEventClass::kList}},
    {CommandId::kLrem, {"lrem", KeyEventClass::kList}},
    {CommandId::kLtrim, {"ltrim", KeyEventClass::kList}},
    {CommandId::kSadd, {"sadd", KeyEventClass::kSet}},
    {CommandId::kSrem, {"srem", KeyEventClass::kSet}},
    {CommandId::kSpop, {"spop", KeyEventClass::kSet}},
    {CommandId::kSdiffstore, {"sdiffstore", KeyEventClass::kSet}},
    {CommandId::kSinterstore, {"sinterstore", KeyEventClass::kSet}},
    {CommandId::kSunionstore, {"sunionstore", KeyEventClass::kSet}},
    {CommandId::kHset, {"hset", KeyEventClass::kHash}},
    {CommandId::kHmset, {"hset", KeyEventClass::kHash}},
    {CommandId::kHsetnx, {"hset", KeyEventClass::kHash}},
    {CommandId::kHincrby, {"hincrby", KeyEventClass::kHash}},
    {CommandId::kHincrbyfloat, {"hincrbyfloat", KeyEventClass::kHash}},
    {CommandId::kHdel, {"hdel", KeyEventClass::kHash}},
    {CommandId::kGeoadd, {"zadd", KeyEventClass::kZset}},
    {CommandId::kGeosearchstore, {"geosearchstore", KeyEventClass::kZset}},
    {CommandId::kZadd, {"zadd", KeyEventClass::kZset}},
    {CommandId::kZincrby, {"zincr", KeyEventClass::kZset}},
    {CommandId::kZrem, {"zrem", KeyEventClass::kZset}},
    {CommandId::kZremrangebylex, {"zremrangebylex", KeyEventClass::kZset}},
    {CommandId::kZremrangebyrank, {"zremrangebyrank", KeyEventClass::kZset}},
    {CommandId::kZremrangebyscore, {"zremrangebyscore", KeyEventClass::kZset}},
    {CommandId::kZpopmin, {"zpopmin", KeyEventClass::kZset}},
    {CommandId::kBzpopmin, {"zpopmin", KeyEventClass::kZset}},
    {CommandId::kZpopmax, {"zpopmax", KeyEventClass::kZset}},
    {CommandId::kBzpopmax, {"zpopmax", KeyEventClass::kZset}},
    {CommandId::kZdiffstore, {"zdiffstore", KeyEventClass::kZset}},
    {CommandId::kZinterstore, {"zinterstore", KeyEventClass::kZset}},
    {CommandId::kZunionstore, {"zunionstore", KeyEventClass::kZset}},
    {CommandId::kZrangestore, {"zrangestore", KeyEventClass::kZset}},
    {CommandId::kXadd, {"xadd", KeyEventClass::kStream}},
    {CommandId::kXdel, {"xdel", KeyEventClass::kStream}},
    {CommandId::kXsetid, {"xsetid", KeyEventClass::kStream}},
    {CommandId::kXtrim, {"xtrim", KeyEventClass::kStream}},
    {CommandId::kXgroupCreate, {"xgroup-create", KeyEventClass::kStream}},
    {CommandId::kXgroupCreateconsumer, {"xgroup-createconsumer", KeyEventClass::kStream}},
    {CommandId::kXgroupDelconsumer, {"xgroup-delconsumer", KeyEventClass::kStream}},
    {CommandId::kXgroupDestroy, {"xgroup-destroy", KeyEventClass::kStream}},
    {CommandId::kXgroupSetid, {"xgroup-setid", KeyEventClass::kStream}},
};

// The first bulk string of a reply: the key that a command with several has taken from.
std::string_view first_text(std::string_view reply) {
  const std::size_t at = reply.find('$');
  const std::size_t end = reply.find("\r\n", at);
  if (at == std::string_view::npos || end == std::string_view::npos) return {};
  const auto length = parse_int64(reply.substr(at + 1, end - at - 1));
  return length && *length >= 0 ? reply.substr(end + 2, static_cast<std::size_t>(*length))
                                : std::string_view();
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> names) {
  return std::any_of(names.begin(), names.end(),
                     [word](std::string_view name) { return equals_ignore_case(word, name); });
}

// SET key value [options], of which a comparison has a value that may be any word.
bool sets_deadline(Args args) {
  for (std::size_t i = 3; i < args.size(); i += comparison_named(args[i]) ? 2 : 1) {
    if (is_one_of(args[i], {"ex", "px", "exat", "pxat"})) return true;
  }
  return false;
}

// ZADD key [options] score member ...: a member may be any word.
bool increments(Args args) {
  for (const std::string_view word : args.subspan(2)) {
    if (!is_one_of(word, {"nx", "xx", "gt", "lt", "ch"})) return is_one_of(word, {"incr"});
  }
  return false;
}

// One command that writes; made before it is executed. What it has made of its keys comes after their
// beginning and before their end: `new`, `lpush`; `lpop`, `del`.
class Teller {
 public:
  Teller(const CommandRow& row, CommandContext& context)
      : row_(row),
        context_(context),
        args_(context.args),
        changes_before_(context.store.changes()),
        told_before_(context.store.event_queue()->size()),
        reply_start_(context.reply.out().size()),
        target_had_it_(row.id == CommandId::kSmove && has_member(args_[2], args_[3])),
        had_deadline_(row.id == CommandId::kGetex && has_deadline(args_[1])) {}

  // Call it after the command.
  void tell() {
    // Subscribers may have gone while a script was paused.
    if (context_.store.event_queue() == nullptr) return;
    reply_ = context_.reply.out().view().substr(reply_start_);
    if (reply_.starts_with('-')) return;
    // Redis reports LTRIM of a list even if it removes nothing.
    const bool trims = row_.id == CommandId::kLtrim && find(args_[1]) != nullptr;
    if (trims || changes() > 0) tell_changes();
  }

 private:
  // Removing a key that has expired is none.
  std::uint64_t changes() const {
    return context_.store.changes() - changes_before_ - (context_.store.stats().expired - expired_before_);
  }
  const Entry* find(std::string_view key) const {
    const Entry* entry = context_.store.peek(context_.store.hash(key));
    return entry == nullptr || context_.store.is_due(*entry, context_.store.database(), context_.now)
               ? nullptr
               : entry;
  }
  bool has_deadline(std::string_view key) const {
    const Entry* entry = find(key);
    return entry != nullptr && entry->has_deadline();
  }
  bool has_member(std::string_view key, std::string_view member) const {
    const Entry* entry = find(key);
    return entry != nullptr && entry->type() == ValueType::kSet &&
           SetMembers(*entry, context_.store.member_seed(key)).contains(member);
  }

  void tell_changes() {
    switch (row_.id) {
      case CommandId::kSet:
      case CommandId::kSetex:
      case CommandId::kPsetex:
        if (row_.id != CommandId::kSet || sets_deadline(args_)) after({"expire"}, args_[1]);
        return;
      case CommandId::kExpire:
      case CommandId::kExpireat:
      case CommandId::kPexpire:
      case CommandId::kPexpireat:
        return deadline("expire");
      case CommandId::kGetex:
        if (!is_one_of(args_.back(), {"persist"})) return deadline("expire");
        if (had_deadline_) deadline("persist");
        return;
      case CommandId::kRename:
      case CommandId::kRenamenx:
        after({"rename_from"}, args_[1]);
        return after({"rename_to"}, args_[2]);
      case CommandId::kCopy:
        return after({"copy_to"}, args_[2]);
      case CommandId::kRestore:
        if (find(args_[1]) != nullptr) after({"restore"}, args_[1]);
        return;
      case CommandId::kSort:
        return store({"sortstore", KeyEventClass::kList});
      case CommandId::kGeoradius:
      case CommandId::kGeoradiusbymember:
        return store({"georadiusstore", KeyEventClass::kZset});
      case CommandId::kLmove:
      case CommandId::kBlmove:
        return move(is_left(args_[3]), is_left(args_[4]));
      case CommandId::kRpoplpush:
      case CommandId::kBrpoplpush:
        return move(false, true);
      case CommandId::kLmpop:
      case CommandId::kBlmpop:
        return before({direction() == "left" ? "lpop" : "rpop", KeyEventClass::kList}, first_text(reply_));
      case CommandId::kZmpop:
      case CommandId::kBzmpop:
        return before({direction() == "min" ? "zpopmin" : "zpopmax", KeyEventClass::kZset},
                      first_text(reply_));
      case CommandId::kSmove:
        tell({"srem", KeyEventClass::kSet}, args_[1], position_after({KeyEventClass::kExpired}));
        if (!target_had_it_) after({"sadd", KeyEventClass::kSet}, args_[2]);
        return;
      default:
        return tell_plain();
    }
  }

  static bool is_left(std::string_view word) { return equals_ignore_case(word, "left"); }

  // Behind the command's first events, as far as they are of these classes.
  std::size_t position_after(std::initializer_list<KeyEventClass> classes) {
    std::size_t position = told_before_;
    while (position < listener().size() &&
           std::find(classes.begin(), classes.end(), listener().class_at(position)) != classes.end())
      ++position;
    return position;
  }
  void before(const EventName& event, std::string_view key) {
    tell(event, key, position_after({KeyEventClass::kExpired, KeyEventClass::kMiss, KeyEventClass::kNew}));
  }
  void after(const EventName& event, std::string_view key) { tell(event, key, listener().size()); }
  void tell(const EventName& event, std::string_view key, std::size_t position) {
    listener().insert(event.name, event.which, context_.store.hash(key), position);
  }
  KeyEventQueue& listener() { return *context_.store.event_queue(); }

  void tell_plain() {
    const auto* plain = std::find_if(std::begin(kPlainEvents), std::end(kPlainEvents),
                                     [this](const PlainEvent& one) { return one.id == row_.id; });
    if (plain == std::end(kPlainEvents)) return;
    const bool stores = plain->event.name.ends_with("store") || row_.id == CommandId::kBitop;
    if (stores && reply_ == ":0\r\n") return;  // the key has gone, at most
    if (row_.id == CommandId::kZadd && increments(args_))
      return before({"zincr", KeyEventClass::kZset}, args_[1]);
    before(plain->event,
           row_.has(kBlocking) ? first_text(reply_) : args_[static_cast<std::size_t>(row_.keys.first)]);
  }

  // A time that is over deletes the key, which is told already.
  void deadline(std::string_view name) {
    if (find(args_[1]) != nullptr) after({name}, args_[1]);
  }

  // What it has made stands at the key behind STORE.
  void store(const EventName& event) {
    std::vector<std::uint32_t> keys;
    if (reply_ != ":0\r\n" && key_positions(row_, args_, keys) && keys.size() > 1)
      after(event, args_[keys.back()]);
  }

  void move(bool from_left, bool to_left) {
    before({from_left ? "lpop" : "rpop", KeyEventClass::kList}, args_[1]);
    before({to_left ? "lpush" : "rpush", KeyEventClass::kList}, args_[2]);
  }

  // The word behind the keys, in small letters.
  std::string direction() const {
    const auto numkeys_at = static_cast<std::size_t>(row_.keys.numkeys_at);
    const auto count = parse_int64(args_[numkeys_at]);
    return to_lower(args_[numkeys_at + static_cast<std::size_t>(count.value_or(0)) + 1]);
  }

  const CommandRow& row_;
  CommandContext& context_;
  Args args_;
  std::uint64_t changes_before_;
  std::uint64_t expired_before_ = context_.store.stats().expired;
  std::size_t told_before_;
  std::size_t reply_start_;
  bool target_had_it_;  // of SMOVE
  bool had_deadline_;   // of GETEX
  std::string_view reply_;
};

}  // namespace

void run_handler(const CommandRow& row, CommandContext& context) {
  const Handler handler = store_handler(row.id);
  INVARIANT(handler != nullptr);
  if (CommandCost::is_negligible(row)) return handler(context);
  const CommandCost cost(row, context);
  if (context.store.event_queue() == nullptr || !row.is_write()) [[likely]]
    return handler(context);
  Teller teller(row, context);
  handler(context);
  teller.tell();
}

void tell_key_event(CommandContext& context, std::string_view name, KeyEventClass which,
                    std::string_view key) {
  KeyEventQueue* listener = context.store.event_queue();
  if (listener != nullptr) listener->insert(name, which, context.store.hash(key), listener->size());
}

}  // namespace ringhold
