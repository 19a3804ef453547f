#include "dataserver/commands/command_events.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <vector>

#include "common/base/check.h"
#include "common/base/text.h"
#include "dataserver/commands/command_cost.h"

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
    {CommandId::kBitfield, {"setbit", KeyEventClass::kString}},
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

bool has_option(Args args, std::size_t from, std::initializer_list<std::string_view> names) {
  return std::any_of(args.begin() + static_cast<std::ptrdiff_t>(std::min(from, args.size())), args.end(),
                     [&names](std::string_view word) {
                       return std::any_of(names.begin(), names.end(), [word](std::string_view name) {
                         return equals_ignore_case(word, name);
                       });
                     });
}

// One command that has changed something. What it has made of its keys comes before their end: `lpop`, then
// `del`.
class Teller {
 public:
  Teller(const CommandRow& row, CommandContext& context, std::size_t told_before, std::string_view reply)
      : row_(row), context_(context), args_(context.args), told_before_(told_before), reply_(reply) {}

  void tell() {
    switch (row_.id) {
      case CommandId::kSet:
      case CommandId::kSetex:
      case CommandId::kPsetex:
        if (row_.id != CommandId::kSet || has_option(args_, 3, {"ex", "px", "exat", "pxat"}))
          after({"expire"}, args_[1]);
        return;
      case CommandId::kExpire:
      case CommandId::kExpireat:
      case CommandId::kPexpire:
      case CommandId::kPexpireat:
        return deadline("expire");
      case CommandId::kGetex:
        return deadline(has_option(args_, 2, {"persist"}) ? "persist" : "expire");
      case CommandId::kRename:
      case CommandId::kRenamenx:
        after({"rename_from"}, args_[1]);
        return after({"rename_to"}, args_[2]);
      case CommandId::kCopy:
        return after({"copy_to"}, args_[2]);
      case CommandId::kRestore:
        if (context_.store.peek(context_.store.hash(args_[1])) != nullptr) after({"restore"}, args_[1]);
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
        before({"srem", KeyEventClass::kSet}, args_[1]);
        return after({"sadd", KeyEventClass::kSet}, args_[2]);
      default:
        return tell_plain();
    }
  }

 private:
  static bool is_left(std::string_view word) { return equals_ignore_case(word, "left"); }

  void before(const EventName& event, std::string_view key) { tell(event, key, told_before_); }
  void after(const EventName& event, std::string_view key) { tell(event, key, listener().told()); }
  void tell(const EventName& event, std::string_view key, std::size_t position) {
    listener().on_command(event.name, event.which, context_.store.hash(key), position);
  }
  KeyEventListener& listener() { return *context_.store.event_listener(); }

  void tell_plain() {
    const auto* plain = std::find_if(std::begin(kPlainEvents), std::end(kPlainEvents),
                                     [this](const PlainEvent& one) { return one.id == row_.id; });
    if (plain == std::end(kPlainEvents)) return;
    const bool stores = plain->event.name.ends_with("store") || row_.id == CommandId::kBitop;
    if (stores && reply_ == ":0\r\n") return;  // the key has gone, at most
    if (row_.id == CommandId::kZadd && has_option(args_.first(args_.size() - 2), 2, {"incr"}))
      return before({"zincr", KeyEventClass::kZset}, args_[1]);
    before(plain->event,
           row_.has(kBlocking) ? first_text(reply_) : args_[static_cast<std::size_t>(row_.keys.first)]);
  }

  // A time that is over deletes the key, which is told already.
  void deadline(std::string_view name) {
    if (listener().told() == told_before_) after({name}, args_[1]);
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
  std::size_t told_before_;
  std::string_view reply_;
};

}  // namespace

void run_handler(const CommandRow& row, CommandContext& context) {
  const Handler handler = store_handler(row.id);
  INVARIANT(handler != nullptr);
  const CommandCost cost(row, context);
  const KeyEventListener* listener = context.store.event_listener();
  if (listener == nullptr || !row.is_write()) [[likely]]
    return handler(context);
  const std::uint64_t changes = context.store.changes();
  const std::size_t told = listener->told();
  const std::size_t reply_start = context.reply.out().size();
  handler(context);
  if (context.store.changes() == changes) return;
  Teller(row, context, told, context.reply.out().view().substr(reply_start)).tell();
}

void tell_key_event(CommandContext& context, std::string_view name, KeyEventClass which,
                    std::string_view key) {
  KeyEventListener* listener = context.store.event_listener();
  if (listener != nullptr) listener->on_command(name, which, context.store.hash(key), listener->told());
}

}  // namespace ringhold
