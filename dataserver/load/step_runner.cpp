#include "dataserver/load/step_runner.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/scatter_traits.h"
#include "common/resp/error_kinds.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/value_items.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_writes.h"
#include "dataserver/commands/nested_command.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold {

namespace {

constexpr const char* kMalformed = "a step is malformed";

// Erases the key even if it has expired, by looking it up at time 0.
void erase_if_present(Store& store, const HashedKey& key, KeyEvent event) {
  if (const Place place = store.find(key, 0, Use::kWrite); place) store.erase(key, place, event);
}

std::uint64_t bytes_of_items(const StepOperation& operation) {
  std::uint64_t bytes = 0;
  for (const std::string_view item : operation.items) bytes += item.size();
  return bytes;
}

class StepRunner {
 public:
  StepRunner(LoadJob& job, LeftOutUsers& left_out, const SlotSet& served, DeletionWitness* witness,
             CommandContext& context)
      : job_(job),
        left_out_(left_out),
        served_(served),
        witness_(witness),
        context_(context),
        store_(context.store) {}

  Result<void> run(const StepOperation& operation) {
    using Kind = StepOperation::Kind;
    switch (operation.kind) {
      case Kind::kKey:
      case Kind::kPart:
        return with_key_name(operation.text, load(operation));
      case Kind::kCommand:
        return execute(operation);
      case Kind::kClear:
        return clear(operation);
      case Kind::kPhase:
        if (witness_ != nullptr && job_.closes() && job_.phase == LoadPhase::kBegun)
          witness_->before_load(job_.spec, job_.spec.databases);
        job_.phase = operation.phase;
        break;
      case Kind::kComplete:
        job_.is_complete = true;
        break;
      case Kind::kAnswer:
        if (job_.finish.number != operation.request) break;
        job_.finish.is_answered = true;
        job_.finish.refusal = operation.text;
        break;
      case Kind::kFail:
        return Error{store_.level() >= kLevelOfFailedSteps ? std::string(operation.text) : kMalformed};
      case Kind::kMark:
        if (store_.level() < kLevelOfKeptDeletions) return Error{kMalformed};
        if (witness_ != nullptr) witness_->on_mark(operation.mark);
        break;
      case Kind::kUsers:
        if (store_.level() < kLevelOfLeftOutUsers) return Error{kMalformed};
        left_out_ = operation.left_out_users;
        break;
    }
    return {};
  }
  // Returns true if the last operation was refused for lack of memory.
  bool was_refused() const { return was_refused_; }

 private:
  static Result<void> with_key_name(std::string_view key, Result<void> outcome) {
    if (outcome.ok()) return outcome;
    return Error{fmt::format("key '{}': {}", printable(key), outcome.error().message)};
  }

  Result<void> select(Database database) {
    if (!job_.spec.databases.has(database) || job_.phase == LoadPhase::kBegun)
      return Error{"its database is not ready for this job"};
    store_.select(database);
    return {};
  }

  Result<void> check_served(Slot slot) const {
    return served_[unit_of(slot)] ? Result<void>() : Error{"its slot belongs to another shard"};
  }

  Result<void> load(const StepOperation& operation) {
    if (Result<void> selected = select(operation.about.database); !selected) return selected;
    const HashedKey key = store_.hash(operation.text);
    if (Result<void> served = check_served(key.slot); !served) return served;
    return operation.kind == StepOperation::Kind::kKey ? load_key(key, operation) : load_part(key, operation);
  }

  // Returns true if the key should be written, and updates the job's counts. `present` is the store's
  // existing entry with that name, if any. `bytes_before` is the size of the value's earlier parts.
  bool is_wanted(const StepOperation& operation, const Place& present, std::uint64_t bytes_before = 0) {
    const BackupKey& about = operation.about;
    if (about.deadline != kNoDeadline && store_.is_over(about.deadline, about.database, context_.now)) {
      ++job_.counts.expired;
      return false;
    }
    if (present && !job_.closes())
      job_.existing.add(about.database, operation.text, bytes_before + bytes_of_items(operation));
    const bool is_kept = present && job_.spec.mode == LoadMode::kKeep;
    ++(is_kept ? job_.counts.kept : job_.counts.keys);
    return !is_kept;
  }

  bool are_all_fields_due(const StepOperation& operation) const {
    const UnixMs time = store_.expiry_time(operation.about.database, context_.now);
    for (std::size_t i = 0; i < operation.items.size(); i += 2) {
      const std::optional<FieldItem> field = decode_field_item(operation.items[i]);
      if (!field || !has_passed(field->deadline, time)) return false;
    }
    return true;
  }

  Result<void> load_key(const HashedKey& key, const StepOperation& operation) {
    const BackupKey& about = operation.about;
    Place place = store_.find(key, context_.now, Use::kWrite);
    if (about.has_field_deadlines && are_all_fields_due(operation)) {
      ++job_.counts.expired;
      return {};
    }
    if (!is_wanted(operation, place)) return {};
    if (about.type == ValueType::kString && operation.items.size() == 1) {
      store_.set_string(key, place, StringValue::encode(operation.items.front()), about.deadline,
                        context_.now);
      place.entry->set_idle_s(about.idle_s, context_.now);
      return {};
    }
    if (place) store_.erase(key, place, KeyEvent::kOverwritten);
    Result<void> added = add(key, operation);
    return added ? set_attributes(key, about) : added;
  }

  Result<void> load_part(const HashedKey& key, const StepOperation& operation) {
    const ValuePart& part = operation.part;
    const HashedKey temporary = store_.hash(part.temporary_name);
    if (temporary.slot != key.slot || temporary.bytes == key.bytes)
      return Error{"its temporary name is wrong"};
    const NamedKey name{operation.about.database, std::string(part.temporary_name)};
    if (part.items_before == 0) {
      if (job_.open_values.size() >= limits::kLoadOpenValuesMax)
        return Error{"too many large values are open"};
      erase_if_present(store_, temporary, KeyEvent::kNone);
      job_.open_values[name] = 0;
      // Add a placeholder field without an expiry. Otherwise all fields could expire before the next part of
      // the hash arrives, and the hash would seem to have been lost.
      if (operation.about.has_field_deadlines)
        hashes::HashEditor(store_, temporary.bytes, context_.now).put(temporary.bytes, "");
    }
    const auto open = job_.open_values.find(name);
    if (open == job_.open_values.end() || open->second != part.items_before)
      return Error{"a part is missing"};
    if (part.items_before > 0 && !store_.find(temporary, context_.now, Use::kWrite))
      return Error{std::string(kLoadValueLost)};
    if (Result<void> added = add(temporary, operation); !added) return added;
    open->second += operation.items.size();
    if (!part.is_last) {
      if (!job_.closes()) job_.open_bytes[name] += bytes_of_items(operation);
      return {};
    }
    job_.open_values.erase(open);
    const auto bytes_before = job_.open_bytes.extract(name);
    return close_value(temporary, key, operation, bytes_before ? bytes_before.mapped() : 0);
  }

  Result<void> close_value(const HashedKey& temporary, const HashedKey& key, const StepOperation& operation,
                           std::uint64_t bytes_before) {
    if (!store_.find(temporary, context_.now, Use::kWrite)) return Error{"it has no content"};
    if (operation.about.has_field_deadlines) {
      hashes::remove(store_, temporary.bytes, {&temporary.bytes, 1}, context_.now);
      if (store_.peek(temporary) == nullptr) {
        ++job_.counts.expired;
        return {};
      }
    }
    if (!is_wanted(operation, store_.find(key, context_.now, Use::kWrite), bytes_before)) {
      erase_if_present(store_, temporary, KeyEvent::kNone);
      return {};
    }
    store_.rename(temporary, key, context_.now);
    return set_attributes(key, operation.about);
  }

  // Adds the operation's items to the key, and erases the key on failure. The size limit for values is
  // lifted, because the sender has already checked the sizes against this shard's limit.
  Result<void> add(const HashedKey& key, const StepOperation& operation) {
    items_.assign(operation.items.begin(), operation.items.end());
    const std::uint64_t value_bytes_max = store_.options().value_bytes_max;
    store_.set_value_bytes_max(limits::kStringBytesMax);
    Result<void> added = add_items(store_, operation.about.form(), key.bytes, items_, context_.now);
    store_.set_value_bytes_max(value_bytes_max);
    if (!added) erase_if_present(store_, key, KeyEvent::kNone);
    return added;
  }

  Result<void> set_attributes(const HashedKey& key, const BackupKey& about) {
    Place place = store_.find(key, context_.now, Use::kWrite);
    if (!place) return Error{"it has no content"};
    if (about.deadline != place.entry->deadline()) store_.set_deadline(key, place, about.deadline);
    place.entry->set_idle_s(about.idle_s, context_.now);
    return {};
  }

  Result<void> check_keys(const CommandRow& row, const StepOperation& operation) {
    if (changes_functions(row))
      return job_.spec.has_functions ? Result<void>() : Error{"this job has no functions"};
    if (Result<void> selected = select(operation.about.database); !selected) return selected;
    if (Result<void> found = key_positions(row, operation.items, positions_); !found) return found;
    for (const std::uint32_t at : positions_) {
      if (Result<void> served = check_served(slot_of(operation.items[at], operation.about.database)); !served)
        return served;
    }
    return {};
  }

  Result<void> execute(const StepOperation& operation) {
    const auto& words = operation.items;
    const auto failed = [&words](std::string_view why) {
      return Error{fmt::format("the command {} {}: {}", to_upper(printable(words.front())),
                               words.size() > 1 ? printable(words[1]) : "", why)};
    };
    const CommandRow* row = find_command_row(words);
    if (row == nullptr || !is_loadable(*row) || needs_level_above(store_.level(), *row, words))
      return failed("it cannot be loaded");
    if (const Result<void> good = check_keys(*row, operation); !good) return failed(good.error().message);
    reply_.clear();
    ReplyWriter reply(reply_, RespVersion::k2);
    CommandContext one{.args = words,
                       .reply = reply,
                       .store = store_,
                       .now = context_.now,
                       .seed = context_.seed.split(),
                       .clustered = context_.clustered && !operation.about.database.is_whole(),
                       .is_imported = true,
                       .functions = context_.functions,
                       .bounds = {.memory_ceiling = context_.bounds.memory_ceiling,
                                  .recorded_reply_bytes_max = limits::kRequestBytesMax}};
    run_handler(*row, one);
    const std::string_view text = reply_.view();
    was_refused_ = is_out_of_memory(text);
    if (!was_refused_) ++job_.counts.commands;
    return text.starts_with('-') ? failed(text.substr(1, text.find('\r') - 1)) : Result<void>();
  }

  Result<void> clear(const StepOperation& operation) {
    const Database database = operation.about.database;
    if (job_.spec.mode != LoadMode::kClose) return Error{"a merge clears nothing"};
    if (Result<void> selected = select(database); !selected) return selected;
    // Suspend expiry only now, when the databases are cleared. Replicas erase expired keys at different
    // moments, so suspending expiry earlier would revive different keys on each replica.
    job_.is_held = job_.spec.has_commands;
    DatabaseSet held = store_.held();
    if (job_.is_held) held.add(job_.spec.databases);
    store_.set_held(held);
    std::erase_if(job_.open_values, [&](const auto& open) {
      return open.first.database == database &&
             (!operation.slots || (*operation.slots)[slot_of(open.first.name).value]);
    });
    operation.slots ? clear_slots(database, *operation.slots) : store_.flush(database);
    return {};
  }

  void clear_slots(Database database, const SlotSet& slots) {
    for (std::uint32_t number = first_slot(database); number < end_slot(database); ++number) {
      const Slot slot{static_cast<std::uint16_t>(number)};
      if (!database.is_whole()) {
        if (slots[number]) store_.drop_slot(slot);
        continue;
      }
      const std::vector<std::string_view> stored = store_.keys_in_slot(slot, store_.slot_size(slot));
      for (const std::string& name : std::vector<std::string>(stored.begin(), stored.end())) {
        if (slots[slot_of(name).value]) erase_if_present(store_, store_.hash(name), KeyEvent::kNone);
      }
    }
  }

  LoadJob& job_;
  LeftOutUsers& left_out_;
  const SlotSet& served_;
  DeletionWitness* witness_;
  CommandContext& context_;
  Store& store_;
  bool was_refused_ = false;
  // These three buffers are reused between operations.
  std::vector<std::string> items_;
  std::vector<std::uint32_t> positions_;
  ByteBuffer reply_;
};

}  // namespace

bool is_loadable(const CommandRow& row) {
  if (changes_functions(row)) return true;
  const bool has_keys = row.routing == Routing::kKeys || row.routing == Routing::kSplit;
  return has_keys && store_handler(row.id) != nullptr && !row.has(kInternal) && !row.has(kNoScript) &&
         !row.has(kBlocking) && !row.is_short_form();
}

Result<void> run_step(StepReader& step, LoadJob& job, LeftOutUsers& left_out, const SlotSet& served,
                      DeletionWitness* witness, CommandContext& context) {
  StepRunner runner(job, left_out, served, witness, context);
  for (StepOperation operation; step.next(operation);) {
    // Refuse a value that replicas of an earlier release could not read.
    if (context.store.level() < kOwnLevel &&
        !can_hold(context.store.level(), needs_of(operation.about.form(), operation.items)))
      return Error{kMalformed};
    Result<void> done = runner.run(operation);
    if (done) continue;
    if (runner.was_refused() && context.writes != nullptr) {
      const std::string failing = step.failing_here(done.error().message);
      const std::string_view args[] = {context.args[0], context.args[1], context.args[2], failing};
      context.writes->add(args);
    }
    return done;
  }
  return step.ok() ? Result<void>() : Error{kMalformed};
}

Growth growth_of_step(std::span<const std::string_view> args) {
  // A batch that is split over several arguments is too large to join just for this estimate, so assume that
  // it needs much memory.
  Growth growth{.adds = true, .is_costly = args.size() > 4};
  StepReader step(args[3]);
  for (StepOperation operation; !growth.is_costly && step.next(operation);) {
    if (operation.kind != StepOperation::Kind::kCommand) continue;
    if (const CommandRow* row = find_command_row(operation.items))
      growth.add(effects_of(*row, operation.items).growth);
  }
  return growth;
}

void drop_open_values(LoadJob& job, Store& store) {
  job.open_bytes.clear();
  for (const auto& [key, items] : std::exchange(job.open_values, {}))
    erase_if_present(store, store.hash(key.name, key.database), KeyEvent::kNone);
}

}  // namespace ringhold
